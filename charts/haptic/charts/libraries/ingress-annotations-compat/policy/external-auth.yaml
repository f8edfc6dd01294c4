templateSnippets:
  annotation-auth-400-external:
    template: |
      {%- import "util-annotation-references" for ConfigMapHeaders -%}
      {%- import "util-annotation-urls" for ParseURL, URLBackend -%}
      {%- import "util-annotation-values" for IsTemplate -%}
      {%- import "util-annotations" for Derive, Flag, Invalid, Unresolved -%}
      {%- import "util-route-access" for ExternalAuth, ExternalAuthStep -%}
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

        headers := map[string]string{"x-auth-request-redirect": s["auth-request-redirect"] | fallback("$request_uri")}
        for name, value := range ConfigMapHeaders(a, "auth-headers-configmap") {
          if not IsTemplate(value) {
            Unresolved(a, "auth-headers-configmap", "the header " + name + " has an unsupported variable")
          }
          headers[toLower(name)] = value
        }
        // A dialect may add headers of its own.
        for name, value := range to_str_map(a.authRequestHeaders) {
          headers[name] = value
        }
        Flag(route, "external-auth")
        show ExternalAuthStep(ExternalAuth{
          Backend: backend,
          Method: s["auth-method"] | fallback("GET"),
          Authority: url.Authority,
          Path: url.Path,
          SignIn: signin,
          Forwarded: toStringSlice(s["auth-headers-request"] | fallback([]string{"*"})),
          Identity: toStringSlice(s["auth-headers-succeed"]),
          Relayed: toStringSlice(s["auth-headers-fail"]),
          Headers: headers,
        })
      -%%}
