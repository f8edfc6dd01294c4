# ports.offload is a plain HTTP port for a load balancer that ends TLS. Its requests count as HTTPS without a header
# that says so, which a TCP load balancer could not add. Other libraries publish such ports in `offloaded-ports`.
templateSnippets:
  http-bind-extra-200-offload:
    template: |
      {% import "util-bind" for Bind %}
      {% if port := toint(extraContext.ports["offload"]); port > 0 %}
          {{ Bind(port) }} name offload
      {% end %}

  # Marks the requests of these ports as HTTPS.
  frontend-extra-020-offload:
    template: |
      {% import "util-ports" for OffloadPrefix %}
      {% const noGuard = " # haptic:no-guard" -%}
      {% hasOthers := incremental_value_count("routes", "offloaded-ports") > 0 %}
      {% if extraContext.ports["offload"] %}
          acl offloaded so_name -m str offload
      {% end %}
      {% if hasOthers %}
          acl offloaded so_name -m beg {{ OffloadPrefix }}{{ noGuard }}
      {% end %}
      {% if extraContext.ports["offload"] or hasOthers %}
          http-request set-var(txn.scheme) str(https) if offloaded{{ noGuard }}
          http-request set-var(txn.listener_port) int({{ extraContext.publicPorts.https }}) if offloaded{{ noGuard }}
      {% end %}
