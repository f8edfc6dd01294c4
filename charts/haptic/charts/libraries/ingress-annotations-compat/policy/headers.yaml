templateSnippets:
  annotation-policy-050-logging:
    template: |
      {%- import "util-annotations" for Flag, Rule -%}
      {%- import "util-route-headers" for CaptureStep -%}
      {%%-
        if not fallback(s["access-log"], true) {
          Flag(route, "silent")
          const isSilent = "{ var(txn.route_flags) -m sub ,silent, }"
          Rule("prepared", "http-request set-log-level silent if " + isSilent + " # haptic:no-guard")
        }
        if s["request-capture"] {
          Rule("log", "%(capture)[var(txn.policy_capture)]")
          show CaptureStep(s["request-capture-len"], toStringSlice(s["request-capture"]))
        }
      -%%}

  # These come before access control, so that rejections carry the headers too.
  annotation-policy-150-response-headers:
    template: |
      {%- import "util-annotation-references" for ConfigMapHeaders -%}
      {%- import "util-annotation-values" for Unquote -%}
      {%- import "util-route-headers" for Header, HeaderStep, ResponseRewriteStep -%}
      {%%-
        for name, value := range ConfigMapHeaders(a, "response-headers-configmap") {
          show HeaderStep(Header{Operation: "set", Side: "response", Name: name, Value: value})
        }
        for _, header := range s["response-set-header"] {
          show HeaderStep(Header{Operation: "set", Side: "response", Name: header[0], Value: header[1]})
        }
        for attribute in []string{"domain", "path"} {
          if pair := regexp(` +`).Split(tostring(s["response-cookie-" + attribute]), 2); len(pair) == 2 {
            show ResponseRewriteStep("cookie_" + attribute, Unquote(pair[0]), Unquote(pair[1]))
          }
        }
        if from := s["response-location-rewrite-from"]; from {
          show ResponseRewriteStep("location", from, s["response-location-rewrite-to"])
        }
      -%%}

  annotation-policy-160-cors:
    template: |
      {%- import "util-route-headers" for CORS, CORSStep -%}
      {%%-
        if not s["cors-enable"] {
          return
        }
        origins := toStringSlice(s["cors-allow-origin"])
        if isNil(s["cors-allow-origin"]) and not s["cors-allow-origin-regex"] {
          origins = []string{"*"}
        }
        isStatic := a.sources["cors-enable"].library == "nginx-ingress" and not s["cors-allow-origin-regex"]
        list := func(name string, otherwise string) []string {
          // ingress-nginx sends a list as it was written.
          origin := a.sources[name]
          if isStatic and origin.setting == name and regex_search(tostring(origin.text), `^[-.\w*, ]+$`) {
            return []string{origin.text}
          }
          return toStringSlice(s[name] | fallback(regexp(`\S+`).FindAll(otherwise, -1)))
        }
        headers := "Authorization Cache-Control Content-Type DNT If-Modified-Since Keep-Alive Range User-Agent"
        show CORSStep(CORS{
          Origins: origins,
          OriginPattern: s["cors-allow-origin-regex"],
          Methods: list("cors-allow-methods", "GET PUT POST DELETE PATCH OPTIONS"),
          Headers: list("cors-allow-headers", headers + " X-Requested-With"),
          ExposedHeaders: list("cors-expose-headers", ""),
          // With credentials, echoing every origin would let any site read a signed-in user's data.
          Credentials: s["cors-allow-credentials"] and (isStatic or origins not contains "*"),
          IsStatic: isStatic,
          MaxAge: s["cors-max-age"] | fallback(86400),
        })
      -%%}

  annotation-policy-600-request-headers:
    template: |
      {%- import "util-annotations" for Rule -%}
      {%- import "util-route-headers" for ForwardedForStep, Header, HeaderStep, RequestIDStep -%}
      {%%-
        for _, header := range s["request-set-header"] {
          show HeaderStep(Header{Operation: "set", Side: "request", Name: header[0], Value: header[1]})
        }
        names := map[string]string{
          "set-host": "Host", "x-forwarded-prefix": "X-Forwarded-Prefix", "backend-connection-header": "Connection",
        }
        for setting, name := range names {
          if s[setting] {
            show HeaderStep(Header{Operation: "set", Side: "request", Name: name, Value: s[setting], IsTemplate: true})
          }
        }
        if s["request-id"] {
          show RequestIDStep(s["request-id-header"], s["request-id-accept-inbound"])
        }
        if s.forwardfor {
          Rule("forwarded-for", "http-request set-var(txn.xff_mode) var(txn.policy_xff) # haptic:no-guard")
          show ForwardedForStep(s.forwardfor)
        }
      -%%}
