# Makes each HAProxy pod prefer the servers on its own node or in its own zone.
# All HAProxy pods get the same files. zone-weights.lua reads these maps and raises the weight of the servers that are
# local to its pod.
#
# Hints change too often to reload. Before Kubernetes 1.35, a pod can learn its node but not its zone. The script runs
# when the worker starts, and when the agent sends `weigh servers` after runtime operations. No rule runs for a request.
# A pod from before the library was enabled knows neither its zone nor its node, and uses all servers alike until the
# rollout replaces it.
#
# - Plans and the agent API are unchanged. The fast lane counts the hints map as servers.
# - A retry avoids only the last server, so it would alternate between two failed local ones. Zone-aware servers
#   therefore have `observe layer4` with `on-error mark-down` and a nearly idle check, and their backends have more
#   retries.
# - A Service's preference is part of its backends' names, so HAProxy 3.4 adds these keywords without a reload.
#
# Rejected alternatives:
# - `backup` servers leak nothing, but the runtime API cannot change that keyword, and a local pod that refuses
#   connections fails requests until it is down.
# - A backend for each zone loses sessions. `use-server` bypasses the algorithm and slow start, and is not allowed in a
#   backend that is added at run time.
# - A plan for each zone multiplies renders, checks and stored plans.
# - Labelling pods from the controller needs permission to change pods, and comes too late for a variable. Reading the
#   Node from the pod needs a token there.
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
  # Publishes the zone of each node. Before Kubernetes 1.35, a pod can learn only the name of its node.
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

  # Tells the controller which part of an entry names a backend, so that it can update these maps before a reload.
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
