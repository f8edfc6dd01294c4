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

  # Turns on the verification of the pods' certificates if a snippet asks for it and no annotation has.
  # Inherits: a, options, s, serverOpts
  annotation-backend-040-nginx-verification:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-nginx-verify-backend" for VerifyBackend -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%-
        mayHaveSnippets := options.isNginx or s["configuration-snippet"]
        if not mayHaveSnippets or options.isDetour or serverOpts.mode == "tcp" {
          return
        }
        global := extraContext.nginxIngress
        // A later directive overrides an earlier one.
        texts := toStringSlice([]any{
          options.nginxServer.text, global.serverSnippet, s["configuration-snippet"], global.locationSnippet,
        })
        usesTLS := s["backend-tls"] or hasSuffix(tostring(s["backend-protocol"]), "-ssl")
        if usesTLS and not s["backend-verify"] and join(texts, " ") contains "proxy_ssl_verify" {
          VerifyBackend(a, texts)
        }
      -%%}

  util-nginx-verify-backend:
    template: |
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-nginx-records" for NginxDirective -%}
      {%- import "util-nginx-snippet" for ParseSnippet -%}
      {%- import "util-nginx-ssl-name" for IsRequestHost, SSLNameSettings -%}
      {%%
        // By name, the arguments of the last such directive at the top of these snippets.
        var lastArguments = func(snippets []string) map[string]string {
          arguments := map[string]string{}
          for text in snippets {
            directives, _ := ParseSnippet(text)
            for directive in directives {
              arguments[directive.name] = join(directive.args, " ")
            }
          }
          return arguments
        }

        // Sets backend-verify, with the CA of proxy-ssl-secret or else the system's.
        var VerifyBackend = func(annotations Annotations, snippets []string) {
          s, arguments := annotations.settings, lastArguments(snippets)
          if arguments["proxy_ssl_verify"] != "on" {
            return
          }
          name := toLower(fallback(s["proxy-ssl-name"], arguments["proxy_ssl_name"]))
          if s["proxy-ssl-secret"] {
            s["backend-ca-secret"] = s["proxy-ssl-secret"]
            annotations.sources["backend-ca-secret"] = annotations.sources["proxy-ssl-secret"]
          } else if arguments["proxy_ssl_trusted_certificate"] != "" and (IsHostname(name) or IsRequestHost(name)) {
            annotations.usesSystemCAs = true
          } else {
            // Anyone can get a certificate from a public CA, so only the name protects.
            const problem = "proxy_ssl_verify needs proxy_ssl_trusted_certificate and a proxy_ssl_name. Add them"
            origin := Origin{key: "nginx.ingress.kubernetes.io/configuration-snippet", security: true}
            Report(annotations, origin, "InvalidAnnotationValue", problem, true)
            return
          }
          s["backend-verify"] = true
          for setting, value := range SSLNameSettings(name, true, arguments["proxy_ssl_server_name"] == "on") {
            s[setting] = value
          }
        }
      %%}
