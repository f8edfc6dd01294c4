# Stage 2: each Gateway and ListenerSet resolves its own listeners, and publishes these cells:
#   parents              its ListenerOwner, by its key. Routes read routes/listener-index.yaml
#   served               each ServedListener, by "GATEWAY SLOT"
#   covering             the same keys for the wildcards of the TLS listeners in use
#   defaults             "GATEWAY PORT" if the listener that is named for the port's default certificate is valid
#   rsa-listeners/KEY    for the key of a wildcard in `served`, the listeners below it that have only RSA certificates
#   sockets/GATEWAY      a Socket for each port and mode
#   sets/GATEWAY         the ListenerSets with a valid listener
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  route-inputs-520-gateway-parents:
    incremental:
      source: gateways
      group: gateway-parents
      consumes: [gateway-listeners]
      effects: [publishValue, registerFile]
    template: &resolve |
      {%- import "util-gateway-parents" for PublishParent -%}
      {%- PublishParent(item) -%}

  route-inputs-521-gateway-listener-set-parents:
    requires: [listenerSets]
    incremental:
      source: listenerSets
      group: gateway-parents
      consumes: [gateway-listeners]
      effects: [publishValue, registerFile]
    template: *resolve

  util-gateway-parents:
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-acceptance" for GatewayProblem -%}
      {%- import "util-gateway-allocation" for Allocate, GatewayOf -%}
      {%- import "util-gateway-cells" for SelectOwner -%}
      {%- import "util-gateway-certificates" for ResolveCertificate -%}
      {%- import "util-gateway-closed" for BackendTLSProblem -%}
      {%- import "util-gateway-conflicts" for IsValid, ResolveConflicts, Slot, UsesTLS -%}
      {%- import "util-gateway-hostnames" for CoveringHostnames -%}
      {%- import "util-gateway-listener-index" for IndexListeners -%}
      {%- import "util-gateway-public-ports" for PublicPort -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-shared-address" for SharedGatewayProblem, SharesAddress -%}
      {%- import "util-serve-certificate" for RegisterCertificate -%}
      {%- import "util-tls-exclusions" for HasOnlyRSA -%}
      {%%
        // Decides whether the Gateway is accepted, and resolves the certificate that it presents to backends.
        var describeGateway = func(object GatewayObject) GatewayState {
          gateway := GatewayState{key: ObjectKey(object), rejected: GatewayProblem(object)}
          if SharesAddress(object) {
            gateway.isShared, gateway.rejected = true, SharedGatewayProblem(object)
            gateway.created = object | dig_string("9999", "metadata", "creationTimestamp")
          }
          if ref := object.spec.tls.backend.clientCertificateRef; ref {
            if certificate, problem := ResolveCertificate(object, ref, "InvalidClientCertificateRef"); problem {
              gateway.unresolved = problem
            } else {
              gateway.clientCertificate = RegisterCertificate(certificate, "client")
            }
          }
          if problem := BackendTLSProblem(object); problem {
            gateway.unresolved = problem
          }
          return gateway
        }

        // The ports and slots of these listeners that owners with a smaller rank have.
        var takenBefore = func(gateway GatewayState, rank string, listeners []Listener) map[string]Listener {
          taken := map[string]Listener{}
          outline := GatewayState{key: gateway.key, isShared: gateway.isShared, rejected: gateway.rejected}
          for listener in listeners | filter(each => each.mode != "") {
            place, port := map[string]any{"gateway": outline, "port": listener.port}, tostring(listener.port)
            if holder := Holder(shared.Call("gateway-holder-100-port", place)); holder and holder.rank < rank {
              taken[port] = holder.taken[port]
            }
            place["hostname"] = listener.hostname
            if holder := Holder(shared.Call("gateway-holder-200-slot", place)); holder and holder.rank < rank {
              taken[Slot(listener.port, listener.hostname)] = holder.listener
            }
          }
          return taken
        }

        // All listeners with one key agree on these fields. The rank keeps a new one from replacing the value.
        var publishSocket = func(gatewayKey string, rank string, listener Listener) {
          socket := Socket{port: listener.port, podPort: listener.podPort, mode: listener.mode}
          socket.isOffloaded, socket.namesDefault = listener.isOffloaded, listener.defaultListener != ""
          if IsValid(listener) {
            socket.isServed = true
            socket.clientCA, socket.requiredCAs = listener.clientCA, listener.requiredCAs
            socket.insecureFallback = listener.insecureFallback
          }
          key := join_key(" ", listener.port, listener.mode, IsValid(listener))
          shared.PublishRanked("sockets/" + gatewayKey, key, rank, socket)
        }

        // Publishes a valid listener in the cells served, defaults, covering and rsa-listeners.
        var publishServed = func(gatewayKey string, listener Listener) {
          served := ServedListener{id: listener.id, mode: listener.mode, parent: listener.parent}
          shared.Publish("served", gatewayKey + " " + Slot(listener.port, listener.hostname), served)
          if listener.defaultListener == listener.id {
            shared.Publish("defaults", gatewayKey + " " + listener.port, true)
          }
          for hostname in CoveringHostnames(listener.hostname)[1:] | filter(each => UsesTLS(listener)) {
            shared.Publish("covering", gatewayKey + " " + Slot(listener.port, hostname), true)
          }
          if host := tostring(listener.hostname); not hasPrefix(host, "*") and HasOnlyRSA(listener.certificates, host) {
            slot := Slot(listener.port, "*" + host[max(0, index(host, ".")):])
            outline := Listener{hostname: host, parent: listener.parent}
            shared.Publish("rsa-listeners/" + gatewayKey + " " + slot, host, outline)
          }
        }

        // Resolves the listeners of a Gateway or ListenerSet against those of the other owners, and publishes all
        // cells.
        var PublishParent = func(object KubeObject) {
          owner, ours := SelectOwner(ObjectKey(object))
          if not ours {
            return
          }
          gatewayObject := GatewayOf(owner.gatewayKey)
          gateway := describeGateway(gatewayObject)
          listeners := []Listener{}
          for _, published := range owner.listeners {
            listeners = append(listeners, Allocate(gateway, published))
          }
          // Only a ListenerSet can have owners before it.
          isListenerSet, taken := owner.key != gateway.key, map[string]Listener{}
          if isListenerSet {
            taken = takenBefore(gateway, owner.rank, listeners)
          }
          ResolveConflicts(listeners, taken)
          resolved := merge(owner, ListenerOwner{gateway: gateway, listeners: listeners})
          shared.Publish("parents", owner.key, resolved)
          IndexListeners(resolved)

          // With this annotation, the namespace of a host's HTTPS listener may answer its ACME challenges.
          reserves := gatewayObject.metadata.annotations["gateway.haproxy-haptic.org/listener-set-challenges"] == "true"
          for listener in listeners | filter(each => each.mode != "") {
            publishSocket(gateway.key, owner.rank, listener)
            if IsValid(listener) {
              publishServed(gateway.key, listener)
            }
            if IsValid(listener) and isListenerSet {
              shared.Publish("sets/" + gateway.key, owner.key, true)
            }
            // Only one listener can have a hostname on port 443, so that port decides whose host it is.
            hasSlot := IsValid(listener) or listener.keepsClaim
            if reserves and hasSlot and listener.mode == "HTTPS" and PublicPort(listener.port) == 443 {
              shared.Publish("https-namespaces", gateway.key + " " + listener.hostname, object.metadata.namespace)
            }
          }
        }
      %%}
