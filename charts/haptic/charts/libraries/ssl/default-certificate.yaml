# The certificate for hosts that have none of their own.
templateSnippets:
  util-default-certificate:
    template: |
      {%- import "util-certificates" for Certificate, LoadCertificate -%}
      {%%
        // A hook may change the namespace and name in `secret`, as the traefik library does.
        var LoadDefaultCertificate = func() Certificate {
          secret := merge(extraContext.defaultCertificate, nil)
          _ = render_glob "default-certificate-secret-*" inherit_context
          return LoadCertificate(secret.namespace, secret.name)
        }
      %%}
