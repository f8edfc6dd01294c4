# Behavior of ingress-nginx that no Ingress asks for. It applies to all HTTP traffic.
templatingSettings:
  extraContext:
    nginxIngress:
      # Answered with 200 for hosts that no route names, which is how load balancers probe ingress-nginx.
      healthCheckPath: ""
      # If true, trustedProxies report only the client's address, and not its scheme, host or port.
      trustAddressOnly: false

templateSnippets:
  # From here on, the request looks as if the client had sent it directly.
  frontend-extra-011-nginx-address-only:
    template: |
      {% if extraContext.trustedProxies and extraContext.nginxIngress.trustAddressOnly %}
          http-request set-var(txn.scheme) ssl_fc,iif(https,http)
          http-request unset-var(txn.proxy_address)
      {% end %}

  # A Gateway's load balancer may have the same probe. It is answered if it names an address and matches no route.
  frontend-routing-owner-010-nginx-health-check:
    template: |
      {% import "util-escape" for Quote %}
      {% import "util-reason" for Reason %}
      {% if path := tostring(extraContext.nginxIngress.healthCheckPath); path != "" %}
          {% reason := Reason("health_check") %}
          acl health_check path -- {{ Quote(path) }}
          acl on_gateway var(txn.matcher) -m str gateway
          http-request return status 200 if health_check !on_gateway !{ var(txn.host_match) -m len gt 0 } {{ reason }}
          acl names_address var(txn.host) -m reg '^[0-9.]+$|:'
          http-request return status 200 if health_check names_address !routed {{ reason }}
          # A route for all hosts must not take the probes of the shared address.
          {% isShared := "{ var(txn.host_server) -m beg Gateway/ }" %}
          http-request return status 200 if health_check names_address {{ isShared }} {{ reason }}
      {% end %}
