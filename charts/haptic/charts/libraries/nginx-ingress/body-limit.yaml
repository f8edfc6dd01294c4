# NGINX counts the bytes of a body that has no Content-Length. The hop of base/route/body-hop.yaml does that here.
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

  global-settings-410-nginx-body-limit:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("body-limit.lua", render "body-limit.lua") -}}

  internal-hops-400-nginx-body-limit:
    template: "1"

  route-native-access-500-nginx-body-limit:
    template: '{{ render "body-hop-native-rules" }}'

  frontend-filters-900-nginx-body-limit:
    template: '{{ render "body-hop-wait" }}'

  frontend-switching-900-nginx-body-limit:
    template: '{{ render "body-hop-switch" }}'

  error-hop-backend-500-nginx-body-limit:
    template: '{{ render "body-hop-error-backend" }}'

  error-hop-frontend-500-nginx-body-limit:
    template: '{{ render "body-hop-error-frontend" }}'

  frontends-510-nginx-body-limit:
    template: '{{ render "body-hop-proxies" }}'
