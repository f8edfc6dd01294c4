templatingSettings:
  extraContext:
    # The providers that routes may name for JWT and sign-in. See docs/guides/identity-providers.md.
    identityProviders: {}
    settingRules:
      identityProviders: {open: true}

templateSnippets:
  features-030-check-identity-providers:
    template: |
      {%%-
        const origin = `https?://([-.\w]+|\[[\da-fA-F:]+\])(:[1-9]\d{0,4})?`
        const url = `"` + origin + `(/[!-~]*)?"`
        // Each field's pattern, which its JSON form must match, and a description.
        fields := map[string][]string{
          "issuer": {`"[!-~]+"`, "the exact value of the claim iss"},
          "tenants": {`\[("[-.\w]+",?)+\]`, "a list of tenant IDs"},
          "namespaces": {`\[("([-a-z\d]+|\*)",?)*\]`, `a list of namespaces, or ["*"] for all`},
          "discoveryURL": {url, "an HTTP or HTTPS URL"},
          "jwksURL": {url, "an HTTP or HTTPS URL"},
          "apiServer": {`true|false`, "true or false"},
          "ca": {`".*-----BEGIN CERTIFICATE-----.+"`, "PEM certificates"},
          "proxy": {`"` + origin + `/?"`, "a URL such as http://proxy:3128, without a password"},
          "tokenSecret": {`"[-a-z\d]+/[-.a-z\d]+"`, "NAMESPACE/NAME"},
          "algorithm": {`"[RPE]S(256|384|512)"`, "an algorithm such as RS256, PS256 or ES256"},
          "audienceClaim": {`"(aud|azp|client_id|appid|cid)"`, "aud, azp, client_id, appid or cid"},
          "trustEmails": {`true|false`, "true or false"},
          "signIn": {`\{.*\}`, "a map"},
        }
        providers, isMap := extraContext.identityProviders.(map[string]any)
        if not isMap and extraContext.identityProviders {
          fail("extraContext.identityProviders is invalid. Use a map from names to providers.")
        }
        connections := map[string]string{}
        for name, value := range providers {
          path := "extraContext.identityProviders." + name
          provider, _ := value.(map[string]any)
          for field in append([]string{"issuer", "namespaces"}, keys(provider)...) {
            if not fields[field] {
              fail(path + "." + field + " is unknown. Use one of " + join(keys(fields), ", ") + ".")
            } else if not regex_search(toJSON(provider[field]), "^(?:" + fields[field][0] + ")$") {
              fail(path + "." + field + " is missing or invalid. Use " + fields[field][1] + ".")
            }
          }
          switch {
          case not regex_search(name, `^\w[-.\w]*$`):
            fail(path + " has an invalid name. Use letters, digits, dots and hyphens.")
          case (tostring(provider["issuer"]) contains "{tenantid}") == isNil(provider["tenants"]):
            fail(path + " needs both {tenantid} in its issuer and a list of tenants, or neither.")
          case provider["apiServer"] and (provider["jwksURL"] or provider["ca"] or provider["proxy"]):
            fail(path + ".apiServer uses the controller's own connection. Remove jwksURL, ca and proxy.")
          case provider["tokenSecret"] and not provider["jwksURL"]:
            fail(path + ".tokenSecret is sent only to jwksURL. Add that, or remove tokenSecret.")
          }
          if keysURL := tostring(provider["jwksURL"]); keysURL != "" {
            connection := toJSON([]any{provider["ca"], provider["proxy"], provider["tokenSecret"]})
            if connections[keysURL] != "" and connections[keysURL] != connection {
              fail(path + " shares its jwksURL with another provider. Give both the same ca, proxy and tokenSecret.")
            }
            connections[keysURL] = connection
          }
        }
      -%%}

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

        // Returns the provider, or else why the namespace cannot use it. That does not reveal others' providers.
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
