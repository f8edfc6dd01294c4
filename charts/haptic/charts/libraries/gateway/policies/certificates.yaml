templateSnippets:
  util-gateway-certificates:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-certificates" for Certificate, LoadCertificate -%}
      {%- import "util-gateway" -%}
      {%- import "util-ca-bundle" for CABundle, RegisterCABundle -%}
      {%- import "util-pem" for PemBlocks -%}
      {%%
        // Returns the certificate that a reference names, or a problem.
        var ResolveCertificate = func(from any, ref any, reason string) (Certificate, any) {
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

        // The certificates in ca.crt, or "" if any of them is unreadable.
        var readBundle = func(target Reference) string {
          text := ""
          if target.Kind == "Secret" {
            secret := resources.secrets.GetSingle(target.Namespace, target.Name)
            text, _ = b64decode(secret | dig_string("", "data", "ca.crt"))
          } else {
            text = resources.configMaps.GetSingle(target.Namespace, target.Name) | dig_string("", "data", "ca.crt")
          }
          return CABundle(text)
        }

        var hasRoot = func(bundle string) bool {
          for block in PemBlocks(bundle, "CERTIFICATE") {
            if certificate_info(block, "").selfSigned {
              return true
            }
          }
          return false
        }

        // Registers the valid CA certificates as one file. Returns its path ("" for none), its content and the first
        // problem.
        var RegisterCAs = func(from any, refs any, kindReason string) (string, string, any) {
          bundle := ""
          var problem any
          for _, ref := range refs {
            target := ReadReference(from, ref, "", "ConfigMap")
            if target.Group != "" or target.Kind != "ConfigMap" and target.Kind != "Secret" {
              message := "The CA certificate " + target.Name + " must be a ConfigMap or a Secret"
              problem = fallback(problem, Problem(kindReason, message))
            } else if denied := GrantProblem(from, target); denied {
              problem = fallback(problem, denied)
            } else if text := readBundle(target); text != "" {
              bundle += text
            } else {
              message := target.Kind + " " + target.Name + " does not exist or has no valid ca.crt"
              problem = fallback(problem, Problem("InvalidCACertificateRef", message))
            }
          }
          if bundle == "" {
            return "", "", problem
          }
          if not problem and not hasRoot(bundle) {
            const message = "caCertificateRefs has no root CA, so HAProxy can verify no certificate. Add it to ca.crt."
            problem = Problem("InvalidCACertificateRef", message)
          }
          return RegisterCABundle(bundle), bundle, problem
        }
      %%}
