# NGINX sends a buffered body with its length. In HAProxy only a filter can change the framing, so a body of unknown
# length takes the hop of base/route/body-hop.yaml, whose filter does. The limit 2^52 stands for none.
templateSnippets:
  # Flags the routes with proxy-request-buffering.
  # Inherits: route, s
  annotation-policy-206-nginx-buffering:
    template: |
      {%- import "util-annotations" for Flag -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        if s["request-buffering"] and route.flags contains "nginx" {
          Flag(route, "nginx-buffers")
        }
      -%%}

  # Sends their uploads of unknown length to the hop.
  frontend-filters-899-nginx-buffering:
    template: |
      {# The last ACL sets the variables that lead to the hop. #}
          acl haptic_buffers var(txn.route_flags) -m sub ,nginx-buffers,
          acl haptic_streams req.fhdr(content-length) -m found
          acl haptic_streams req.fhdr(upgrade) -m found
          acl haptic_uploads method POST PUT PATCH
          acl haptic_uploads req.fhdr(transfer-encoding) -m found
          acl haptic_measures int(1),set-var(txn.body_expected),set-var(txn.measures_body) -m found
          {% condition := "haptic_buffers haptic_uploads !haptic_streams !grpc haptic_measures" %}
          http-request set-var(txn.body_limit,ifnotset) int({{ 1 << 52 }}) if {{ condition }}
