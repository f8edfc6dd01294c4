# The request headers that tell a pod about the client, such as X-Forwarded-For. A client cannot forge them.
templateSnippets:
  frontend-reserved-headers:
    template: |
      {# Only the proxy may describe the client or its certificate. Some application servers read "_" as "-". #}
      {% reserved := `'^((x[-_])?ssl[-_]client|x_forwarded|x-forwarded_|x_real[-_]ip|x-real_ip)'` %}
          {# All these names have "_" or "ssl". One search for those costs less than a test of each name. #}
          http-request del-header {{ reserved }} -m reg if { req.hdr_names -m reg _ ssl }

  # Sets the headers. A forwarded-for-mode-* snippet may set txn.xff_mode to append, ifmissing or ignore.
  frontend-forwarded-headers:
    template: |
      {% modes := render_glob "forwarded-for-mode-*" %}
      {% const noGuard = " # haptic:no-guard" -%}
      {% hasProxies := len(extraContext.trustedProxies) > 0 %}
          # Snippets: forwarded-for-mode-*
      {% if hasProxies or strip(modes) != "" %}
          {% if hasProxies %}
          http-request set-var(txn.xff_mode) str(append) if via_proxy
          {% end %}
      {{ modes }}
          acl keep_xff var(txn.xff_mode) -m str append ifmissing ignore{{ noGuard }}
          http-request del-header X-Forwarded-For unless keep_xff{{ noGuard }}
          http-request set-var(req.peer) var(txn.proxy_address){{ noGuard }}
          http-request set-var(req.peer,ifnotset) src{{ noGuard }}
          acl ignore_xff var(txn.xff_mode) -m str ignore{{ noGuard }}
          acl xff_if_missing var(txn.xff_mode) -m str ifmissing{{ noGuard }}
          acl has_xff req.fhdr_cnt(x-forwarded-for) gt 0{{ noGuard }}
          {% const skipsPeer = "ignore_xff || xff_if_missing has_xff" %}
          http-request add-header X-Forwarded-For %[var(req.peer)] unless {{ skipsPeer }}{{ noGuard }}
          # Many applications read only one header line.
          {% joined := `"%[req.fhdr(x-forwarded-for,1)], %[req.fhdr(x-forwarded-for,2)]"` %}
          http-request set-header X-Forwarded-For {{ joined }} if { req.fhdr_cnt(x-forwarded-for) eq 2 }{{ noGuard }}
      {% else %}
          http-request set-header X-Forwarded-For %[src]{{ noGuard }}
      {% end %}
          http-request set-header X-Real-IP %[src]
          http-request set-header X-Forwarded-Proto %[var(txn.scheme)]
          {# Behind a node port, only the Host header has the port that the client used. #}
          acl host_has_port req.fhdr(host,1),port_only -m int 1:65535
      {% if hasProxies %}
          acl has_forwarded_host req.fhdr(x-forwarded-host) -m found
          http-request set-header X-Forwarded-Host %[req.fhdr(host,1)] unless via_proxy has_forwarded_host
          # Only the proxy knows which port the client used.
          http-request set-header X-Forwarded-Port %[var(txn.listener_port)] unless via_proxy
          http-request set-header X-Forwarded-Port %[req.fhdr(host,1),port_only] if !via_proxy host_has_port
          http-request del-header Forwarded unless via_proxy
      {% else %}
          http-request set-header X-Forwarded-Host %[req.fhdr(host,1)]
          http-request set-header X-Forwarded-Port %[var(txn.listener_port)]
          http-request set-header X-Forwarded-Port %[req.fhdr(host,1),port_only] if host_has_port
          http-request del-header Forwarded
      {% end %}
