# Routes that share a Service depend on a summary of its port, so that a change to the Service's labels, status or
# other ports does not render them again. A user's hook that may read more still gets the whole Service.
templateSnippets:
  # Returns the PortSummary of props.port, of the Service props.namespace/props.name.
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
      {%- import "util-object-records" for KubeObject -%}
      {%%
        // Part of a ServicePort. Only the summary of the port "" has FirstPort.
        // With HooksReadPort or HooksReadService, callers must read the port or the Service themselves.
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

        // ServiceForHooks for the backend of a path of an Ingress.
        var ServiceOfPath = func(ingress KubeObject, path any) resources.services.T {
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
            if summary := SummarizePort(namespace, name, port); not summary.HooksReadPort {
              return ServicePort{
                Service: summary.Service, Name: summary.Name, AppProtocol: summary.AppProtocol,
                Reason: summary.Reason, Message: summary.Message,
              }
            }
          }
          return ResolveService(namespace, name, port)
        }
      %%}
