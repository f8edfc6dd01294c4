# The annotations of a Gateway that change a whole port: TLS offloading and the default certificate.
templateSnippets:
  # Options of a port are annotations of the Gateway that name its own listeners, so no ListenerSet can set them.
  util-gateway-port-options:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway-client-headers" for ClientHeaderDetail, ClientHeaders -%}
      {%- import "util-gateway-listener-options" for OptionPrefix -%}
      {%- import "util-gateway-records" -%}
      {%- import "util-gateway-shared-address" for SharesAddress -%}
      {%%
        const Offload = OptionPrefix + "offload-listeners"
        const DefaultCertificate = OptionPrefix + "default-certificate-listeners"

        // The protocol of the listeners that each annotation may name.
        var protocols = map[string]string{Offload: "HTTP", DefaultCertificate: "HTTPS"}

        var namesIn = func(gateway GatewayObject, option string) []string {
          return split(tostring(gateway.metadata.annotations[option]), ",") | map(name => strip(name))
        }

        // The name of the listener that turns an option on for a port, or "".
        var ListenerWithOption = func(gateway GatewayObject, option string, port int) string {
          if not gateway.metadata.annotations[option] or SharesAddress(gateway) {
            return ""
          }
          names := namesIn(gateway, option)
          for _, spec := range gateway.spec.listeners {
            if spec.port == port and spec.protocol == protocols[option] and names contains spec.name {
              return spec.name
            }
          }
          return ""
        }

        // Why an annotation of a Gateway or ListenerSet, or a name in it, has no effect. Otherwise "".
        var AnnotationProblem = func(gateway GatewayObject, key string) string {
          if not hasPrefix(key, OptionPrefix) or key == OptionPrefix + "listener-set-challenges" {
            return ""
          } else if key == ClientHeaders {
            if ClientHeaderDetail(gateway) == "" or not gateway.spec.tls.frontend {
              return "Use the value identity or full, on a Gateway with spec.tls.frontend"
            }
            return ""
          } else if protocols not contains key {
            const format = "The options of ports are %s and %s. See also %s"
            return sprintf(format, Offload, DefaultCertificate, ClientHeaders)
          } else if gateway.kind != "Gateway" {
            return "Ask the Gateway's owner to set it there, because it applies to a whole port"
          } else if SharesAddress(gateway) {
            return "The shared address has the release's ports and default certificate. Remove it"
          }
          fitting := gateway.spec.listeners | filter(each => each.protocol == protocols[key])
          for _, name := range namesIn(gateway, key) {
            named := fitting | filter(each => each.name == name)
            if not named {
              const format = "The Gateway has no %s listener %q. List the names of such listeners, with commas"
              return sprintf(format, protocols[key], abbreviate(name, 100))
            }
            first := ListenerWithOption(gateway, key, named[0].port)
            if key == DefaultCertificate and first != name {
              return sprintf("Port %d uses the certificate of %s. Remove %s", named[0].port, first, name)
            }
          }
          return ""
        }
      %%}
