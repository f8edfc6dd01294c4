# Reads and validates the Secret that describes an OIDC client. A problem names the Secret's entry, never its value.
templateSnippets:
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

        // The login sets the first group of headers itself. HTTP and the proxy need the second.
        const loginHeaders = `^x-auth-request-(user|email|groups|preferred-username|access-token)$`
        const reservedHeaders = `^(host|cookie|connection|upgrade|te|expect|(proxy-)?authorization|` +
          `x-(forwarded|haptic)-.*)$`

        // Whether a claim or token may be sent in this header.
        var isFreeHeader = func(header string) bool {
          isTaken := regex_search(replace(toLower(header), "_", "-"), loginHeaders + "|" + reservedHeaders)
          return not isTaken and regex_search(header, `^\w[-.\w]*$`) and IsModifiableHeader(header)
        }

        // Each token needs Authorization or a free header, which no claim or other token uses.
        var hasUsableTokenHeaders = func(client OIDCClient) bool {
          taken := client.Claims | map(each => toLower(tostring(each.header)))
          for _, header := range []string{client.TokenHeader, client.IDTokenHeader} {
            if header == "" {
              continue
            }
            isAllowed := header == "authorization" or isFreeHeader(header)
            if not isAllowed or taken contains header {
              return false
            }
            taken = append(taken, header)
          }
          return true
        }

        // Gives the client a named provider. Returns what is wrong with the Secret, or "".
        var addProvider = func(client *OIDCClient, data map[string]string, namespace string) string {
          provider, problem := ReadProvider(data["provider"], namespace)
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

        // Reads a list of CLAIM or CLAIM:HEADER. The second result tells whether all headers can be used.
        var readClaims = func(text string) ([]any, bool) {
          claims := []any{}
          for each in regexp(`[^,\s]+`).FindAll(text, -1) {
            claim, header := each, "X-Auth-Request-" + regexp(`[^a-zA-Z\d]`).ReplaceAll(each, "-")
            if parts := regexp(`^(.+):(\w[-.\w]*)$`).FindSubmatch(each); parts {
              claim, header = parts[1], parts[2]
            } else if regex_search(toLower(header), loginHeaders) {
              continue
            }
            if not isFreeHeader(header) {
              return nil, false
            }
            claims = append(claims, map[string]any{"claim": claim, "header": header})
          }
          return claims, true
        }

        // The Secret's entries without surrounding space, and defaults for those that are absent or empty.
        var withDefaults = func(secret map[string]string) map[string]string {
          data := map[string]string{
            "scopes": "openid email profile", "groups-claim": "groups", "callback-path": "/oauth2/callback",
            "session-lifetime": "24h", "pass-token": "false", "keep-comma-items": "false",
          }
          for key, value := range secret {
            if strip(value) != "" {
              data[key] = strip(value)
            }
          }
          return data
        }

        // Returns the first thing that is wrong with the Secret, or "".
        var findProblem = func(client OIDCClient, data map[string]string, hasUsableClaims bool) string {
          hasProvider := data["provider"] + data["issuer"] + data["discovery-url"] != ""
          hasShortSecret := len(client.CookieSecrets | filter(each => len(each) < 32)) > 0
          cookieDomains := toStringSlice(extraContext.ssoAuth.cookieDomains)
          sentToSidecar := []any{
            client.ID, client.Secret, client.Scopes, client.GroupsClaim, client.CallbackPath, client.Claims,
            client.TokenHeader + client.IDTokenHeader,
          }
          switch {
          case not hasProvider or client.ID == "" or client.Secret == "":
            return "lacks issuer, client-id or client-secret. Add all three, or provider in place of issuer"
          case client.Issuer == "":
            return "names an issuer that is not allowed. The operator must add it to signIn.allowedIssuers"
          case data["cookie-secret"] == "" or hasShortSecret:
            return "needs a cookie-secret of at least 32 characters. Make one with: openssl rand -hex 32"
          case not regex_search(client.CallbackPath, `^(/[-~\w][-.~\w]*)+$`):
            return "has an invalid callback-path. Use a plain path such as /oauth2/callback"
          case not hasUsableClaims:
            return "has a reserved header in extract-claims. Give each claim a header of its own"
          case data["keep-comma-items"] != "true" and data["keep-comma-items"] != "false":
            return "has an invalid keep-comma-items. Use true or false"
          case not client.PassToken and data["pass-token"] != "false":
            return "has an invalid pass-token. Use true or false"
          case not hasUsableTokenHeaders(client):
            return "has an unusable token-header or id-token-header. Use Authorization or a header of its own"
          case client.TokenHeader != "" and not client.PassToken:
            return "has a token-header, but passes no token. Set pass-token to true"
          case not regex_search(client.AuthMethod, `^(client_secret_(basic|post))?$`):
            return "has an invalid client-auth-method. Use client_secret_basic or client_secret_post"
          case client.CookieDomain != "" and cookieDomains not contains client.CookieDomain:
            return "names a cookie-domain that is not allowed. The operator must add it to signIn.cookieDomains"
          case client.LifetimeSeconds < 60:
            return "has an invalid session-lifetime. Use at least a minute, such as 8h"
          case len(toJSON(sentToSidecar)) > 4096:
            return "has more than 4096 bytes of settings. Shorten them"
          }
          return ""
        }

        // Returns the client, and what is wrong with the Secret or "". `name` ends with NAMESPACE/NAME. `namespace` is
        // that of the policy or annotated route, which a named provider must list.
        var ReadOIDCClient = func(name string, namespace string, secret map[string]string) (OIDCClient, string) {
          data := withDefaults(secret)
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
          // That is the default header.
          if client.TokenHeader == "x-auth-request-access-token" {
            client.TokenHeader = ""
          }
          if data["provider"] != "" {
            if problem := addProvider(&client, data, namespace); problem != "" {
              return client, problem
            }
          }
          if lifetime, err := parseDuration(data["session-lifetime"]); err == nil {
            client.LifetimeSeconds = int(lifetime.Seconds())
          }
          if data["keep-comma-items"] == "true" {
            client.Provider = merge(client.Provider, map[string]any{"keepsCommaItems": true})
          }
          return client, findProblem(client, data, hasUsableClaims)
        }

        // A Gateway's client also guards the routes of other namespaces, whose sessions stay on their own hosts.
        var ClientFor = func(client OIDCClient, namespace string) OIDCClient {
          if client.CookieDomain != "" and client.Namespace != namespace {
            client.Name, client.CookieDomain = client.Name + " for other namespaces", ""
          }
          return client
        }
      %%}
