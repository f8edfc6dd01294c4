# Additional ports that expect a PROXY header, beside the usual ones that then do not.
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
        var configuredPort = func(key string) string {
          if port := extraContext.proxyProtocol[key]; port {
            return tostring(port)
          }
          return map[string]string{"httpPort": "8081", "httpsPort": "8444"}[key]
        }

        // The key is httpPort or httpsPort.
        var ProxyPort = func(key string) int {
          return toint(configuredPort(key))
        }

        // The bind line of an additional PROXY protocol port, or "". frontend-connection recognizes it by its name.
        var ProxyBind = func(key string) string {
          settings := extraContext.proxyProtocol
          if not settings.enabled or not (settings.httpPort or settings.httpsPort) {
            return ""
          }
          port := configuredPort(key)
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
      {% if bind := ProxyBind("httpPort"); bind != "" %}
          {{ bind }}
      {% end %}
