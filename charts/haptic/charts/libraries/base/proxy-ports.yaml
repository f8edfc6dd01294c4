templatingSettings:
  extraContext:
    proxyProtocol:
      # With either port set, only these additional ports expect a PROXY header. The other defaults to 8081 or 8444.
      httpPort: 0
      httpsPort: 0

templateSnippets:
  util-proxy-ports:
    template: |
      {%- import "util-bind" for Bind -%}
      {%%
        // The bind line of an additional PROXY protocol port, or "". frontend-connection recognizes it by its name.
        var ProxyBind = func(key string, standard int) string {
          settings := extraContext.proxyProtocol
          if not settings.enabled or not (settings.httpPort or settings.httpsPort) {
            return ""
          }
          port := tostring(standard)
          if settings[key] {
            port = tostring(settings[key])
          }
          isTaken := false
          for _, other := range extraContext.ports {
            isTaken = isTaken or tostring(other) == port
          }
          if isTaken or not regex_search(port, `^[1-9]\d{0,4}$`) or toint(port) > 65535 {
            fail("extraContext.proxyProtocol." + key + " is " + port + ". Use a port that is not taken.")
          }
          return Bind(toint(port)) + " name proxied"
        }
      %%}

  http-bind-extra-100-proxy-protocol:
    template: |
      {% import "util-proxy-ports" for ProxyBind %}
      {% if bind := ProxyBind("httpPort", 8081); bind != "" %}
          {{ bind }}
      {% end %}
