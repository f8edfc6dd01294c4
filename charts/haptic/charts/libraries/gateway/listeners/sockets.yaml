# Stage 3: each Gateway publishes its binds. It and its ListenerSets publish their own certificates, and the map entries
# that select a listener.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-sockets:
    template: |
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-hostnames" for HostEntry -%}
      {%- import "util-gateway-listener-certificates" for PublishListenerCertificates -%}
      {%- import "util-gateway-postgresql" for PostgreSQLMap -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-served" for ListenerFor, Sockets -%}
      {%- import "util-publish" for MapEntry -%}
      {%%
        // The name of the socket that decrypts for a listener, or "".
        var socketName = func(mode string, podPort int) string {
          if mode != "HTTPS" and mode != "Terminate" {
            return ""
          }
          return "gateway-" + toLower(mode) + "-" + podPort
        }

        // On a port with TLS listeners, the frontend gateway-tls reads the SNI name and relays the connections that
        // must be decrypted to an internal socket.
        var PublishBinds = func(gatewayKey string) {
          frontends := map[string]string{"HTTP": "http", "HTTPS": "http", "Terminate": "tcp", "TCP": "tcp"}
          ports := map[string][]Socket{}
          for socket in Sockets(gatewayKey) | filter(each => each.isServed) {
            ports[tostring(socket.podPort)] = append(ports[tostring(socket.podPort)], socket)
          }
          for port, sockets := range ports {
            relayed := len(sockets | filter(each => each.mode == "Terminate" or each.mode == "Passthrough")) > 0
            if relayed {
              hasRelay := len(sockets | reject(each => each.mode == "Passthrough")) > 0
              shared.Publish("gateway-binds/tls", port, PortBind{port: port, hasRelay: hasRelay})
            }
            for socket in sockets | reject(each => each.mode == "Passthrough") {
              bind := PortBind{port: port}
              if name := socketName(socket.mode, socket.podPort); name != "" {
                bind.socket = name
                bind.crtList = name + ".list"
                bind.hasDefault = ListenerFor(gatewayKey, socket.port, "").mode == socket.mode
                bind.clientCA = socket.clientCA
                bind.insecureFallback = socket.insecureFallback
                bind.requiredCAs = socket.requiredCAs
                if relayed {
                  bind.relay = name
                }
              }
              shared.Publish("gateway-binds/" + frontends[socket.mode], port, bind)
            }
          }
        }

        var publishListener = func(gatewayKey string, listener Listener) {
          name := socketName(listener.mode, listener.podPort)
          if name != "" {
            PublishListenerCertificates(name + ".list", gatewayKey, listener)
          }
          // The entry always names the relay: after the port's last TLS listener is gone, the worker needs it until
          // the reload.
          entry := listener.id + ":" + listener.port + ":" + name
          if listener.mode != "HTTP" and listener.mode != "TCP" {
            entry += ":tls"
          }
          if listener.requiredCAs {
            entry += ":" + listener.requiredCAs
          }
          HostEntry(listener.hostname, tostring(listener.podPort), entry, "0")
          if listener.starttls {
            MapEntry(PostgreSQLMap, tostring(listener.podPort), "port", "0")
            MapEntry(PostgreSQLMap, listener.id, "listener", "0")
          }
        }

        // Keeps the requests for an invalid listener from a wildcard listener of another namespace. They find no route.
        // If it lacks a protection, such as the check of client certificates, no wildcard listener gets them.
        var publishClaim = func(gatewayKey string, listener Listener) {
          wider := ListenerFor(gatewayKey, listener.port, listener.hostname)
          isForeign := wider and split(wider.parent, "/")[1] != split(listener.parent, "/")[1]
          lacksProtection := listener.rejected.guardsHostname or listener.rejected.reason == "NoValidCACertificate"
          if isForeign or wider and lacksProtection {
            HostEntry(listener.hostname, tostring(listener.podPort), listener.id + ":" + listener.port + ":", "0")
          }
        }

        var PublishListenerEntries = func(parent ListenerOwner) {
          for _, listener := range parent.listeners {
            if IsValid(listener) {
              publishListener(parent.gateway.key, listener)
            } else if listener.keepsClaim {
              publishClaim(parent.gateway.key, listener)
            }
          }
        }
      %%}

  routes-510-gateway-sockets:
    incremental: {source: gateways, group: routes, consumes: [gateway-parents], effects: [publishValue, registerFile]}
    template: &sockets |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-cells" for SelectParent -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-sockets" for PublishBinds, PublishListenerEntries -%}
      {%- import "util-tls-exclusions" for HasOnlyRSA -%}
      {%%-
        parent, ours := SelectParent(ObjectKey(item))
        for l in parent.listeners | filter(each => IsValid(each) or each.keepsClaim) {
          outline := Listener{id: l.id, parent: l.parent, hostname: l.hostname, keepsClaim: l.keepsClaim}
          shared.Publish("port-listeners/" + parent.gateway.key + " " + tostring(l.port), "host " + l.hostname, outline)
          host := tostring(l.hostname)
          if parent.gateway.isShared and not hasPrefix(host, "*") and HasOnlyRSA(l.certificates, host) {
            shared.Publish("rsa-listeners/*" + host[max(0, index(host, ".")):], host, host)
          }
        }
        if not ours or parent.gateway.isShared {
          return
        }
        if parent.key == parent.gateway.key {
          PublishBinds(parent.key)
        }
        PublishListenerEntries(parent)
      -%%}

  routes-510-listener-set-sockets:
    requires: [listenerSets]
    incremental:
      source: listenerSets
      group: routes
      consumes: [gateway-parents]
      effects: [publishValue, registerFile]
    template: *sockets
