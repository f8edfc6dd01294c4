templatingSettings:
  extraContext:
    annotationSettings:
      redirect-scheme:
        feature: redirects
        values: [http, https]
        security: true
        doc: Redirects to the request's URL with this scheme. A request that already has the target URL is served.
      redirect-host: {feature: redirects, type: host, doc: Redirects to the request's URL with this host.}
      redirect-port: {feature: redirects, type: port, doc: Redirects to the request's URL with this port.}
      redirect-path: {feature: redirects, type: path, doc: Redirects to the request's URL with this path.}
      redirect-path-prefix:
        feature: redirects
        type: path
        kinds: [Ingress, HTTPRoute]
        doc: Redirects to the request's URL with this in place of the prefix that the rule matched.
      redirect-query:
        feature: redirects
        values: [keep, drop]
        enabledBy: &targets [redirect-scheme, redirect-host, redirect-port, redirect-path, redirect-path-prefix]
        doc: Whether a redirect to another scheme, host, port or path keeps the query.
        defaultDoc: "`keep`"
      redirect-code:
        feature: redirects
        type: redirect
        enabledBy: *targets
        doc: Status of a redirect to another scheme, host, port or path.
        defaultDoc: "`302`"

templateSnippets:
  # A change of the scheme alone is the HTTPS redirect, which precedes the guards and lets ACME challenges pass.
  # Inherits: a, s
  annotation-dialect-900-redirect-scheme:
    template: |
      {%- import "util-annotations" for Derive -%}
      {%%-
        if s["redirect-scheme"] == "https" {
          Derive(a, "redirect-scheme", "https-redirect", true)
          Derive(a, "redirect-scheme", "https-redirect-code", s["redirect-code"] | fallback("302"))
          if s["redirect-port"] {
            Derive(a, "redirect-scheme", "https-redirect-port", s["redirect-port"])
          }
        }
      -%%}

  # Sets route.prefixes to the paths of a rule's matches, unless one of them is an expression.
  # Inherits: route, rule
  gateway-route-450-prefixes:
    template: |
      {%%-
        prefixes := []string{"/"}
        for _, match := range rule.matches {
          if match.path["type"] == "RegularExpression" {
            return
          }
          prefixes = append(prefixes, tostring(match.path.value))
        }
        route["prefixes"] = prefixes
      -%%}

  # A client on plain HTTP goes straight to an HTTPS target, before a guard can ask it for credentials.
  # Inherits: a, path, route, s
  annotation-policy-090-redirect-plain-http:
    template: |
      {%%-
        changesTarget := s["redirect-host"] or s["redirect-path"] or s["redirect-path-prefix"]
        if s["redirect-scheme"] == "https" and (changesTarget or s["redirect-query"] == "drop") {
          isEarly := true
          show render "annotation-url-redirect" inherit_context
        }
      -%%}

  # Inherits: a, path, route, s
  annotation-policy-510-redirect:
    template: |
      {%%-
        changesTarget := s["redirect-host"] or s["redirect-path"] or s["redirect-path-prefix"]
        if changesTarget or s["redirect-scheme"] == "http" or s["redirect-port"] and not s["redirect-scheme"] {
          isEarly := false
          show render "annotation-url-redirect" inherit_context
        }
      -%%}

  # Inherits: a, isEarly, path, route, s
  annotation-url-redirect:
    template: |
      {%- import "util-annotations" for Invalid -%}
      {%- import "util-names" for NormalizePath -%}
      {%- import "util-route-redirects" for URLRedirect, URLRedirectStep -%}
      {%%-
        redirect := URLRedirect{
          Status: toint(s["redirect-code"] | fallback(302)),
          Scheme: tostring(s["redirect-scheme"]),
          Host: tostring(s["redirect-host"]),
          Port: tostring(s["redirect-port"]),
          Path: tostring(s["redirect-path"]),
          DropsQuery: s["redirect-query"] == "drop",
          OnlyPlainHTTP: isEarly,
        }
        if isEarly and redirect.Host + redirect.Port == "" {
          redirect.Port = tostring(extraContext.publicPorts.https)
        }
        if s["redirect-path-prefix"] {
          prefixes := toStringSlice(route.prefixes)
          if path and not route.pattern and route.match != "string-prefix" {
            prefixes = []string{tostring(path.path)}
          }
          if redirect.Path != "" {
            Invalid(a, "redirect-path-prefix", "it contradicts redirect-path. Remove one of the two")
          } else if not prefixes {
            problem := "it needs paths that match whole segments. Use permanent-redirect or temporary-redirect"
            Invalid(a, "redirect-path-prefix", problem)
          } else {
            redirect.Path = tostring(s["redirect-path-prefix"])
            redirect.Prefixes = prefixes | map(prefix => NormalizePath(prefix))
          }
        }
        show URLRedirectStep(redirect)
      -%%}
