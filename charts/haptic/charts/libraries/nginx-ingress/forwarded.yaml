# The option use-forwarded-headers of ingress-nginx: a trusted proxy chooses the Host header that pods get.
templatingSettings:
  extraContext:
    nginxIngress:
      # Pods get a trusted proxy's X-Forwarded-Host as Host, and always get X-Forwarded-Port.
      useForwardedHeaders: false

templateSnippets:
  frontend-filters-030-nginx-forwarded-headers:
    template: |
      {% import "util-escape" for Quote %}
      {% import "util-forwarded-entries" for ForwardedEntry %}
      {# Routing has used the Host header. A route's own header steps run later, and override these. #}
      {% if extraContext.nginxIngress.useForwardedHeaders and extraContext.trustedProxies %}
          {% host := ForwardedEntry("req.fhdr(x-forwarded-host,1)", 1) + ",set-var(req.haptic_host)" %}
          acl forwards_host {{ Quote(host) }} -m reg '^([-.\w]+|\[[:.0-9a-fA-F]+\])(:[0-9]{1,5})?$'
          http-request set-header X-Forwarded-Host %[var(req.haptic_host)] if nginx_route via_proxy forwards_host
          http-request set-header Host %[var(req.haptic_host)] if nginx_route via_proxy forwards_host
          acl has_forwarded_port req.fhdr(x-forwarded-port) -m found
          http-request set-header X-Forwarded-Port %[var(txn.listener_port)] if nginx_route !has_forwarded_port
      {% end %}
