# Annotations whose meaning needs more than a new name.
templatingSettings:
  extraContext:
    nginxIngress:
      # With affinity, a client stays on the side to which a canary's header or cookie has once sent it.
      stickyCanaries: false

templateSnippets:
  # Inherits: a, s
  annotation-dialect-700-nginx:
    template: |
      {%- import "util-annotations" for Derive -%}
      {%%-
        if s["proxy-read-timeout"] or s["proxy-send-timeout"] {
          time := max(toint(s["proxy-read-timeout"] | fallback(60000)), toint(s["proxy-send-timeout"]))
          Derive(a, "proxy-read-timeout", "timeout-server", time)
          Derive(a, "proxy-read-timeout", "timeout-tunnel", time)
        }
        for from, to := range map[string]string{"limit-rate": "limit", "limit-rate-after": "threshold"} {
          if s[from] {
            Derive(a, from, "download-bandwidth-" + to, toint(s[from]) * 1024)
          }
        }
        if s["session-cookie-expires"] {
          Derive(a, "session-cookie-expires", "session-cookie-max-age", s["session-cookie-expires"])
        }
        if a.sources["canary-weight-total"].library == "nginx-ingress" and s["canary-weight-total"] {
          s["canary-weight-total"] = max(100, toint(s["canary-weight-total"]))
        }
        if s.canary and a.sources["canary"].library == "nginx-ingress" {
          a["pinsClients"] = extraContext.nginxIngress.stickyCanaries
        }
        // force-ssl-redirect: "false" leaves the decision to ssl-redirect.
        if a.sources["https-redirect"].library == "nginx-ingress" and not s["https-redirect"] {
          delete(s, "https-redirect")
        }
        if []string{"off", "default"} contains tostring(s["response-location-rewrite-from"]) {
          delete(s, "response-location-rewrite-from")
        }
      -%%}

  # ingress-nginx skips a host name without a scheme, but takes the default for a value such as $http_origin. A list
  # with a valid origin is never widened.
  # Inherits: a, s
  annotation-dialect-705-nginx-cors-origin:
    template: |
      {%%-
        origin := a.sources["cors-allow-origin"]
        if origin.library == "nginx-ingress" and not s["cors-allow-origin"] {
          const wellFormed = `^([a-z]+://)?(\*\.)?[-.A-Za-z\d]*(:\d+)?$`
          if split(origin.text, ",") | reject(each => regex_search(replace(each, " ", ""), wellFormed)) {
            s["cors-allow-origin"] = []any{"*"}
          }
        }
      -%%}

  # Inherits: a, s
  annotation-dialect-710-nginx-retries:
    template: |
      {%- import "util-annotations" for Derive, Invalid -%}
      {%%-
        names := map[string]string{
          "error": "conn-failure empty-response",
          "timeout": "conn-failure response-timeout",
          "invalid_header": "junk-response",
          "off": "none",
        }
        conditions := []string{}
        for word in toStringSlice(s["proxy-next-upstream"]) {
          if names contains word {
            conditions = append(conditions, split(names[word], " ")...)
          } else if regex_search(word, `^http_(40[34]|50[0234])$`) {
            conditions = append(conditions, word[5:])
          } else if word != "non_idempotent" and word != "http_429" {
            Invalid(a, "proxy-next-upstream", "the value is invalid. Use conditions such as error, timeout or http_502")
          }
        }
        if s["proxy-next-upstream"] {
          Derive(a, "proxy-next-upstream", "retry-on", unique(conditions))
        }
        if tries := s["proxy-next-upstream-tries"]; tries {
          Derive(a, "proxy-next-upstream-tries", "retries", toint(tries) - 1)
        }
      -%%}

  # Inherits: a, s
  annotation-dialect-720-nginx-backend-tls:
    template: |
      {%- import "util-annotation-references" for SecretData -%}
      {%- import "util-annotations" for Derive -%}
      {%- import "util-nginx-ssl-name" for SSLNameSettings -%}
      {%%-
        isVerified := s["proxy-ssl-secret"] and s["proxy-ssl-verify"]
        if secret := s["proxy-ssl-secret"]; secret {
          if data := SecretData(a, "proxy-ssl-secret"); not data or data contains "tls.key" {
            Derive(a, "proxy-ssl-secret", "backend-crt-secret", secret)
          }
        }
        if isVerified {
          Derive(a, "proxy-ssl-secret", "backend-ca-secret", s["proxy-ssl-secret"])
          Derive(a, "proxy-ssl-verify", "backend-verify", true)
        }
        name, sendsName := tostring(s["proxy-ssl-name"]), s["proxy-ssl-server-name"] == true
        for setting, value := range SSLNameSettings(name, isVerified, sendsName) {
          Derive(a, "proxy-ssl-name", setting, value)
        }
      -%%}

  # Inherits: a, s
  annotation-dialect-730-nginx-buffers:
    template: |
      {%- import "util-annotations" for Report -%}
      {%%-
        size, reserve := toint(s["proxy-buffer-size"]), toint(extraContext.buffers.reserve)
        if room := toint(extraContext.buffers.size) - reserve; size > room {
          problem := sprintf("response headers may take only %d bytes. Raise extraContext.buffers.size", room)
          Report(a, a.sources["proxy-buffer-size"], "UnsupportedAnnotation", problem, true)
        }
      -%%}

  # ingress-nginx marks the affinity cookie as Secure whenever it sends it over HTTPS.
  # Inherits: a, add, s, serverOpts
  annotation-backend-510-nginx-secure-cookie:
    template: |
      {%- import "util-escape" for Quote -%}
      {%%-
        isSecure := s["session-cookie-secure"] or s["session-cookie-samesite"] == "None"
        isOwn := s.affinity and a.sources["affinity"].library == "nginx-ingress"
        if isOwn and not isSecure and serverOpts.mode != "tcp" {
          const rule = `http-after-response replace-header set-cookie %s '\0; Secure' if %s`
          cookie := Quote("^" + sanitize_regex(tostring(s["session-cookie-name"])) + "=.*")
          add("body", sprintf(rule, cookie, "{ var(txn.scheme) -m str https }"))
        }
      -%%}
