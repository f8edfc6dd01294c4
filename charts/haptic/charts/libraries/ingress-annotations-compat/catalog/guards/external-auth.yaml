# External authentication: asks an auth service, such as oauth2-proxy, whether each request may pass.
templatingSettings:
  extraContext:
    routeFeatures:
      external-auth:
        title: External authentication
        doc: Asks an auth service about each request.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        authenticates: true
    annotationSettings:
      auth-url:
        feature: external-auth
        type: auth-url
        security: true
        guard: true
        doc: "Allows a request if this URL returns 2xx. With `grpc://` or `grpcs://`, calls Envoy's authorization API."
      auth-forward-body:
        feature: external-auth
        type: size
        security: true
        optional: true
        doc: Sends the request's body to the auth service. A body above this size gets 413.
      auth-method:
        feature: external-auth
        values: [GET, HEAD, POST, PUT, PATCH, DELETE, OPTIONS, "*"]
        security: true
        doc: Method of the auth request. `*` repeats the client's.
        defaultDoc: "`GET`, or `*` with a body"
      auth-signin: {feature: external-auth, type: location, doc: Redirects here when the auth service returns 401.}
      auth-signin-redirect-param:
        feature: external-auth
        type: token
        doc: Query parameter that carries the original URL to the login page.
      auth-request-redirect:
        feature: external-auth
        type: template
        doc: X-Auth-Request-Redirect header of the auth request.
        defaultDoc: "`$request_uri`"
      auth-headers-configmap:
        feature: external-auth
        type: reference
        security: true
        doc: ConfigMap of further headers for the auth request.
      auth-headers-request:
        feature: external-auth
        type: tokens
        security: true
        optional: true
        doc: Client headers sent to the auth service.
        defaultDoc: "`*`"
      auth-headers-succeed:
        feature: external-auth
        type: tokens
        security: true
        optional: true
        doc: Headers of the auth response that are sent to pods in place of the client's.
      auth-headers-fail:
        feature: external-auth
        type: tokens
        doc: Passes the auth service's rejection to the client with these headers.
      auth-path-as-sent:
        feature: external-auth
        type: bool
        coversFilters: true
        doc: For signed URLs. Asks the auth service only about the path as it was sent, and not about the routed path.
      oauth:
        feature: external-auth
        values: [oauth2_proxy, oauth2-proxy]
        security: true
        defaults: {oauth-uri-prefix: /oauth2, oauth-headers: [X-Auth-Request-Email]}
        guard: true
        kinds: [Ingress]
        doc: Authenticates with an oauth2-proxy on the same host.
      oauth-uri-prefix:
        feature: external-auth
        type: path
        security: true
        kinds: [Ingress]
        doc: Path of the rule that serves oauth2-proxy.
      oauth-headers:
        feature: external-auth
        type: tokens
        security: true
        kinds: [Ingress]
        doc: Headers of oauth2-proxy that are sent to pods.

