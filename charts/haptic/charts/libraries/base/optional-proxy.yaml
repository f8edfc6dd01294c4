# Ports on which some sources may send a PROXY header, but need not. HAProxy cannot do that on one bind. So a TCP
# frontend owns the port, and relays to an internal socket that takes the port's place and always gets a header.
templatingSettings:
  extraContext:
    proxyProtocol:
      # Lists of addresses and CIDRs, by a name in `ports` or by the number of a pod's port.
      optionalFrom: {}
    settingRules:
      proxyProtocol.optionalFrom: {open: true}

templateSnippets:
  util-optional-proxy:
    template: |
      {%- import "util-internal-socket" for InternalSocket -%}
      {%%
        // The sources by port number.
        var OptionalProxyPorts = func() map[int][]string {
          sources := map[int][]string{}
          for key, networks := range extraContext.proxyProtocol.optionalFrom {
            if port := toint(fallback(extraContext.ports[key], key)); port > 0 and networks {
              sources[port] = toStringSlice(networks)
            }
          }
          return sources
        }

        // src/diagnosis/explain/isolate.ts reads the port from this name, and knows that of the frontend.
        var OptionalProxySocket = func(port int) string {
          return InternalSocket("pp" + port)
        }
      %%}

  features-010-check-optional-proxy:
    template: |
      {%- import "util-names" for IsCIDR -%}
      {%%-
        for key, value := range extraContext.proxyProtocol.optionalFrom {
          subject := "extraContext.proxyProtocol.optionalFrom." + key
          networks, isList := fallback(value, []any{}).([]any)
          isPortNumber := regex_search(key, `^[1-9]\d{0,4}$`) and toint(key) <= 65535
          // The chart adds the port offload once a Service targets it.
          if not isPortNumber and not extraContext.ports[key] and key != "offload" {
            fail(subject + " names no port. Use a pod's port number, or one of " + join(keys(extraContext.ports), ", "))
          } else if not isList or networks | reject(network => IsCIDR(tostring(network))) {
            fail(subject + " is " + toJSON(value) + ". Use a list of IP addresses or CIDRs, such as [10.0.0.0/8].")
          } else if networks and extraContext.proxyProtocol.enabled {
            fail(subject + " contradicts proxyProtocol.enabled, which requires the header. Remove one of the two.")
          }
        }
      -%%}

  frontends-190-optional-proxy:
    template: |
      {% import "util-source-acl" for ProxyACL %}
      {% import "util-optional-proxy" for OptionalProxyPorts, OptionalProxySocket %}
      {% for port, sources := range OptionalProxyPorts() %}
      {% name := "haptic-optional-proxy-" + port %}

      frontend {{ name }} from haptic-tcp
          timeout client-fin {{ extraContext.timeouts.clientFin | fallback(extraContext.timeouts.tunnel) }}
          bind "${HAPTIC_BIND_ADDRESS-*}:{{ port }}" v4v6 tcp-ut {{ extraContext.timeouts.tunnel }}
      {{ render "frontend-connection" }}
          {% for network in sources %}
          {{ ProxyACL("haptic_may_send_header", network) }}
          {% end %}
          # The first bytes of version 1 and of version 2.
          acl haptic_sends_header req.payload(0,6) -m bin 50524f585920 0d0a0d0a000d
          tcp-request inspect-delay 5s
          tcp-request content set-log-level silent
          tcp-request content accept if haptic_may_send_header haptic_sends_header
          use_backend {{ name }}-keep if haptic_may_send_header haptic_sends_header
          default_backend {{ name }}-add
          {% for action, option := range map[string]string{"keep": "", "add": " send-proxy-v2"} %}

      backend {{ name }}-{{ action }} from haptic-base
          mode tcp
          timeout tunnel 24d
          server port {{ OptionalProxySocket(port) }}{{ option }}
          {% end %}
      {% end %}

  client-frontends-190-optional-proxy:
    template: |
      {% import "util-optional-proxy" for OptionalProxyPorts %}
      {% for port, _ := range OptionalProxyPorts() %}haptic-optional-proxy-{{ port }} {% end %}

  client-relays-190-optional-proxy:
    template: |
      {% import "util-optional-proxy" for OptionalProxyPorts %}
      {% for port, _ := range OptionalProxyPorts() %}
      haptic-optional-proxy-{{ port }}-keep haptic-optional-proxy-{{ port }}-add
      {% end %}

  internal-hops-190-optional-proxy:
    template: |
      {% import "util-optional-proxy" for OptionalProxyPorts %}
      {{ min(1, len(OptionalProxyPorts())) }}
