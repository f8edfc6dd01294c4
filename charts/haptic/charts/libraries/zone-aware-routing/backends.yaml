# Prepares the backends of Services that ask for local traffic: it publishes their endpoints' hints for weights.yaml,
# and lets them fail over quickly.
templateSnippets:
  # Sets the backend option prefersLocal if the Service asks for it. The option gives the backend another name, so
  # HAProxy 3.4 needs no reload for the server keywords that come with it.
  # Inherits: resolved, used
  service-options-500-topology:
    template: |
      {%%-
        annotations := resolved.Service | dig("metadata", "annotations")
        mode := annotations | dig_string("", "service.kubernetes.io/topology-aware-hints")
        if mode == "" {
          mode = annotations | dig_string("", "service.kubernetes.io/topology-mode")
        }
        isAnnotated := mode != "" and toLower(mode) != "disabled"
        if isAnnotated or dig(resolved.Service, "spec", "trafficDistribution") {
          used["prefersLocal"] = true
        }
      -%%}

  # Inherits: options, port, request
  service-backend-500-topology:
    template: |
      {%- import "util-prefer-local" for PreferLocal -%}
      {%- import "util-server-records" for BackendRequest -%}
      {%%-
        if options.prefersLocal and not options.clusterIP {
          PreferLocal(item, request.name, port, options)
        }
      -%%}

  util-prefer-local:
    template: |
      {%- import "util-backend-servers" for ServerFlags -%}
      {%- import "util-endpoints" for Endpoints -%}
      {%- import "util-names" for IsIP -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-services" for ServicePort -%}
      {%- import "util-topology" for Hints, WeightConflict, WithFailover -%}
      {%%
        // Publishes the hints of the backend's servers, and adds failover to its options. DNS names have no zone.
        var PreferLocal = func(service resources.services.T, backend string, port ServicePort, options BackendSpec) {
          flags, endpoints := ServerFlags(port, options), Endpoints(port)
          if conflict := WeightConflict(options, flags); conflict != "" {
            problem := "A route uses the pods of all zones alike, because " + conflict + "."
            recordEvent(service, "TopologyIgnored", problem)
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
            key := backend + "/" + server
            MapEntry("haptic-server-hints.map", key, join(hints, ","), key)
          }
        }
      %%}

  util-topology:
    template: |
      {%- import "util-backend-protocols" for HasKeyword -%}
      {%- import "util-endpoints" for Endpoint, Ready -%}
      {%- import "util-route-records" for BackendSpec, RetrySpec -%}
      {%%
        // Why weights cannot keep a backend's traffic local, or "". A hash must give the same pod in every zone, and
        // leastconn and first use an idle server whatever its weight.
        var WeightConflict = func(options BackendSpec, flags string) string {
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
        var WithFailover = func(options BackendSpec, flags string) BackendSpec {
          // A client that chooses the SNI name could make the handshakes fail.
          hasFixedSNI := flags contains "sni str(" or HasKeyword(flags, "sni var(txn.no_sni)")
          if (HasKeyword(flags, "ssl") and not hasFixedSNI) or HasKeyword(flags, "observe") {
            return options
          }
          const markDown = "observe layer4 error-limit 1 on-error mark-down fastinter 500ms downinter 500ms"
          added := BackendSpec{flags: append(toStringSlice(options.flags), markDown)}
          if not HasKeyword(flags, "check") {
            added.flags = append(toStringSlice(added.flags), "check inter 5m rise 1 fall 1")
            // Without this timeout, a check waits for its whole interval.
            added.settings = merge(map[string]any{"timeout check": "2s"}, options.settings)
          }
          if not options.retry {
            added.retry = RetrySpec{attempts: extraContext.zoneAwareRouting.retries}
          }
          return merge(options, added)
        }

        // An entry of an endpoint's hints.forNodes or hints.forZones.
        type place record { name string }

        // Such as "zone:eu-1a", for each valid name.
        var describe = func(kind string, places []place) []string {
          valid := places | filter(each => regex_search(each.name, `^[-.\w]{1,253}$`))
          return valid | map(each => kind + ":" + each.name)
        }

        // The hints of the ready endpoints, by server name. A kind of hint counts only if all of them have it.
        var Hints = func(endpoints map[string]Endpoint) map[string][]string {
          result := map[string][]string{}
          for kind, field := range map[string]string{"node": "forNodes", "zone": "forZones"} {
            found, isComplete := map[string][]string{}, true
            for name, endpoint := range endpoints {
              if endpoint.State == Ready {
                found[name] = describe(kind, toSlice(dig(endpoint.Hints, field)))
                isComplete = isComplete and len(found[name]) > 0
              }
            }
            if isComplete {
              for name, hints := range found {
                result[name] = append(result[name], hints...)
              }
            }
          }
          return result
        }
      %%}

  # Preloads the profiles, so that HAProxy 3.4 adds these backends without a reload.
  # See base/backend-profiles.yaml.
  features-110-topology-profiles:
    template: |
      {%- import "util-backend" for Profile -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-route-sessions" for WithSessions -%}
      {%- import "util-topology" for WithFailover -%}
      {%%
        if capabilities.supports_dynamic_backends {
          options := WithFailover(BackendSpec{settings: map[string]any{}}, "")
          Profile("", merge(options, BackendSpec{purpose: "Zone-aware routing"}))
          Profile("", merge(WithSessions(options), BackendSpec{purpose: "Zone-aware session persistence"}))
          Profile("", merge(options, BackendSpec{balance: "random", purpose: "Zone-aware random balancing"}))
          Profile("", merge(options, BackendSpec{mode: "tcp", purpose: "Zone-aware TCP"}))
        }
      %%}
