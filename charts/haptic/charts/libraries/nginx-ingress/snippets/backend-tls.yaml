# Applies proxy_ssl_name, and proxy_ssl_verify from whichever snippets a route has.
templatingSettings:
  extraContext:
    annotationTypes:
      nginx-ssl-name:
        pattern: '\.?([-a-zA-Z\d]+\.)*[-a-zA-Z\d]+|\$((best_)?http_)?host|\$\{((best_)?http_)?host\}'
        expected: a DNS name or $host

templateSnippets:
  util-nginx-ssl-name:
    template: |
      {%%
        // NGINX drops the port, so all these variables give the same name.
        var IsRequestHost = func(name string) bool {
          return regex_search(name, `^\$\{?((best_)?http_)?host\}?$`)
        }

        // The settings for a proxy_ssl_name. HAProxy can verify a name that varies only if it sends it as SNI.
        var SSLNameSettings = func(name string, isVerified bool, sendsName bool) map[string]string {
          settings := map[string]string{}
          if IsRequestHost(name) and (isVerified or sendsName) {
            return map[string]string{"backend-sni": "host"}
          }
          if name != "" and isVerified {
            settings["backend-verify-host"] = toLower(name)
          }
          if name != "" and sendsName {
            settings["backend-sni"] = toLower(name)
          }
          return settings
        }
      %%}

  # Inherits: a, options, s, serverOpts
  annotation-backend-040-nginx-verification:
    template: |
      {%%-
        if not options.isNginx and not s["configuration-snippet"] or options.isDetour or serverOpts.mode == "tcp" {
          return
        }
        global := extraContext.nginxIngress
        // A later directive overrides an earlier one.
        texts := toStringSlice([]any{
          options.nginxServer.text, global.serverSnippet, s["configuration-snippet"], global.locationSnippet,
        })
        usesTLS := s["backend-tls"] or hasSuffix(tostring(s["backend-protocol"]), "-ssl")
        if usesTLS and not s["backend-verify"] and join(texts, " ") contains "proxy_ssl_verify" {
          _ = render "nginx-verify-backend" inherit_context
        }
      -%%}

  # Inherits: a, s, texts
  nginx-verify-backend:
    template: |
      {%- import "util-annotations" for Report -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-nginx-snippet" for ParseSnippet -%}
      {%- import "util-nginx-ssl-name" for IsRequestHost, SSLNameSettings -%}
      {%%-
        values := map[string]string{}
        for text in texts {
          directives, _ := ParseSnippet(text)
          for directive in directives {
            values[tostring(directive.name)] = join(toStringSlice(directive.args), " ")
          }
        }
        if values["proxy_ssl_verify"] != "on" {
          return
        }
        name := toLower(fallback(s["proxy-ssl-name"], values["proxy_ssl_name"]))
        if s["proxy-ssl-secret"] {
          s["backend-ca-secret"], a.sources["backend-ca-secret"] = s["proxy-ssl-secret"], a.sources["proxy-ssl-secret"]
        } else if values["proxy_ssl_trusted_certificate"] != "" and (IsHostname(name) or IsRequestHost(name)) {
          a["usesSystemCAs"] = true
        } else {
          // Anyone can get a certificate from a public CA, so only the name protects.
          const problem = "proxy_ssl_verify needs proxy_ssl_trusted_certificate and a proxy_ssl_name. Add them"
          origin := map[string]any{"key": "nginx.ingress.kubernetes.io/configuration-snippet", "security": true}
          Report(a, origin, "InvalidAnnotationValue", problem, true)
          return
        }
        s["backend-verify"] = true
        for setting, value := range SSLNameSettings(name, true, values["proxy_ssl_server_name"] == "on") {
          s[setting] = value
        }
      -%%}
