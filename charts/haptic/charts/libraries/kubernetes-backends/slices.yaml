# Puts the servers of a large Service together from one cached result for each EndpointSlice, so that a changed pod
# costs only the work for its own slice.
requires: [services, endpointSlices]
templateSnippets:
  # Returns the SliceServers of one slice. They are right only if the Service has a ready endpoint in some slice.
  slice-servers:
    incremental: {mode: function}
    template: |
      {%- import "util-backend" for ServerLine -%}
      {%- import "util-backend-servers" for ServerRecords -%}
      {%- import "util-endpoints" for AddEndpoints, Endpoint, Ready -%}
      {%- import "util-server-records" for SliceServers -%}
      {%%-
        endpoints, hasReady := map[string]Endpoint{}, false
        AddEndpoints(endpoints, resources.endpointSlices.GetByName(props.namespace, props.name), toint(props.port))
        for _, endpoint := range endpoints {
          hasReady = hasReady or endpoint.State == Ready
        }
        servers := ServerRecords(endpoints, Ready, props.flags, props.options)
        text := join(servers | map(server => ServerLine(server)), "\n    ")
        shared.Return(SliceServers{servers: servers, names: keys(endpoints), text: text, hasReady: hasReady})
      -%%}

  util-servers-by-slice:
    template: |
      {%- import "util-backend-servers" for ServerFlags -%}
      {%- import "util-endpoints" for PortOf -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-backend-server-record" for BackendServer -%}
      {%- import "util-server-records" for SliceServers -%}
      {%- import "util-services" for ServicePort -%}
      {%%
        var isLarge = func(slices []resources.endpointSlices.T) bool {
          count := 0
          for slice in slices {
            count += len(toSlice(slice.endpoints))
          }
          return count > 100
        }

        // Returns the servers and their text. It returns nil for what takes a view of all slices, and so is left to
        // BackendServers: a pod that is in two of them, or no ready endpoint in the Service's first address family.
        var ServersBySlice = func(
          service resources.services.T, port ServicePort, options BackendSpec,
        ) ([]BackendServer, []string) {
          family := append(toStringSlice(port.Service.spec.ipFamilies), "IPv4")[0]
          slices := resources.endpointSlices.Fetch(service.metadata.namespace, service.metadata.name) |
            filter(slice => dig_string(slice, "IPv4", "addressType") == family)
          if not isLarge(slices) or options.clusterIP or dig(port.Service, "spec", "type") == "ExternalName" {
            return nil, nil
          }
          props := map[string]any{"namespace": service.metadata.namespace, "flags": ServerFlags(port, options)}
          // Only what ServerRecords reads, so that backends share the results.
          props["options"] = BackendSpec{
            serverCookies: options.serverCookies, keepTerminating: options.keepTerminating, body: options.body,
          }
          servers, names, lines, hasReady := []BackendServer{}, []string{}, []string{}, false
          for slice in slices {
            number := PortOf(slice, port)
            if number <= 0 or number > 65535 {
              continue
            }
            props["name"], props["port"] = slice.metadata.name, number
            var part SliceServers = shared.Call("slice-servers", props)
            if part.servers {
              servers = append(servers, part.servers...)
              names = append(names, part.names...)
              lines = append(lines, part.text)
              hasReady = hasReady or part.hasReady
            }
          }
          if not hasReady or len(unique(names)) < len(names) {
            return nil, nil
          }
          return servers, lines
        }
      %%}
