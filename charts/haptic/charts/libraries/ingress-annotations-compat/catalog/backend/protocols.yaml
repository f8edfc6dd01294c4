templatingSettings:
  extraContext:
    routeFeatures:
      protocols:
        title: Protocols and TLS to pods
        doc: Chooses how HAProxy talks to pods.
        kinds: [Ingress]
    annotationSettings:
      proxy-protocol:
        feature: protocols
        values:
          "no": ""
          v1: send-proxy
          v2: send-proxy-v2
          v2-ssl: send-proxy-v2-ssl
          v2-ssl-cn: send-proxy-v2-ssl-cn
        field: backend.proxyProtocol
        doc: Sends pods the client's address in a PROXY protocol header of this version.
      backend-protocol:
        feature: protocols
        values: {h1: h1, http: h1, h2: h2, grpc: h2, h1-ssl: h1-ssl, https: h1-ssl, h2-ssl: h2-ssl, grpcs: h2-ssl}
        security: true
        field: backend.protocol
        doc: Protocol spoken to pods.
        defaultDoc: the port's `appProtocol`, or `h1`
      websocket-protocol:
        feature: protocols
        values: [h1, h2]
        field: backend.websocketProtocol
        doc: Protocol for WebSockets to pods that use HTTP/2.
        defaultDoc: "`h1`"
      backend-tls:
        feature: protocols
        type: bool
        security: true
        doc: Encrypts the connections to pods with TLS.
        defaultDoc: "`true` with a CA or client certificate"
      backend-ca-secret:
        feature: protocols
        type: reference
        security: true
        defaults: {backend-tls: true, backend-verify: true}
        doc: Secret whose `ca.crt` and optional `ca.crl` verify pods.
      backend-crt-secret:
        feature: protocols
        type: reference
        security: true
        defaults: {backend-tls: true}
        doc: TLS Secret with the client certificate that HAProxy presents to pods.
      backend-verify:
        feature: protocols
        type: bool
        security: true
        needs: backend-ca-secret
        doc: Verifies the pod's certificate.
        defaultDoc: "`true` with a CA"
      backend-verify-host:
        feature: protocols
        type: host
        security: true
        needs: backend-ca-secret
        doc: Name that the pod's certificate must have. A name sent as SNI takes its place.
      backend-sni:
        feature: protocols
        type: host
        security: true
        doc: Server name (SNI) that HAProxy sends to pods. `host` or `sni` repeats the client's.
      backend-ciphers:
        feature: protocols
        type: ciphers
        security: true
        field: backend.tls.ciphers
        doc: Ciphers offered to pods up to TLS 1.2. A list of only TLS 1.3 suites requires TLS 1.3.
      backend-ciphersuites:
        feature: protocols
        type: ciphers
        security: true
        field: backend.tls.cipherSuites
        doc: TLS 1.3 cipher suites offered to pods.
      backend-ssl-protocols:
        feature: protocols
        type: tls-versions
        security: true
        field: backend.tls.versions
        doc: The lowest and highest TLS version offered to pods.

_policySchema:
  backend.protocol:
    description: Replaces the Service's appProtocol. The -ssl forms do not verify pods. A BackendTLSPolicy overrides
      it.
    enum: [h1, h2, h1-ssl, h2-ssl]
  backend.proxyProtocol: {enum: [v1, v2, v2-ssl, v2-ssl-cn]}
  backend.tls:
    description: What is offered to pods that use TLS. A BackendTLSPolicy turns TLS on and verifies them.
    minProperties: 1
  backend.tls.versions: {description: "The lowest and highest version, such as TLSv1.2.", maxItems: 4}

templateSnippets:
  # Inherits: a, add, backendContext, s, serverOpts
  annotation-backend-050-protocol:
    template: |
      {%- import "util-annotation-references" for CAOptions -%}
      {%- import "util-ca-bundle" for RegisterCABundle -%}
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-certificates" for LoadCertificate -%}
      {%- import "util-serve-certificate" for RegisterCertificate -%}
      {%- import "util-tls-parameters" for ApplyTLSParameters -%}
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
        if a.usesSystemCAs {
          ca = `ca-file "${SSL_CERT_DIR-@system-ca}"`
        } else if s["backend-verify"] {
          ca = CAOptions(a, "backend-ca-secret", s["backend-ca-key"], RegisterCABundle)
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
        ApplyTLSParameters(backendContext)
        // A check has no client whose name it could repeat.
        if s.check and s["backend-verify-host"] and []string{"host", "sni"} contains tostring(s["backend-sni"]) {
          add("flags", "check-sni " + s["backend-verify-host"])
        }
      -%%}

  util-tls-parameters:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-cipher-lists" for TranslateTLS13Ciphers -%}
      {%%
        var ApplyTLSParameters = func(context BackendContext) {
          s, backend := context.settings, context.backend
          parameters := []string{}
          for name in []string{"verify-host", "ciphers", "ciphersuites"} {
            if value := s["backend-" + name]; value {
              parameters = append(parameters, replace(name, "-", "") + " " + value)
            }
          }
          if versions := sort_strings(s["backend-ssl-protocols"]) | map(version => (version + ".0")[:7]); versions {
            parameters = append(parameters, "ssl-min-ver " + versions[0] + " ssl-max-ver " + versions[len(versions)-1])
          }
          for parameter in TranslateTLS13Ciphers(parameters) {
            AddLine(backend, "flags", parameter)
          }
        }
      %%}
