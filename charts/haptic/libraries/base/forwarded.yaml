templateSnippets:
  # The client is the last address in X-Forwarded-For that is not a trusted proxy. Up to four hops are followed.
  frontend-client-address:
    template: |
      {% if extraContext.trustedProxies %}
          {% for network in extraContext.trustedProxies %}
          acl trusted_source src {{ network }}
          {% end %}
          acl via_proxy var(txn.proxy_address) -m found
          http-request set-var(txn.proxy_address) src if trusted_source
          http-request set-var(txn.scheme) req.hdr(x-forwarded-proto,-1),lower if via_proxy { req.hdr(x-forwarded-proto,-1) -i http https }
          {% condition := "trusted_source" %}
          {% for hop := 1; hop <= 4; hop++ %}
          {% condition += " { req.hdr_ip(x-forwarded-for,-" + hop + ") -m found }" %}
          http-request set-src req.hdr_ip(x-forwarded-for,-{{ hop }}) if {{ condition }}
          {% end %}
      {% end %}

  frontend-forwarded-headers:
    template: |
      {% modes := render_glob "forwarded-for-mode-*" %}
      {% proxied := len(extraContext.trustedProxies) > 0 %}
      {% if proxied or strip(modes) != "" %}
          {% if proxied %}
          http-request set-var(txn.xff_mode) str(append) if via_proxy
          {% end %}
      {{ modes }}
          acl keep_xff var(txn.xff_mode) -m str append ifmissing ignore
          http-request del-header X-Forwarded-For unless keep_xff
          http-request set-var(req.peer) var(txn.proxy_address)
          http-request set-var(req.peer,ifnotset) src
          http-request add-header X-Forwarded-For %[var(req.peer)] unless { var(txn.xff_mode) -m str ignore } || { var(txn.xff_mode) -m str ifmissing } { req.fhdr_cnt(x-forwarded-for) gt 0 }
          # Many applications read only one header line.
          http-request set-header X-Forwarded-For "%[req.fhdr(x-forwarded-for,1)], %[req.fhdr(x-forwarded-for,2)]" if { req.fhdr_cnt(x-forwarded-for) eq 2 }
      {% else %}
          http-request set-header X-Forwarded-For %[src]
      {% end %}
          http-request set-header X-Real-IP %[src]
          http-request set-header X-Forwarded-Proto %[var(txn.scheme)]
      {% if proxied %}
          http-request set-header X-Forwarded-Host %[req.fhdr(host)] unless via_proxy { req.fhdr(x-forwarded-host) -m found }
          # Only the proxy knows which port the client used.
          http-request set-header X-Forwarded-Port %[var(txn.listener_port)] unless via_proxy
          http-request del-header Forwarded unless via_proxy
      {% else %}
          http-request set-header X-Forwarded-Host %[req.fhdr(host)]
          http-request set-header X-Forwarded-Port %[var(txn.listener_port)]
          http-request del-header Forwarded
      {% end %}
