# NGINX also counts the bytes of a gRPC call, unless its Ingress declares that protocol. See base/route/body-hop.yaml.
templateSnippets:
  # Inherits: a, route, s
  annotation-policy-205-nginx-body-limit:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        // A gRPC stream has no meaningful total size.
        isStream := hasPrefix(tostring(s["backend-protocol"]), "h2") or a.kind == "GRPCRoute"
        if route.flags contains "nginx" and s["max-request-body-size"] and not isStream {
          show Filter("count_body", s["max-request-body-size"])
        }
      -%%}
