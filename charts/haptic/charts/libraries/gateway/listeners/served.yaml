# Reads which listeners are served, from the cells that resolve.yaml publishes.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  util-gateway-served:
    template: |
      {%- import "util-gateway-conflicts" for IsValid, Slot, UsesTLS -%}
      {%- import "util-gateway-hostnames" for CoveringHostnames -%}
      {%- import "util-gateway-records" -%}
      {%%
        // The valid listener that gets a hostname's requests, or nil.
        var ListenerFor = func(gatewayKey string, port any, name string) ServedListener {
          for _, hostname := range CoveringHostnames(name) {
            key := gatewayKey + " " + Slot(port, hostname)
            if listener, found := shared.Select("gateway-parents", "served", key); found {
              return listener
            }
          }
          return nil
        }

        // Whether the hostname of a TLS listener covers that of another, or is covered by it.
        var Overlaps = func(gatewayKey string, listener Listener) bool {
          if not IsValid(listener) or not UsesTLS(listener) {
            return false
          }
          has := func(cell string, hostname string) bool {
            _, found := shared.Select("gateway-parents", cell, gatewayKey + " " + Slot(listener.port, hostname))
            return found
          }
          wider := CoveringHostnames(listener.hostname)[1:] | filter(each => has("served", each))
          return len(wider) > 0 or has("covering", listener.hostname)
        }

        // One Socket for each port and mode of the Gateway's listeners, including those of its ListenerSets.
        var Sockets = func(gatewayKey string) []Socket {
          return shared.SelectValues("gateway-parents", "sockets/" + gatewayKey)
        }
      %%}
