# The entries of a listener's tls.options that HAPTIC supports: alpn and starttls.
templateSnippets:
  util-gateway-listener-options:
    template: |
      {%%
        const OptionPrefix = "gateway.haproxy-haptic.org/"

        // Why an entry of tls.options has no effect on a listener with this mode, or "".
        var OptionProblem = func(mode any, key string, value string) string {
          const protocol = `[-\w./+]{1,64}`
          switch key {
          case OptionPrefix + "alpn":
            if mode != "Terminate" {
              return "It needs the protocol TLS and the mode Terminate"
            } else if not regex_search(value, "^" + protocol + "(, *" + protocol + "){0,7}$") {
              return "Use up to 8 protocol names with commas between them, such as postgresql"
            }
          case OptionPrefix + "starttls":
            if mode != "Terminate" and mode != "Passthrough" {
              return "It needs the protocol TLS"
            } else if value != "postgresql" {
              return "Use the value postgresql"
            }
          default:
            return sprintf("HAPTIC has only the options %salpn and %sstarttls", OptionPrefix, OptionPrefix)
          }
          return ""
        }

        // The value of an option, or "" if it is absent or has no effect.
        var ListenerOption = func(mode any, options any, name string) string {
          value := tostring(options[OptionPrefix + name])
          if OptionProblem(mode, OptionPrefix + name, value) != "" {
            return ""
          }
          return replace(value, " ", "")
        }
      %%}
