# Writes the status of routes and policies, in which each controller has its own entries.
templateSnippets:
  util-gateway-status-entries:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Condition, Problem -%}
      {%- import "util-gateway-records" -%}
      {%%
        // For the variant "lagging". The controller appends the names of the pods to the message.
        var LaggingConditions = func(object KubeObject) []any {
          message := "Waiting for HAProxy pods to enforce the latest configuration"
          return []any{Condition(object, "Programmed", Problem("Pending", message))}
        }

        // Writes this controller's entries of status.parents or status.ancestors once every ready pod enforces them.
        // While a pod lags, the previous conditions stay, because DNS controllers drop a route that is not accepted.
        var PatchStatusEntries = func(object KubeObject, field string, entries []any) {
          pending := map[string]any{"conditions": LaggingConditions(object)}
          variants := map[string]any{
            "enforced": map[string]any{field: entries},
            "lagging": map[string]any{field: entries | map(entry => merge(entry, pending))},
          }
          ours := map[string]any{"controllerName": extraContext.gatewayClass.controllerName}
          statusPatch(object, variants, map[string]any{field: ours})
        }
      %%}
