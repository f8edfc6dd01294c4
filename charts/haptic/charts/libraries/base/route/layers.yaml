# A route's settings have three layers. Each overrides the one before it, setting by setting:
#   cluster  extraContext.routeDefaults
#   host     what an object in the route's namespace has published for the host, or the route's Gateway
#   route    the route's own
templateSnippets:
  util-route-layers:
    template: |
      {%%
        type Layer struct {
          // Names the layer in messages.
          Source string
          // Where its references to other objects point.
          Namespace string
          // Unparsed values.
          Values map[string]string
        }

        // The operator's defaults.
        var ClusterLayer = func() Layer {
          values := to_str_map(extraContext.routeDefaults)
          return Layer{"extraContext.routeDefaults", extraContext.controllerNamespace, values}
        }

        // For a route-inputs-* snippet. The oldest object provides a host's layer.
        var PublishHostLayer = func(host string, layer Layer, rank string) {
          record := map[string]any{"source": layer.Source, "values": layer.Values}
          shared.PublishRanked("host-layers", layer.Namespace + " " + host, rank, record)
        }

        // The layer that PublishHostLayer has published. Without one, it has no values.
        var HostLayer = func(namespace string, host string) Layer {
          record, _ := shared.Select("route-inputs", "host-layers", namespace + " " + host)
          return Layer{record.source, namespace, to_str_map(record.values)}
        }
      %%}
