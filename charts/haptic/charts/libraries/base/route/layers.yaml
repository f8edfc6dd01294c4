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

        var ClusterLayer = func() Layer {
          values := to_str_map(extraContext.routeDefaults)
          return Layer{"extraContext.routeDefaults", extraContext.controllerNamespace, values}
        }

        // For a route-inputs-* snippet. The oldest object provides a host's layer.
        var PublishHostLayer = func(host string, layer Layer, rank string) {
          record := map[string]any{"source": layer.Source, "values": layer.Values}
          shared.PublishRanked("host-layers", layer.Namespace + " " + host, rank, record)
        }

        var HostLayer = func(namespace string, host string) Layer {
          record, _ := shared.Select("route-inputs", "host-layers", namespace + " " + host)
          return Layer{record.source, namespace, to_str_map(record.values)}
        }
      %%}

  # With extraContext.reserveHosts, a host belongs to the namespace of the oldest object that names it or its wildcard.
  util-host-reservation:
    template: |
      {%%
        // For a snippet of the stage before routes-*. The scope separates listeners that do not share hosts.
        var ReserveHost = func(scope string, host string, namespace string, age string) {
          reservation := map[string]any{"namespace": namespace, "age": age}
          shared.PublishRanked("host-reservations", scope + " " + host, age, reservation)
        }

        // Takes the reservations of a host and of the wildcards that cover it, which may be nil. Records an Event if
        // the host belongs to another namespace.
        var IsReservedForOthers = func(object any, host string, reservations []any) bool {
          oldest := reservations | filter(each => not isNil(each)) | sort_by([]string{"age"})
          if not oldest or oldest[0].namespace == object.metadata.namespace {
            return false
          }
          problem := "The host " + toJSON(host) + " is reserved for another namespace and is not served."
          if renderSubject.mode == "admission" {
            fail(problem + " Use another host.")
          }
          recordEvent(object, "HostReserved", problem + " Use another host.")
          return true
        }
      %%}

  util-reserve-hosts:
    template: |
      {%- import "util-host-reservation" for ReserveHost -%}
      {%%
        // `isShared` says that the host is on the address of the Ingresses.
        type HostClaim record { scope, host, age string; isShared bool }

        // A host-reservation-ages-* snippet may lower the age of the `claims`.
        var ReserveHosts = func(namespace string, claims []HostClaim) {
          _ = render_glob "host-reservation-ages-*" inherit_context
          for claim in claims {
            ReserveHost(claim.scope, claim.host, namespace, claim.age)
          }
        }
      %%}
