# Lists the HAProxy pods, for the EndpointSlices of Gateways' Services and for their status.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-pods:
    requires: []
    template: |
      {%%
        // The HAProxy pods as EndpointSlice endpoints, by address type.
        var PodEndpoints = func() map[string][]any {
          endpoints := map[string][]any{}
          for _, pod := range toSlice(controller.haproxy_pods.List()) {
            readiness := toSlice(pod.status.conditions) | filter(each => each["type"] == "Ready")
            serving := len(readiness) > 0 and readiness[0].status == "True"
            terminating := not isNil(pod.metadata.deletionTimestamp)
            ready := serving and not terminating
            conditions := map[string]any{"ready": ready, "serving": serving, "terminating": terminating}
            target := map[string]any{"kind": "Pod", "namespace": pod.metadata.namespace, "name": pod.metadata.name}
            for _, address := range unique(append(map_extract(toSlice(pod.status.podIPs), "ip"), pod.status.podIP)) {
              endpoint := map[string]any{"addresses": []any{address}, "conditions": conditions, "targetRef": target}
              if pod.spec.nodeName {
                endpoint["nodeName"] = pod.spec.nodeName
              }
              if tostring(address) contains ":" {
                endpoints["IPv6"] = append(endpoints["IPv6"], endpoint)
              } else if address {
                endpoints["IPv4"] = append(endpoints["IPv4"], endpoint)
              }
            }
          }
          return endpoints
        }
      %%}
