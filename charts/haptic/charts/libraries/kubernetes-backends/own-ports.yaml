# The ports that a tenant must not reach at the HAProxy pod's own addresses, where no NetworkPolicy applies: all of
# HAPTIC's, except those that serve every Ingress. dns-servers.lua knows the addresses, and enforces this.
templatingSettings:
  extraContext:
    gateway:
      # The ports of the pods' other containers, which no listener gets either. The Helm chart sets them.
      sidecarPorts: {agent: 5555, agentMetrics: 9101}
    settingRules:
      gateway.sidecarPorts: {open: true}

templateSnippets:
  util-own-ports:
    template: |
      {%%
        // The private ports that the settings decide. Each private-ports-* hook prints more, with a space after each.
        var FixedPrivatePorts = func() []string {
          ports := []string{tostring(extraContext.ports.status)}
          for _, port := range extraContext.gateway.sidecarPorts {
            ports = append(ports, tostring(port))
          }
          if extraContext.sharedCache.enabled {
            ports = append(ports, tostring(extraContext.sharedCache.originPort))
          }
          others := render_glob "private-ports-*"
          return append(ports, split(strip(others), " ")...) | reject(port => port == "")
        }

        // If so, even an IP address is checked like a DNS name. It counts every port that a listener could get, so that
        // no change to a Gateway reruns the caller.
        var MayBePrivatePort = func(port int) bool {
          listeners := extraContext.gateway.podPorts
          mayBeListener := port >= toint(listeners.first) and port <= toint(listeners.last)
          return mayBeListener or FixedPrivatePorts() contains tostring(port)
        }
      %%}

  # Tells dns-servers.lua the ports.
  # Each listener-ports-* hook prints the ports that objects have opened, with a space after each.
  global-settings-690-private-ports:
    template: |
      {% import "util-dns-usage" for UsesDNS %}
      {% import "util-own-ports" for FixedPrivatePorts %}
      {% if UsesDNS() %}
          {% ports := append(FixedPrivatePorts(), split(strip(render_glob "listener-ports-*"), " ")...) %}
          # The ports that no DNS name may lead to at this pod's own addresses.
          setenv HAPTIC_PRIVATE_PORTS "{{ ports | join(" ") | strip() }}" # haptic:no-guard
      {% end %}
