templateSnippets:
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

  # A problem names the Secret's entry, never its value.
  util-oidc-client:
    template: |
      {%- import "util-identity-providers" for ReadProvider -%}
      {%- import "util-route-filters" for IsModifiableHeader -%}
      {%- import "util-route-sign-in" for OIDCClient -%}
      {%%
        const SignInDisabled = "OIDC login is not enabled. The operator must set the Helm value signIn.enabled"

        // The issuer as the operator has allowed it, or "". A discovery URL does not tell whether it ends with a slash.
        var allowedIssuer = func(data map[string]string) string {
          named := data["issuer"]
          if named == "" {
            named = trimSuffix(data["discovery-url"], "/.well-known/openid-configuration")
          }
          for issuer in toStringSlice(extraContext.ssoAuth.allowedIssuers) {
            if trimSuffix(issuer, "/") == trimSuffix(named, "/") {
              return issuer
            }
          }
          return ""
        }

        const standard = `^x-auth-request-(user|email|groups|preferred-username|access-token)$`
        const reserved = `^(host|cookie|connection|upgrade|te|expect|(proxy-)?authorization|x-(forwarded|haptic)-.*)$`

        var isFreeHeader = func(header string) bool {
          isTaken := regex_search(replace(toLower(header), "_", "-"), standard + "|" + reserved)
          return not isTaken and regex_search(header, `^\w[-.\w]*$`) and IsModifiableHeader(header)
        }

        var hasUsableTokenHeaders = func(client OIDCClient) bool {
          taken := client.Claims | map(each => toLower(tostring(each.header)))
          for _, header := range []string{client.TokenHeader, client.IDTokenHeader} {
            if header != "" and (taken contains header or header != "authorization" and not isFreeHeader(header)) {
              return false
            }
            taken = append(taken, header)
          }
          return true
        }

        // Gives the client a named provider. Returns what is wrong with the Secret, or "".
        var addProvider = func(client *OIDCClient, data map[string]string, user string) string {
          provider, problem := ReadProvider(data["provider"], user)
          client.Issuer = provider.Issuer
          client.Provider = map[string]any{
            "tenants": provider.Tenants, "discoveryURL": provider.DiscoveryURL, "ca": provider.CA,
            "proxy": provider.Proxy, "trustEmails": provider.TrustsEmails,
            "parameters": to_str_map(provider.SignIn["parameters"]),
            "signOutURL": tostring(provider.SignIn["signOutURL"]),
          }
          if revokes, isSet := provider.SignIn["revokeTokens"].(bool); isSet {
            client.Provider["revokeTokens"] = revokes
          }
          switch {
          case problem != "":
            return "cannot be used: " + problem
          case data["issuer"] + data["discovery-url"] != "":
            return "has issuer or discovery-url beside provider, which sets both. Remove them"
          case provider.IsAPIServer or not regex_search(provider.Issuer, `^https?://`):
            return "names a provider that cannot log users in. Name an OpenID Connect provider"
          case len(toJSON(client.Provider)) > 6000:
            return "names a provider with more than 6000 bytes of settings. The operator must shorten its ca"
          }
          return ""
        }

        // Reads a list of CLAIM or CLAIM:HEADER. The flag tells whether all headers can be used.
        var readClaims = func(text string) ([]any, bool) {
          claims := []any{}
          for each in regexp(`[^,\s]+`).FindAll(text, -1) {
            claim, header := each, "X-Auth-Request-" + regexp(`[^a-zA-Z\d]`).ReplaceAll(each, "-")
            if parts := regexp(`^(.+):(\w[-.\w]*)$`).FindSubmatch(each); parts {
              claim, header = parts[1], parts[2]
            } else if regex_search(toLower(header), standard) {
              continue
            }
            if not isFreeHeader(header) {
              return nil, false
            }
            claims = append(claims, map[string]any{"claim": claim, "header": header})
          }
          return claims, true
        }

        // Returns the client, or else what is wrong with the Secret. The name ends with NAMESPACE/NAME. `user` is
        // the namespace of the policy or annotated route, which a named provider must list.
        var ReadOIDCClient = func(name string, user string, secret map[string]string) (OIDCClient, string) {
          data := map[string]string{
            "scopes": "openid email profile", "groups-claim": "groups", "callback-path": "/oauth2/callback",
            "session-lifetime": "24h", "pass-token": "false", "keep-comma-items": "false",
          }
          for key, value := range secret {
            if strip(value) != "" {
              data[key] = strip(value)
            }
          }
          claims, hasUsableClaims := readClaims(data["extract-claims"])
          client := OIDCClient{
            Name: name,
            Namespace: trimSuffix(regexp(`\S*/`).Find(name), "/"),
            Issuer: allowedIssuer(data),
            ID: data["client-id"],
            Secret: data["client-secret"],
            Scopes: join(unique(regexp(`[^,\s]+`).FindAll("openid " + data["scopes"], -1)), " "),
            GroupsClaim: data["groups-claim"],
            CallbackPath: data["callback-path"],
            CookieSecrets: []string{data["cookie-secret"], data["previous-cookie-secret"]} | filter(each => each != ""),
            Claims: claims,
            PassToken: data["pass-token"] == "true",
            TokenHeader: toLower(data["token-header"]),
            IDTokenHeader: toLower(data["id-token-header"]),
            AuthMethod: data["client-auth-method"],
            CookieDomain: trimPrefix(toLower(data["cookie-domain"]), "."),
          }
          if client.TokenHeader == "x-auth-request-access-token" {
            client.TokenHeader = ""
          }
          if data["provider"] != "" {
            if problem := addProvider(&client, data, user); problem != "" {
              return client, problem
            }
          }
          if lifetime, err := parseDuration(data["session-lifetime"]); err == nil {
            client.LifetimeSeconds = int(lifetime.Seconds())
          }
          sent := []any{client.ID, client.Secret, client.Scopes, client.GroupsClaim, client.CallbackPath, client.Claims}
          sent = append(sent, client.TokenHeader + client.IDTokenHeader)
          hasProvider := data["provider"] + data["issuer"] + data["discovery-url"] != ""
          problem, cookieDomains := "", toStringSlice(extraContext.ssoAuth.cookieDomains)
          if data["keep-comma-items"] == "true" {
            client.Provider = merge(client.Provider, map[string]any{"keepsCommaItems": true})
          }
          switch {
          case not hasProvider or client.ID == "" or client.Secret == "":
            problem = "lacks issuer, client-id or client-secret. Add all three, or provider in place of issuer"
          case client.Issuer == "":
            problem = "names an issuer that is not allowed. The operator must add it to signIn.allowedIssuers"
          case data["cookie-secret"] == "" or len(client.CookieSecrets | filter(each => len(each) < 32)) > 0:
            problem = "needs a cookie-secret of at least 32 characters. Make one with: openssl rand -hex 32"
          case not regex_search(client.CallbackPath, `^(/[-~\w][-.~\w]*)+$`):
            problem = "has an invalid callback-path. Use a plain path such as /oauth2/callback"
          case not hasUsableClaims:
            problem = "has a reserved header in extract-claims. Give each claim a header of its own"
          case data["keep-comma-items"] != "true" and data["keep-comma-items"] != "false":
            problem = "has an invalid keep-comma-items. Use true or false"
          case not client.PassToken and data["pass-token"] != "false":
            problem = "has an invalid pass-token. Use true or false"
          case not hasUsableTokenHeaders(client):
            problem = "has an unusable token-header or id-token-header. Use Authorization or a header of its own"
          case client.TokenHeader != "" and not client.PassToken:
            problem = "has a token-header, but passes no token. Set pass-token to true"
          case not regex_search(client.AuthMethod, `^(client_secret_(basic|post))?$`):
            problem = "has an invalid client-auth-method. Use client_secret_basic or client_secret_post"
          case client.CookieDomain != "" and cookieDomains not contains client.CookieDomain:
            problem = "names a cookie-domain that is not allowed. The operator must add it to signIn.cookieDomains"
          case client.LifetimeSeconds < 60:
            problem = "has an invalid session-lifetime. Use at least a minute, such as 8h"
          case len(toJSON(sent)) > 4096:
            problem = "has more than 4096 bytes of settings. Shorten them"
          }
          return client, problem
        }

        // A Gateway's client also guards the routes of other namespaces, whose sessions stay on their own hosts.
        var ClientFor = func(client OIDCClient, namespace string) OIDCClient {
          if client.CookieDomain != "" and client.Namespace != namespace {
            client.Name, client.CookieDomain = client.Name + " for other namespaces", ""
          }
          return client
        }
      %%}
