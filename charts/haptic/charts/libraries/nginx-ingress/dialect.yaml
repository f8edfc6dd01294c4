# Translates the annotations whose meaning needs more than a new name. coverage.yaml maps the others to settings.
templatingSettings:
  extraContext:
    nginxIngress:
      # With affinity, a client stays on the side to which a canary's header or cookie has once sent it.
      stickyCanaries: false

templateSnippets:
  # Converts timeouts, bandwidth limits, cookie lifetimes and canary weights, and drops the values that mean "unset".
  # Inherits: a, s
  annotation-dialect-700-nginx:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Derive -%}
      {%%-
        if s["proxy-read-timeout"] or s["proxy-send-timeout"] {
          // NGINX has a timeout for each direction, and HAProxy one for both.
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
          a.pinsClients = extraContext.nginxIngress.stickyCanaries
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
      {%- import "util-annotation-records" for Annotations -%}
      {%%-
        origin := a.sources["cors-allow-origin"]
        if origin.library == "nginx-ingress" and not s["cors-allow-origin"] {
          const wellFormed = `^([a-z]+://)?(\*\.)?[-.A-Za-z\d]*(:\d+)?$`
          malformed := split(origin.text, ",") | reject(each => regex_search(replace(each, " ", ""), wellFormed))
          if malformed {
            s["cors-allow-origin"] = []any{"*"}
          }
        }
      -%%}

  # Translates proxy-next-upstream and its number of tries, which includes the first.
  # Inherits: a, s
  annotation-dialect-710-nginx-retries:
    template: |
      {%- import "util-annotations" for Derive -%}
      {%- import "util-nginx-retries" for DeriveRetryConditions -%}
      {%%-
        if s["proxy-next-upstream"] {
          DeriveRetryConditions(a)
        }
        if tries := s["proxy-next-upstream-tries"]; tries {
          Derive(a, "proxy-next-upstream-tries", "retries", toint(tries) - 1)
        }
      -%%}

  util-nginx-retries:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Derive, Invalid -%}
      {%%
        // HAProxy's retry-on conditions for those of NGINX.
        var equivalents = map[string][]string{
          "error": {"conn-failure", "empty-response"},
          "timeout": {"conn-failure", "response-timeout"},
          "invalid_header": {"junk-response"},
          "off": {"none"},
        }

        var DeriveRetryConditions = func(annotations Annotations) {
          s, conditions := annotations.settings, []string{}
          for word in toStringSlice(s["proxy-next-upstream"]) {
            if equivalents contains word {
              conditions = append(conditions, equivalents[word]...)
            } else if regex_search(word, `^http_(40[34]|50[0234])$`) {
              conditions = append(conditions, trimPrefix(word, "http_"))
            } else if word != "non_idempotent" and word != "http_429" {
              const problem = "the value is invalid. Use conditions such as error, timeout or http_502"
              Invalid(annotations, "proxy-next-upstream", problem)
            }
          }
          // An invalid word removes the setting.
          if s["proxy-next-upstream"] {
            Derive(annotations, "proxy-next-upstream", "retry-on", unique(conditions))
          }
        }
      %%}

  # Translates the proxy-ssl-* annotations. One Secret has both the client certificate and the CA.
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

  # Warns of a proxy-buffer-size that HAProxy's buffers cannot provide.
  # Inherits: a, s
  annotation-dialect-730-nginx-buffers:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Report -%}
      {%%-
        room := toint(extraContext.buffers.size) - toint(extraContext.buffers.reserve)
        if toint(s["proxy-buffer-size"]) > room {
          problem := sprintf("response headers may take only %d bytes. Raise extraContext.buffers.size", room)
          Report(a, a.sources["proxy-buffer-size"], "UnsupportedAnnotation", problem, true)
        }
      -%%}

  # ingress-nginx marks the affinity cookie as Secure whenever it sends it over HTTPS.
  # Inherits: a, add, s, serverOpts
  annotation-backend-510-nginx-secure-cookie:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-escape" for Quote -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%-
        isSecure := s["session-cookie-secure"] or s["session-cookie-samesite"] == "None"
        hasNginxAffinity := s.affinity and a.sources["affinity"].library == "nginx-ingress"
        if hasNginxAffinity and not isSecure and serverOpts.mode != "tcp" {
          const rule = `http-after-response replace-header set-cookie %s '\0; Secure' if %s`
          cookie := Quote("^" + sanitize_regex(tostring(s["session-cookie-name"])) + "=.*")
          add("body", sprintf(rule, cookie, "{ var(txn.scheme) -m str https }"))
        }
      -%%}
