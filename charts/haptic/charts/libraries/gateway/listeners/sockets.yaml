# Stage 3: each Gateway publishes its binds. It and its ListenerSets publish their own certificates, and the map entries
# that select a listener.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-sockets:
    template: |
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-hostnames" for HostEntry -%}
      {%- import "util-gateway-keys" -%}
      {%- import "util-gateway-listener-certificates" for PublishListenerCertificates -%}
      {%- import "util-gateway-port-list" for GatewayPorts, SocketName -%}
      {%- import "util-gateway-postgresql" for PostgreSQLMap -%}
      {%- import "util-gateway-public-ports" for PublicPort -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-served" for ListenerFor -%}
      {%- import "util-ports" for Port -%}
      {%- import "util-publish" for MapEntry -%}
      {%%
        // Without Services, nothing leads to a closed port, and another program on the node may have its number.
        var PublishBinds = func(gatewayKey string) {
          for _, port := range GatewayPorts(gatewayKey) {
            if port.frontend != "closed" or extraContext.gateway.service.enabled {
              shared.Publish("gateway-binds/" + port.frontend, port.port, port)
            }
            if port.isOffloaded {
              shared.Publish("offloaded-ports", port.port, true)
            }
          }
        }

        // Publishes a valid listener's certificates, and its entry in the format of ../haproxy/maps.yaml.
        var publishListener = func(gatewayKey string, listener Listener) {
          name := SocketName(listener.mode, listener.podPort)
          if name != "" {
            PublishListenerCertificates(name + ".list", gatewayKey, listener)
          }
          // The entry always names the relay: after the port's last TLS listener is gone, the worker needs it until
          // the reload.
          entry := listener.id + ":" + PublicPort(listener.port) + ":" + name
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
          isForeign := wider and NamespaceOf(wider.parent) != NamespaceOf(listener.parent)
          lacksProtection := listener.rejected.guardsHostname or listener.rejected.reason == "NoValidCACertificate"
          if isForeign or wider and lacksProtection {
            entry := listener.id + ":" + PublicPort(listener.port) + ":"
            HostEntry(listener.hostname, tostring(listener.podPort), entry, "0")
          }
        }

        // Publishes the entries that select the listeners of a Gateway or ListenerSet.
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
      {%- import "util-gateway-hostnames" for CoveringHostnames -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-sockets" for PublishBinds, PublishListenerEntries -%}
      {%- import "util-tls-exclusions" for HasOnlyRSA -%}
      {%%-
        parent, ours := SelectParent(ObjectKey(item))
        // ../routes/takeovers.yaml looks listeners up by their hostname, and by the wildcards that cover it.
        for listener in parent.listeners | filter(each => IsValid(each) or each.keepsClaim) {
          host := listener.hostname
          outline := Listener{id: listener.id, parent: listener.parent, hostname: host, keepsClaim: listener.keepsClaim}
          cell := "port-listeners/" + parent.gateway.key + " " + listener.port
          shared.Publish(cell, "host " + host, outline)
          for wildcard in CoveringHostnames(host)[1:] | reject(each => each == "") {
            shared.Publish(cell + " " + wildcard, host, outline)
          }
          // HAProxy would prefer a wildcard's ECDSA certificate, so that one must exclude this host.
          if parent.gateway.isShared and not hasPrefix(host, "*") and HasOnlyRSA(listener.certificates, host) {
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
