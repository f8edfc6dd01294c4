# ports.offload is a plain HTTP port for a load balancer that ends TLS. Its requests count as HTTPS without a header
# that says so, which a TCP load balancer could not add.
templateSnippets:
  http-bind-extra-200-offload:
    template: |
      {% import "util-bind" for Bind %}
      {% if port := toint(extraContext.ports["offload"]); port > 0 %}
          {{ Bind(port) }} name offload
      {% end %}

  frontend-extra-020-offload:
    template: |
      {% if extraContext.ports["offload"] %}
          acl offloaded so_name -m str offload
          http-request set-var(txn.scheme) str(https) if offloaded
          http-request set-var(txn.listener_port) int({{ extraContext.publicPorts.https }}) if offloaded
      {% end %}
