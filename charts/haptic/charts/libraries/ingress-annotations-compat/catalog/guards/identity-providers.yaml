# Reads the operator's identity providers. provider-checks.yaml validates them when the configuration loads.
templatingSettings:
  extraContext:
    # The providers that routes may name for JWT and sign-in. See docs/guides/identity-providers.md.
    identityProviders: {}
    settingRules:
      identityProviders: {open: true}

templateSnippets:
  util-identity-providers:
    template: |
      {%%
        type IdentityProvider struct {
          Name string
          // As declared, so it may contain {tenantid}.
          Issuer string
          // The accepted values of iss: the issuer, or one for each tenant.
          Issuers, Tenants []string
          DiscoveryURL, JWKSURL string
          // The keys are those of the cluster's service accounts.
          IsAPIServer bool
          CA, Proxy, TokenSecret string
          Algorithm, AudienceClaim string
          TrustsEmails bool
          SignIn map[string]any
        }

        // Returns the provider, or else why the namespace cannot use it. A provider that does not exist gets the same
        // answer as a forbidden one, so that tenants cannot discover the providers of others.
        var ReadProvider = func(name string, namespace string) (IdentityProvider, string) {
          declared, _ := extraContext.identityProviders[name].(map[string]any)
          namespaces := toStringSlice(declared["namespaces"])
          if namespaces not contains namespace and namespaces not contains "*" {
            problem := "the namespace " + namespace + " has no identity provider " + toJSON(name)
            advice := ". Correct the name, or ask the operator to allow it in extraContext.identityProviders"
            return IdentityProvider{}, problem + advice
          }
          issuer, tenants := tostring(declared["issuer"]), toStringSlice(declared["tenants"])
          issuers := []string{issuer}
          if tenants {
            issuers = tenants | map(tenant => replace(issuer, "{tenantid}", tenant))
          }
          signIn, _ := declared["signIn"].(map[string]any)
          return IdentityProvider{
            Name: name,
            Issuer: issuer,
            Issuers: issuers,
            Tenants: tenants,
            DiscoveryURL: tostring(declared["discoveryURL"]),
            JWKSURL: tostring(declared["jwksURL"]),
            IsAPIServer: declared["apiServer"] == true,
            CA: tostring(declared["ca"]),
            Proxy: tostring(declared["proxy"]),
            TokenSecret: tostring(declared["tokenSecret"]),
            Algorithm: tostring(declared["algorithm"]),
            AudienceClaim: tostring(declared["audienceClaim"] | fallback("aud")),
            TrustsEmails: declared["trustEmails"] == true,
            SignIn: signIn,
          }, ""
        }
      %%}
