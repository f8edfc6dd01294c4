# `haptic convert` merges this into the configuration; the chart does not install it. It reports what the libraries have
# made of each Ingress, so that the converter parses no annotation itself. Types: src/toolkit/migration/convert/types.ts.
templatingSettings:
  extraContext:
    gateway:
      service: {enabled: true}
    conversion:
      # Settings that take effect only through others, or through the route's match and steps, which are converted.
      impliedSettings:
        - auth-type
        - cors-max-duration
        - cors-origin-pattern
        - enable-global-auth
        - host-defaults
        - limit-rate
        - limit-rate-after
        - path-type
        - proxy-buffer-size
        - proxy-next-upstream
        - proxy-next-upstream-tries
        - proxy-read-timeout
        - proxy-send-timeout
        - proxy-ssl-name
        - proxy-ssl-secret
        - proxy-ssl-server-name
        - proxy-ssl-verify
        - request-redirect
        - session-cookie-expires
        - skip-host-login
        - use-regex
      # What to write by hand for a setting that routes cannot have, by setting or feature.
      advice:
        client-certificates: Use a Gateway of its own with tls.frontend
        mirrors: Use a RequestMirror filter in a route that you write by hand
        protocols: Use a BackendTLSPolicy
        snippets: Replace it with other annotations first
        oauth: Use an ExternalAuth filter

templateSnippets:
  ingress-route-zzz-conversion:
    template: |
      {%- import "util-read-annotations" for ReadService -%}
      {%%-
        if route.skip {
          return
        }
        namespace := ingress.metadata.namespace
        own := ReadService(ingress, tostring(path.backend.service.name))
        sources, settings := merge(options.annotations.sources, own.sources), map[string]any{}
        for name, value := range merge(options.annotations.settings, own.settings) {
          origin := sources[name]
          settings[name] = map[string]any{
            "value": value,
            "key": tostring(origin.key),
            "isClusterDefault": origin.layer == "extraContext.routeDefaults",
            "skipsVerification": origin.skipsVerification == true and not extraContext.annotations.caFile,
          }
          if origin.setting == name {
            settings[name]["text"] = origin.text
          }
        }
        canaries := shared.SelectValues("route-inputs", "canaries/" + join_key(" ", namespace, route.host, path.path))
        canaries = canaries | reject(each => toJSON(each.path.backend) == toJSON(path.backend)) | sort_by([]string{"age"})
        shared.Publish("converted-routes", route.id + " " + route.host, map[string]any{
          "ingress": namespace + "/" + ingress.metadata.name,
          "id": route.id,
          "rank": rank,
          "host": route.host,
          "match": route.match,
          "path": route.path,
          "written": tostring(path.path),
          "claimsPrefix": route.match == "regex" and not not route.prefixClaim,
          "length": toint(route.length),
          "backend": path.backend,
          "flags": toStringSlice(route.flags),
          "steps": tostring(route.policy),
          "isClosed": not not route.closed,
          "isNginx": not not options.isNginx,
          "settings": settings,
          "authHeaders": options.annotations.authRequestHeaders,
          "gzipMinLength": toint(options.annotations.gzipMinLength),
          "canary": append(canaries, route.canary)[0],
        })
      -%%}

  ingress-finish-zzz-conversion:
    template: |
      {%%-
        if route.hasSlashRedirect {
          shared.Publish("converted-slash-redirects", route.id, route.id)
        }
      -%%}

  ingress-tls-zzz-conversion:
    template: |
      {%- import "util-certificates" for CertificateNames -%}
      {%%-
        secrets, names := []any{}, []string{}
        for each in certificates {
          secrets = append(secrets, map[string]any{"namespace": each.Secret.metadata.namespace, "name": each.Secret.metadata.name})
          names = append(names, CertificateNames(each)...)
        }
        shared.PublishRanked("converted-certificates", tls.host, rank, map[string]any{"host": tls.host, "secrets": secrets, "names": names})
      -%%}

files:
  conversion.json:
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-ingress-class" for IsOurs -%}
      {%%-
        unread := map[string]any{}
        for _, ingress := range resources.ingresses.List() | filter(each => IsOurs(each)) {
          annotations := to_str_map(ingress.metadata.annotations)
          own := []any{}
          for _, key := range keys(annotations) {
            entry := AnnotationEntry(key, annotations)
            if isNil(entry) {
              own = append(own, map[string]any{"key": key})
            } else if entry.status == "disabled" {
              own = append(own, map[string]any{"key": key, "library": entry.library})
            }
          }
          unread[ingress.metadata.namespace + "/" + ingress.metadata.name] = own
        }
        show toJSON(map[string]any{
          "routes": incremental_values("routes", "converted-routes"),
          "certificates": incremental_values("routes", "converted-certificates"),
          "slashRedirects": incremental_values("routes", "converted-slash-redirects"),
          "unread": unread,
        })
      -%%}
