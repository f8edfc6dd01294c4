# Applies proxy-body-size to gRPC calls too, as NGINX does unless the Ingress declares that protocol. The common limit
# exempts them; see base/route/body-hop.yaml.
templateSnippets:
  # Inherits: a, route, s
  annotation-policy-205-nginx-body-limit:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        // A gRPC stream has no meaningful total size.
        isStream := hasPrefix(tostring(s["backend-protocol"]), "h2") or a.kind == "GRPCRoute"
        if route.flags contains "nginx" and s["max-request-body-size"] and not isStream {
          show Filter("count_body", s["max-request-body-size"])
        }
      -%%}
