# Finds the Gateway or ListenerSet that holds a port, or a slot: a port and a hostname. Each owner asks only who holds
# its own ports and slots, so it does not depend on the others. conflicts.yaml has the rules.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-allocation:
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-cells" for SelectOwner -%}
      {%- import "util-gateway-conflicts" for IsValid, KeepClaim, Slot -%}
      {%- import "util-gateway-keys" -%}
      {%- import "util-gateway-ports" for PodPort -%}
      {%- import "util-gateway-public-ports" for DisplacingPort -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-shared-address" for SharedListenerProblem -%}
      {%%
        // The Gateway with this ObjectKey.
        var GatewayOf = func(key string) any {
          return resources.gateways.GetSingle(NamespaceOf(key), NameOf(key))
        }

        // A copy of a published listener, with its pod port and the problems that come from the Gateway.
        var Allocate = func(gateway GatewayState, published Listener) Listener {
          var listener Listener = merge(published, nil)
          if not listener.mode {
            return listener
          }
          if gateway.isShared {
            listener.rejected = fallback(SharedListenerProblem(listener), listener.rejected)
          } else {
            listener.podPort = PodPort(GatewayOf(gateway.key), listener.port)
          }
          if not gateway.isShared and listener.podPort == 0 {
            message := "The HAProxy pods have no free port for this listener within extraContext.gateway.podPorts"
            listener.rejected = Problem("PortUnavailable", message)
          } else if gateway.rejected {
            listener.unusable = Problem("Invalid", "The Gateway is not accepted")
          }
          if not extraContext.gateway.publicPorts {
            return listener
          } else if other := DisplacingPort(GatewayOf(gateway.key), listener.port); other != 0 {
            message := sprintf("extraContext.gateway.publicPorts gives this port to the listeners on %d", other)
            listener.rejected, listener.podPort = Problem("PortUnavailable", message), 0
          }
          return listener
        }

        // The listeners that an owner has on a port, each after Allocate.
        var ListenersOn = func(gateway GatewayState, ownerKey string, port any) []Listener {
          owner, _ := SelectOwner(ownerKey)
          return owner.listeners | filter(each => each.port == port) | map(each => Allocate(gateway, each))
        }

        // The owners in a cell of stage 1, in their order of precedence.
        var Contenders = func(cell string) []Contender {
          return shared.SelectValues("gateway-listeners", cell) | sort_by([]string{"rank"})
        }

        // The invalid listener of this owner that keeps a slot of an unused port, or nil.
        var ClaimOn = func(gateway GatewayState, ownerKey string, port any, hostname any) Listener {
          taken := map[string]Listener{}
          for _, listener := range ListenersOn(gateway, ownerKey, port) | reject(each => IsValid(each)) {
            KeepClaim(listener, taken)
          }
          return taken[Slot(port, hostname)]
        }

        // As much of a listener as conflicts depend on, so that other edits rerun no other owner.
        var Outline = func(listener Listener) Listener {
          return Listener{id: listener.id, port: listener.port, hostname: listener.hostname, mode: listener.mode}
        }
      %%}

  # Finds the first owner with a valid listener on the `port` of `gateway`, which decides the port's transport. Returns
  # a Holder, or nil.
  gateway-holder-100-port:
    incremental: {mode: function, consumes: [gateway-listeners]}
    template: |
      {%- import "util-gateway-allocation" for ClaimOn, Contenders, ListenersOn, Outline -%}
      {%- import "util-gateway-conflicts" for ResolveConflicts, Slot -%}
      {%- import "util-gateway-records" -%}
      {%%-
        gateway, port := GatewayState(props.gateway), props.port
        // Whether the owner has the port. If so, it also sets the snippet's result.
        holds := func(owner Contender) bool {
          listeners, taken := ListenersOn(gateway, owner.key, port), map[string]Listener{}
          for _, listener := range listeners {
            slot := Slot(port, listener.hostname)
            for earlier in Contenders("on-slot/" + gateway.key + " " + slot) | filter(each => each.rank < owner.rank) {
              taken[slot] = fallback(taken[slot], ClaimOn(gateway, earlier.key, port, listener.hostname))
            }
          }
          ResolveConflicts(listeners, taken)
          if not taken[tostring(port)] {
            return false
          }
          outlines := map[string]Listener{}
          for key in keys(taken) | filter(each => not isNil(taken[each])) {
            outlines[key] = Outline(taken[key])
          }
          shared.Return(Holder{rank: owner.rank, taken: outlines})
          return true
        }

        // The first contender nearly always holds the port, and a new one then does not rerun this function.
        cell := "on-port/" + gateway.key + " " + tostring(port)
        first, exists := shared.Select("gateway-listeners", "first-contenders", cell)
        if not exists or gateway.rejected or holds(first) {
          return
        }
        for owner in Contenders(cell)[1:] {
          if holds(owner) {
            return
          }
        }
      -%%}

  # Returns the Holder of a `hostname` on the `port` of `gateway`, or nil.
  gateway-holder-200-slot:
    incremental: {mode: function, consumes: [gateway-listeners]}
    template: |
      {%- import "util-gateway-allocation" for ClaimOn, Contenders, ListenersOn, Outline -%}
      {%- import "util-gateway-conflicts" for ResolveConflicts, Slot -%}
      {%- import "util-gateway-records" -%}
      {%%-
        gateway, port, slot := GatewayState(props.gateway), props.port, Slot(props.port, props.hostname)
        var holder Holder = shared.Call("gateway-holder-100-port", map[string]any{"gateway": gateway, "port": port})
        for owner in Contenders("on-slot/" + gateway.key + " " + slot) {
          // An owner before the port's holder has only invalid listeners, and one after it must fit its transport.
          listener := holder.taken[slot]
          if not holder or owner.rank < holder.rank {
            listener = ClaimOn(gateway, owner.key, port, props.hostname)
          } else if owner.rank > holder.rank {
            taken := map[string]Listener{tostring(port): holder.taken[tostring(port)]}
            ResolveConflicts(ListenersOn(gateway, owner.key, port), taken)
            listener = taken[slot]
          }
          if listener {
            shared.Return(Holder{rank: owner.rank, listener: Outline(listener)})
            return
          }
        }
      -%%}
