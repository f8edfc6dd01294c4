# Describes a port for clients, for the libraries that write frontends.
templateSnippets:
  util-ports:
    template: |
      {%%
        // Starts the name of a bind whose requests count as HTTPS. src/diagnosis/explain/isolate.ts reads it.
        const OffloadPrefix = "haptic-offload-"

        // A port for clients. One that several protocols share has a Port for each of its frontends.
        type Port record {
          // `number` is the port of the Service, and `port` that of the pods.
          number int
          port, frontend string
          hasQUIC, isOffloaded bool
          // It ends TLS if it has a crt-list. Without a default certificate, an unknown SNI name fails the handshake.
          crtList, clientCA, requiredCAs string
          hasDefault, insecureFallback bool
          // `socket` names the internal socket that decrypts, and `relay` its backend.
          socket, relay string
          // The backend for connections that no SNI name assigns to a listener.
          defaultRelay string
          hasRelay bool
        }
      %%}

  util-port-tls:
    template: |
      {%- import "util-ports" for Port -%}
      {%%
        // Registers the port's crt-list with these lines, and returns the options of its binds.
        var TLSOptions = func(port Port, lines string) string {
          list := fileRegistry.Register("crt-list", port.crtList, lines)
          planRegistry.CrtListMeta(list, port.hasDefault)
          options := "ssl crt-list " + list
          if not port.hasDefault {
            options += " strict-sni"
          }
          if port.insecureFallback {
            options += " ca-file " + port.clientCA + " verify optional ca-ignore-err all crt-ignore-err all"
          } else if port.clientCA {
            options += " ca-file " + port.clientCA + " verify required"
          }
          return options
        }
      %%}
