# Clients may reach a listener on another port than the one that it names, as they do through Traefik's Service.
templatingSettings:
  extraContext:
    gateway:
      # By the port of a listener: a number, or http or https for that port of the release's own Service.
      publicPorts: {}
    settingRules:
      gateway.publicPorts: {open: true}

templateSnippets:
  util-gateway-public-ports:
    template: |
      {%- import "util-gateway-records" -%}
      {%%
        // The port on which clients reach the listeners that name this one.
        var PublicPort = func(port any) int {
          mapped := fallback(extraContext.gateway.publicPorts[tostring(port)], port)
          return toint(fallback(extraContext.publicPorts[tostring(mapped)], mapped))
        }

        // The port of the Gateway's listeners that the settings publish in place of this one, or 0.
        var DisplacingPort = func(gateway GatewayObject, port int) int {
          if extraContext.gateway.publicPorts not contains tostring(port) {
            for listener in gateway.spec.listeners {
              if listener.port != port and PublicPort(listener.port) == port {
                return listener.port
              }
            }
          }
          return 0
        }
      %%}

  # Fails the render if an entry is malformed, or if two entries have the same public port.
  features-010-check-gateway-public-ports:
    template: |
      {%- import "util-gateway-public-ports" for PublicPort -%}
      {%%-
        isTaken := map[int]bool{}
        for port, value := range extraContext.gateway.publicPorts {
          subject := "extraContext.gateway.publicPorts has " + port + ": " + toJSON(value)
          isPair := regex_search(port + " " + tostring(value), `^[1-9]\d* ([1-9]\d{0,4}|https?)$`)
          if not isPair or PublicPort(port) > 65535 {
            fail(subject + ". Map the port of a listener to a number up to 65535, to http or to https.")
          } else if isTaken[PublicPort(port)] {
            fail(subject + ", which another entry has too. Remove one of the two.")
          }
          isTaken[PublicPort(port)] = true
        }
      -%%}
