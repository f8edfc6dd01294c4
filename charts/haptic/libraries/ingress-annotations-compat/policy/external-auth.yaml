templateSnippets:
  annotation-auth-400-external:
    template: |
      {%- import "util-annotation-references" for ConfigMapHeaders -%}
      {%- import "util-annotation-urls" for ParseURL, URLBackend -%}
      {%- import "util-annotation-values" for IsTemplate -%}
      {%- import "util-annotations" for Derive, Flag, Invalid, Rule, Unresolved -%}
      {%- import "util-optional-maps" for MapPath -%}
      {%- import "util-route-filters" for Filter -%}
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
          Rule("subrequest", "http-request set-var(txn.path_match) var(txn.host_match),concat(,txn.target),map_str(" + MapPath("path-prefix") + ") if { var(txn.target) -m beg / }")
        }

        signin := tostring(s["auth-signin"])
        if parameter := tostring(s["auth-signin-redirect-param"]); signin and parameter and not regex_search(signin, "[?&]" + sanitize_regex(parameter) + "=") {
          signin += map[bool]string{false: "?", true: "&"}[signin contains "?"] + parameter + "=$scheme://$http_host$escaped_request_uri"
        }
        succeed := join(s["auth-headers-succeed"], " ")
        arguments := []any{
          backend, s["auth-method"] | fallback("GET"), url.Authority, url.Path, signin,
          join(s["auth-headers-request"] | fallback([]string{"*"}), " "), succeed, join(s["auth-headers-fail"], " "),
          "x-auth-request-redirect", s["auth-request-redirect"] | fallback("$request_uri"),
        }
        for name, value := range ConfigMapHeaders(a, "auth-headers-configmap") {
          if not IsTemplate(value) {
            Unresolved(a, "auth-headers-configmap", "the header " + name + " has an unsupported variable")
          }
          arguments = append(arguments, toLower(name), value)
        }
        Flag(route, "external-auth")
        show Filter("external_auth", arguments...), Filter("identity_headers", succeed)
      -%%}
