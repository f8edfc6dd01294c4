templateSnippets:
  annotation-backend-050-protocol:
    template: |
      {%- import "util-annotation-references" for CAOptions -%}
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-certificates" for LoadCertificate -%}
      {%- import "util-serve-certificate" for RegisterCertificate -%}
      {%%-
        protocol := tostring(s["backend-protocol"])
        if serverOpts.mode == "tcp" {
          return
        }
        if s["websocket-protocol"] {
          serverOpts["websocketProtocol"] = s["websocket-protocol"]
        }
        if not (s["backend-tls"] or hasSuffix(protocol, "-ssl")) {
          if protocol != "" {
            serverOpts["protocol"] = map[string]string{"h1": "http", "h2": "h2c"}[protocol]
          }
          return
        }

        serverOpts["protocol"] = "http"
        ca := ""
        if s["backend-verify"] {
          ca = CAOptions(a, "backend-ca-secret", s["backend-ca-key"])
        }
        if ca == "" {
          add("flags", "ssl verify none")
        } else {
          add("flags", "ssl verify required " + ca)
        }
        if hasPrefix(protocol, "h2") {
          add("flags", "alpn h2")
        }
        if reference := s["backend-crt-secret"]; reference {
          id := split(reference, "/")
          if certificate := LoadCertificate(id[0], id[1]); certificate.Reason == "" {
            add("flags", "crt " + RegisterCertificate(certificate, "client"))
          } else {
            Unresolved(a, "backend-crt-secret", certificate.Message)
          }
        }

        switch name := tostring(s["backend-sni"]); name {
        case "host":
          add("flags", "sni var(txn.host)")
        case "sni":
          // After an internal hop, only the variable has the client's name.
          add("profile", "http-request set-var(txn.client_sni,ifnotset) ssl_fc_sni # haptic:no-guard")
          add("flags", "sni var(txn.client_sni)")
        case "":
          // HAProxy 3.3 and newer would send the client's Host and verify against it. An unset variable sends nothing.
          if ca != "" {
            add("flags", "sni var(txn.no_sni)")
          }
        default:
          add("flags", "sni str(" + name + ")")
        }
        _ = render "annotation-tls-parameters" inherit_context
        // A check has no client whose name it could repeat.
        if s.check and s["backend-verify-host"] and []string{"host", "sni"} contains tostring(s["backend-sni"]) {
          add("flags", "check-sni " + s["backend-verify-host"])
        }
      -%%}

  annotation-tls-parameters:
    template: |
      {%%-
        for name in []string{"verify-host", "ciphers", "ciphersuites"} {
          if value := s["backend-" + name]; value {
            add("flags", replace(name, "-", "") + " " + value)
          }
        }
        if versions := sort_strings(s["backend-ssl-protocols"]) | map(version => (version + ".0")[:7]); versions {
          add("flags", "ssl-min-ver " + versions[0] + " ssl-max-ver " + versions[len(versions)-1])
        }
      -%%}