templateSnippets:
  # Inherits: routeContext, s
  annotation-auth-400-external:
    template: |
      {%- import "util-external-auth-step" for BuildExternalAuth -%}
      {%%-
        if s["auth-url"] or s.oauth {
          show BuildExternalAuth(routeContext)
        }
      -%%}

  util-external-auth-step:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-references" for ConfigMapHeaders -%}
      {%- import "util-annotation-urls" for ParseURL, URLBackend -%}
      {%- import "util-annotation-values" for IsTemplate -%}
      {%- import "util-annotations" for Derive, Flag, Invalid, Report, Unresolved -%}
      {%- import "util-auth-paths" for MaySkipRoutedPath, WithPathAsSent -%}
      {%- import "util-route-access" for BodySizeWarning, ExternalAuth, ExternalAuthStep -%}
      {%%
        // `oauth` is short for the auth-* settings of an oauth2-proxy below `prefix`. Returns whether that is valid.
        var expandOAuth = func(annotations Annotations, prefix string) bool {
          Derive(annotations, "oauth", "auth-url", "http://$host" + prefix + "/auth")
          Derive(annotations, "oauth", "auth-signin", prefix + "/start?rd=$escaped_request_uri")
          Derive(annotations, "oauth", "auth-headers-succeed", annotations.settings["oauth-headers"])
          if prefix == "" or annotations.sources["auth-url"].setting != "oauth" {
            Invalid(annotations, "oauth", "it needs a prefix other than / and no auth-url")
            return false
          }
          return true
        }

        // Tells the login page where to send the user back to, unless its URL already does.
        var withReturnURL = func(loginURL string, parameter string) string {
          hasReturnURL := regex_search(loginURL, "[?&]" + sanitize_regex(parameter) + "=")
          if loginURL == "" or parameter == "" or hasReturnURL {
            return loginURL
          }
          separator := "?"
          if loginURL contains "?" {
            separator = "&"
          }
          return loginURL + separator + parameter + "=$scheme://$http_host$escaped_request_uri"
        }

        // The largest body that is sent to the auth service, or 0 to send none.
        var readBodyLimit = func(annotations Annotations) int {
          value := annotations.settings["auth-forward-body"]
          if tostring(value) == "0" {
            Invalid(annotations, "auth-forward-body", "it needs a limit such as 8k. To send no body, leave it empty")
          }
          if warning := BodySizeWarning(toint(value)); warning != "" {
            key := annotations.sources["auth-forward-body"].key
            recordEvent(annotations.object, "UnsupportedField", sprint(key, ": ", warning, "."))
          }
          return toint(value)
        }

        // The further headers of the auth request, by lower-case name.
        var requestHeaders = func(annotations Annotations, isGRPC bool) map[string]string {
          s, headers := annotations.settings, map[string]string{}
          if s["auth-request-redirect"] or not isGRPC {
            headers["x-auth-request-redirect"] = s["auth-request-redirect"] | fallback("$request_uri")
          }
          // A dialect may add headers of its own, which replace those of the ConfigMap.
          ofDialect := annotations.authRequestHeaders
          for name, value := range ConfigMapHeaders(annotations, "auth-headers-configmap") {
            if not IsTemplate(value) and isNil(ofDialect[toLower(name)]) {
              Unresolved(annotations, "auth-headers-configmap", "the header " + name + " has an unsupported variable")
            }
            headers[toLower(name)] = value
          }
          for name, value := range to_str_map(ofDialect) {
            headers[name] = value
          }
          return headers
        }

        // Returns the step that calls auth-url.
        var buildCall = func(annotations Annotations) string {
          s := annotations.settings
          // Without a backend, the auth request is routed like a client's.
          url, backend := ParseURL(s["auth-url"]), ""
          if url.Host != "$host" {
            backend = URLBackend(annotations, "auth-url", url, nil)
          } else if s.oauth {
            // Only the rule for this prefix may answer. A catch-all that returns 200 would let everyone in.
            backend = trimSuffix(s["oauth-uri-prefix"], "/") + "/"
          }
          defaultMethod, maxBodySize := "GET", readBodyLimit(annotations)
          if maxBodySize > 0 {
            defaultMethod = "*"
          }
          return ExternalAuthStep(ExternalAuth{
            Backend: backend,
            Method: s["auth-method"] | fallback(defaultMethod),
            Authority: url.Authority,
            Path: url.Path,
            SignIn: withReturnURL(tostring(s["auth-signin"]), tostring(s["auth-signin-redirect-param"])),
            Forwarded: toStringSlice(s["auth-headers-request"] | fallback([]string{"*"})),
            Identity: toStringSlice(s["auth-headers-succeed"]),
            Relayed: toStringSlice(s["auth-headers-fail"]),
            Headers: requestHeaders(annotations, url.GRPC),
            MaxBodySize: maxBodySize,
            GRPC: url.GRPC,
          })
        }

        // Returns the steps that ask the route's auth service.
        var BuildExternalAuth = func(context RouteContext) string {
          s, annotations := context.settings, context.annotations
          if s.oauth {
            prefix := trimSuffix(s["oauth-uri-prefix"], "/")
            isValid := expandOAuth(annotations, prefix)
            // The path of oauth2-proxy itself needs no login.
            if isValid and trimSuffix(context.path.path, "/") == prefix {
              return ""
            }
          }
          if not s["auth-url"] {
            return ""
          }
          step := buildCall(annotations)
          Flag(context.route, "external-auth")
          if s["auth-path-as-sent"] and MaySkipRoutedPath(annotations) {
            return WithPathAsSent(step)
          }
          // The setting may be meant for the rule's own ExternalAuth filter.
          if s["auth-path-as-sent"] and not context.route.filterGuards {
            problem := "it cannot loosen an inherited auth service. Ask its owner to set this beside auth-url"
            Report(annotations, annotations.sources["auth-path-as-sent"], "AnnotationNotAllowed", problem, true)
          }
          return step
        }
      %%}
