templateSnippets:
  util-default-certificate:
    template: |
      {%- import "util-certificates" for Certificate, LoadCertificate -%}
      {%%
        // The certificate for hosts without their own. The traefik library may name another `secret`.
        var LoadDefaultCertificate = func() Certificate {
          secret := merge(extraContext.defaultCertificate, nil)
          _ = render_glob "default-certificate-secret-*" inherit_context
          return LoadCertificate(secret.namespace, secret.name)
        }
      %%}
