templateSnippets:
  # Sees the `resolved` Service port, and changes the backend options `used`. The option gives the backend another
  # name, so HAProxy 3.4 needs no reload for the server keywords that come with it.
  # Inherits: resolved, used
  service-options-500-topology:
    template: |
      {%%-
        annotations := resolved.Service | dig("metadata", "annotations")
        mode := annotations | dig_string("", "service.kubernetes.io/topology-aware-hints")
        if mode == "" {
          mode = annotations | dig_string("", "service.kubernetes.io/topology-mode")
        }
        if dig(resolved.Service, "spec", "trafficDistribution") or mode != "" and toLower(mode) != "disabled" {
          used["prefersLocal"] = true
        }
      -%%}

  # Sees the Service as `item`, its `port` and the backend's `request`, and changes `options`.
  # Inherits: options, port, request
  service-backend-500-topology:
    template: |
      {%%-
        if options.prefersLocal and not options.clusterIP {
          _ = render "topology-backend" inherit_context
        }
      -%%}

  # A separate snippet, so that other backends do not pay for its imports.
  # Inherits: options, port, request
  topology-backend:
    template: |
      {%- import "util-backend-servers" for ServerFlags -%}
      {%- import "util-endpoints" for Endpoints -%}
      {%- import "util-names" for IsIP -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-topology" for Hints, WeightConflict, WithFailover -%}
      {%%-
        flags, endpoints := ServerFlags(port, options), Endpoints(port)
        if conflict := WeightConflict(options, flags); conflict != "" {
          recordEvent(item, "TopologyIgnored", "A route uses the pods of all zones alike, because " + conflict + ".")
          return
        }
        for _, endpoint := range endpoints {
          if not IsIP(endpoint.Address) {
            return
          }
        }
        for option, value := range WithFailover(options, flags) {
          options[option] = value
        }
        for server, hints := range Hints(endpoints) {
          key := request.name + "/" + server
          MapEntry("haptic-server-hints.map", key, join(hints, ","), key)
        }
      -%%}

  util-topology:
    template: |
      {%- import "util-backend-protocols" for HasKeyword -%}
      {%- import "util-endpoints" for Endpoint, Ready -%}
      {%%
        // Why weights cannot keep a backend's traffic local, or "". A hash must give the same pod in every zone, and
        // leastconn and first use an idle server whatever its weight.
        var WeightConflict = func(options map[string]any, flags string) string {
          balance := options | dig_string("roundrobin", "balance")
          if not regex_search(balance, `^(roundrobin|random)`) {
            return "it balances by " + split(balance, " ")[0] + ". Use roundrobin or random"
          }
          if HasKeyword(flags, "weight") or HasKeyword(flags, "agent-check") {
            return "it sets their weights. Remove its initial weight and agent check"
          }
          return ""
        }

        // A retry avoids only the last server, so it would alternate between two failed local ones. So a server is
        // marked down at its first connection error. Its check brings it back, and is otherwise nearly idle.
        var WithFailover = func(options map[string]any, flags string) map[string]any {
          // A client that chooses the SNI name could make the handshakes fail.
          hasFixedSNI := flags contains "sni str(" or HasKeyword(flags, "sni var(txn.no_sni)")
          if HasKeyword(flags, "ssl") and not hasFixedSNI or HasKeyword(flags, "observe") {
            return options
          }
          const markDown = "observe layer4 error-limit 1 on-error mark-down fastinter 500ms downinter 500ms"
          added := map[string]any{"flags": append(toStringSlice(options.flags), markDown)}
          if not HasKeyword(flags, "check") {
            added["flags"] = append(toStringSlice(added.flags), "check inter 5m rise 1 fall 1")
            // Without this timeout, a check waits for its whole interval.
            added["settings"] = merge(map[string]any{"timeout check": "2s"}, options.settings)
          }
          if not options.retry {
            added["retry"] = map[string]any{"attempts": extraContext.zoneAwareRouting.retries}
          }
          return merge(options, added)
        }

        var places = func(kind string, hints any) []string {
          found := []string{}
          for hint in toSlice(hints) {
            if regex_search(tostring(hint.name), `^[-.\w]{1,253}$`) {
              found = append(found, kind + ":" + hint.name)
            }
          }
          return found
        }

        // The hints of the ready endpoints, by server name. A kind of hint counts only if all of them have it.
        var Hints = func(endpoints map[string]Endpoint) map[string][]string {
          result := map[string][]string{}
          for kind, field := range map[string]string{"node": "forNodes", "zone": "forZones"} {
            found, isComplete := map[string][]string{}, true
            for name, endpoint := range endpoints {
              if endpoint.State == Ready {
                found[name] = places(kind, dig(endpoint.Hints, field))
                isComplete = isComplete and len(found[name]) > 0
              }
            }
            for name, hints := range found {
              if isComplete {
                result[name] = append(result[name], hints...)
              }
            }
          }
          return result
        }
      %%}

  # HAProxy 3.4 adds these backends without a reload. See base/backend-profiles.yaml.
  features-110-topology-profiles:
    template: |
      {%- import "util-backend" for Profile -%}
      {%- import "util-route-sessions" for WithSessions -%}
      {%- import "util-topology" for WithFailover -%}
      {%%
        if capabilities.supports_dynamic_backends {
          options := WithFailover(map[string]any{"settings": map[string]any{}}, "")
          Profile("", merge(options, map[string]any{"purpose": "Zone-aware routing"}))
          Profile("", merge(WithSessions(options), map[string]any{"purpose": "Zone-aware session persistence"}))
          Profile("", merge(options, map[string]any{"balance": "random", "purpose": "Zone-aware random balancing"}))
          Profile("", merge(options, map[string]any{"mode": "tcp", "purpose": "Zone-aware TCP"}))
        }
      %%}
