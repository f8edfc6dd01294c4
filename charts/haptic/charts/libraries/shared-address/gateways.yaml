templateSnippets:
  gateway-resources-110-shared-class:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {% import "util-gateway" for SharedClassLabel %}
      ---
      apiVersion: {{ resources.gatewayClasses.APIVersion() }}
      kind: GatewayClass
      metadata:
        name: {{ toJSON(extraContext.sharedAddress.className) }}
        labels: { {{ SharedClassLabel }}: "true" }
        annotations: {haproxy-haptic.org/immutable-field: spec.controllerName}
      spec:
        controllerName: {{ toJSON(extraContext.gatewayClass.controllerName) }}

  # Gateways share the pod ports, so their listeners' keys in gateway-hosts.map are HOST|POD PORT-GATEWAY KEY.
  routes-511-shared-listeners:
    requires: [gatewayClasses, gateways, referenceGrants]
    incremental: {source: gateways, group: routes, consumes: [gateway-parents], effects: [publishValue, recordEvent]}
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-hostnames" for HostEntry -%}
      {%- import "util-gateway-shared-address" for HasSharedClass -%}
      {%%-
        parents, ours := shared.Select("gateway-parents", "gateways", ObjectKey(item))
        if not ours or not HasSharedClass(item) {
          return
        }
        if not parents[0].gateway.isShared {
          const problem = "The Gateway has a Service, so it keeps its own address. "
          recordEvent(item, "AddressNotShared", problem + "Create a Gateway with another name for the shared address.")
          return
        }
        for _, parent := range parents {
          for _, listener := range toSlice(parent.listeners) | filter(each => IsValid(each) or each.keepsClaim) {
            socket := tostring(extraContext.ports[toLower(listener.mode)]) + "-" + ObjectKey(item)
            HostEntry(listener.hostname, socket, listener.id + ":" + listener.port + ":", "0")
            key := join_key(" ", ObjectKey(item), listener.mode, listener.hostname)
            shared.Publish("shared-listeners", key, listener)
          }
        }
      -%%}

  # Sets `found.addresses` for the status of a Gateway.
  gateway-shared-addresses-500-ingress:
    template: |
      {%- import "util-ingress-addresses" for IngressAddresses -%}
      {%- found["addresses"] = IngressAddresses() -%}
