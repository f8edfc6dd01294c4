# A Service lives in its Gateway's namespace. Selectors cannot cross namespaces, so its EndpointSlices are rendered too.
k8sResources:
  gateway:
    template: '{{ render_glob "gateway-resources-*" }}'

templateSnippets:
  util-gateway-pods:
    template: |
      {%%
        // The HAProxy pods as EndpointSlice endpoints, by address type.
        var PodEndpoints = func() map[string][]any {
          endpoints := map[string][]any{}
          for _, pod := range toSlice(controller.haproxy_pods.List()) {
            serving := len(toSlice(pod.status.conditions) | filter(c => c["type"] == "Ready" and c.status == "True")) > 0
            terminating := not isNil(pod.metadata.deletionTimestamp)
            for _, address := range unique(append(map_extract(toSlice(pod.status.podIPs), "ip"), pod.status.podIP)) {
              endpoint := map[string]any{
                "addresses": []any{address},
                "conditions": map[string]any{"ready": serving and not terminating, "serving": serving, "terminating": terminating},
                "targetRef": map[string]any{"kind": "Pod", "namespace": pod.metadata.namespace, "name": pod.metadata.name},
              }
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

  util-gateway-services:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Group -%}
      {%- import "util-gateway-pods" for PodEndpoints -%}
      {%- import "util-gateway-ports" for ServiceName -%}
      {%- import "util-names" for BoundedName -%}
      {%%
        // One entry for each Service: an IP address, or "" for any.
        var RequestedAddresses = func(gateway any) []string {
          if not gateway.spec.addresses {
            return []string{""}
          }
          return toStringSlice(toSlice(gateway.spec.addresses) | map(address => tostring(address.value)))
        }

        // HAPTIC's own keys control how an object is applied, so a Gateway cannot set them.
        var propagated = func(entries any) map[string]any {
          kept := map[string]any{}
          for key, value := range entries {
            if not hasPrefix(key, "haproxy-haptic.org/") {
              kept[key] = value
            }
          }
          return kept
        }

        var metadata = func(gateway any, name string, labels map[string]any) map[string]any {
          labels[Group + "/gateway-name"] = BoundedName(gateway.metadata.name, 63)
          labels[Group + "/gateway-class-name"] = BoundedName(gateway.spec.gatewayClassName, 63)
          owner := map[string]any{"apiVersion": gateway.apiVersion, "kind": "Gateway", "name": gateway.metadata.name, "uid": gateway.metadata.uid}
          return map[string]any{"namespace": gateway.metadata.namespace, "name": name, "labels": labels, "ownerReferences": []any{owner}}
        }

        // Returns a Service and its EndpointSlices. podPorts maps listener ports to pod ports.
        var ServiceObjects = func(gateway any, position int, address string, podPorts map[int]int) []any {
          name := ServiceName(gateway, position)
          servicePorts, slicePorts := []any{}, []any{}
          for port, podPort := range podPorts {
            servicePorts = append(servicePorts, map[string]any{"name": "tcp-" + port, "protocol": "TCP", "port": port, "targetPort": podPort})
            slicePorts = append(slicePorts, map[string]any{"name": "tcp-" + port, "protocol": "TCP", "port": podPort})
          }
          spec := merge(extraContext.gateway.service.spec, map[string]any{"ports": servicePorts})
          if address != "" {
            spec["loadBalancerIP"] = address
          }
          meta := metadata(gateway, name, propagated(gateway.spec.infrastructure.labels))
          if annotations := merge(propagated(gateway.spec.infrastructure.annotations), extraContext.gateway.service.annotations); annotations {
            meta["annotations"] = annotations
          }

          objects := []any{map[string]any{"apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec}}
          for addressType, endpoints := range PodEndpoints() {
            labels := map[string]any{"kubernetes.io/service-name": name, "endpointslice.kubernetes.io/managed-by": "haproxy-haptic.org"}
            objects = append(objects, map[string]any{
              "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
              "metadata": metadata(gateway, name + "-" + toLower(addressType), labels),
              "addressType": addressType, "ports": slicePorts, "endpoints": endpoints,
            })
          }
          return objects
        }
      %%}

  gateway-resources-100-class:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {% if extraContext.gatewayClass.enabled %}
      ---
      apiVersion: {{ resources.gatewayClasses.APIVersion() }}
      kind: GatewayClass
      metadata:
        name: {{ toJSON(extraContext.gatewayClass.name) }}
      spec:
        controllerName: {{ toJSON(extraContext.gatewayClass.controllerName) }}
      {% end %}

  gateway-resources-200-services:
    requires: [gatewayClasses, gateways, referenceGrants]
    incremental: {source: gateways, consumes: [gateway-parents]}
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-ports" for GatewayService -%}
      {%- import "util-gateway-services" for RequestedAddresses, ServiceObjects -%}
      {%%-
        parents, _ := shared.Select("gateway-parents", "gateways", ObjectKey(item))
        // Invalid listeners keep their port and a rejected Gateway its Service: a mistake must not release the address.
        podPorts := map[int]int{}
        for _, parent := range parents {
          for _, listener := range parent.listeners {
            if listener.podPort {
              podPorts[toint(listener.port)] = toint(listener.podPort)
            }
          }
        }
        if not podPorts or not extraContext.gateway.service.enabled {
          return
        }
        for position, address := range RequestedAddresses(item) {
          if parents[0].gateway.rejected {
            existing := GatewayService(item, position)
            if not existing {
              continue
            }
            address = tostring(existing.spec.loadBalancerIP)
          }
          for _, object := range ServiceObjects(item, position, address, podPorts) {
            show "---\n", toJSON(object), "\n"
          }
        }
      -%%}
