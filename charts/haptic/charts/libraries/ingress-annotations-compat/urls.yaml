templateSnippets:
  util-annotation-urls:
    template: |
      {%- import "util-annotations" for Invalid, Rule, Unresolved -%}
      {%- import "util-backend-protocols" for SchemeRule -%}
      {%- import "util-dns" for AwaitAddress, CompanionBackend, CompanionServer, NoAddress, Resolve -%}
      {%- import "util-names" for IsIPv4 -%}
      {%- import "util-service-backend" for UseService -%}
      {%- import "util-service-summaries" for PortSummary, SummarizePort -%}
      {%- import "util-services" for IsExternalHost -%}
      {%- import "util-url-certificates" for IsClusterName, URLTLSFlags -%}
      {%%
        // Host is "$host" for the request's own host, and "" if the URL is malformed.
        type URL struct { Authority, Host, Port, Path string; TLS, GRPC bool }

        var ParseURL = func(url string) URL {
          url = regexp(`^(?:svc|service)://([-\w]+)/([-\w]+):`).ReplaceAll(url, "http://$2.$1.svc:")
          url = regexp(`^([^/]+)//\$(best_http_host|http_host|server_name)\b`).ReplaceAll(url, "$1//$$host")
          const authority = `((\$host|[-.\w]+)(?::([-\w]+))?)`
          const path = `((?:[/?]|\$request_uri)[^#]*)?`
          parts := regexp(`^([^:]+)://` + authority + path + `$`).FindSubmatch(url)
          if not parts {
            return URL{}
          }
          isTLS, isGRPC := parts[1] == "https" or parts[1] == "grpcs", hasPrefix(parts[1], "grpc")
          parsed := URL{parts[2], trimSuffix(toLower(parts[3]), "."), parts[4], parts[5], isTLS, isGRPC}
          if not isdigit(parsed.Port) {
            parsed.Authority = parts[3]
          }
          if parsed.Port == "" and parsed.TLS {
            parsed.Port = "443"
          } else if parsed.Port == "" {
            parsed.Port = "80"
          }
          return parsed
        }

        var serverFlags = func(a map[string]any, setting string, url URL, isInCluster bool) string {
          if not url.TLS and url.GRPC {
            return "proto h2"
          } else if not url.TLS {
            return ""
          }
          flags := URLTLSFlags(a, setting, url.Host, isInCluster)
          if url.GRPC {
            flags += " alpn h2"
          }
          return flags
        }

        var externalBackend = func(url URL, flags string, lines []string) string {
          server := strip("server external " + url.Host + ":" + url.Port + " " + flags)
          if url.GRPC {
            lines = append(lines, SchemeRule(url.TLS) + " # haptic:no-guard")
          }
          if not IsIPv4(url.Host) {
            shared.Publish("dns", "used", true)
            server += " " + NoAddress
            lines = append(AwaitAddress(), lines...)
          }
          lines = append(lines, "timeout connect 2s", "http-reuse always", "retry-on conn-failure empty-response")
          lines = append(lines, server)
          name := "annotation_url-" + sha256(join(lines, "\n"))[:16]
          Rule("sections", append([]string{"backend " + name + " from haptic-base"}, lines...)...)
          if not IsIPv4(url.Host) {
            serverName := CompanionServer("external", url.Host)
            companion := sprintf("server %s %s:%s %s", serverName, url.Host, url.Port, Resolve)
            Rule("sections", "backend " + CompanionBackend(name) + " from haptic-base", companion)
          }
          return name
        }

        // The backend for a URL, or "" after reporting the problem. A Service's DNS name leads straight to its pods.
        var URLBackend = func(a map[string]any, setting string, url URL, lines []string) string {
          if not IsExternalHost(url.Host) {
            Invalid(a, setting, "the URL needs a fixed host that is not loopback or link-local, and no credentials")
            return ""
          }
          labels := split(url.Host, ".")
          if len(labels) == 1 {
            labels = append(labels, a.object.metadata.namespace, "svc")
          }
          inCluster := len(labels) > 2 and labels[2] == "svc" and (len(labels) == 3 or hasSuffix(url.Host, ".local"))
          if inCluster or len(labels) == 2 and SummarizePort(labels[1], labels[0], url.Port).Service {
            // Each subrequest is a new client connection, which would otherwise open a new one to the pod.
            opts := map[string]any{"profile": append(lines, "http-reuse always")}
            if flags := serverFlags(a, setting, url, true); flags != "" {
              opts["protocol"], opts["flags"] = "http", []string{flags}
            }
            backend := UseService(labels[1], labels[0], url.Port, opts)
            if backend.Reason == "" {
              return backend.Name
            }
            Unresolved(a, setting, backend.Message)
          } else if not extraContext.externalName.enabled {
            Invalid(a, setting, "a host that is not a Service needs extraContext.externalName.enabled")
          } else if toint(url.Port) < 1 or toint(url.Port) > 65535 {
            Invalid(a, setting, "the URL needs a port from 1 to 65535")
          } else {
            isClusterName := url.TLS and IsClusterName(url.Host, url.Port)
            return externalBackend(url, serverFlags(a, setting, url, isClusterName), lines)
          }
          return ""
        }
      %%}

  # The profile that URLBackend asks for, so that the first auth-url needs no reload.
  features-120-url-profile:
    template: |
      {%- import "util-backend" for Profile -%}
      {%- if capabilities.supports_dynamic_backends -%}
      {%- Profile("", map[string]any{"profile": []string{"http-reuse always"}, "purpose": "Auth services"}) -%}
      {%- end -%}
