templateSnippets:
  util-services:
    template: |
      {%- import "util-names" for IsHostname, IsIPv4 -%}
      {%%
        // Reason is empty if the port can be routed to. Target is used where no EndpointSlice names a port.
        type ServicePort struct {
          Service resources.services.T
          Name, AppProtocol, Reason, Message string
          Number, Target int
        }

        // A DNS name or IPv4 address that does not plainly name the HAProxy pod itself or a link-local service.
        var IsExternalHost = func(host string) bool {
          if regex_search(host, `^[\d.]+$`) {
            return IsIPv4(host) and not regex_search(host, `^(0|127|169\.254)\.`)
          }
          return IsHostname(host) and not regex_search(host, `^\*|(^|\.)localhost(\.|$)|[^.]{64}`)
        }

        // Finds a Service's TCP port by name or number.
        var ResolveService = func(namespace string, name string, port string) ServicePort {
          service := resources.services.GetSingle(namespace, name)
          if isNil(service) {
            return ServicePort{Reason: "ServiceNotFound", Message: "Service " + toJSON(name) + " does not exist"}
          }
          unusable := func(reason string, problem string) ServicePort {
            return ServicePort{Service: service, Reason: reason, Message: "Service " + toJSON(name) + " " + problem}
          }
          external := dig_string(service, "", "spec", "type") == "ExternalName"
          if external and not extraContext.externalName.enabled {
            problem := "has the type ExternalName, and extraContext.externalName.enabled is false"
            return unusable("UnsupportedService", problem)
          }
          if external and not IsExternalHost(trimSuffix(service.spec.externalName, ".")) {
            return unusable("UnsupportedService", "has an invalid, loopback or link-local externalName")
          }
          for _, each := range service.spec.ports {
            matches := tostring(each.name) == port or tostring(each.port) == port
            if matches and dig_string(each, "TCP", "protocol") == "TCP" {
              found := ServicePort{Service: service, Name: each.name, AppProtocol: each.appProtocol}
              found.Number, found.Target = toint(each.port), toint(each.port)
              if isdigit(tostring(each.targetPort)) and toint(each.targetPort) > 0 {
                found.Target = toint(each.targetPort)
              }
              return found
            }
          }
          // ExternalName and headless Services do not have to list their ports.
          if (external or not service.spec.ports) and regex_search(port, `^[1-9]\d{0,4}$`) and toint(port) < 65536 {
            return ServicePort{Service: service, Number: toint(port), Target: toint(port)}
          }
          return unusable("ServicePortNotFound", "has no TCP port " + toJSON(port))
        }
      %%}

  # Routes depend on this summary, so that a Service's labels, status and other ports do not render them again.
  route-data-010-service-port:
    incremental: {mode: function}
    template: |
      {%- import "util-hook-variables" for MayBeRead -%}
      {%- import "util-service-summaries" for PortSummary -%}
      {%- import "util-services" for ResolveService -%}
      {%%-
        // A user's ResolveService may read its route or record Events, which a function cannot.
        summary := PortSummary{HooksReadPort: replacedSnippets contains "util-services" or MayBeRead("resolved")}
        if not summary.HooksReadPort {
          port := ResolveService(props.namespace, props.name, props.port)
          summary = PortSummary{Name: port.Name, AppProtocol: port.AppProtocol, Reason: port.Reason}
          summary.Message = port.Message
        }
        if service := resources.services.GetSingle(props.namespace, props.name); not isNil(service) {
          metadata := map[string]any{"namespace": props.namespace, "name": props.name, "uid": service.metadata.uid}
          metadata["annotations"] = service.metadata.annotations
          spec := map[string]any{"trafficDistribution": dig(service, "spec", "trafficDistribution")}
          if dig(service, "spec", "type") == "ExternalName" {
            spec["type"] = "ExternalName"
          }
          if props.port == "" and service.spec.ports {
            summary.FirstPort = tostring(service.spec.ports[0].port)
          }
          summary.Service = map[string]any{"apiVersion": "v1", "kind": "Service", "metadata": metadata, "spec": spec}
          summary.HooksReadService = MayBeRead("service", "object", ".object")
        }
        shared.Return(summary)
      -%%}

  util-service-summaries:
    template: |
      {%%
        // Part of a ServicePort. Only the summary of the port "" has FirstPort.
        type PortSummary record {
          Service any
          Name, AppProtocol, Reason, Message, FirstPort string
          HooksReadPort, HooksReadService bool
        }

        var SummarizePort = func(namespace string, name string, port string) PortSummary {
          props := map[string]any{"namespace": namespace, "name": name, "port": port}
          return shared.Call("route-data-010-service-port", props)
        }

        // The Service's identity and annotations. Its first route, and a user's hook that may read it, get all of it.
        // Every port gives the same result, but the one that the route uses needs no run of its own.
        var ServiceForHooks = func(namespace string, name string, port string) resources.services.T {
          if hasOtherReaders("services", namespace, name) {
            if summary := SummarizePort(namespace, name, port); not summary.HooksReadService {
              return summary.Service
            }
          }
          return resources.services.GetSingle(namespace, name)
        }

        var ServiceOfPath = func(ingress any, path any) resources.services.T {
          target := path.backend.service
          port := tostring(target.port.name)
          if port == "" {
            port = tostring(toint(target.port.number))
          }
          return ServiceForHooks(ingress.metadata.namespace, tostring(target.name), port)
        }
      %%}

  util-route-port:
    template: |
      {%- import "util-service-summaries" for PortSummary, SummarizePort -%}
      {%- import "util-services" for ResolveService, ServicePort -%}
      {%%
        // ResolveService for routes, which need no port numbers. A summary does not pay for a Service with one route.
        var RoutePort = func(namespace string, name string, port string) ServicePort {
          if hasOtherReaders("services", namespace, name) {
            if found := SummarizePort(namespace, name, port); not found.HooksReadPort {
              return ServicePort{found.Service, found.Name, found.AppProtocol, found.Reason, found.Message, 0, 0}
            }
          }
          return ResolveService(namespace, name, port)
        }
      %%}

  util-service-backend:
    template: |
      {%- import "util-route-port" for RoutePort -%}
      {%%
        type ServiceBackend struct { Name, Reason, Message string }

        // Requests a backend from a routes-* snippet. Routes with equal options share it. backends-500-services
        // renders it, so an endpoint change reruns no route.
        var UseService = func(namespace string, service string, port string, options map[string]any) ServiceBackend {
          resolved := RoutePort(namespace, service, port)
          if resolved.Reason != "" {
            return ServiceBackend{"service_unavailable", resolved.Reason, resolved.Message}
          }
          used := map[string]any{}
          for key, value := range options {
            if value {
              used[key] = value
            }
          }
          name := namespace + "_" + service + "_" + port
          _ = render_glob "service-options-*" inherit_context
          if used.body or used.profile {
            _ = render "publish-guard-variables" inherit_context
          }
          if used.owner {
            // The owner's settings change in a map, under the same backend name.
            name += "_" + sha256(toJSON(merge(used, map[string]any{"settings": ""})))[:16]
          } else if used {
            name += "_" + sha256(toJSON(used))[:16]
          }
          request := map[string]any{"name": name, "port": port, "options": used}
          shared.Publish("backends/" + namespace + "/" + service, name, request)
          return ServiceBackend{Name: name}
        }
      %%}
