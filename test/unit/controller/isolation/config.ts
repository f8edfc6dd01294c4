/** A configuration that tenants can break in every way. Routes are ConfigMaps; the keys of their data are listed in `route`. */
export const spec = {
  podSelector: { matchLabels: { "app.kubernetes.io/component": "loadbalancer" } },
  watchedResources: {
    routes: { apiVersion: "v1", resources: "configmaps", indexBy: ["metadata.name"], debounceInterval: "0" },
    slices: {
      apiVersion: "discovery.k8s.io/v1",
      resources: "endpointslices",
      indexBy: ["metadata.name"],
      debounceInterval: "0",
    },
  },
  dataplane: { configPublishInterval: "1s" },
  templateSnippets: {
    backend: {
      requires: ["routes"],
      incremental: { source: "routes" },
      template: `{% name := dig_string(item, "", "metadata", "name") %}
{% if dig_string(item, "", "data", "fail") != "" %}{{ fail("bad route") }}{% end %}
backend {{ dig_string(item, name, "data", "host") }}
    {{ dig_string(item, "", "data", "line") }}
{% for _, slice := range resources.slices.Fetch(name + "-1") %}
    server s {{ toSlice(dig(toSlice(dig(slice, "endpoints"))[0], "addresses"))[0] }}:9080
{% end %}
`,
    },
  },
  haproxyConfig: {
    template: `defaults
    mode http
    timeout client 5s
    timeout connect 1s
    timeout server 5s
frontend http
    bind "\${HAPTIC_BIND_ADDRESS-127.0.0.1}:8080"
{% for _, route := range resources.routes.List() %}
    {{ dig_string(route, "", "data", "rule") }} # {{ split(dig_string(route, "team/none", "data", "owner"), "/")[1] }}
{% end %}
    use_backend %[req.hdr(host)]
{{ render "backend" }}
`,
  },
};

/**
 * `line` goes into the backend and `rule` into the frontend. `fail` breaks the snippet, and an `owner` without a slash
 * breaks the root template.
 */
export const route = (
  name: string,
  data: Partial<Record<"host" | "line" | "rule" | "fail" | "owner", string>> = {},
) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name, namespace: "default" },
  data,
});
