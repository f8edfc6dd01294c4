# An Ingress controller in one file.
#
# It serves networking.k8s.io/v1 Ingresses: hosts, wildcard hosts, exact and prefix paths, TLS from Secrets, endpoints
# from EndpointSlices. See docs/guides/writing-templates.md.
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata:
  name: ingress
  namespace: default
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: loadbalancer

  watchedResourcesIgnoreFields:
    - metadata.managedFields
    - metadata.annotations['kubectl.kubernetes.io/last-applied-configuration']

  watchedResources:
    ingresses:
      apiVersion: networking.k8s.io/v1
      resources: ingresses
      indexBy: [metadata.namespace, metadata.name]
      ignoreFields: [status]
    # The Ingresses that name a certificate: an object that lacks an indexed field is not in the store.
    tlsIngresses:
      apiVersion: networking.k8s.io/v1
      resources: ingresses
      indexBy: [metadata.namespace, metadata.name, "spec.tls[*].secretName"]
      ignoreFields: [status]
    ingressClasses:
      apiVersion: networking.k8s.io/v1
      resources: ingressclasses
      indexBy: [metadata.name]
    services:
      apiVersion: v1
      resources: services
      indexBy: [metadata.namespace, metadata.name]
      ignoreFields: [status]
    endpointSlices:
      apiVersion: discovery.k8s.io/v1
      resources: endpointslices
      indexBy: [metadata.namespace, metadata.labels.kubernetes\.io/service-name]
      ignoreFields: ["endpoints[*].nodeName", "endpoints[*].zone", "endpoints[*].hints"]
      # Deploy endpoint changes without delay.
      debounceInterval: "0"
    secrets:
      apiVersion: v1
      resources: secrets
      indexBy: [metadata.namespace, metadata.name]
      fieldSelector: type=kubernetes.io/tls
      ignoreFields: [metadata.labels, metadata.annotations]

  templatingSettings:
    extraContext:
      # Serve every Ingress without a class. With `auto`, leave them to another controller's default class.
      classlessIngresses: serve
      # Serve the IngressClasses that name this controller.
      ingressController: haproxy-haptic.org/ingress
      # Served for hosts without a usable certificate.
      defaultCertificate: {namespace: default, name: default-certificate}
      # Connections that outlive a reload (WebSockets, long downloads) are cut after this time.
      hardStopAfter: 10m

  haproxyConfig:
    template: |
      # Rendered by HAPTIC from HAProxyTemplateConfig default/ingress.
      global
          # Files are found beside this one, so that the text is the same on every pod.
          default-path config
          stats socket "${HAPTIC_WORKER_SOCKET-{{ pathResolver.GetBaseDir() }}/haproxy-worker.sock}" mode 600 level admin
          hard-stop-after {{ extraContext | dig_string("10m", "hardStopAfter") }}
          maxconn {{ extraContext | dig("maxconn") | fallback(8192) }}
          mworker-max-reloads 50
          ssl-default-bind-options ssl-min-ver TLSv1.2

      defaults base
          mode http
          timeout client 60s
          timeout http-request 10s
          timeout http-keep-alive 60s
          timeout connect 1s
          timeout server 60s
          option dontlognull
          # A reload closes idle connections only after a response: no HTTP/1.1 request is lost.
          option idle-close-on-response
          errorfile 404 {{ pathResolver.GetPath("404.http", "file") }}
          errorfile 503 {{ pathResolver.GetPath("503.http", "file") }}

      {% profile := planRegistry.Profile(map[string]any{"mode": "http", "balance": "roundrobin", "body": render "backend-profile", "settings": map[string]any{"timeout server": ""}}) %}
      {{ planRegistry.ProfileGroup() }}

      frontend status from base
          bind "${HAPTIC_BIND_ADDRESS-*}:{{ extraContext | dig("ports", "status") | fallback(8404) }}"
          # A pod that is about to go still serves, but wants no new clients (`haptic agent drain` says so).
          http-request return status 503 content-type text/plain string "draining\n" if { path /ready } { var(proc.haptic.draining) -m bool }
          http-request return status 200 content-type text/plain string "OK\n" if { path /healthz /ready }
          http-request use-service prometheus-exporter if { path /metrics }
          stats enable
          stats uri /stats

      frontend http from base
          bind "${HAPTIC_BIND_ADDRESS-*}:{{ extraContext | dig("ports", "http") | fallback(8080) }}"
          http-request set-header X-Forwarded-Proto http
      {{ render "routing" }}

      frontend https from base
          bind "${HAPTIC_BIND_ADDRESS-*}:{{ extraContext | dig("ports", "https") | fallback(8443) }}" ssl {{ render "certificates" }} alpn h2,http/1.1
          http-request set-header X-Forwarded-Proto https
      {{ render "routing" }}

      backend not-found from base
          http-request return status 404 default-errorfiles

      {{ render_glob "backends-*" }}

  maps:
    # HOST PATH of an Exact path -> backend. The host is "" for rules without one, *.example.com for a wildcard.
    path-exact.map:
      ordered: false
      template: |
        # host and path of Exact paths -> backend
        {{ render_glob "map-path-exact-*" }}
    # The same for Prefix paths. Each key ends with a slash, and so does what is looked up: /foo matches /foo and /foo/bar,
    # not /foobar. HAProxy finds the longest key.
    path-prefix.map:
      ordered: false
      template: |
        # host and path of Prefix paths -> backend
        {{ render_glob "map-path-prefix-*" }}

  # Without Content-Length, these responses would close the client's connection. It includes the final newline.
  # Update it with the page: HAProxy rejects a wrong value and reports the right one.
  files:
    404.http:
      template: |
        HTTP/1.1 404 Not Found
        Content-Type: text/html; charset=utf-8
        Cache-Control: no-cache
        Content-Length: 99

        <!doctype html><title>404</title><h1>404 Not Found</h1><p>No route matches this host and path.</p>
    503.http:
      template: |
        HTTP/1.1 503 Service Unavailable
        Content-Type: text/html; charset=utf-8
        Cache-Control: no-cache
        Content-Length: 109

        <!doctype html><title>503</title><h1>503 Service Unavailable</h1><p>No endpoint of the service is ready.</p>

  templateSnippets:
    # Directives shared by all backends, so that HAProxy 3.4 can add a backend at runtime. Per-backend values are
    # settings, which live in maps and change without a reload.
    backend-profile:
      template: |
        option forwardfor
        option redispatch 1
        retries 3
        retry-on conn-failure empty-response
        http-request disable-l7-retry if !{ method GET HEAD OPTIONS }
        http-reuse safe
        timeout connect 500ms
        timeout queue 5s
        timeout server 60s
        timeout tunnel 1h
        errorfile 503 {{ pathResolver.GetPath("503.http", "file") }}

    # Most specific host first (its own, its wildcard, none); for a host, exact path before longest prefix.
    routing:
      template: |
        {% exact := pathResolver.GetPath("path-exact.map", "map") %}
        {% prefix := pathResolver.GetPath("path-prefix.map", "map") %}
            http-request set-var(txn.host) req.hdr(host),host_only,rtrim(.)
            http-request set-var(txn.wildcard) var(txn.host),regsub(^[^.]+,*)
            http-request set-var-fmt(txn.key) "%[var(txn.host)]%[path]"
            http-request set-var-fmt(txn.wildcard_key) "%[var(txn.wildcard)]%[path]"
            http-request set-var(txn.backend) var(txn.key),map_str({{ exact }})
            http-request set-var(txn.backend) var(txn.key),concat(/),map_beg({{ prefix }}) if !{ var(txn.backend) -m found }
            http-request set-var(txn.backend) var(txn.wildcard_key),map_str({{ exact }}) if !{ var(txn.backend) -m found }
            http-request set-var(txn.backend) var(txn.wildcard_key),concat(/),map_beg({{ prefix }}) if !{ var(txn.backend) -m found }
            http-request set-var(txn.backend) path,map_str({{ exact }}) if !{ var(txn.backend) -m found }
            http-request set-var(txn.backend) path,concat(/),map_beg({{ prefix }}) if !{ var(txn.backend) -m found }
            use_backend %[var(txn.backend)] if { var(txn.backend) -m found }
            default_backend not-found

    # An Ingress is served if its class names this controller. For one without a class, see classlessIngresses.
    ingress-class:
      requires: [ingressClasses]
      template: |
        {%- import "names" for Text -%}
        {%- macro IsOurs(ingress any) string -%}
        {%- var class = Text(ingress | dig("spec", "ingressClassName")) -%}
        {%- if class == "" -%}
        {%- class = Text(ingress | dig("metadata", "annotations", "kubernetes.io/ingress.class")) -%}
        {%- end -%}
        {%- var ours = extraContext | dig_string("haproxy-haptic.org/ingress", "ingressController") -%}
        {%- if class == "" -%}
        {%- var policy = extraContext | dig_string("auto", "classlessIngresses") -%}
        {%- var defaults = map[string]bool{} -%}
        {%- for _, each := range resources.ingressClasses.List() -%}
        {%- if Text(each | dig("metadata", "annotations", "ingressclass.kubernetes.io/is-default-class")) == "true" -%}
        {%- defaults[Text(each | dig("spec", "controller"))] = true -%}
        {%- end -%}
        {%- end -%}
        {%- if policy == "serve" or (policy == "auto" and (len(defaults) == 0 or defaults[ours])) -%}
        yes
        {%- end -%}
        {%- else if Text(resources.ingressClasses.GetSingle(class) | dig("spec", "controller")) == ours -%}
        yes
        {%- end -%}
        {%- end macro -%}

    # Input validation: these macros return "" for malformed text, so tenants cannot inject directives.
    names:
      template: |
        {%- macro Text(value any) string -%}
        {%- if text, ok := value.(string); ok -%}
        {{- text -}}
        {%- end -%}
        {%- end macro -%}

        {%- macro HostKey(host string) string -%}
        {%- if len(host) <= 253 and regex_search(host, `^(\*\.)?[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$`) -%}
        {{- host -}}
        {%- end -%}
        {%- end macro -%}

        {%- macro PathKey(path string) string -%}
        {%- if len(path) <= 1024 and regex_search(path, `^/[!-~]*$`) -%}
        {{- path -}}
        {%- end -%}
        {%- end macro -%}

        {%- macro BackendName(namespace string, backend any) string -%}
        {%- var service = backend | dig_string("", "service", "name") -%}
        {%- var port = backend | dig_string("", "service", "port", "name") -%}
        {%- if port == "" -%}
        {%- port = backend | dig_string("", "service", "port", "number") -%}
        {%- end -%}
        {%- var name = namespace + "_" + service + "_" + port -%}
        {%- if regex_search(name, `^[a-z0-9][-a-z0-9]*_[a-z0-9][-a-z0-9.]*_[a-z0-9][-a-z0-9]*$`) -%}
        {{- name -}}
        {%- end -%}
        {%- end macro -%}

        {%- macro IpAddress(address string) string -%}
        {%- if regex_search(address, `^((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])$`) -%}
        {{- address -}}
        {%- else if regex_search(address, `^(([0-9a-f]{1,4}:){7}[0-9a-f]{1,4}|([0-9a-f]{1,4}:){1,7}:|([0-9a-f]{1,4}:){1,6}:[0-9a-f]{1,4}|([0-9a-f]{1,4}:){1,5}(:[0-9a-f]{1,4}){1,2}|([0-9a-f]{1,4}:){1,4}(:[0-9a-f]{1,4}){1,3}|([0-9a-f]{1,4}:){1,3}(:[0-9a-f]{1,4}){1,4}|([0-9a-f]{1,4}:){1,2}(:[0-9a-f]{1,4}){1,5}|[0-9a-f]{1,4}:(:[0-9a-f]{1,4}){1,6}|:((:[0-9a-f]{1,4}){1,7}|:))$`) -%}
        {{- address -}}
        {%- end -%}
        {%- end macro -%}

    # The map lines of one Ingress: all its Exact paths, or all others.
    ingress-routes:
      template: |
        {%- import "ingress-class" for IsOurs -%}
        {%- import "names" for HostKey, PathKey, BackendName -%}
        {%- macro Routes(ingress any, exact bool) string -%}
        {%- if IsOurs(ingress) != "" -%}
        {%- var namespace = ingress | dig_string("", "metadata", "namespace") -%}
        {%- var rules = ingress | dig("spec", "rules") | toSlice() -%}
        {%- var seen = map[string]bool{} -%}
        {%- for _, rule := range rules -%}
        {%- var host = rule | dig_string("", "host") -%}
        {%- if host == "" or HostKey(host) != "" -%}
        {%- for _, path := range rule | dig("http", "paths") | toSlice() -%}
        {%- var backend = BackendName(namespace, path | dig("backend")) -%}
        {%- var key = PathKey(path | dig_string("/", "path")) -%}
        {%- if key != "" and not exact and not hasSuffix(key, "/") -%}
        {%- key = key + "/" -%}
        {%- end -%}
        {%- if key != "" and backend != "" and exact == (path | dig_string("", "pathType") == "Exact") and not seen[host + key] -%}
        {%- seen[host + key] = true -%}
        {{- host + key + " " + backend + "\n" -}}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- var fallbackBackend = BackendName(namespace, ingress | dig("spec", "defaultBackend")) -%}
        {%- if fallbackBackend != "" and not exact -%}
        {%- if len(rules) == 0 -%}
        {%- rules = []any{map[string]any{}} -%}
        {%- end -%}
        {%- for _, rule := range rules -%}
        {%- var host = rule | dig_string("", "host") -%}
        {%- if (host == "" or HostKey(host) != "") and not seen[host + "/"] -%}
        {%- seen[host + "/"] = true -%}
        {{- host + "/ " + fallbackBackend + "\n" -}}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end macro -%}

    map-path-exact-ingress:
      requires: [ingresses, ingressClasses]
      incremental: {source: ingresses}
      template: |
        {%- import "ingress-routes" for Routes -%}
        {{- Routes(item, true) -}}

    map-path-prefix-ingress:
      requires: [ingresses, ingressClasses]
      incremental: {source: ingresses}
      template: |
        {%- import "ingress-routes" for Routes -%}
        {{- Routes(item, false) -}}

    # One backend for each namespace, Service and port that an Ingress names. Two Ingresses that name the same one declare
    # identical backends, and the first wins. Problems are reported as Events on the Ingress.
    backends-ingress:
      requires: [ingresses, ingressClasses, services, endpointSlices]
      incremental: {source: ingresses, effects: [backendPlan, recordEvent]}
      template: |
        {%- import "ingress-class" for IsOurs -%}
        {%- import "names" for HostKey, PathKey, BackendName, IpAddress, Text -%}
        {%- if IsOurs(item) != "" -%}
        {%- var namespace = item | dig_string("", "metadata", "namespace") -%}
        {%- var backends []any = []any{} -%}
        {%- if not isNil(item | dig("spec", "defaultBackend")) -%}
        {%- backends = append(backends, item | dig("spec", "defaultBackend")) -%}
        {%- end -%}
        {%- for _, rule := range item | dig("spec", "rules") | toSlice() -%}
        {%- var host = rule | dig_string("", "host") -%}
        {%- if host != "" and HostKey(host) == "" -%}
        {%- recordEvent(item, "InvalidHost", "the host " + toJSON(host) + " is no DNS name; its rule is not served") -%}
        {%- else -%}
        {%- for _, path := range rule | dig("http", "paths") | toSlice() -%}
        {%- var text = path | dig_string("/", "path") -%}
        {%- if PathKey(text) == "" -%}
        {%- recordEvent(item, "InvalidPath", "the path " + toJSON(text) + " is not served: it must begin with / and hold visible ASCII characters only") -%}
        {%- else -%}
        {%- backends = append(backends, path | dig("backend")) -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- var seen = map[string]bool{} -%}
        {%- for _, backend := range backends -%}
        {%- var name = BackendName(namespace, backend) -%}
        {%- if name == "" -%}
        {%- recordEvent(item, "InvalidBackend", "a backend of this Ingress names no Service and port; its path is not served") -%}
        {%- else if not seen[name] -%}
        {%- seen[name] = true -%}
        {%- var service = backend | dig_string("", "service", "name") -%}
        {%- var port = backend | dig_string("", "service", "port", "name") -%}
        {%- if port == "" -%}
        {%- port = backend | dig_string("", "service", "port", "number") -%}
        {%- end -%}

        {%- var object = resources.services.GetSingle(namespace, service) -%}
        {%- var timeout = Text(object | dig("metadata", "annotations", "haproxy-haptic.org/timeout-server")) -%}
        {%- if timeout != "" and not regex_search(timeout, `^[1-9][0-9]{0,4}(ms|s|m)$`) -%}
        {%- recordEvent(object, "InvalidTimeout", "the annotation haproxy-haptic.org/timeout-server is no time such as 500ms, 30s or 5m; it does not count") -%}
        {%- timeout = "" -%}
        {%- end -%}
        {%- var profile = planRegistry.Profile(map[string]any{"mode": "http", "balance": "roundrobin", "body": render "backend-profile", "backend": name, "settings": map[string]any{"timeout server": timeout}}) -%}
        {%- var found = false -%}
        {%- var portName = "" -%}
        {%- if isNil(object) -%}
        {%- recordEvent(item, "ServiceNotFound", "there is no Service " + service + "; its paths answer 503") -%}
        {%- else if object | dig_string("", "spec", "type") == "ExternalName" -%}
        {%- recordEvent(item, "UnsupportedService", "Service " + service + " is of the type ExternalName; its paths answer 503") -%}
        {%- else -%}
        {%- for _, each := range object | dig("spec", "ports") | toSlice() -%}
        {%- if each | dig_string("", "name") == port or each | dig_string("", "port") == port -%}
        {%- found = true -%}
        {%- portName = each | dig_string("", "name") -%}
        {%- end -%}
        {%- end -%}
        {%- if not found -%}
        {%- recordEvent(item, "ServicePortNotFound", "Service " + service + " has no port " + port + "; its paths answer 503") -%}
        {%- end -%}
        {%- end -%}

        {#- Endpoints by server name: the pod's, or the address where there is no pod. -#}
        {%- var endpoints = map[string]any{} -%}
        {%- var anyReady = false -%}
        {%- if found -%}
        {%- for _, slice := range resources.endpointSlices.Fetch(namespace, service) -%}
        {%- var target = 0 -%}
        {%- for _, each := range slice | dig("ports") | toSlice() -%}
        {%- if each | dig_string("", "name") == portName -%}
        {%- target = each | dig("port") | toint() -%}
        {%- end -%}
        {%- end -%}
        {%- if target > 0 and target < 65536 -%}
        {%- for _, endpoint := range slice | dig("endpoints") | toSlice() -%}
        {%- for at, address := range endpoint | dig("addresses") | toSlice() -%}
        {%- var ip = IpAddress(tostring(address)) -%}
        {%- if at == 0 and ip != "" -%}
        {%- var server = endpoint | dig_string("", "targetRef", "name") -%}
        {%- if not regex_search(server, `^[a-z0-9][-a-z0-9.]{0,252}$`) -%}
        {%- server = ip | replace(":", "_") -%}
        {%- end -%}
        {%- var terminating = endpoint | dig("conditions", "terminating") | fallback(false) -%}
        {%- var ready = endpoint | dig("conditions", "ready") | fallback(true) -%}
        {%- var serving = endpoint | dig("conditions", "serving") | fallback(ready) -%}
        {%- if isNil(endpoints[server]) -%}
        {%- endpoints[server] = map[string]any{"address": ip, "port": target, "ready": ready and not terminating, "draining": terminating and serving} -%}
        {%- if ready and not terminating -%}
        {%- anyReady = true -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}

        {#- An endpoint that is not ready stays as a disabled server until it is gone. While none is ready, those that
            shut down but still serve are used. -#}
        {%- var guid = make_guid("be", namespace, service, port) -%}
        {%- var lines = "backend " + name + " from " + profile + "\n    guid " + guid + "\n" -%}
        {%- var servers []any = []any{} -%}
        {%- for _, server := range keys(endpoints) -%}
        {%- var each = endpoints[server] -%}
        {%- var enabled = each.ready or (each.draining and not anyReady) -%}
        {%- var address = tostring(each.address) -%}
        {%- servers = append(servers, map[string]any{"name": server, "address": address, "port": each.port, "disabled": not enabled}) -%}
        {%- if strings_contains(address, ":") -%}
        {%- address = "[" + address + "]" -%}
        {%- end -%}
        {%- lines = lines + "    server " + server + " " + address + ":" + tostring(each.port) -%}
        {%- if not enabled -%}
        {%- lines = lines + " disabled" -%}
        {%- end -%}
        {%- lines = lines + "\n" -%}
        {%- end -%}
        {{- planRegistry.Backend(map[string]any{"name": name, "guid": guid, "profile": profile, "servers": servers, "shape": "dynamic"}, lines) + "\n" -}}
        {%- end -%}
        {%- end -%}
        {%- end -%}

    # The crt-list of the HTTPS bind: one entry per Secret, with its hosts. A Secret that is
    # missing or broken is named in an Event, and its hosts get the default certificate. Without a good default one,
    # clients that ask for another name are refused (strict-sni).
    certificates:
      requires: [tlsIngresses, ingressClasses, secrets]
      template: |
        {%- import "ingress-class" for IsOurs -%}
        {%- import "names" for HostKey, Text -%}
        {%- macro Certificate(secret any, file string, instead string) string -%}
        {%- var crt, crtError = b64decode(Text(secret | dig("data", "tls.crt"))) -%}
        {%- var key, keyError = b64decode(Text(secret | dig("data", "tls.key"))) -%}
        {%- if not isNil(crtError) or not isNil(keyError) -%}
        {%- recordEvent(secret, "InvalidCertificate", "tls.crt or tls.key is not base64; " + instead) -%}
        {%- else -%}
        {%- var info = certificate_info(crt, key) -%}
        {%- if info["valid"] -%}
        {{- fileRegistry.Register("cert", file, strip(crt) + "\n" + strip(key) + "\n") -}}
        {%- else -%}
        {%- recordEvent(secret, "InvalidCertificate", tostring(info["reason"]) + "; " + instead) -%}
        {%- end -%}
        {%- end -%}
        {%- end macro -%}

        {%- var lines = "" -%}
        {%- var strict = " strict-sni" -%}
        {%- var standard = resources.secrets.GetSingle(extraContext | dig_string("", "defaultCertificate", "namespace"), extraContext | dig_string("", "defaultCertificate", "name")) -%}
        {%- if not isNil(standard) -%}
        {%- var path = Certificate(standard, "default.pem", "clients that ask for a name without a certificate are refused") -%}
        {%- if path != "" -%}
        {%- lines = path + "\n" -%}
        {%- strict = "" -%}
        {%- end -%}
        {%- end -%}

        {%- var judged = map[string]string{} -%}
        {%- var hosts = map[string]map[string]any{} -%}
        {%- for _, ingress := range resources.tlsIngresses.List() -%}
        {%- if IsOurs(ingress) != "" -%}
        {%- var namespace = Text(ingress | dig("metadata", "namespace")) -%}
        {%- for _, tls := range ingress | dig("spec", "tls") | toSlice() -%}
        {%- var name = Text(tls | dig("secretName")) -%}
        {%- var secret = resources.secrets.GetSingle(namespace, name) -%}
        {%- if isNil(secret) -%}
        {%- recordEvent(ingress, "CertificateNotFound", "there is no Secret " + toJSON(name) + " of the type kubernetes.io/tls; the default certificate is served instead") -%}
        {%- else -%}
        {%- var file = namespace + "_" + name + ".pem" -%}
        {%- if isNil(hosts[file]) -%}
        {%- hosts[file] = map[string]any{} -%}
        {%- judged[file] = Certificate(secret, file, "the default certificate is served instead") -%}
        {%- end -%}
        {%- var named = tls | dig("hosts") | toSlice() -%}
        {%- if len(named) == 0 -%}
        {%- for _, rule := range ingress | dig("spec", "rules") | toSlice() -%}
        {%- named = append(named, rule | dig("host")) -%}
        {%- end -%}
        {%- end -%}
        {%- for _, each := range named -%}
        {%- var host = HostKey(Text(each)) -%}
        {%- if host != "" -%}
        {%- hosts[file][host] = true -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- for _, file := range keys(hosts) -%}
        {%- if judged[file] != "" and len(keys(hosts[file])) > 0 -%}
        {%- lines = lines + judged[file] + " [alpn h2,http/1.1] " + join(keys(hosts[file]), " ") + "\n" -%}
        {%- end -%}
        {%- end -%}
        {%- var list = fileRegistry.Register("crt-list", "certificates.list", lines) -%}
        {%- planRegistry.CrtListMeta(list, strict == "") -%}
        crt-list {{ list }}{{ strict -}}
