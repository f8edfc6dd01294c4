maps:
  hsts.map:
    ordered: false
    template: |
      # route id -> Strict-Transport-Security, for routes with the flag hsts
      {{ incremental_ranked_text_fragment("routes", "hsts.map") }}

templateSnippets:
  # ACME HTTP-01 challenges must work before the host has a certificate.
  frontend-filters-100-https-redirect:
    template: |
      {% port := trimSuffix(":" + tostring(extraContext.publicPorts.https), ":443") %}
          http-request redirect location https://%[var(txn.host)]{{ port }}%[pathq] code {{ extraContext.sslRedirect.code }} if { var(txn.route_flags) -m sub ,https-redirect, } { var(txn.scheme) -m str http } !{ path_beg /.well-known/acme-challenge/ }

  # A route with the flag hsts takes its value from the map. Without an entry it sends no header.
  frontend-filters-110-hsts:
    template: |
      {% hsts := extraContext.hsts %}
      {% value := "var(txn.route_id),map_str(" + pathResolver.GetPath("hsts.map", "map") + ")" %}
          acl own_hsts var(txn.route_flags) -m sub ,hsts,
          http-after-response set-header Strict-Transport-Security %[{{ value }},url_dec(1)] if own_hsts { var(txn.scheme) -m str https } { {{ value }} -m found }
      {% if hsts.enabled %}
          http-after-response set-header Strict-Transport-Security "max-age={{ toint(hsts.maxAge) }}
          {%- if hsts.includeSubdomains %}; includeSubDomains{% end %}
          {%- if hsts.preload %}; preload{% end %}" if !own_hsts { var(txn.scheme) -m str https }
      {% end %}
