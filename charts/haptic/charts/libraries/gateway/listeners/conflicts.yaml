# Decides between listeners on one port. The Gateway's own come first, then those of its ListenerSets by age.
# The map `taken` has the listener that holds each port and each slot. holders.yaml fills it for the earlier owners.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-conflicts:
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-records" -%}
      {%%
        // Listeners of one transport can share a port.
        var transports = map[string]string{
          "HTTP": "HTTP", "TCP": "TCP", "HTTPS": "TLS", "Terminate": "TLS", "Passthrough": "TLS",
        }

        // Whether the listener is served.
        var IsValid = func(listener Listener) bool {
          return not listener.rejected and not listener.unusable
        }

        var UsesTLS = func(listener Listener) bool {
          return transports[listener.mode] == "TLS"
        }

        // A port and a hostname, which only one listener of a Gateway can have.
        var Slot = func(port any, hostname any) string {
          return tostring(port) + " " + tostring(hostname)
        }

        // Sets listener.conflict if it cannot share its port with `other`.
        var markConflict = func(listener Listener, other Listener) {
          if not other or other.id == listener.id or other.port != listener.port {
            return
          }
          if transports[other.mode] != transports[listener.mode] {
            message := "Another listener uses this port with an incompatible protocol"
            listener.conflict = Problem("ProtocolConflict", message)
          } else if other.hostname == listener.hostname {
            listener.conflict = Problem("HostnameConflict", "Another listener uses this port and hostname")
          }
        }

        // A listener that only lacks a certificate or a protection keeps its hostname, so that no later owner takes it.
        var KeepClaim = func(listener Listener, taken map[string]Listener) {
          slot, onPort := Slot(listener.port, listener.hostname), taken[tostring(listener.port)]
          lacksCertificate := not listener.rejected or listener.rejected.reason == "NoValidCACertificate"
          fitsPort := not onPort or transports[onPort.mode] == transports[listener.mode]
          if (lacksCertificate or listener.rejected.guardsHostname) and fitsPort and not taken[slot] {
            listener.keepsClaim = true
            taken[slot] = listener
          }
        }

        // Rejects the listeners of one owner that conflict with an earlier owner's or with each other, and adds the
        // others to `taken` by port and by slot. An invalid listener yields to its own owner's.
        var ResolveConflicts = func(listeners []Listener, taken map[string]Listener) {
          valid := listeners | filter(listener => IsValid(listener))
          for _, listener := range valid {
            markConflict(listener, taken[Slot(listener.port, listener.hostname)])
            markConflict(listener, taken[tostring(listener.port)])
          }
          peers := valid | reject(listener => not isNil(listener.conflict))
          for _, listener := range valid {
            for _, peer := range peers {
              markConflict(listener, peer)
            }
            listener.rejected = listener.conflict
            if not listener.conflict {
              taken[tostring(listener.port)] = listener
              taken[Slot(listener.port, listener.hostname)] = listener
            }
          }
          for _, listener := range listeners | reject(each => IsValid(each)) {
            KeepClaim(listener, taken)
          }
        }
      %%}
