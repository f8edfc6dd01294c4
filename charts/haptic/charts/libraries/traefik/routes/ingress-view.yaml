# The Ingress view of a Traefik route has the route's metadata, with its hosts and Secret in the fields of an Ingress.
# So the snippets for annotations, reservations, TLS and takeovers can read it.
templateSnippets:
  util-traefik-ingress-view:
    template: |
      {%- import "util-certificates" for CertificateNames, Covers, LoadCertificate -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-object-records" -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-tls-wildcards" for WildcardOf -%}
      {%- import "util-traefik-records" -%}
      {%- import "util-traefik-watches" for TraefikObject -%}
      {%%
        // Whether the object has our class, and has no twin in the current API group.
        var IsSelected = func(object TraefikRoute) bool {
          meta, wanted := object.metadata, tostring(extraContext.traefik.ingressClass)
          written := fallback(dig(object, "spec", "ingressClassName"), meta.annotations["kubernetes.io/ingress.class"])
          // A list or map may mean our class. types.yaml closes such an object.
          class := wanted
          switch written.(type) {
          case []any, map[string]any:
          default:
            class = tostring(written)
          }
          if class != wanted and not (wanted == "" and class == "traefik") {
            return false
          } else if hasPrefix(object.apiVersion, "traefik.io/") {
            return true
          }
          twin := TraefikObject(object.kind + "s", meta.namespace, meta.name)
          return isNil(twin) or twin.apiVersion == object.apiVersion
        }

        // Traefik serves a certificate for all of its names. Here those are the object's hosts and their wildcards.
        var certificateHosts = func(object TraefikRoute, hosts []string) []string {
          certificate := LoadCertificate(object.metadata.namespace, object.spec.tls.secretName)
          if certificate.Reason != "" {
            return hosts
          } else if hosts contains "" {
            return CertificateNames(certificate)
          }
          covered, wanted := []string{}, map[string]bool{}
          for host in hosts {
            if Covers(certificate, host) {
              covered = append(covered, host)
              wanted[host], wanted[WildcardOf(host)] = true, true
              continue
            }
            const format = "spec.tls.secretName: the certificate is not valid for %q, so another one is served."
            recordEvent(object, "CertificateHostMismatch", sprintf(format, host) + " Reissue it with this DNS name.")
          }
          if extraContext.reserveHosts {
            return covered
          }
          names := CertificateNames(certificate) | filter(name => wanted[name])
          return unique(append(covered, names...))
        }

        // Tells `haptic explain` that a TLS decision with this name is not an Ingress's.
        var PublishKind = func(object KubeObject) {
          key := join_key("/", "kind", object.metadata.namespace, object.metadata.name)
          MapEntry("annotation-data.map", key, object.kind, key)
        }

        var IngressView = func(object TraefikRoute, hosts []string) IngressObject {
          spec := IngressSpec{rules: hosts | map(host => IngressRule{host: host})}
          if tls := object.spec.tls; tls.secretName and not tls.passthrough and hosts {
            if names := certificateHosts(object, hosts); names {
              spec.tls = []IngressTLS{{secretName: tls.secretName, hosts: names}}
            }
          }
          return merge(object, map[string]any{"spec": spec})
        }
      %%}

  util-traefik-publish-view:
    template: |
      {%- import "ingress-certificates" for PublishCertificates -%}
      {%- import "util-annotation-records" -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-publish-offers" for PublishOffers -%}
      {%- import "util-reserve-hosts" for HostClaim, ReserveHosts -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-traefik-store-options" for ProposeWithStore -%}
      {%- import "util-traefik-tls-names" for PublishTLSNames -%}
      {%- import "util-traefik-tls-options" for PublishTLSInputs, TLSOption -%}
      {%%
        // Publishes reservations, certificates and TLS settings one stage early, as the ingress library does.
        var PublishViewInputs = func(view IngressObject, option TLSOption) {
          if extraContext.reserveHosts {
            claim := HostClaim{scope: "ingress", age: AgeRank(view), isShared: true}
            ReserveHosts(view.metadata.namespace, view.spec.rules | map(rule => merge(claim, rule)))
          }
          if view.spec.tls {
            PublishTLSNames(view)
            PublishOffers(view)
          }
          PublishTLSInputs(view, option)
        }

        // Proposes the certificate and the TLS settings of each host.
        var PublishViewCertificates = func(view IngressObject, option TLSOption, annotations Annotations) {
          options := IngressOptions{ownAnnotations: annotations}
          claims := PublishCertificates(view, options, AgeRank(view))
          // The user has not asked for the certificate's wildcards, so losing one is no conflict.
          if named := claims | reject(claim => hasPrefix(claim.key, "*")); named {
            shared.Publish("traefik-certificate-claims", OwnerID(view.kind, view), named)
          }
          if option.Settings {
            for rule in view.spec.rules {
              ProposeWithStore(view, options, rule.host)
            }
          }
        }
      %%}
