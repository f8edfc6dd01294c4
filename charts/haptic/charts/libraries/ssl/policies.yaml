# Moves clients from HTTP to HTTPS, with a redirect and with HSTS.
maps:
  hsts.map:
    ordered: false
    template: |
      # route id -> Strict-Transport-Security, for routes with the flag hsts
      {{ incremental_ranked_text_fragment("routes", "hsts.map") }}

templateSnippets:
  # Redirects the plain HTTP requests of routes with the flag https-redirect, except ACME challenges.
  frontend-filters-100-https-redirect:
    template: |
      {% import "util-acme" for AcmeChallengePath %}
      {% import "util-reason" for Reason %}
      {% port := trimSuffix(":" + tostring(extraContext.publicPorts.https), ":443") %}
      {% redirect := "location https://%[var(txn.host)]" + port + "%[pathq] code " + extraContext.sslRedirect.code %}
          acl redirects var(txn.route_flags) -m sub ,https-redirect,
          acl secure var(txn.scheme) -m str https
          {% isChallenge := "{ var(txn.path) -m beg " + AcmeChallengePath + " }" %}
          http-request redirect {{ redirect }} if redirects !secure !{{ isChallenge }} {{ Reason("https_redirect") }}

  # Sends Strict-Transport-Security. A route with the flag hsts takes its value from the map, and without an entry it
  # sends none. Other routes use extraContext.hsts.
  frontend-filters-110-hsts:
    template: |
      {% hsts := extraContext.hsts %}
      {% value := "var(txn.route_id),map_str(" + pathResolver.GetPath("hsts.map", "map") + ")" %}
          acl own_hsts var(txn.route_flags) -m sub ,hsts,
          acl has_hsts {{ value }} -m found
          acl is_https var(txn.scheme) -m str https
          {% set := "http-after-response set-header Strict-Transport-Security" %}
          {{ set }} %[{{ value }},url_dec(1)] if own_hsts is_https has_hsts
      {% if hsts.enabled %}
          {{ set }} "max-age={{ toint(hsts.maxAge) }}
          {%- if hsts.includeSubdomains %}; includeSubDomains{% end %}
          {%- if hsts.preload %}; preload{% end %}" if !own_hsts is_https
      {% end %}
