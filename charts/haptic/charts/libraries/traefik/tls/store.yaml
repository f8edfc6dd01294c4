# The TLSStore named "default" in extraContext.traefik.tlsNamespace has the certificates of hosts without their own.
templateSnippets:
  # Changes `secret`, unless the store's certificate is unusable.
  # Inherits: secret
  default-certificate-secret-500-traefik:
    template: |
      {%- import "util-certificates" for LoadCertificate -%}
      {%- import "util-traefik-watches" for TraefikObject -%}
      {%%-
        if namespace := tostring(extraContext.traefik.tlsNamespace); namespace != "" {
          name := TraefikObject("TLSStores", namespace, "default").spec.defaultCertificate.secretName
          if name and LoadCertificate(namespace, name).Reason == "" {
            secret["namespace"], secret["name"] = namespace, name
          }
        }
      -%%}

  util-traefik-store:
    template: |
      {%- import "util-object-records" -%}
      {%%
        // Whether this TLSStore or TLSOption applies to all namespaces.
        var IsOperatorsDefault = func(object KubeObject) bool {
          return object.metadata.name == "default" and object.metadata.namespace == extraContext.traefik.tlsNamespace
        }

        // An Ingress without rules offers each certificate for its own names.
        var StoreView = func(store any) any {
          return merge(store, map[string]any{"spec": map[string]any{"tls": toSlice(store.spec.certificates)}})
        }
      %%}

  util-traefik-store-options:
    template: |
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-default-certificate" for LoadDefaultCertificate -%}
      {%- import "util-host-tls" for CertificateOffer -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-tls-hooks" for HookContext -%}
      {%- import "util-tls-offers" for OfferedCertificates, SelectOffer, WildcardOffers -%}
      {%- import "util-tls-proposals" for Proposal, Propose -%}
      {%- import "util-tls-wildcards" for WildcardOf -%}
      {%%
        // Gives a host its TLSOption even if its certificate comes from the store, or is a default that lacks its name.
        var ProposeWithStore = func(ingress IngressObject, options IngressOptions, host string) {
          offer := SelectOffer("tls-offers", host)
          proposal := Proposal{Host: host, Offer: offer, AddsSettings: true, HasSettings: true}
          if offer.name == "default" and offer.namespace == extraContext.traefik.tlsNamespace {
            proposal.Certificates = OfferedCertificates(offer, host)
          } else if wildcard, _ := WildcardOffers(WildcardOf(host)); not offer and not wildcard {
            proposal.Offer = CertificateOffer{source: "default"}
            proposal.Certificates = []Certificate{LoadDefaultCertificate()} | filter(each => each.Reason == "")
          }
          if proposal.Certificates and IsHostname(host) {
            _ = Propose(HookContext{ingress, options}, proposal)
          }
        }
      %%}

  # Offers the store's certificates, and reports the defaults that have no effect.
  route-inputs-810-traefik-tls-defaults:
    incremental:
      bindingsTemplate: |
        {%- import "util-traefik-sources" for Sources -%}
        {{- Sources("TLSStores", "TLSOptions") -}}
      group: route-inputs
      effects: [publishValue, recordEvent]
    template: |
      {%- import "util-certificates" for LoadCertificate -%}
      {%- import "util-publish-offers" for PublishOffers -%}
      {%- import "util-traefik-fields" for ReportIgnored -%}
      {%- import "util-traefik-store" for IsOperatorsDefault, StoreView -%}
      {%- import "util-traefik-tls-names" for PublishTLSNames -%}
      {%%-
        var object any = item
        if object.metadata.name == "default" and not IsOperatorsDefault(object) {
          const format = "This %s is no cluster default. Name its namespace in extraContext.traefik.tlsNamespace."
          recordEvent(object, "TLSDefaultIgnored", sprintf(format, object.kind))
        }
        if object.kind != "TLSStore" or not IsOperatorsDefault(object) {
          return
        }
        if object.spec.defaultGeneratedCert {
          ReportIgnored(object, "spec.defaultGeneratedCert")
        }
        if name := object.spec.defaultCertificate.secretName; name {
          if found := LoadCertificate(object.metadata.namespace, name); found.Reason != "" {
            recordEvent(object, found.Reason, "spec.defaultCertificate: " + found.Message + ". HAPTIC's own is served.")
          }
        }
        ingress := StoreView(object)
        PublishTLSNames(ingress)
        PublishOffers(ingress)
      -%%}

  # Serves the store's certificates.
  routes-810-traefik-tls-store:
    incremental:
      bindingsTemplate: |
        {%- import "util-traefik-sources" for Sources -%}
        {{- Sources("TLSStores") -}}
      group: routes
      consumes: [route-inputs]
      effects: [publishValue, recordEvent, registerFile]
    template: |
      {%- import "ingress-certificates" for PublishCertificates -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-traefik-ingress-view" for PublishKind -%}
      {%- import "util-traefik-store" for IsOperatorsDefault, StoreView -%}
      {%%-
        if IsOperatorsDefault(item) {
          PublishKind(item)
          _ = PublishCertificates(StoreView(item), map[string]any{}, AgeRank(item))
        }
      -%%}
