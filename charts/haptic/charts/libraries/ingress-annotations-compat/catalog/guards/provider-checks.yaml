# Rejects a configuration whose extraContext.identityProviders are malformed.
templateSnippets:
  # Checks the fields of each provider, and how they combine.
  features-030-check-identity-providers:
    template: |
      {%%-
        // The pattern matches the value's JSON, so it checks the type and the content at once.
        type FieldRule struct { Pattern, Expected string }

        const origin = `https?://([-.\w]+|\[[\da-fA-F:]+\])(:[1-9]\d{0,4})?`
        url := FieldRule{`"` + origin + `(/[!-~]*)?"`, "an HTTP or HTTPS URL"}
        boolean := FieldRule{`true|false`, "true or false"}
        rules := map[string]FieldRule{
          "issuer": {`"[!-~]+"`, "the exact value of the claim iss"},
          "tenants": {`\[("[-.\w]+",?)+\]`, "a list of tenant IDs"},
          "namespaces": {`\[("([-a-z\d]+|\*)",?)*\]`, `a list of namespaces, or ["*"] for all`},
          "discoveryURL": url,
          "jwksURL": url,
          "apiServer": boolean,
          "ca": {`".*-----BEGIN CERTIFICATE-----.+"`, "PEM certificates"},
          "proxy": {`"` + origin + `/?"`, "a URL such as http://proxy:3128, without a password"},
          "tokenSecret": {`"[-a-z\d]+/[-.a-z\d]+"`, "NAMESPACE/NAME"},
          "algorithm": {`"[RPE]S(256|384|512)"`, "an algorithm such as RS256, PS256 or ES256"},
          "audienceClaim": {`"(aud|azp|client_id|appid|cid)"`, "aud, azp, client_id, appid or cid"},
          "trustEmails": boolean,
          "signIn": {`\{.*\}`, "a map"},
        }
        requiredFields := []string{"issuer", "namespaces"}

        providers, isMap := extraContext.identityProviders.(map[string]any)
        if not isMap and extraContext.identityProviders {
          fail("extraContext.identityProviders is invalid. Use a map from names to providers.")
        }
        connectionOfURL := map[string]string{}
        for name, value := range providers {
          path := "extraContext.identityProviders." + name
          provider, _ := value.(map[string]any)
          for field in append(requiredFields, keys(provider)...) {
            rule, isKnown := rules[field]
            if not isKnown {
              fail(path + "." + field + " is unknown. Use one of " + join(keys(rules), ", ") + ".")
            } else if not regex_search(toJSON(provider[field]), "^(?:" + rule.Pattern + ")$") {
              fail(path + "." + field + " is missing or invalid. Use " + rule.Expected + ".")
            }
          }

          hasPlaceholder := tostring(provider.issuer) contains "{tenantid}"
          hasTenants := not isNil(provider.tenants)
          switch {
          case not regex_search(name, `^\w[-.\w]*$`):
            fail(path + " has an invalid name. Use letters, digits, dots and hyphens.")
          case hasPlaceholder != hasTenants:
            fail(path + " needs both {tenantid} in its issuer and a list of tenants, or neither.")
          case provider.apiServer and (provider.jwksURL or provider.ca or provider.proxy):
            fail(path + ".apiServer uses the controller's own connection. Remove jwksURL, ca and proxy.")
          case provider.tokenSecret and not provider.jwksURL:
            fail(path + ".tokenSecret is sent only to jwksURL. Add that, or remove tokenSecret.")
          }

          // A URL is downloaded once, so there can be only one way to connect to it.
          if keysURL := tostring(provider.jwksURL); keysURL != "" {
            connection := toJSON([]any{provider.ca, provider.proxy, provider.tokenSecret})
            if connectionOfURL contains keysURL and connectionOfURL[keysURL] != connection {
              fail(path + " shares its jwksURL with another provider. Give both the same ca, proxy and tokenSecret.")
            }
            connectionOfURL[keysURL] = connection
          }
        }
      -%%}

  # Checks the field signIn, which has a provider's settings for the OIDC login.
  features-031-check-sign-in-providers:
    template: |
      {%%-
        const ownParameters = `^(client_(id|secret)|redirect_uri|response_(type|mode)|scope|state|nonce|` +
          `code_challenge.*|request(_uri)?)$`
        for name, provider := range extraContext.identityProviders {
          for field, value := range provider["signIn"] {
            path := "extraContext.identityProviders." + name + ".signIn." + field
            _, isMap := value.(map[string]any)
            switch {
            case field == "signOutURL":
              if not regex_search(tostring(value), `^https?://([!-z~]|\{(clientID|returnURL|idToken)\})+$`) {
                fail(path + " is invalid. Use a URL, which may contain {clientID}, {returnURL} and {idToken}.")
              }
            case field == "revokeTokens":
              if _, isBool := value.(bool); not isBool {
                fail(path + " is invalid. Use true or false.")
              }
            case field != "parameters":
              fail(path + " is unknown. Use parameters, revokeTokens or signOutURL.")
            case not isMap:
              fail(path + " is invalid. Use a map from names to values.")
            default:
              for parameter in keys(value) | filter(each => regex_search(each, ownParameters)) {
                fail(path + "." + parameter + " belongs to the login flow itself. Remove it.")
              }
            }
          }
        }
      -%%}
