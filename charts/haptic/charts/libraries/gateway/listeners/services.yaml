# A Service lives in its Gateway's namespace. Selectors cannot cross namespaces, so its EndpointSlices are rendered too.
# Their label haproxy-haptic.org/endpoints makes the controller update their endpoints without a render.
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

  util-gateway-services:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Group -%}
      {%- import "util-gateway-pods" for PodEndpoints -%}
      {%- import "util-gateway-ports" for GatewayService, ServiceName -%}
      {%- import "util-names" for BoundedName -%}
      {%%
        // One entry for each Service: an IP address, or "" for any.
        var RequestedAddresses = func(gateway resources.gateways.T) []string {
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

        var metadata = func(gateway resources.gateways.T, name string, labels map[string]any) map[string]any {
          labels[Group + "/gateway-name"] = BoundedName(gateway.metadata.name, 63)
          labels[Group + "/gateway-class-name"] = BoundedName(gateway.spec.gatewayClassName, 63)
          owner := map[string]any{
            "apiVersion": gateway.apiVersion, "kind": "Gateway",
            "name": gateway.metadata.name, "uid": gateway.metadata.uid,
          }
          return map[string]any{
            "namespace": gateway.metadata.namespace, "name": name, "labels": labels, "ownerReferences": []any{owner},
          }
        }

        // One Service of a Gateway. Address is the requested IP address or "". PodPorts is keyed by listener port, and
        // UDP has the listener ports that also serve HTTP/3.
        type ServiceSettings struct {
          Name, Address string
          PodPorts map[int]int
          UDP map[int]bool
        }

        var servicePorts = func(service ServiceSettings) []map[string]any {
          ports := []map[string]any{}
          for port, podPort := range service.PodPorts {
            tcp := map[string]any{"name": "tcp-" + port, "protocol": "TCP", "port": port, "targetPort": podPort}
            ports = append(ports, tcp)
            if service.UDP[port] {
              ports = append(ports, merge(tcp, map[string]any{"name": "udp-" + port, "protocol": "UDP"}))
            }
          }
          return ports
        }

        // The settings of the Gateway's existing Service. Name is "" if there is none.
        var ExistingService = func(gateway resources.gateways.T, position int) ServiceSettings {
          existing := GatewayService(gateway, position)
          podPorts, udp := map[int]int{}, map[int]bool{}
          for _, each := range existing.spec.ports {
            if isdigit(tostring(each.targetPort)) {
              podPorts[toint(each.port)] = toint(each.targetPort)
              udp[toint(each.port)] = udp[toint(each.port)] or each.protocol == "UDP"
            }
          }
          if not podPorts {
            return ServiceSettings{}
          }
          return ServiceSettings{ServiceName(gateway, position), tostring(existing.spec.loadBalancerIP), podPorts, udp}
        }

        var ServiceObject = func(gateway resources.gateways.T, service ServiceSettings) any {
          settings := extraContext.gateway.service
          spec := merge(settings.spec, map[string]any{"ports": servicePorts(service)})
          if service.Address != "" {
            spec["loadBalancerIP"] = service.Address
          }
          // Older CRD versions lack this field.
          infrastructure := dig(gateway, "spec", "infrastructure")
          meta := metadata(gateway, service.Name, propagated(infrastructure.labels))
          if annotations := merge(propagated(infrastructure.annotations), settings.annotations); annotations {
            meta["annotations"] = annotations
          }
          return map[string]any{"apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec}
        }

        var EndpointSlices = func(gateway resources.gateways.T, service ServiceSettings) []any {
          ports := []any{}
          for each in servicePorts(service) {
            ports = append(ports, map[string]any{"name": each.name, "protocol": each.protocol, "port": each.targetPort})
          }
          byType := PodEndpoints()
          // The first pod must find a slice for its address type.
          if not byType {
            byType = map[string][]any{"IPv4": {}, "IPv6": {}}
          }
          slices := []any{}
          for addressType, endpoints := range byType {
            labels := map[string]any{
              "kubernetes.io/service-name": service.Name,
              "endpointslice.kubernetes.io/managed-by": "haproxy-haptic.org",
              "haproxy-haptic.org/endpoints": "haproxy-pods",
            }
            slices = append(slices, map[string]any{
              "apiVersion": "discovery.k8s.io/v1", "kind": "EndpointSlice",
              "metadata": metadata(gateway, service.Name + "-" + toLower(addressType), labels),
              "addressType": addressType, "ports": ports, "endpoints": endpoints,
            })
          }
          return slices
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

  # Deleting a Service releases its address, so no mistake may do that. A Service ends with its Gateway, with its entry
  # in spec.addresses, or when the Gateway moves to another controller's class.
  gateway-resources-200-services:
    requires: [gatewayClasses, gateways, referenceGrants]
    incremental: {source: gateways, consumes: [gateway-parents]}
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-ports" for ServiceName -%}
      {%- import "util-gateway-services" -%}
      {%%-
        parents, ours := shared.Select("gateway-parents", "gateways", ObjectKey(item))
        hasClass := not isNil(resources.gatewayClasses.GetSingle(tostring(item.spec.gatewayClassName)))
        if hasClass and not ours or not extraContext.gateway.service.enabled {
          return
        }
        // Invalid listeners keep their port.
        podPorts, udp := map[int]int{}, map[int]bool{}
        for _, parent := range parents {
          for _, listener := range parent.listeners {
            if listener.podPort {
              podPorts[toint(listener.port)] = toint(listener.podPort)
            }
            if listener.mode == "HTTPS" and extraContext.http3.enabled {
              udp[toint(listener.port)] = true
            }
          }
        }
        for position, address := range RequestedAddresses(item) {
          service := ServiceSettings{ServiceName(item, position), address, podPorts, udp}
          if not podPorts {
            service = ExistingService(item, position)
          } else if parents[0].gateway.rejected {
            existing := ExistingService(item, position)
            service = ServiceSettings{existing.Name, existing.Address, podPorts, udp}
          }
          if service.Name == "" {
            continue
          }
          show "---\n", toJSON(ServiceObject(item, service)), "\n"
          // Without listeners the Service gets no endpoints, because another Gateway may take its pod ports.
          if podPorts {
            for _, slice := range EndpointSlices(item, service) {
              show "---\n", toJSON(slice), "\n"
            }
          }
        }
      -%%}
