# Runs the ingress-tls-* hooks, which turn the settings of an Ingress into the options of a crt-list line.
# Users may have such hooks too.
templateSnippets:
  util-tls-subject:
    template: |
      {%%
        // What a crt-list line is for. The hooks see it as `tls`, and add to tls.options.
        // Proposal explains omitsSettings and omitsAliases. A probe asks only for the options of users' hooks.
        type TLSSubject record { host string; isWildcard, omitsSettings, omitsAliases, isProbe bool }
      %%}

  util-tls-hooks:
    template: |
      {%- import "util-certificates" for Certificate -%}
      {%- import "util-host-tls" for CertificateOffer -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-tls-subject" for TLSSubject -%}
      {%%
        // An Ingress, with what the ingress-options-* snippets made of it.
        type HookContext struct { Ingress resources.ingresses.T; Options IngressOptions }

        // The context of the offer's Ingress, or `own` if that is quarantined.
        var ContextOf = func(offer CertificateOffer, own HookContext) HookContext {
          ingress := resources.ingresses.GetSingle(offer.namespace, offer.name)
          if isNil(ingress) {
            return own
          }
          options, rank := IngressOptions{}, offer.age
          // A fault of that Ingress must not deny this one.
          if renderMode != "admission" {
            _ = render_glob "ingress-options-*" inherit_context
          }
          return HookContext{ingress, options}
        }

        // The crt-list options for one of the certificates.
        var RunHooks = func(
          context HookContext, subject TLSSubject, certificates []Certificate, certificate Certificate, rank string,
        ) string {
          ingress, options := context.Ingress, context.Options
          tls := merge(subject, map[string]any{"options": ""})
          _ = render_glob "ingress-tls-*" inherit_context
          return tostring(tls.options)
        }

        // Whether a user has added or replaced a hook.
        var HasUsersHooks = func() bool {
          bundled := []string{"ingress-tls-400-nginx-ciphers", "ingress-tls-500-annotations"}
          added := glob_match(templateSnippets, "ingress-tls-*") | reject(name => bundled contains name)
          return added or glob_match(replacedSnippets, "ingress-tls-*")
        }

        // The options of users' hooks. The rank sorts last, which keeps what they publish from winning a key.
        var UsersOptions = func(context HookContext, host string, certificates []Certificate) string {
          return RunHooks(context, TLSSubject{host: host, isProbe: true}, certificates, certificates[0], "~~~")
        }
      %%}
