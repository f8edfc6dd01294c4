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
      {%%
        var IsOperatorsDefault = func(object any) bool {
          return object.metadata.name == "default" and object.metadata.namespace == extraContext.traefik.tlsNamespace
        }

        // An Ingress without rules offers each certificate for its own names.
        var StoreView = func(store any) any {
          return merge(store, map[string]any{"spec": map[string]any{"tls": toSlice(store.spec.certificates)}})
        }
      %%}

  route-inputs-810-traefik-tls-defaults:
    incremental:
      bindingsTemplate: |
        {%- import "util-traefik-sources" for Sources -%}
        {{- Sources("TLSStores", "TLSOptions") -}}
      group: route-inputs
      effects: [publishValue, recordEvent]
    template: |
      {%- import "util-certificates" for LoadCertificate -%}
      {%- import "util-traefik-fields" for ReportIgnored -%}
      {%- import "util-traefik-store" for IsOperatorsDefault, StoreView -%}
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
        _ = render "ingress-publish-offers" inherit_context
      -%%}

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
