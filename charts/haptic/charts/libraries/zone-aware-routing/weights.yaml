# All HAProxy pods get the same files. zone-weights.lua reads these maps and raises the weight of the servers that are
# local to its pod. See docs/adr/0038-prefer-local-pods-by-weight.md.
maps:
  # The agent and the fast lane know these two names.
  haptic-server-hints.map:
    ordered: false
    template: |
      # BACKEND/SERVER -> zone:NAME and node:NAME for each place that should prefer the server, separated by commas
      {{ incremental_ranked_text_fragment("backends-500-services", "haptic-server-hints.map") }}
  haptic-node-zones.map:
    ordered: false
    template: |
      # node -> zone
      {{ incremental_ranked_text_fragment("routes", "haptic-node-zones.map") }}

templateSnippets:
  # Before Kubernetes 1.35, a pod can learn only the name of its node.
  routes-050-node-zones:
    requires: [nodes]
    incremental: {source: nodes, group: routes, effects: [publishValue]}
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%%-
        if zone := item | dig_string("", "metadata", "labels", "topology.kubernetes.io/zone"); zone != "" {
          MapEntry("haptic-node-zones.map", item.metadata.name, zone, item.metadata.name)
        }
      -%%}

  features-010-zone-map-fields:
    template: |
      {%%
        planRegistry.MapFields("haptic-server-hints.map", map[string]any{"keys": []string{`^([^/]+)/`}})
        planRegistry.MapFields("haptic-node-zones.map", map[string]any{})
      %%}

  global-settings-430-zone-weights:
    template: |
      {% import "util-optional-maps" for MapPath %}
      {% script := fileRegistry.Register("file", "zone-weights.lua", render "zone-weights.lua") %}
          lua-load {{ script }} {{ MapPath("haptic-server-hints") }} {{ MapPath("haptic-node-zones") }}
