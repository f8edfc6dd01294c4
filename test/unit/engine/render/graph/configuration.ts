/** Builds configurations with incremental snippets, and provides one that is shaped like the bundled libraries. */
import { createRenderService } from "../../../../../src/engine/render/index.ts";
import { options, route, slice, target, world } from "../fixture.ts";

/** An entry is a template, or `[template, incremental]`. The source defaults to `routes`. */
export function compile(entries, more = {}) {
  const all = Object.entries(entries).map(([name, entry]) => [name, ...[entry].flat()]);
  const base = options(Object.fromEntries(all.map(([name, template]) => [name, template])));
  const templateSnippets = {};
  const k8sResources = {};
  for (const [name, , incremental] of all) {
    if (name.startsWith("k8s:")) k8sResources[name.slice(4)] = { createOnlyFields: ["spec.replicas"] };
    if (incremental === undefined) continue;
    templateSnippets[name] = {
      incremental: { ...(incremental.bindingsTemplate === undefined && { source: "routes" }), ...incremental },
    };
  }
  return createRenderService({
    ...base,
    ...more,
    spec: { ...base.spec, templateSnippets, k8sResources, ...more.spec },
  });
}

export function serviceOf(entries, more = {}) {
  const { service, problems } = compile(entries, more);
  if (problems.length > 0) throw new Error(problems.map(({ text }) => text).join("\n"));
  return service;
}

export const ID = '{%- var id = tostring(item.metadata.namespace) + "_" + tostring(item.metadata.name) -%}';

/** Routes claim hosts and register certificates, services render the backends in use, and routes report their status. */
export const LIBRARY = {
  "haproxy.cfg": `{{ render_glob "stage-*" -}}
global
{{ planRegistry.ProfileGroup() }}
frontend https
    bind :443 ssl crt-list {{ fileRegistry.Register("crt-list", "https.list", "ssl/default.pem\\n" + incremental_ranked_text_fragment("routes", "crt-list")) }}
{{ incremental_ranked_text_fragment("routes", "rules") }}
{%- for _, port := range incremental_values("routes", "ports") %}
    bind :{{ port }}
{%- end %}
{{ render "backends" }}`,
  "map:host.map": '{{ incremental_ranked_text_fragment("routes", "hosts") }}',
  "stage-1-routes": [
    `${ID}{%%
    host := tostring(item.spec.host)
    rank := host + "|" + tostring(item.spec.rank | fallback(5))
    backend := tostring(item.metadata.namespace) + "_" + tostring(item.spec.service)
    if item.spec.broken == true { fail("broken route") }
    shared.PublishRanked("hosts", host, rank, host + " " + backend + "\\n")
    shared.PublishRanked("owners", host, rank, id)
    shared.Publish("uses/" + backend, "balance", item.spec.balance | fallback("roundrobin"))
    shared.Publish("ports", "80", 80)
    if item.spec.rule != nil { shared.Publish("rules", tostring(item.spec.rule), "    " + tostring(item.spec.rule) + "\\n") }
    path := fileRegistry.Register("cert", host + ".pem", "certificate of " + backend)
    shared.PublishRanked("crt-list", host, rank, path + " " + host + "\\n")
    %%}`,
    { group: "routes", effects: ["publishValue", "registerFile"] },
  ],
  "stage-2-status": [
    `${ID}{%%
    owner, _ := shared.Select("routes", "owners", tostring(item.spec.host))
    if owner != id { recordEvent(item, "HostTaken", "taken by " + tostring(owner)) }
    resolved := !isNil(resources.services.GetSingle(item.metadata.namespace, item.spec.service))
    statusPatch(item, map[string]any{"deployed": map[string]any{"accepted": owner == id, "resolved": resolved}})
    %%}`,
    { consumes: ["routes"], effects: ["statusPatch", "recordEvent"] },
  ],
  backends: [
    `${ID}{%- for _, balance := range shared.SelectValues("routes", "uses/" + id) -%}{%%
    profile := planRegistry.Profile(map[string]any{"mode": "http", "balance": balance})
    text := "backend " + id + " from " + profile + "\\n"
    servers := []any{}
    for _, slice := range resources.endpoints.Fetch(item.metadata.namespace, item.metadata.name) {
      for i, address := range toSlice(slice.addresses) {
        name := tostring(slice.metadata.name) + "-" + tostring(i)
        servers = append(servers, map[string]any{"name": name, "address": address, "port": 80})
        text += "    server " + name + " " + tostring(address) + ":80\\n"
      }
    }
    %%}{{ planRegistry.Backend(map[string]any{"name": id, "profile": profile, "servers": servers, "shape": "dynamic"}, text) }}{% end %}`,
    { source: "services", consumes: ["routes"], effects: ["backendPlan"] },
  ],
};

/** Route `r<i>` serves host `h<i>` with service `s<i>`. */
export function addRoute(on, i) {
  on.put("routes", route("ns", `r${i}`, `h${i}`, `s${i}`));
  on.put("services", target("ns", `s${i}`));
  on.put("endpoints", slice("ns", `e${i}`, `s${i}`, ["10.0.0.1"]));
}

export function cluster(routes) {
  const on = world();
  for (let i = 0; i < routes; i++) addRoute(on, i);
  return on;
}
