# Renders the GatewayClass, and the Services of each Gateway.
# A Service lives in its Gateway's namespace. Selectors cannot cross namespaces, so outside the pods' namespace its
# EndpointSlices are rendered too. Their label haproxy-haptic.org/endpoints makes the controller update their endpoints
# without a render.
requires: [gatewayClasses, gateways, referenceGrants]
k8sResources:
  gateway:
    template: '{{ render_glob "gateway-resources-*" }}'

templateSnippets:
  util-gateway-services:
    template: |
      {%- import "util-gateway" for Group -%}
      {%- import "util-gateway-pods" for PodEndpoints -%}
      {%- import "util-gateway-scoped-settings" for ScopedSettings -%}
      {%- import "util-gateway-service-names" for GatewayService -%}
      {%- import "util-gateway-service-records" -%}
      {%- import "util-names" for BoundedName -%}
      {%%
        // The metadata of an object that the Gateway owns.
        var metadata = func(gateway resources.gateways.T, name string, labels map[string]any) map[string]any {
          labels[Group + "/gateway-name"] = BoundedName(gateway.metadata.name, 63)
          labels[Group + "/gateway-class-name"] = BoundedName(gateway.spec.gatewayClassName, 63)
          owner := map[string]any{
            "apiVersion": gateway.apiVersion, "kind": "Gateway",
            "name": gateway.metadata.name, "uid": gateway.metadata.uid,
          }
          return map[string]any{
            "namespace": gateway.metadata.namespace, "name": name, "labels": labels, "ownerReferences": []any{owner},
            "annotations": map[string]any{"haproxy-haptic.org/owner-condition": "Programmed"},
          }
        }

        // PodPorts is keyed by listener port, and UDP has the listener ports that also serve HTTP/3.
        type Ports struct {
          PodPorts map[int]int
          UDP map[int]bool
        }

        var servicePorts = func(listening Ports) []map[string]any {
          ports := []map[string]any{}
          for port, podPort := range listening.PodPorts {
            tcp := map[string]any{"name": "tcp-" + port, "protocol": "TCP", "port": port, "targetPort": podPort}
            ports = append(ports, tcp)
            if listening.UDP[port] {
              ports = append(ports, merge(tcp, map[string]any{"name": "udp-" + port, "protocol": "UDP"}))
            }
          }
          return ports
        }

        var existingPorts = func(service KubeService) Ports {
          podPorts, udp := map[int]int{}, map[int]bool{}
          for _, each := range service.spec.ports {
            if isdigit(tostring(each.targetPort)) {
              podPorts[toint(each.port)] = toint(each.targetPort)
              udp[toint(each.port)] = udp[toint(each.port)] or each.protocol == "UDP"
            }
          }
          return Ports{podPorts, udp}
        }

        // A selector works only in the namespace of the HAProxy pods.
        var hasSelector = func(gateway resources.gateways.T) bool {
          isBesidePods := gateway.metadata.namespace == extraContext.controllerNamespace
          return isBesidePods and len(keys(extraContext.gateway.service.podSelector)) > 0
        }

        // The Service to apply, or nil if neither the listeners nor the existing Service have a port.
        var ServiceObject = func(gateway resources.gateways.T, service GatewayService, listening Ports) any {
          ports := servicePorts(listening)
          selector := extraContext.gateway.service.podSelector
          // Without listeners the Service gets no endpoints, because another Gateway may take its pod ports.
          if not ports {
            ports = servicePorts(existingPorts(service.Existing))
            selector = merge(selector, map[string]any{"haproxy-haptic.org/no-listeners": "true"})
          }
          if not ports {
            return nil
          }
          settings := ScopedSettings(gateway, service)
          spec := merge(settings.Spec, map[string]any{"ports": ports})
          meta := metadata(gateway, service.Name, settings.Labels)
          annotations := merge(settings.Annotations, meta["annotations"])
          if hasSelector(gateway) {
            spec["selector"] = selector
            // If a rollback removed the selector, Kubernetes would leave its endpoints behind and never update them.
            annotations["haproxy-haptic.org/retained-field"] = "spec.selector"
          }
          meta["annotations"] = annotations
          return map[string]any{"apiVersion": "v1", "kind": "Service", "metadata": meta, "spec": spec}
        }

        // True once Kubernetes lists the pods for the selector. The slices of an earlier release must be adopted
        // first, or they would never be deleted.
        var hasSelectedEndpoints = func(gateway resources.gateways.T, service GatewayService) bool {
          if not hasSelector(gateway) or not service.Existing.spec.selector {
            return false
          }
          const release = "haproxy-haptic.org/managed-by"
          isSelected := false
          for _, slice := range resources.endpointSlices.Fetch(gateway.metadata.namespace, service.Name) {
            labels := slice.metadata.labels
            if labels["endpointslice.kubernetes.io/managed-by"] == "endpointslice-controller.k8s.io" {
              isSelected = isSelected or len(toSlice(slice.endpoints)) > 0
            } else if labels[release] and labels[release] != service.Existing.metadata.labels[release] {
              return false
            }
          }
          return isSelected
        }

        // The slices that lead the Service to the HAProxy pods, or nil if it needs none.
        var EndpointSlices = func(gateway resources.gateways.T, service GatewayService, listening Ports) []any {
          if not listening.PodPorts or hasSelectedEndpoints(gateway, service) {
            return nil
          }
          ports := []any{}
          for each in servicePorts(listening) {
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
    template: |
      {% if extraContext.gatewayClass.enabled %}
      ---
      apiVersion: {{ resources.gatewayClasses.APIVersion() }}
      kind: GatewayClass
      metadata:
        name: {{ toJSON(extraContext.gatewayClass.name) }}
        annotations: {haproxy-haptic.org/immutable-field: spec.controllerName}
      spec:
        controllerName: {{ toJSON(extraContext.gatewayClass.controllerName) }}
      {% end %}

  # Deleting a Service releases its address, so no mistake may do that. A Service ends with its Gateway, with its entry
  # in spec.addresses, or when the Gateway moves to another controller's class.
  gateway-resources-200-services:
    incremental: {source: gateways, consumes: [gateway-parents]}
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-parameters" for GatewayParameters -%}
      {%- import "util-gateway-port-list" for GatewayPorts -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-service-addresses" for RequestedAddress -%}
      {%- import "util-gateway-service-names" for GatewayService, GatewayServices -%}
      {%- import "util-gateway-services" -%}
      {%- import "util-ports" for Port -%}
      {%%-
        parent, ours := SelectParent(ObjectKey(item))
        hasClass := not isNil(resources.gatewayClasses.GetSingle(tostring(item.spec.gatewayClassName)))
        if hasClass and not ours or not extraContext.gateway.service.enabled {
          return
        }
        podPorts, udp := map[int]int{}, map[int]bool{}
        for _, port := range GatewayPorts(ObjectKey(item)) {
          podPorts[port.number], udp[port.number] = toint(port.port), port.hasQUIC
        }
        for _, service := range GatewayServices(item) {
          // A Gateway that is invalid, or lacks its parameters, gets no new Service and no new address.
          if not podPorts or parent.gateway.rejected or GatewayParameters(item).Problem {
            if not service.Existing {
              continue
            }
            service = GatewayService{service.Name, RequestedAddress(service.Existing), service.Existing}
          }
          if object := ServiceObject(item, service, Ports{podPorts, udp}); object {
            show "---\n", toJSON(object), "\n"
          }
          for _, slice := range EndpointSlices(item, service, Ports{podPorts, udp}) {
            show "---\n", toJSON(slice), "\n"
          }
        }
      -%%}
