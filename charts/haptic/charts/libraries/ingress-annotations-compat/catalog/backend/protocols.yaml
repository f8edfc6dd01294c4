# How HAProxy talks to pods: HTTP/1.1 or HTTP/2, with or without TLS.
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
  # Inherits: backendContext, s
  annotation-backend-050-protocol:
    template: |
      {%- import "util-protocol-options" for ApplyProtocol -%}
      {%%-
        if s["backend-protocol"] or s["backend-tls"] or s["websocket-protocol"] {
          ApplyProtocol(backendContext)
        }
      -%%}

  util-protocol-options:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-annotation-references" for CAOptions -%}
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-ca-bundle" for RegisterCABundle -%}
      {%- import "util-certificates" for LoadCertificate -%}
      {%- import "util-serve-certificate" for RegisterCertificate -%}
      {%- import "util-tls-parameters" for ApplyTLSParameters -%}
      {%%
        // The server keywords that name the CA of the pods, or "" if they are not verified.
        var caKeywords = func(context BackendContext) string {
          s := context.settings
          if context.annotations.usesSystemCAs {
            return `ca-file "${SSL_CERT_DIR-@system-ca}"`
          }
          if s["backend-verify"] {
            return CAOptions(context.annotations, "backend-ca-secret", s["backend-ca-key"], RegisterCABundle)
          }
          return ""
        }

        // `reference` is NAMESPACE/NAME of a TLS Secret.
        var addClientCertificate = func(context BackendContext, reference string) {
          id := split(reference, "/")
          certificate := LoadCertificate(id[0], id[1])
          if certificate.Reason == "" {
            AddLine(context.backend, "flags", "crt " + RegisterCertificate(certificate, "client"))
          } else {
            Unresolved(context.annotations, "backend-crt-secret", certificate.Message)
          }
        }

        // The names "host" and "sni" repeat the client's Host header and SNI name.
        var addSNI = func(context BackendContext, name string, isVerified bool) {
          backend := context.backend
          switch name {
          case "host":
            AddLine(backend, "flags", "sni var(txn.host)")
          case "sni":
            // After an internal hop, only the variable has the client's name.
            AddLine(backend, "profile", "http-request set-var(txn.client_sni,ifnotset) ssl_fc_sni # haptic:no-guard")
            AddLine(backend, "flags", "sni var(txn.client_sni)")
          case "":
            // Since 3.3, HAProxy would send the client's Host and verify against it. An unset variable sends nothing.
            if isVerified {
              AddLine(backend, "flags", "sni var(txn.no_sni)")
            }
          default:
            AddLine(backend, "flags", "sni str(" + name + ")")
          }
        }

        // Encrypts the connections to pods.
        var applyTLS = func(context BackendContext, usesHTTP2 bool) {
          s, backend := context.settings, context.backend
          // The flags below choose TLS and the HTTP version, so the backend's own protocol must add neither.
          backend.protocol = "http"
          ca := caKeywords(context)
          if ca == "" {
            AddLine(backend, "flags", "ssl verify none")
          } else {
            AddLine(backend, "flags", "ssl verify required " + ca)
          }
          if usesHTTP2 {
            AddLine(backend, "flags", "alpn h2")
          }
          if s["backend-crt-secret"] {
            addClientCertificate(context, s["backend-crt-secret"])
          }
          serverName := tostring(s["backend-sni"])
          addSNI(context, serverName, ca != "")
          ApplyTLSParameters(context)
          // A health check has no client whose name it could repeat.
          repeatsClient := serverName == "host" or serverName == "sni"
          if s.check and s["backend-verify-host"] and repeatsClient {
            AddLine(backend, "flags", "check-sni " + s["backend-verify-host"])
          }
        }

        // Sets the protocol of an HTTP backend.
        var ApplyProtocol = func(context BackendContext) {
          s, backend := context.settings, context.backend
          if backend.mode == "tcp" {
            return
          }
          if s["websocket-protocol"] {
            backend.websocketProtocol = s["websocket-protocol"]
          }
          protocol := tostring(s["backend-protocol"])
          if s["backend-tls"] or hasSuffix(protocol, "-ssl") {
            applyTLS(context, hasPrefix(protocol, "h2"))
          } else if protocol != "" {
            backend.protocol = map[string]string{"h1": "http", "h2": "h2c"}[protocol]
          }
        }
      %%}

  util-tls-parameters:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-cipher-lists" for TranslateTLS13Ciphers -%}
      {%%
        // Sets the name to verify, and the ciphers and TLS versions that are offered to pods.
        var ApplyTLSParameters = func(context BackendContext) {
          s, backend := context.settings, context.backend
          parameters := []string{}
          // HAProxy's keywords are these names without the hyphen.
          for name in []string{"verify-host", "ciphers", "ciphersuites"} {
            if value := s["backend-" + name]; value {
              parameters = append(parameters, replace(name, "-", "") + " " + value)
            }
          }
          // HAProxy spells TLSv1 as TLSv1.0.
          versions := sort_strings(s["backend-ssl-protocols"]) | map(version => (version + ".0")[:7])
          if versions {
            parameters = append(parameters, "ssl-min-ver " + versions[0] + " ssl-max-ver " + versions[len(versions)-1])
          }
          for parameter in TranslateTLS13Ciphers(parameters) {
            AddLine(backend, "flags", parameter)
          }
        }
      %%}
