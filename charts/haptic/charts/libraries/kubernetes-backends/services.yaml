# Finds the port of a Service that a route names, and requests a backend for it.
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

        var readPort = func(service resources.services.T, entry resources.services.SpecPorts) ServicePort {
          port := ServicePort{Service: service, Name: entry.name, AppProtocol: entry.appProtocol}
          port.Number, port.Target = toint(entry.port), toint(entry.port)
          if isdigit(tostring(entry.targetPort)) and toint(entry.targetPort) > 0 {
            port.Target = toint(entry.targetPort)
          }
          return port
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
          isExternal := dig_string(service, "", "spec", "type") == "ExternalName"
          if isExternal and not extraContext.externalName.enabled {
            problem := "has the type ExternalName, and extraContext.externalName.enabled is false"
            return unusable("UnsupportedService", problem)
          }
          if isExternal and not IsExternalHost(trimSuffix(service.spec.externalName, ".")) {
            return unusable("UnsupportedService", "has an invalid, loopback or link-local externalName")
          }
          for entry in service.spec.ports {
            matches := tostring(entry.name) == port or tostring(entry.port) == port
            if matches and dig_string(entry, "TCP", "protocol") == "TCP" {
              return readPort(service, entry)
            }
          }
          // ExternalName and headless Services do not have to list their ports.
          takesAnyPort := isExternal or not service.spec.ports
          if takesAnyPort and regex_search(port, `^[1-9]\d{0,4}$`) and toint(port) < 65536 {
            return ServicePort{Service: service, Number: toint(port), Target: toint(port)}
          }
          return unusable("ServicePortNotFound", "has no TCP port " + toJSON(port))
        }
      %%}

  util-service-backend:
    template: |
      {%- import "util-route-port" for RoutePort -%}
      {%- import "util-server-records" for BackendRequest -%}
      {%%
        // Reason and Message are empty if the Service can be used. Otherwise Name is a backend that answers 503.
        type ServiceBackend struct { Name, Reason, Message string }

        // Requests a backend from a routes-* snippet. Routes with equal options share it. backends-500-services
        // renders it, so an endpoint change reruns no route.
        var UseService = func(namespace string, service string, port string, options map[string]any) ServiceBackend {
          resolved := RoutePort(namespace, service, port)
          if resolved.Reason != "" {
            return ServiceBackend{"service_unavailable", resolved.Reason, resolved.Message}
          }
          // Empty options must not change the backend's name. The hooks see `resolved`, and change `used`.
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
          request := BackendRequest{name: name, port: port, options: used}
          shared.Publish("backends/" + namespace + "/" + service, name, request)
          return ServiceBackend{Name: name}
        }
      %%}
