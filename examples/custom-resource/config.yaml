# Routing by a custom resource: Routes of the group demo.example.com (crd.yaml) become map entries and backends.
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata:
  name: routes
  namespace: default
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: loadbalancer

  watchedResourcesIgnoreFields:
    - metadata.managedFields
    - metadata.annotations['kubectl.kubernetes.io/last-applied-configuration']

  watchedResources:
    routes:
      apiVersion: demo.example.com/v1
      resources: routes
      indexBy: [metadata.namespace, metadata.name]
    endpointSlices:
      apiVersion: discovery.k8s.io/v1
      resources: endpointslices
      indexBy: [metadata.namespace, metadata.labels.kubernetes\.io/service-name]
      debounceInterval: "0"

  haproxyConfig:
    template: |
      # Rendered by HAPTIC from HAProxyTemplateConfig default/routes.
      global
          default-path config
          stats socket "${HAPTIC_WORKER_SOCKET-{{ pathResolver.GetBaseDir() }}/haproxy-worker.sock}" mode 600 level admin
          hard-stop-after 10m

      defaults base
          mode http
          timeout client 60s
          timeout http-request 10s
          timeout connect 1s
          timeout server 60s
          option idle-close-on-response

      {% profile := planRegistry.Profile(map[string]any{"mode": "http", "balance": "roundrobin", "body": render "route-profile"}) %}
      {{ planRegistry.ProfileGroup() }}

      frontend http from base
          bind "${HAPTIC_BIND_ADDRESS-*}:8080"
          http-request return status 200 content-type text/plain string "OK\n" if { path /healthz }
          http-request set-var(txn.host) req.hdr(host),host_only
          http-request set-var-fmt(txn.key) "%[var(txn.host)]%[path]/"
          use_backend %[var(txn.key),map_beg({{ pathResolver.GetPath("routes.map", "map") }})]
          default_backend no-route

      backend no-route from base
          http-request return status 404 content-type text/plain string "no Route matches this host and path\n"

      {{ render "route-backends" }}

  maps:
    routes.map:
      ordered: false
      template: |
        # host and path of each Route -> backend
        {{ render "route-map" }}

  templateSnippets:
    route-profile:
      template: |
        option redispatch 1
        retries 3
        retry-on conn-failure empty-response
        http-request disable-l7-retry if !{ method GET HEAD OPTIONS }
        timeout connect 500ms
        timeout server 60s

    # Validates tenant input before it reaches HAProxy's files.
    route-key:
      template: |
        {%- macro Key(route any) string -%}
        {%- var host = route | dig_string("", "spec", "host") -%}
        {%- var path = route | dig_string("/", "spec", "path") -%}
        {%- if not hasSuffix(path, "/") -%}
        {%- path = path + "/" -%}
        {%- end -%}
        {%- if regex_search(host, `^[a-z0-9]([-a-z0-9.]{0,251}[a-z0-9])?$`) and len(path) <= 1024 and regex_search(path, `^/[!-~]*$`) -%}
        {{- host + path -}}
        {%- end -%}
        {%- end macro -%}

        {%- macro Backend(route any) string -%}
        {{- "route_" + tostring(route | dig("metadata", "namespace")) + "_" + tostring(route | dig("metadata", "name")) -}}
        {%- end macro -%}

    route-map:
      requires: [routes]
      incremental: {source: routes}
      template: |
        {%- import "route-key" for Key, Backend -%}
        {%- if Key(item) != "" -%}
        {{- Key(item) + " " + Backend(item) + "\n" -}}
        {%- end -%}

    route-backends:
      requires: [routes, endpointSlices]
      incremental: {source: routes, effects: [backendPlan, recordEvent]}
      template: |
        {%- import "route-key" for Key, Backend -%}
        {%- var profile = planRegistry.Profile(map[string]any{"mode": "http", "balance": "roundrobin", "body": render "route-profile"}) -%}
        {%- if Key(item) == "" -%}
        {%- recordEvent(item, "InvalidRoute", "spec.host is no DNS name, or spec.path does not begin with / or holds more than visible ASCII characters") -%}
        {%- else -%}
        {%- var servers = map[string]any{} -%}
        {%- for _, target := range item | dig("spec", "targets") | toSlice() -%}
        {%- servers[dig_string(target, "", "address") + ":" + dig_string(target, "", "port")] = true -%}
        {%- end -%}
        {%- var service = item | dig_string("", "spec", "service") -%}
        {%- if service != "" -%}
        {%- for _, slice := range resources.endpointSlices.Fetch(tostring(item | dig("metadata", "namespace")), service) -%}
        {%- for _, port := range slice | dig("ports") | toSlice() -%}
        {%- for _, endpoint := range slice | dig("endpoints") | toSlice() -%}
        {%- if endpoint | dig("conditions", "ready") | fallback(true) -%}
        {%- for _, address := range endpoint | dig("addresses") | toSlice() -%}
        {%- servers[tostring(address) + ":" + dig_string(port, "", "port")] = true -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- end -%}
        {%- var name = Backend(item) -%}
        {%- var text = "backend " + name + " from " + profile + "\n" -%}
        {%- var records []any = []any{} -%}
        {%- for _, server := range keys(servers) -%}
        {%- if regex_search(server, `^((25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9])\.){3}(25[0-5]|2[0-4][0-9]|1[0-9][0-9]|[1-9]?[0-9]):[1-9][0-9]{0,4}$`) -%}
        {%- var parts = split(server, ":") -%}
        {%- var id = replace(server, ":", "_") -%}
        {%- records = append(records, map[string]any{"name": id, "address": parts[0], "port": toint(parts[1])}) -%}
        {%- text = text + "    server " + id + " " + server + "\n" -%}
        {%- else -%}
        {%- recordEvent(item, "InvalidTarget", toJSON(server) + " is no IPv4 address and port") -%}
        {%- end -%}
        {%- end -%}
        {{- planRegistry.Backend(map[string]any{"name": name, "profile": profile, "servers": records, "shape": "dynamic"}, text) + "\n" -}}
        {%- end -%}
