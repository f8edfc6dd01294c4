# Stage 3: each Gateway publishes its binds, certificates and the map entries that select a listener.
templateSnippets:
  util-gateway-sockets:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-listener-certificates" for PublishListenerCertificates -%}
      {%- import "util-gateway-hostnames" for CoveringHostnames, HostEntry -%}
      {%%
        // Takes the valid listeners of one port. On a port with TLS listeners, the frontend gateway-tls reads the SNI
        // name and relays the connections that must be decrypted to an internal socket.
        var PublishSockets = func(port string, byHostname map[string]any) {
          relayed := false
          for _, listener := range byHostname {
            relayed = relayed or listener.mode == "Terminate" or listener.mode == "Passthrough"
          }
          if relayed {
            shared.Publish("gateway-binds/tls", port, map[string]any{"port": port})
          }
          frontends := map[string]string{"HTTP": "http", "HTTPS": "http", "Terminate": "tcp", "TCP": "tcp"}
          for hostname, listener := range byHostname {
            bind := map[string]any{"port": port}
            name := ""
            if listener.certificates {
              name = "gateway-" + toLower(listener.mode) + "-" + port
              PublishListenerCertificates(name + ".list", listener, byHostname)
              bind["socket"] = name
              bind["crtList"] = name + ".list"
              bind["hasDefault"] = byHostname[""].mode == listener.mode
              bind["clientCA"] = listener.clientCA
              bind["insecureFallback"] = listener.insecureFallback
              bind["requiredCAs"] = listener.requiredCAs
              if relayed {
                bind["relay"] = name
              }
            }
            if listener.mode != "Passthrough" {
              shared.Publish("gateway-binds/" + frontends[listener.mode], port, bind)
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
            HostEntry(hostname, port, entry, "0")
          }
        }

        // Keeps the requests for an invalid listener from a wildcard listener of another namespace. They find no route.
        // If it cannot check client certificates, no wildcard listener gets them.
        var PublishClaim = func(listener any, byHostname map[string]any) {
          wider := CoveringHostnames(listener.hostname) | filter(hostname => byHostname contains hostname)
          isForeign := wider and split(byHostname[wider[0]].parent, "/")[1] != split(listener.parent, "/")[1]
          if isForeign or wider and listener.rejected.reason == "NoValidCACertificate" {
            HostEntry(listener.hostname, tostring(listener.podPort), listener.id + ":" + listener.port + ":", "0")
          }
        }
      %%}

  routes-510-gateway-sockets:
    requires: [gatewayClasses, gateways, referenceGrants]
    incremental: {source: gateways, group: routes, consumes: [gateway-parents], effects: [publishValue, registerFile]}
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-conflicts" for IsValid -%}
      {%- import "util-gateway-sockets" for PublishClaim, PublishSockets -%}
      {%%-
        parents, _ := shared.Select("gateway-parents", "gateways", ObjectKey(item))
        if not parents or parents[0].gateway.isShared {
          return
        }
        ports := map[string]map[string]any{}
        for _, parent := range parents {
          for _, listener := range toSlice(parent.listeners) | filter(each => IsValid(each)) {
            port := tostring(listener.podPort)
            if ports not contains port {
              ports[port] = map[string]any{}
            }
            ports[port][listener.hostname] = listener
          }
        }
        for port, byHostname := range ports {
          PublishSockets(port, byHostname)
        }
        for _, parent := range parents {
          for _, listener := range toSlice(parent.listeners) | filter(each => each.keepsClaim == true) {
            PublishClaim(listener, ports[tostring(listener.podPort)])
          }
        }
      -%%}
