# Settings of ingress-nginx's ConfigMap that have no annotation. They apply to all HTTP traffic.
templatingSettings:
  extraContext:
    nginxIngress:
      # Removed from the responses of pods.
      hideHeaders: []
      # Literal values by header name, for all responses and all requests.
      addHeaders: {}
      proxySetHeaders: {}
      # These clients get 403. A user agent or referer is the whole value, or an expression after ~ or ~*.
      blockCidrs: []
      blockUserAgents: []
      blockReferers: []
      # The header in which trustedProxies report the client, if it is not X-Forwarded-For.
      forwardedForHeader: ""
    settingRules:
      nginxIngress.addHeaders: {open: true}
      nginxIngress.proxySetHeaders: {open: true}

templateSnippets:
  features-040-check-nginx-settings:
    template: |
      {%- import "util-names" for IsCIDR, IsHeaderName -%}
      {%- import "util-route-filters" for IsModifiableHeader -%}
      {%%-
        settings := extraContext.nginxIngress
        check := func(name string, items []string, isValid func(string) bool, expected string) {
          for item in items | reject(each => isValid(each)) {
            fail("extraContext.nginxIngress." + name + " has " + toJSON(item) + ". Use " + expected + ".")
          }
        }
        headerName := "the name of a header that routes may change"
        check("hideHeaders", toStringSlice(settings.hideHeaders), IsModifiableHeader, headerName)
        check("addHeaders", keys(settings.addHeaders), IsModifiableHeader, headerName)
        check("proxySetHeaders", keys(settings.proxySetHeaders), IsModifiableHeader, headerName)
        check("blockCidrs", toStringSlice(settings.blockCidrs), IsCIDR, "an IP address or CIDR")
        if settings.forwardedForHeader {
          check("forwardedForHeader", []string{settings.forwardedForHeader}, IsHeaderName, "a header name")
        }
      -%%}

  # Without the header, the client is the proxy itself: X-Forwarded-For must not count instead.
  frontend-extra-010-nginx-client-header:
    template: |
      {% import "util-escape" for Quote %}
      {% import "util-forwarded-entries" for ForwardedAddress %}
      {% if extraContext.nginxIngress.forwardedForHeader and extraContext.trustedProxies %}
          {% address := ForwardedAddress("req.fhdr(" + extraContext.nginxIngress.forwardedForHeader + ",-1)", -1) %}
          http-request set-src var(txn.proxy_address) if via_proxy
          http-request set-src {{ Quote(address) }} if via_proxy
      {% end %}

  # Answers 403 to the blocked addresses, user agents and referers.
  frontend-extra-020-nginx-blocked-clients:
    template: |
      {% import "util-escape" for Quote %}
      {% import "util-refuse" for Refuse %}
      {% settings := extraContext.nginxIngress %}
      {% for network in toStringSlice(settings.blockCidrs) %}
          acl nginx_blocked src {{ network }}
      {% end %}
      {% lists := map[string]any{"user-agent": settings.blockUserAgents, "referer": settings.blockReferers} %}
      {% for header, list := range lists %}
          {% for pattern in toStringSlice(list) %}
          {% if hasPrefix(pattern, "~*") %}
          acl nginx_blocked req.fhdr({{ header }}) -i -m reg -- {{ Quote(pattern[2:]) }}
          {% else if hasPrefix(pattern, "~") %}
          acl nginx_blocked req.fhdr({{ header }}) -m reg -- {{ Quote(pattern[1:]) }}
          {% else %}
          acl nginx_blocked req.fhdr({{ header }}) -i -m str -- {{ Quote(pattern) }}
          {% end %}
          {% end %}
      {% end %}
      {% if settings.blockCidrs or settings.blockUserAgents or settings.blockReferers %}
          http-request set-var(txn.reason) str(client_blocked) if nginx_blocked
      {{ Refuse(403, "nginx_blocked") }}
      {% end %}

  # A blocked client's connection is decrypted, and gets the same answer as on other hosts.
  ssl-tcp-request-600-nginx-blocked-clients:
    template: |
      {% for network in toStringSlice(extraContext.nginxIngress.blockCidrs) %}
          acl nginx_blocked src {{ network }}
      {% end %}
      {% if extraContext.nginxIngress.blockCidrs %}
          tcp-request content unset-var(txn.backend_name) if nginx_blocked
      {% end %}

  # These run before a route's own header steps, which override them.
  frontend-filters-040-nginx-headers:
    template: |
      {% import "util-escape" for Quote, QuoteFormat %}
      {% for name in toStringSlice(extraContext.nginxIngress.hideHeaders) %}
          http-response del-header {{ Quote(name) }}
      {% end %}
      {% for name, value := range to_str_map(extraContext.nginxIngress.addHeaders) %}
          http-after-response set-header {{ Quote(name) }} {{ QuoteFormat(value) }}
      {% end %}
      {% for name, value := range to_str_map(extraContext.nginxIngress.proxySetHeaders) %}
          http-request set-header {{ Quote(name) }} {{ QuoteFormat(value) }}
      {% end %}

  # An Ingress with its own auth-url, or with enable-global-auth: "false", inherits none of the default auth request.
  # Inherits: a, s
  annotation-dialect-730-nginx-global-auth:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Unresolved -%}
      {%%-
        origin := a.sources["auth-url"]
        if isNil(origin) and s["enable-global-auth"] and not extraContext.routeDefaults["auth-url"] {
          Unresolved(a, "enable-global-auth", "there is no global auth service. Set auth-url here or in routeDefaults")
        }
        if isNil(origin) and s["enable-global-auth"] == false {
          origin = a.sources["enable-global-auth"]
        }
        if origin.library != "nginx-ingress" {
          return
        }
        // A setting that has a source is not read from the layers below.
        const names = "url method forward-body signin signin-redirect-param request-redirect headers-succeed " +
          "path-as-sent"
        for name in split(names, " ") {
          if isNil(a.sources["auth-" + name]) {
            a.sources["auth-" + name] = origin
          }
        }
      -%%}
