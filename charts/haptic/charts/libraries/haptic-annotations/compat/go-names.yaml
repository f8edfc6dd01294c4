# The annotations of Go HAPTIC that have another name or other values here, or no equivalent.
templatingSettings:
  extraContext:
    annotationDialects:
      haptic-annotations:
        annotations:
          auth-tls-match-subject: {setting: auth-tls-match-cn}
          consistent-hash-by:
            doc: >-
              Key for consistent hashing: `source`, `uri`, or text such as `$http_x_user`. Keys follow the pods'
              addresses, so some move when a StatefulSet's pod returns with another address.
          load-balance: {expands: go}
          proxy-protocol: {expands: go}
          retry-on: {expands: go}
          jwt-resource-metadata-configmap: &metadata
            feature: jwt
            status: unsupported
            note: Use an HTTPRoute, and authentication.jwt.resourceMetadata of an HAProxyRoutePolicy.
          jwt-resource-metadata-path: *metadata
          upstream-authorization-secret:
            feature: headers
            status: unsupported
            security: true
            note: Let the service of auth-url return Authorization, and list that header in auth-headers-succeed.
          error-pages:
            feature: error-pages
            status: unsupported
            note: Serve the pages from a Service, and use default-backend and custom-errors.

templateSnippets:
  # Translates Go HAPTIC's spelling of a value, such as url_param(id), before the value is parsed.
  # Inherits: entry
  annotation-expand-500-go-values:
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%%-
        if entry.expands != "go" {
          return
        }
        // For each setting, patterns and their replacements.
        spellings := map[string]map[string]string{
          "load-balance": {`^url_param\((.+)\)$`: "url_param $1"},
          "proxy-protocol": {`^proxy$`: "v1", `^proxy-v`: "v"},
          "retry-on": {`\bhttp_(\d)`: "$1"},
        }
        for pattern, replacement := range spellings[entry.setting] {
          entry.text = regexp(pattern).ReplaceAll(entry.text, replacement)
        }
      -%%}
