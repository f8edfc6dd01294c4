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
  util-setting-authority:
    template: |
      {%- import "util-annotation-values" for ParseValue -%}
      {%%
        // Who has chosen a setting: 0 for the route, 1 for its host or Gateway, 2 for a cluster default or a hook.
        var AuthorityOf = func(a map[string]any, setting string) int {
          origin := a.sources[setting]
          if origin.setting != setting or origin.layer == "extraContext.routeDefaults" {
            return 2
          }
          text := tostring(origin.text)
          for from, to := range origin.replace {
            text = replace(text, from, to)
          }
          if written, _ := ParseValue(origin, text); written != a.settings[setting] {
            return 2
          }
          if origin.layer {
            return 1
          }
          return 0
        }
      %%}

  util-auth-paths:
    template: |
      {%- import "util-setting-authority" for AuthorityOf -%}
      {%- import "util-route-filters" for Filter, ReadSteps, StepDefinition -%}
      {%%
        // Makes the auth services of a chain skip the call about the routed path.
        var WithPathAsSent = func(chain string) string {
          steps := ""
          for step in ReadSteps(chain) {
            if StepDefinition(step.Name).callsService {
              steps += Filter("path_as_sent")
            }
            steps += step.Text
          }
          return steps
        }

        // Nobody may loosen an auth service that was chosen above them.
        var MaySkipRoutedPath = func(a map[string]any) bool {
          guard := "auth-url"
          if a.settings["oauth"] {
            guard = "oauth"
          }
          return AuthorityOf(a, "auth-path-as-sent") >= AuthorityOf(a, guard)
        }
      %%}

  # Inherits: a, path, route, s
  annotation-auth-400-external:
    template: |
      {%- import "util-annotation-references" for ConfigMapHeaders -%}
      {%- import "util-annotation-urls" for ParseURL, URLBackend -%}
      {%- import "util-annotation-values" for IsTemplate -%}
      {%- import "util-annotations" for Derive, Flag, Invalid, Report, Unresolved -%}
      {%- import "util-auth-paths" for MaySkipRoutedPath, WithPathAsSent -%}
      {%- import "util-route-access" for BodySizeWarning, ExternalAuth, ExternalAuthStep -%}
      {%%-
        if s.oauth {
          prefix := trimSuffix(s["oauth-uri-prefix"], "/")
          Derive(a, "oauth", "auth-url", "http://$host" + prefix + "/auth")
          Derive(a, "oauth", "auth-signin", prefix + "/start?rd=$escaped_request_uri")
          Derive(a, "oauth", "auth-headers-succeed", s["oauth-headers"])
          if prefix == "" or a.sources["auth-url"].setting != "oauth" {
            Invalid(a, "oauth", "it needs a prefix other than / and no auth-url")
          } else if trimSuffix(tostring(path.path), "/") == prefix {
            return
          }
        }
        if not s["auth-url"] {
          return
        }
        url, backend := ParseURL(s["auth-url"]), ""
        if url.Host != "$host" {
          backend = URLBackend(a, "auth-url", url, nil)
        } else if s.oauth {
          // Only the rule for this prefix may answer. A catch-all that returns 200 would let everyone in.
          backend = trimSuffix(s["oauth-uri-prefix"], "/") + "/"
        }

        // Tell the sign-in page where to send the user back to, unless its URL already does.
        signin, parameter := tostring(s["auth-signin"]), tostring(s["auth-signin-redirect-param"])
        hasReturnURL := regex_search(signin, "[?&]" + sanitize_regex(parameter) + "=")
        if signin != "" and parameter != "" and not hasReturnURL {
          separator := "?"
          if signin contains "?" {
            separator = "&"
          }
          signin += separator + parameter + "=$scheme://$http_host$escaped_request_uri"
        }

        method, maxBodySize := "GET", toint(fallback(s["auth-forward-body"], 0))
        if maxBodySize > 0 {
          method = "*"
        } else if tostring(s["auth-forward-body"]) == "0" {
          Invalid(a, "auth-forward-body", "it needs a limit such as 8k. To send no body, leave it empty")
        }
        if warning := BodySizeWarning(maxBodySize); warning != "" {
          recordEvent(a.object, "UnsupportedField", sprint(a.sources["auth-forward-body"].key, ": ", warning, "."))
        }

        headers := map[string]string{}
        if s["auth-request-redirect"] or not url.GRPC {
          headers["x-auth-request-redirect"] = s["auth-request-redirect"] | fallback("$request_uri")
        }
        for name, value := range ConfigMapHeaders(a, "auth-headers-configmap") {
          if not IsTemplate(value) and isNil(a.authRequestHeaders[toLower(name)]) {
            Unresolved(a, "auth-headers-configmap", "the header " + name + " has an unsupported variable")
          }
          headers[toLower(name)] = value
        }
        // A dialect may add headers of its own.
        for name, value := range to_str_map(a.authRequestHeaders) {
          headers[name] = value
        }
        Flag(route, "external-auth")
        check := ExternalAuthStep(ExternalAuth{
          Backend: backend,
          Method: s["auth-method"] | fallback(method),
          Authority: url.Authority,
          Path: url.Path,
          SignIn: signin,
          Forwarded: toStringSlice(s["auth-headers-request"] | fallback([]string{"*"})),
          Identity: toStringSlice(s["auth-headers-succeed"]),
          Relayed: toStringSlice(s["auth-headers-fail"]),
          Headers: headers,
          MaxBodySize: maxBodySize,
          GRPC: url.GRPC,
        })
        if s["auth-path-as-sent"] and MaySkipRoutedPath(a) {
          check = WithPathAsSent(check)
        } else if s["auth-path-as-sent"] and not route.filterGuards {
          problem := "it cannot loosen an inherited auth service. Ask its owner to set this beside auth-url"
          Report(a, a.sources["auth-path-as-sent"], "AnnotationNotAllowed", problem, true)
        }
        show check
      -%%}
