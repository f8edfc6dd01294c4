templateSnippets:
  annotation-policy-050-logging:
    template: |
      {%- import "util-annotations" for Flag, Rule -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if not fallback(s["access-log"], true) {
          Flag(route, "silent")
          Rule("prepared", "http-request set-log-level silent if { var(txn.route_flags) -m sub ,silent, }")
        }
        if s["request-capture"] {
          Rule("log", "%(capture)[var(txn.policy_capture)]")
          show Filter("capture", s["request-capture-len"], join(s["request-capture"], " "))
        }
      -%%}

  # These come before access control, so that rejections carry the headers too.
  annotation-policy-150-response-headers:
    template: |
      {%- import "util-annotation-references" for ConfigMapHeaders -%}
      {%- import "util-annotation-values" for Unquote -%}
      {%- import "util-annotations" for Rule -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        for name, value := range ConfigMapHeaders(a, "response-headers-configmap") {
          show Filter("filter", "set_response_header", name, value)
        }
        for _, header := range s["response-set-header"] {
          show Filter("filter", "set_response_header", header[0], header[1])
        }
        steps := ""
        for attribute in []string{"domain", "path"} {
          if pair := regexp(` +`).Split(tostring(s["response-cookie-" + attribute]), 2); len(pair) == 2 {
            steps += Filter("cookie_" + attribute, Unquote(pair[0]), Unquote(pair[1]))
          }
        }
        if s["response-location-rewrite-from"] {
          steps += Filter("location", s["response-location-rewrite-from"], s["response-location-rewrite-to"])
        }
        if steps != "" {
          Rule("response", "http-response lua.annotations_response if annotated")
          show steps
        }
      -%%}

  annotation-policy-160-cors:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if not s["cors-enable"] {
          return
        }
        origins := toStringSlice(s["cors-allow-origin"])
        if not origins and not s["cors-allow-origin-regex"] {
          origins = []string{"*"}
        }
        list := func(name string, otherwise string) string {
          return join(s[name] | fallback([]string{otherwise}), ", ")
        }
        // The filter echoes the origin. With credentials, "*" would let every site read a signed-in user's data.
        show Filter("cors", s["cors-allow-origin-regex"], join(origins, " "),
          list("cors-allow-methods", "GET, PUT, POST, DELETE, PATCH, OPTIONS"),
          list("cors-allow-headers", "Authorization, Cache-Control, Content-Type, DNT, If-Modified-Since, Keep-Alive, Range, User-Agent, X-Requested-With"),
          list("cors-expose-headers", ""), s["cors-allow-credentials"] and origins not contains "*", s["cors-max-age"] | fallback(86400))
      -%%}

  annotation-policy-600-request-headers:
    template: |
      {%- import "util-annotations" for Rule -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        for _, header := range s["request-set-header"] {
          show Filter("filter", "set_request_header", header[0], header[1])
        }
        for setting, name := range map[string]string{"set-host": "Host", "x-forwarded-prefix": "X-Forwarded-Prefix", "backend-connection-header": "Connection"} {
          if s[setting] {
            show Filter("header", "set_request_header", name, s[setting])
          }
        }
        if s["request-id"] {
          show Filter("request_id", s["request-id-header"], s["request-id-accept-inbound"])
        }
        if s.forwardfor {
          Rule("forwarded-for", "http-request set-var(txn.xff_mode) var(txn.policy_xff)")
          show Filter("forwarded_for", s.forwardfor)
        }
      -%%}
