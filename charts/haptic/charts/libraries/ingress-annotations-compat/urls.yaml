# Finds or creates the backend for the URL of an auth service or a mirror.
templateSnippets:
  util-url-services:
    template: |
      {%- import "util-service-names" for ServiceName -%}
      {%- import "util-service-summaries" for PortSummary, SummarizePort -%}
      {%%
        // The Service whose pods get the requests for a URL in `namespace`. It has no name if DNS resolves the host.
        var ServiceOfURL = func(namespace string, host string, port string) ServiceName {
          labels := split(host, ".")
          if len(labels) == 1 {
            return ServiceName{Namespace: namespace, Name: host}
          }
          inCluster := len(labels) > 2 and labels[2] == "svc" and (len(labels) == 3 or hasSuffix(host, ".local"))
          if inCluster or len(labels) == 2 and SummarizePort(labels[1], labels[0], port).Service {
            return ServiceName{Namespace: labels[1], Name: labels[0]}
          }
          return ServiceName{}
        }
      %%}

  util-annotation-urls:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Invalid, Rule, Unresolved -%}
      {%- import "util-backend-protocols" for SchemeRule -%}
      {%- import "util-dns" for AwaitAddress, CompanionBackend, NoAddress -%}
      {%- import "util-dns-servers" for AddressServers, Companions -%}
      {%- import "util-names" for IsIPv4 -%}
      {%- import "util-own-ports" for MayBePrivatePort -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-service-backend" for UseService -%}
      {%- import "util-service-names" for AliasChain, FollowAliases, ServiceName, ServiceOfHost -%}
      {%- import "util-services" for IsExternalHost -%}
      {%- import "util-url-certificates" for IsClusterName, URLTLSFlags -%}
      {%- import "util-url-services" for ServiceOfURL -%}
      {%%
        // Host is "$host" for the request's own host, and "" if the URL is malformed.
        type URL struct { Authority, Host, Port, Path string; TLS, GRPC bool }

        var ParseURL = func(url string) URL {
          // svc://NAMESPACE/NAME:PORT becomes the Service's DNS name, and each variable for the host becomes $host.
          url = regexp(`^(?:svc|service)://([-\w]+)/([-\w]+):`).ReplaceAll(url, "http://$2.$1.svc:")
          url = regexp(`^([^/]+)//\$(best_http_host|http_host|server_name)\b`).ReplaceAll(url, "$1//$$host")
          const authority = `((\$host|[-.\w]+)(?::([-\w]+))?)`
          const path = `((?:[/?]|\$request_uri)[^#]*)?`
          parts := regexp(`^([^:]+)://` + authority + path + `$`).FindSubmatch(url)
          if not parts {
            return URL{}
          }
          scheme, host := parts[1], parts[3]
          parsed := URL{
            Authority: parts[2], Host: trimSuffix(toLower(host), "."), Port: parts[4], Path: parts[5],
            TLS: scheme == "https" or scheme == "grpcs", GRPC: hasPrefix(scheme, "grpc"),
          }
          // The name of a Service's port does not belong in the Host header.
          if not isdigit(parsed.Port) {
            parsed.Authority = host
          }
          if parsed.Port == "" and parsed.TLS {
            parsed.Port = "443"
          } else if parsed.Port == "" {
            parsed.Port = "80"
          }
          return parsed
        }

        // An outside host behind an ExternalName counts as the URL's host, unless the operator has an entry for that.
        var tlsFlags = func(annotations Annotations, setting string, url URL, service ServiceName) string {
          isInCluster := service.Name != "" or IsClusterName(url.Host, url.Port)
          if service.Name == "" {
            service = ServiceOfHost(url.Host)
          }
          outsideHost := FollowAliases(service).OutsideHost
          if outsideHost == "" or not isNil(extraContext.annotations.urlHosts[url.Host]) {
            return URLTLSFlags(annotations, setting, url.Host, isInCluster)
          }
          flags := URLTLSFlags(annotations, setting, outsideHost, IsClusterName(outsideHost, url.Port))
          if hasPrefix(flags, "ssl verify none") {
            // Only verification needs an SNI name that differs from the Host header.
            return replace(flags, "str(" + outsideHost + ")", "str(" + url.Host + ")")
          }
          return flags
        }

        // The server keywords for the URL's protocol.
        var serverFlags = func(annotations Annotations, setting string, url URL, service ServiceName) string {
          if not url.TLS and url.GRPC {
            return "proto h2"
          } else if not url.TLS {
            return ""
          }
          flags := tlsFlags(annotations, setting, url, service)
          if url.GRPC {
            flags += " alpn h2"
          }
          return flags
        }

        var addBackend = func(name string, lines []string, servers []map[string]any) {
          section := append([]string{"backend " + name + " from haptic-base"}, lines...)
          for _, each := range servers {
            line := sprintf("server %v %v:%v %v", each.name, each.address, each.port, each.extra)
            section = append(section, strip(line))
          }
          Rule("sections", section...)
        }

        // Adds a backend for a host that is no Service, and returns its name. Equal backends get the same name.
        // kubernetes-backends/dns.yaml explains the companion.
        var externalBackend = func(url URL, flags string, lines []string) string {
          if url.GRPC {
            lines = append(lines, SchemeRule(url.TLS) + " # haptic:no-guard")
          }
          hasCompanion := not IsIPv4(url.Host) or MayBePrivatePort(toint(url.Port))
          if hasCompanion {
            shared.Publish("dns", "used", true)
            flags = strip(flags + " " + NoAddress)
            lines = append(AwaitAddress(), lines...)
          }
          lines = append(lines, "timeout connect 2s", "http-reuse always", "retry-on conn-failure empty-response")
          serverLine := strip("server external " + url.Host + ":" + url.Port + " " + flags)
          name := "annotation_url-" + sha256(join(lines, "\n") + "\n" + serverLine)[:16]
          server := map[string]any{"name": "external", "address": url.Host, "port": url.Port, "extra": flags}
          servers := AddressServers(server)
          addBackend(name, lines, servers)
          if hasCompanion {
            addBackend(CompanionBackend(name), nil, Companions(servers))
          }
          return name
        }

        // The backend with the pods of the URL's Service, or "" after reporting the problem.
        var serviceBackend = func(
          annotations Annotations, setting string, url URL, service ServiceName, lines []string,
        ) string {
          // Each subrequest is a new client connection, which would otherwise open a new one to the pod.
          options := BackendSpec{profile: append(lines, "http-reuse always")}
          if flags := serverFlags(annotations, setting, url, service); flags != "" {
            options.protocol, options.flags = "http", []string{flags}
          }
          backend := UseService(service.Namespace, service.Name, url.Port, options)
          if backend.Reason != "" {
            Unresolved(annotations, setting, backend.Message)
            return ""
          }
          return backend.Name
        }

        // The backend for a URL, with the directives `lines`, or "" after reporting the problem.
        var URLBackend = func(annotations Annotations, setting string, url URL, lines []string) string {
          if not IsExternalHost(url.Host) {
            const problem = "the URL needs a fixed host that is not loopback or link-local, and no credentials"
            Invalid(annotations, setting, problem)
            return ""
          }
          service := ServiceOfURL(annotations.object.metadata.namespace, url.Host, url.Port)
          switch {
          case service.Name != "":
            return serviceBackend(annotations, setting, url, service, lines)
          case not extraContext.externalName.enabled:
            Invalid(annotations, setting, "a host that is not a Service needs extraContext.externalName.enabled")
            return ""
          case toint(url.Port) < 1 or toint(url.Port) > 65535:
            Invalid(annotations, setting, "the URL needs a port from 1 to 65535")
            return ""
          }
          return externalBackend(url, serverFlags(annotations, setting, url, service), lines)
        }
      %%}

  # The profile that URLBackend asks for, so that the first auth-url needs no reload.
  features-120-url-profile:
    template: |
      {%- import "util-backend" for Profile -%}
      {%- if capabilities.supports_dynamic_backends -%}
      {%- Profile("", map[string]any{"profile": []string{"http-reuse always"}, "purpose": "Auth services"}) -%}
      {%- end -%}
