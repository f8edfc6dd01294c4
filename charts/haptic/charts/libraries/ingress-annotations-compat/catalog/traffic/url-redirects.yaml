# Redirects to the request's own URL, with another scheme, host, port or path.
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
      {%- import "util-url-redirects" for DeriveHTTPSRedirect -%}
      {%%-
        if s["redirect-scheme"] == "https" {
          DeriveHTTPSRedirect(a)
        }
      -%%}

  # Sets route.prefixes to the paths of a rule's matches, unless one of them is an expression.
  # Inherits: route, rule
  gateway-route-450-prefixes:
    template: |
      {%- import "util-route-records" for RouteView -%}
      {%%-
        prefixes := []string{"/"}
        for _, match := range rule.matches {
          if match.path["type"] == "RegularExpression" {
            return
          }
          prefixes = append(prefixes, tostring(match.path.value))
        }
        route.prefixes = prefixes
      -%%}

  # A client on plain HTTP goes straight to an HTTPS target, before a guard can ask it for credentials.
  # Inherits: routeContext, s
  annotation-policy-090-redirect-plain-http:
    template: |
      {%- import "util-url-redirects" for BuildURLRedirect, RedirectOptions -%}
      {%%-
        changesTarget := s["redirect-host"] or s["redirect-path"] or s["redirect-path-prefix"]
        if s["redirect-scheme"] == "https" and (changesTarget or s["redirect-query"] == "drop") {
          show BuildURLRedirect(routeContext, RedirectOptions{OnlyPlainHTTP: true})
        }
      -%%}

  # All other redirects follow the guards.
  # Inherits: routeContext, s
  annotation-policy-510-redirect:
    template: |
      {%- import "util-url-redirects" for BuildURLRedirect, RedirectOptions -%}
      {%%-
        changesTarget := s["redirect-host"] or s["redirect-path"] or s["redirect-path-prefix"]
        if changesTarget or s["redirect-scheme"] == "http" or s["redirect-port"] and not s["redirect-scheme"] {
          show BuildURLRedirect(routeContext, RedirectOptions{})
        }
      -%%}

  util-url-redirects:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Derive, Invalid -%}
      {%- import "util-names" for NormalizePath -%}
      {%- import "util-route-redirects" for URLRedirect, URLRedirectStep -%}
      {%%
        type RedirectOptions struct { OnlyPlainHTTP bool }

        var DeriveHTTPSRedirect = func(annotations Annotations) {
          s := annotations.settings
          Derive(annotations, "redirect-scheme", "https-redirect", true)
          Derive(annotations, "redirect-scheme", "https-redirect-code", s["redirect-code"] | fallback("302"))
          if s["redirect-port"] {
            Derive(annotations, "redirect-scheme", "https-redirect-port", s["redirect-port"])
          }
        }

        // The prefixes that redirect-path-prefix replaces. If it cannot apply, it is reported and there are none.
        var replacedPrefixes = func(context RouteContext) []string {
          route, prefixes := context.route, context.route.prefixes
          if context.path and not route.pattern and route.match != "string-prefix" {
            prefixes = []string{context.path.path}
          }
          problem := "it needs paths that match whole segments. Use permanent-redirect or temporary-redirect"
          if context.settings["redirect-path"] {
            problem = "it contradicts redirect-path. Remove one of the two"
          } else if prefixes {
            return prefixes | map(prefix => NormalizePath(prefix))
          }
          Invalid(context.annotations, "redirect-path-prefix", problem)
          return nil
        }

        // Returns the step that redirects to the request's URL, with the parts that the settings replace.
        var BuildURLRedirect = func(context RouteContext, options RedirectOptions) string {
          s := context.settings
          redirect := URLRedirect{
            Status: toint(s["redirect-code"] | fallback(302)),
            Scheme: tostring(s["redirect-scheme"]),
            Host: tostring(s["redirect-host"]),
            Port: tostring(s["redirect-port"]),
            Path: tostring(s["redirect-path"]),
            DropsQuery: s["redirect-query"] == "drop",
            OnlyPlainHTTP: options.OnlyPlainHTTP,
          }
          if options.OnlyPlainHTTP and redirect.Host == "" and redirect.Port == "" {
            redirect.Port = tostring(extraContext.publicPorts.https)
          }
          if s["redirect-path-prefix"] {
            if prefixes := replacedPrefixes(context); prefixes {
              redirect.Path, redirect.Prefixes = tostring(s["redirect-path-prefix"]), prefixes
            }
          }
          return URLRedirectStep(redirect)
        }
      %%}
