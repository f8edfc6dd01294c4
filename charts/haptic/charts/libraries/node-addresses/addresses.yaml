# Ingresses and Gateways report the addresses of the nodes that run HAProxy, instead of a Service's.
watchedResources:
  # The Helm chart limits this to the release's namespace.
  loadBalancerPods:
    apiVersion: v1
    resources: pods
    indexBy: [metadata.namespace, metadata.name]
    labelSelector: app.kubernetes.io/component=loadbalancer
  loadBalancerNodes:
    apiVersion: v1
    resources: nodes
    indexBy: [metadata.name]
    ignoreFields:
      [metadata.annotations, spec, status.conditions, status.images, status.volumesAttached, status.volumesInUse]

templatingSettings:
  extraContext:
    nodeAddresses:
      # A node reports its addresses of the first of these types that it has.
      types: [ExternalIP, InternalIP]

templateSnippets:
  features-020-check-node-addresses:
    template: |
      {%%
        types := extraContext.nodeAddresses.types
        known := []string{"ExternalIP", "InternalIP", "ExternalDNS", "InternalDNS", "Hostname"}
        items, isList := types.([]any)
        if not isList or not items or items | reject(each => known contains tostring(each)) {
          fail("extraContext.nodeAddresses.types is " + toJSON(types) +
            ". List one or more of ExternalIP, InternalIP, ExternalDNS, InternalDNS and Hostname.")
        }
      %%}

  # Publishes the addresses of the node of each ready HAProxy pod of this release.
  routes-050-node-addresses:
    requires: [loadBalancerPods, loadBalancerNodes]
    incremental: {source: loadBalancerPods, group: routes, effects: [publishValue]}
    template: |
      {%%-
        conditions := toSlice(item.status.conditions)
        isReady := len(conditions | filter(each => each["type"] == "Ready" and each.status == "True")) > 0
        isOwn := not isNil(controller.haproxy_pods.GetSingle(item.metadata.namespace, item.metadata.name))
        if not isOwn or not isReady or item.metadata.deletionTimestamp {
          return
        }
        node := resources.loadBalancerNodes.GetSingle(tostring(item.spec.nodeName))
        for wanted in toStringSlice(extraContext.nodeAddresses.types) {
          entries := toSlice(node.status.addresses) | filter(each => each["type"] == wanted)
          for entry in entries {
            shared.Publish("node-addresses", tostring(entry.address), tostring(entry.address))
          }
          if entries {
            return
          }
        }
      -%%}
