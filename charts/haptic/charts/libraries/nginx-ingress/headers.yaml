# The request headers that ingress-nginx sets and removes for every Ingress. Native rules do this, so that a route
# without annotations needs no Lua.
templatingSettings:
  extraContext:
    annotationSettings:
      nginx-compatible:
        feature: headers
        type: bool
        doc: Gives a route the request headers, the CORS responses and the body limit of an ingress-nginx Ingress.
    annotationDialects:
      haptic-annotations:
        annotations:
          nginx-compatible: {status: supported, note: ""}

templateSnippets:
  # The flag "nginx" turns the rules below on for a route that asks for them.
  # Inherits: options, route, s
  annotation-policy-020-nginx-compatible:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        if s["nginx-compatible"] and not options.isNginx {
          route.flags = append(toStringSlice(route.flags), "nginx")
        }
      -%%}

  # Every Ingress of this dialect has that flag.
  # Inherits: options, route
  ingress-route-400-nginx-headers:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        if options.isNginx {
          route.flags = append(toStringSlice(route.flags), "nginx")
        }
      -%%}

  frontend-routing-owner-600-nginx-headers:
    template: |
      {# Runs before the forwarding headers are replaced, and before a route's own header steps. #}
          acl nginx_route var(txn.route_flags) -m sub ,nginx,
      {% if not extraContext.nginxIngress.underscoresInHeaders %}
          acl keeps_underscores var(txn.route_flags) -m sub ,nginx-underscores,
          http-request del-header _ -m sub if nginx_route !keeps_underscores
      {% end %}
          http-request del-header Proxy if nginx_route
          http-request set-header X-Scheme %[var(txn.scheme)] if nginx_route
          http-request set-header X-Forwarded-Scheme %[var(txn.scheme)] if nginx_route
          acl has_request_id req.fhdr(x-request-id) -m len gt 0
          acl made_request_id var(txn.request_id) -m found
          http-request set-var(txn.request_id) uuid,regsub(-,,g) if nginx_route !made_request_id !has_request_id
          http-request set-header X-Request-ID %[var(txn.request_id)] if nginx_route !has_request_id
          http-request del-header X-Original-Forwarded-For if nginx_route
          {% sent := "req.fhdr(x-forwarded-for)" %}
          http-request set-header X-Original-Forwarded-For %[{{ sent }}] if nginx_route { {{ sent }} -m found }

  frontend-filters-045-nginx-internal-headers:
    template: |
      {# These are meant for NGINX, and can name internal paths. #}
          http-response del-header x-accel- -m beg if nginx_route

  # The pod does not get the password, unless the auth service or a snippet provides this header.
  # Inherits: a, s
  annotation-policy-410-nginx-authorization:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-route-headers" for Header, HeaderStep -%}
      {%%-
        if not s["auth-secret"] or a.sources["auth-secret"].library != "nginx-ingress" {
          return
        }
        fromAuthService := toStringSlice(s["auth-headers-succeed"]) | map(name => toLower(name))
        snippet := tostring(s["configuration-snippet"])
        snippetSetsIt := regex_search(snippet, `(?i)proxy_set_header\s+["']?authorization\b`)
        if fromAuthService not contains "authorization" and not snippetSetsIt {
          show HeaderStep(Header{Operation: "remove", Side: "request", Name: "Authorization"})
        }
      -%%}
