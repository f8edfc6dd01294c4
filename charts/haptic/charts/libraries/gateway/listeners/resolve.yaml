# Stage 2: each Gateway merges its listeners with those of its ListenerSets. Routes read the cell "parents".
templateSnippets:
  util-gateway-conflicts:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-hostnames" for CoveringHostnames -%}
      {%%
        // Listeners of one transport can share a port.
        var transports = map[string]string{
          "HTTP": "HTTP", "TCP": "TCP", "HTTPS": "TLS", "Terminate": "TLS", "Passthrough": "TLS",
        }

        var IsValid = func(listener any) bool {
          return not listener.rejected and not listener.unusable
        }

        var Slot = func(port any, hostname any) string {
          return tostring(port) + " " + tostring(hostname)
        }

        var markConflict = func(listener map[string]any, other any) {
          if not other or other.id == listener.id or other.port != listener.port {
            return
          }
          if transports[other.mode] != transports[listener.mode] {
            message := "Another listener uses this port with an incompatible protocol"
            listener["conflict"] = Problem("ProtocolConflict", message)
          } else if other.hostname == listener.hostname {
            listener["conflict"] = Problem("HostnameConflict", "Another listener uses this port and hostname")
          }
        }

        // A listener that only lacks a certificate keeps its hostname, so that a later owner cannot take it over.
        var keepClaim = func(listener map[string]any, taken map[string]any) {
          slot, onPort := Slot(listener.port, listener.hostname), taken[tostring(listener.port)]
          lacksCertificate := not listener.rejected or listener.rejected.reason == "NoValidCACertificate"
          fitsPort := not onPort or transports[onPort.mode] == transports[listener.mode]
          if lacksCertificate and fitsPort and not taken[slot] {
            listener["keepsClaim"] = true
            taken[slot] = listener
          }
        }

        // Rejects the listeners of one owner that conflict with an earlier owner's or with each other, and adds the
        // others to `taken` by port and by slot. An invalid listener yields to its own owner's.
        var ResolveConflicts = func(listeners []any, taken map[string]any) {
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
            listener["rejected"] = listener.conflict
            if not listener.conflict {
              taken[tostring(listener.port)] = listener
              taken[Slot(listener.port, listener.hostname)] = listener
            }
          }
          for _, listener := range listeners | reject(each => IsValid(each)) {
            keepClaim(listener, taken)
          }
        }

        var MarkOverlaps = func(taken map[string]any) {
          for _, listener := range taken {
            for _, hostname := range CoveringHostnames(listener.hostname)[1:] {
              other := taken[Slot(listener.port, hostname)]
              if other and IsValid(other) and IsValid(listener) and transports[listener.mode] == "TLS" {
                listener["overlaps"] = true
                other["overlaps"] = true
              }
            }
          }
        }
      %%}

  util-gateway-acceptance:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-gateway-parameters" for GatewayParameters -%}
      {%%
        var GatewayProblem = func(gateway any) any {
          for _, address := range gateway.spec.addresses {
            if fallback(address["type"], "IPAddress") != "IPAddress" {
              return Problem("UnsupportedAddress", "spec.addresses supports only the type IPAddress")
            }
          }
          return GatewayParameters(gateway).Problem
        }
      %%}

  route-inputs-520-gateway-parents:
    requires: [gatewayClasses, gateways, referenceGrants]
    incremental:
      source: gateways
      group: gateway-parents
      consumes: [gateway-listeners]
      effects: [publishValue, registerFile]
    template: |
      {%- import "util-gateway" -%}
      {%- import "util-gateway-acceptance" for GatewayProblem -%}
      {%- import "util-gateway-certificates" for ResolveCertificate -%}
      {%- import "util-gateway-conflicts" -%}
      {%- import "util-gateway-ports" for PodPort -%}
      {%- import "util-gateway-shared-address" for SharedGatewayProblem, SharedListenerProblem, SharesAddress -%}
      {%- import "util-serve-certificate" for RegisterCertificate -%}
      {%%-
        var object any = item
        if not IsOurs(object) {
          return
        }
        gateway := map[string]any{"key": ObjectKey(object), "rejected": GatewayProblem(object)}
        if SharesAddress(object) {
          gateway["isShared"], gateway["rejected"] = true, SharedGatewayProblem(object)
          gateway["created"] = object | dig_string("9999", "metadata", "creationTimestamp")
        }
        if ref := object.spec.tls.backend.clientCertificateRef; ref {
          if certificate, problem := ResolveCertificate(object, ref, "InvalidClientCertificateRef"); problem {
            gateway["unresolved"] = problem
          } else {
            gateway["clientCertificate"] = RegisterCertificate(certificate, "client")
          }
        }

        allocate := func(listener map[string]any) {
          if gateway.isShared {
            listener["rejected"] = fallback(SharedListenerProblem(listener), listener.rejected)
          } else {
            listener["podPort"] = PodPort(object, listener.port)
          }
          if not gateway.isShared and listener.podPort == 0 {
            message := "The HAProxy pods have no free port for this listener within extraContext.gateway.podPorts"
            listener["rejected"] = Problem("PortUnavailable", message)
          } else if gateway.rejected {
            listener["unusable"] = Problem("Invalid", "The Gateway is not accepted")
          }
        }

        taken := map[string]any{}
        parents := []any{}
        owners := shared.SelectValues("gateway-listeners", "owners/" + ObjectKey(object))
        for _, owner := range owners | sort_by([]string{"rank"}) {
          listeners := []any{}
          for _, published := range owner.listeners {
            listener := merge(published, map[string]any{})
            if listener.mode {
              allocate(listener)
            }
            listeners = append(listeners, listener)
          }
          ResolveConflicts(listeners, taken)
          parents = append(parents, merge(owner, map[string]any{"gateway": gateway, "listeners": listeners}))
        }
        MarkOverlaps(taken)
        if object.metadata.annotations["gateway.haproxy-haptic.org/listener-set-challenges"] == "true" {
          // Only one listener can have a hostname on port 443, so that port decides whose host it is.
          for _, listener := range taken {
            if listener.mode == "HTTPS" and listener.port == 443 {
              shared.Publish("https-namespaces", gateway.key + " " + listener.hostname, split(listener.parent, "/")[1])
            }
          }
        }
        for _, parent := range parents {
          shared.Publish("parents", parent.key, parent)
        }
        shared.Publish("gateways", ObjectKey(object), parents)
      -%%}
