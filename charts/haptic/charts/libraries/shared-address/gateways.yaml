# Creates the GatewayClass for the shared address, and gives its Gateways their listeners and their address.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  gateway-resources-110-shared-class:
    template: |
      {% import "util-gateway" for SharedClassLabel %}
      {% if extraContext.sharedAddress.createClass %}
      ---
      apiVersion: {{ resources.gatewayClasses.APIVersion() }}
      kind: GatewayClass
      metadata:
        name: {{ toJSON(extraContext.sharedAddress.className) }}
        labels: { {{ SharedClassLabel }}: "true" }
        annotations: {haproxy-haptic.org/immutable-field: spec.controllerName}
      spec:
        controllerName: {{ toJSON(extraContext.gatewayClass.controllerName) }}
      {% end %}

  # Gateways share the pod ports, so their listeners' keys in gateway-hosts.map are HOST|POD PORT-GATEWAY KEY.
  routes-511-shared-listeners:
    incremental: {source: gateways, group: routes, consumes: [gateway-parents], effects: [publishValue, recordEvent]}
    template: &listeners |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-hostnames" for HostEntry -%}
      {%- import "util-gateway-public-ports" for PublicPort -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-shared-address" for HasSharedClass -%}
      {%%-
        parent, isOurs := SelectParent(ObjectKey(item))
        if not parent.gateway.isShared {
          isGateway := parent.key == parent.gateway.key
          if isOurs and isGateway and HasSharedClass(item) {
            const advice = "Create a Gateway with another name for the shared address."
            recordEvent(item, "AddressNotShared", "The Gateway has a Service, so it keeps its own address. " + advice)
          }
          return
        }
        for _, listener := range parent.listeners | filter(each => IsValid(each) or each.keepsClaim) {
          socket := tostring(extraContext.ports[toLower(listener.mode)]) + "-" + parent.gateway.key
          HostEntry(listener.hostname, socket, listener.id + ":" + PublicPort(listener.port) + ":", "0")
          key := join_key(" ", parent.gateway.key, listener.mode, listener.hostname)
          shared.Publish("shared-listeners", key, listener)
        }
      -%%}

  routes-512-shared-listener-sets:
    requires: [listenerSets]
    incremental:
      source: listenerSets
      group: routes
      consumes: [gateway-parents]
      effects: [publishValue, recordEvent]
    template: *listeners

  # Sets `found.addresses` for the status of a Gateway.
  # Inherits: found
  gateway-shared-addresses-500-ingress:
    requires: []
    template: |
      {%- import "util-ingress-addresses" for IngressAddresses -%}
      {%- found["addresses"] = IngressAddresses() -%}
