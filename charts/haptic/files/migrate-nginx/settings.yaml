# Translates the keys of ingress-nginx's ConfigMap that depend on one another. The snippets see the variables of
# ../migrate-controller/configmap.yaml.
templateSnippets:
  migration-nginx-configmap-100-sign-in:
    template: |
      {%%-
        if data["global-auth-signin"] != "" and data["global-auth-signin-redirect-param"] == "" {
          set("global-auth-signin-redirect-param", map[string]any{"routeDefaults.auth-signin-redirect-param": "rd"}, "", false)
        }
      -%%}

  migration-nginx-configmap-200-timeouts:
    template: |
      {%- import "util-annotation-values" for ParseValue -%}
      {%%-
        seconds, valid := 0, []string{}
        for key in []string{"proxy-read-timeout", "proxy-send-timeout"} {
          if value, expected := ParseValue(map[string]any{"type": "seconds"}, data[key]); expected == "" {
            seconds, valid = max(seconds, toint(value) / 1000), append(valid, key)
          } else {
            seconds = max(seconds, 60)
          }
        }
        settings := map[string]any{"timeouts.server": sprintf("%ds", max(1, seconds))}
        if seconds > 3600 {
          settings["timeouts.tunnel"] = settings["timeouts.server"]
        }
        for key in valid {
          set(key, settings, "The larger of the read and send timeouts applies to both directions.", false)
        }
      -%%}

  migration-nginx-configmap-300-tls-versions:
    template: |
      {%%-
        versions := regexp(`\s+`).Split(data["ssl-protocols"], -1)
        known := []string{"TLSv1", "TLSv1.1", "TLSv1.2", "TLSv1.3"} | filter(each => versions contains each)
        if known {
          note := ""
          if known not contains "TLSv1.3" or known[0] < "TLSv1.2" {
            note = "All later versions are accepted too. Versions before TLS 1.2 also need @SECLEVEL=0 in tlsCiphers."
          }
          set("ssl-protocols", map[string]any{"minTLSVersion": regexp(`v1$`).ReplaceAll(known[0], "v1.0")}, note, true)
        }
      -%%}

  # With the PROXY protocol, NGINX takes the client's address from it alone.
  migration-nginx-configmap-400-client-address:
    template: |
      {%- import "util-names" for IsCIDR, IsHeaderName -%}
      {%%-
        networks, usesProxyProtocol := list(data["proxy-real-ip-cidr"]), data["use-proxy-protocol"] == "true"
        header := data["forwarded-for-header"]
        if networks | reject(each => IsCIDR(each)) or header != "" and not IsHeaderName(header) {
          for key in []string{"proxy-real-ip-cidr", "forwarded-for-header"} | filter(each => data contains each) {
            lose(key, "Client addresses are not translated. Use a list of CIDRs and a header name.", true)
          }
          return
        }
        trust := map[string]any{"trustedProxies": networks}
        note := ""
        if not networks {
          trust["trustedProxies"] = []string{"0.0.0.0/0"}
          note = "As with ingress-nginx, every client can choose its address. Narrow trustedProxies to your load balancer."
        }
        if header != "" and toLower(header) != "x-forwarded-for" {
          trust["nginxIngress.forwardedForHeader"] = header
        }
        for key in []string{"use-forwarded-headers", "enable-real-ip"} | filter(each => data[each] == "true") {
          if usesProxyProtocol {
            set(key, nil, "Only the PROXY header describes the client. X-Forwarded-* headers are replaced.", false)
          } else if data["use-forwarded-headers"] != "true" {
            set(key, merge(trust, map[string]any{"nginxIngress.trustAddressOnly": true}), note, true)
          } else {
            set(key, merge(trust, map[string]any{"nginxIngress.useForwardedHeaders": true}), note, true)
          }
        }
        if usesProxyProtocol {
          set("use-proxy-protocol", map[string]any{"proxyProtocol.enabled": true, "proxyProtocol.sources": networks}, "", true)
        }
        for key in split("use-forwarded-headers enable-real-ip use-proxy-protocol proxy-real-ip-cidr forwarded-for-header", " ") {
          if not handled[key] {
            set(key, nil, "", false)
          }
        }
        set("compute-full-forwarded-for", nil, "The address of a trusted proxy is always appended to X-Forwarded-For.", false)
      -%%}

  migration-nginx-configmap-500-headers:
    template: |
      {%- import "util-old-controller" for ConfigMapNamed -%}
      {%- import "util-route-filters" for IsHeaderValue, IsModifiableHeader -%}
      {%%-
        hidden := list(data["hide-headers"])
        if hidden | reject(name => IsModifiableHeader(name)) {
          lose("hide-headers", "Some names are invalid or cannot be removed. The others are translated.", false)
        }
        if data["allow-backend-server-header"] != "true" {
          hidden = append(hidden, "Server")
        }
        set("hide-headers", map[string]any{"nginxIngress.hideHeaders": unique(hidden | filter(name => IsModifiableHeader(name)))}, "", false)
        set("allow-backend-server-header", map[string]any{"serverHeader": ""}, "", false)

        for key, setting := range map[string]string{"add-headers": "addHeaders", "proxy-set-headers": "proxySetHeaders"} {
          if data not contains key {
            continue
          }
          // Pods may trust a request header that the proxy used to overwrite.
          source, security := ConfigMapNamed(data[key]), key == "proxy-set-headers"
          if isNil(source) {
            lose(key, "ConfigMap " + data[key] + " is not in the input.", security)
            continue
          }
          headers := map[string]any{}
          for name, value := range to_str_map(source.data) {
            if IsModifiableHeader(name) and IsHeaderValue(strip(value)) and strip(value) != "" and value not contains "$" {
              headers[name] = strip(value)
            } else {
              // A forged time or request ID grants nothing.
              isDiagnostic := regex_search(value, `^[^$]*(\$\{?(msec|time_\w+|date_\w+|request_time|req(uest)?_id)\b[^$]*)+$`)
              lose(key, "The header " + name + " is not translated: it is empty, reserved or has a variable.", security and not isDiagnostic)
            }
          }
          if headers {
            set(key, map[string]any{"nginxIngress." + setting: headers}, "The headers are copied, so later edits of " + data[key] + " have no effect.", security)
          }
          handled[key] = true
        }
      -%%}

  # The render of the Ingresses reports directives that cannot be translated.
  migration-nginx-configmap-550-snippets:
    template: |
      {%%-
        note := "Common directives are translated. Any other is reported on the Ingresses, " +
          "and the paths that it could protect return 503."
        for key, setting := range map[string]string{"server-snippet": "serverSnippet", "location-snippet": "locationSnippet"} {
          if data contains key {
            set(key, map[string]any{"nginxIngress." + setting: replace(data[key], "\r\n", "\n")}, note, true)
          }
        }
        // classes.yaml has translated this key.
        set("allow-snippet-annotations", nil, "", false)
      -%%}

  # src/toolkit/migration/check/nginx/modsecurity.ts suggests the opt-ins that resolve these findings.
  migration-nginx-configmap-560-waf:
    template: |
      {%%-
        isOff := func(key string) bool { return regex_search(data[key], `^(?i)(false|f|0|)$`) }
        for key in []string{"enable-modsecurity", "enable-owasp-modsecurity-crs", "modsecurity-snippet"} {
          if isOff("enable-modsecurity") or isOff(key) {
            set(key, nil, "", false)
          } else {
            lose(key, "Use the opt-ins, which run these rules in Coraza, or connect a WAF with the library spoa-hub.", true)
          }
        }
      -%%}

  # HAProxy has one buffer size, which must hold the largest headers that NGINX accepts in either direction.
  migration-nginx-configmap-600-buffers:
    template: |
      {%- import "util-annotation-values" for ParseValue -%}
      {%%-
        const largest = 256 * 1024
        bytes := func(text string) int {
          if value, expected := ParseValue(map[string]any{"type": "size"}, text); expected == "" {
            return toint(value)
          }
          return 0
        }
        needed := 4 * 8192
        if parts := regexp(`\s+`).Split(data["large-client-header-buffers"], -1); len(parts) == 2 and isdigit(parts[0]) {
          needed = toint(parts[0]) * bytes(parts[1])
        }
        needed = max(needed, bytes(data["proxy-buffer-size"]))
        for _, ingress := range ingresses {
          annotations := to_str_map(dig(ingress, "metadata", "annotations"))
          needed = max(needed, bytes(annotations["nginx.ingress.kubernetes.io/proxy-buffer-size"]))
        }
        note := ""
        if needed > largest {
          needed, note = largest, "Headers are limited to 256 KiB."
        }
        size := max(64 * 1024, needed + toint(extraContext.buffers.reserve))
        if size > 64 * 1024 {
          // As the chart's haptic.maxconn does.
          maxconn := func(buffer int) int { return max(256, (1 << 30) / (2 * (2 * buffer + 32768))) }
          const cost = "buffers.size is %d to fit the largest headers that NGINX accepts. At the default memory limit of 1Gi, a pod then takes %d connections instead of %d. "
          const choice = "Few applications send more than %d KiB of headers. If yours do not, set 65536, which allows %d connections. Otherwise raise haproxy.resources.limits.memory."
          room := 64 - toint(extraContext.buffers.reserve) / 1024
          notes = append(notes, sprintf(cost + choice, size, maxconn(size), maxconn(32768), room, maxconn(65536)))
        }
        for key in []string{"large-client-header-buffers", "proxy-buffer-size"} {
          set(key, map[string]any{"buffers.size": size}, note, false)
        }
      -%%}
