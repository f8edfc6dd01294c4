requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  # Returns the certificates in ca.crt of a Secret or ConfigMap as `bundle`, or "" if any of them is unreadable.
  route-data-420-gateway-ca:
    incremental: {mode: function}
    template: |
      {%- import "util-ca-bundle" for CABundle -%}
      {%- import "util-pem" for PemBlocks -%}
      {%- import "util-readable" for CurrentObject -%}
      {%%-
        text := ""
        if props.kind == "Secret" {
          secret := CurrentObject("secrets", props.namespace, props.name)
          text, _ = b64decode(secret | dig_string("", "data", "ca.crt"))
        } else {
          text = CurrentObject("configMaps", props.namespace, props.name) | dig_string("", "data", "ca.crt")
        }
        bundle, hasRoot := CABundle(text), false
        for block in PemBlocks(bundle, "CERTIFICATE") {
          hasRoot = hasRoot or certificate_info(block, "").selfSigned == true
        }
        shared.Return(map[string]any{"bundle": bundle, "hasRoot": hasRoot})
      -%%}

  util-gateway-certificates:
    template: |
      {%- import "util-certificates" for Certificate, LoadCertificate -%}
      {%- import "util-gateway" -%}
      {%- import "util-ca-bundle" for RegisterCABundle -%}
      {%- import "util-gateway-records" -%}
      {%%
        // Returns the certificate that a reference names, or a problem.
        var ResolveCertificate = func(from KubeObject, ref ObjectRef, reason string) (Certificate, Fault) {
          target := ReadReference(from, ref, "", "Secret")
          if target.Group != "" or target.Kind != "Secret" {
            message := "The certificate " + target.Name + " must be a Secret of the core group"
            return Certificate{}, Problem(reason, message)
          }
          if problem := GrantProblem(from, target); problem {
            return Certificate{}, problem
          }
          certificate := LoadCertificate(target.Namespace, target.Name)
          if certificate.Reason != "" {
            return Certificate{}, Problem(reason, certificate.Message)
          }
          return certificate, nil
        }

        var readCA = func(target Reference) any {
          reference := map[string]any{"kind": target.Kind, "namespace": target.Namespace, "name": target.Name}
          return shared.Call("route-data-420-gateway-ca", reference)
        }

        // Registers the valid CA certificates as one file. Returns its path ("" for none), its content and the first
        // problem.
        var RegisterCAs = func(from KubeObject, refs any, kindReason string) (string, string, Fault) {
          bundle, hasRoot := "", false
          var problem any
          for _, ref := range refs {
            target := ReadReference(from, ref, "", "ConfigMap")
            if target.Group != "" or target.Kind != "ConfigMap" and target.Kind != "Secret" {
              message := "The CA certificate " + target.Name + " must be a ConfigMap or a Secret"
              problem = fallback(problem, Problem(kindReason, message))
            } else if denied := GrantProblem(from, target); denied {
              problem = fallback(problem, denied)
            } else if ca := readCA(target); ca.bundle {
              bundle, hasRoot = bundle + ca.bundle, hasRoot or ca.hasRoot
            } else {
              message := target.Kind + " " + target.Name + " does not exist, cannot be read or has no valid ca.crt"
              problem = fallback(problem, Problem("InvalidCACertificateRef", message))
            }
          }
          if bundle == "" {
            return "", "", problem
          }
          if not problem and not hasRoot {
            const message = "caCertificateRefs has no root CA, so HAProxy can verify no certificate. Add it to ca.crt."
            problem = Problem("InvalidCACertificateRef", message)
          }
          return RegisterCABundle(bundle), bundle, problem
        }
      %%}
