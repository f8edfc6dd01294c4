# Resolves the references of Gateway API objects to certificates and to CA certificates.
requires: [gatewayClasses, gateways, referenceGrants]
templateSnippets:
  # Returns the certificates of a Secret, ConfigMap or ClusterTrustBundle as `bundle`, or "" if any is unreadable.
  route-data-420-gateway-ca:
    incremental: {mode: function}
    template: |
      {%- import "util-bundle-blocks" for BundleBlocks -%}
      {%- import "util-ca-bundle" for CABundle -%}
      {%- import "util-expiry-events" for WarningDays -%}
      {%- import "util-readable" for CurrentObject -%}
      {%%-
        text := ""
        if props.kind == "Secret" {
          secret := CurrentObject("secrets", props.namespace, props.name)
          text, _ = b64decode(secret | dig_string("", "data", "ca.crt"))
        } else if props.kind == "ClusterTrustBundle" {
          // The library cluster-trust-bundles adds the `text`.
          found := map[string]any{"name": props.name}
          _ = render_glob "gateway-trust-bundle-*" inherit_context
          text = tostring(found["text"])
        } else {
          text = CurrentObject("configMaps", props.namespace, props.name) | dig_string("", "data", "ca.crt")
        }
        bundle, hasRoot := CABundle(text), false
        for block in BundleBlocks(bundle) {
          hasRoot = hasRoot or certificate_info(block, "").selfSigned == true
        }
        expiries := ca_expiries(bundle, "", WarningDays())
        shared.Return(map[string]any{"bundle": bundle, "hasRoot": hasRoot, "expiries": expiries})
      -%%}

  util-gateway-certificates:
    template: |
      {%- import "util-certificates" for Certificate, LoadCertificate -%}
      {%- import "util-gateway" -%}
      {%- import "util-ca-bundle" for RegisterCABundle -%}
      {%- import "util-ca-expiry" for CASource, WarnOfCAs -%}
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

        // The object that a reference names, with the result of route-data-420-gateway-ca.
        type resolvedCA record { kind, namespace, name, bundle string; hasRoot bool; expiries any }

        var readCA = func(target Reference) resolvedCA {
          reference := map[string]any{"kind": target.Kind, "namespace": target.Namespace, "name": target.Name}
          return merge(shared.Call("route-data-420-gateway-ca", reference), reference)
        }

        var resolveTrustBundle = func(ref ObjectRef, kindReason string) (resolvedCA, Fault) {
          subject := "ClusterTrustBundle " + ref.name
          if not glob_match(templateSnippets, "gateway-trust-bundle-*") {
            const value = "controller.templateLibraries.clusterTrustBundles.enabled"
            return nil, Problem(kindReason, subject + " needs the Helm value " + value + " and a cluster with that API")
          } else if ref.namespace {
            return nil, Problem("InvalidCACertificateRef", subject + " has no namespace. Remove it from the reference")
          } else if ca := readCA(Reference{Kind: "ClusterTrustBundle", Name: ref.name}); ca.bundle {
            return ca, nil
          }
          return nil, Problem("InvalidCACertificateRef", subject + " does not exist or has no valid spec.trustBundle")
        }

        var resolveCA = func(from KubeObject, ref ObjectRef, kindReason string) (resolvedCA, Fault) {
          target := ReadReference(from, ref, "", "ConfigMap")
          if target.Group == "certificates.k8s.io" and target.Kind == "ClusterTrustBundle" {
            return resolveTrustBundle(ref, kindReason)
          } else if target.Group != "" or target.Kind != "ConfigMap" and target.Kind != "Secret" {
            return nil, Problem(kindReason, "The CA certificate " + target.Name + " must be a ConfigMap or a Secret")
          } else if denied := GrantProblem(from, target); denied {
            return nil, denied
          } else if ca := readCA(target); ca.bundle {
            return ca, nil
          }
          message := target.Kind + " " + target.Name + " does not exist, cannot be read or has no valid ca.crt"
          return nil, Problem("InvalidCACertificateRef", message)
        }

        // Registers the valid CA certificates as one file. Returns its path ("" for none), its content and the first
        // problem. `kindReason` is the reason for a reference to an unsupported kind.
        var RegisterCAs = func(from KubeObject, refs any, kindReason string) (string, string, Fault) {
          bundle, hasRoot := "", false
          sources := []CASource{}
          var problem Fault
          for _, ref := range refs {
            if ca, invalid := resolveCA(from, ref, kindReason); invalid {
              problem = fallback(problem, invalid)
            } else {
              bundle, hasRoot = bundle + ca.bundle, hasRoot or ca.hasRoot
              sources = append(sources, CASource{ca.kind, ca.namespace, ca.name, ca.expiries})
            }
          }
          WarnOfCAs(sources)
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
