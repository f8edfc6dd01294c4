# The servers of a large Service, put together from one result for each EndpointSlice.
requires: [services, endpointSlices]
templateSnippets:
  # Returns the `servers` of one slice, with their `names` and `text`, provided that the Service has a ready endpoint.
  slice-servers:
    incremental: {mode: function}
    template: |
      {%- import "util-backend" for ServerLine -%}
      {%- import "util-backend-servers" for ServerRecords -%}
      {%- import "util-endpoints" for AddEndpoints, Endpoint, Ready -%}
      {%%-
        endpoints, hasReady := map[string]Endpoint{}, false
        AddEndpoints(endpoints, resources.endpointSlices.GetByName(props.namespace, props.name), toint(props.port))
        for _, endpoint := range endpoints {
          hasReady = hasReady or endpoint.State == Ready
        }
        servers := ServerRecords(endpoints, Ready, props.flags, props.options)
        text := join(servers | map(server => ServerLine(server)), "\n    ")
        shared.Return(map[string]any{"servers": servers, "names": keys(endpoints), "text": text, "hasReady": hasReady})
      -%%}

  # Sets `sliced.servers` and `sliced.lines` for `port`. It leaves to BackendServers what takes a view of all slices: a
  # pod that is in two of them, and a Service without a ready endpoint in its first address family.
  # Inherits: name, namespace, options, port, sliced
  backend-servers-by-slice:
    template: |
      {%- import "util-backend-servers" for ServerFlags -%}
      {%- import "util-endpoints" for PortOf -%}
      {%%-
        const minEndpoints = 100
        family := append(toStringSlice(port.Service.spec.ipFamilies), "IPv4")[0]
        slices := resources.endpointSlices.Fetch(namespace, name) |
          filter(slice => dig_string(slice, "IPv4", "addressType") == family)
        count := 0
        for _, slice := range slices {
          count += len(toSlice(slice.endpoints))
        }
        if count <= minEndpoints or options.clusterIP or dig(port.Service, "spec", "type") == "ExternalName" {
          return
        }
        used := map[string]any{"serverCookies": options.serverCookies, "keepTerminating": options.keepTerminating}
        used["body"] = options.body
        common := map[string]any{"namespace": namespace, "flags": ServerFlags(port, options), "options": used}
        all, names, lines, hasReady := []any{}, []any{}, []string{}, false
        for _, slice := range slices {
          if number := PortOf(slice, port); number > 0 and number < 65536 {
            common["name"], common["port"] = slice.metadata.name, number
            part := shared.Call("slice-servers", common)
            if part.servers {
              all, names = append(all, toSlice(part.servers)...), append(names, toSlice(part.names)...)
              lines, hasReady = append(lines, part.text), hasReady or part.hasReady
            }
          }
        }
        if hasReady and len(unique(names)) == len(names) {
          sliced["servers"], sliced["lines"] = all, lines
        }
      -%%}
