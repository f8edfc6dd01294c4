# Finds the keys of a route's JWT check: in a Secret, at a URL, or at named providers.
templateSnippets:
  route-data-300-jwt-keys:
    incremental: {mode: function}
    template: |
      {%- import "util-read-secret" for ReadSecret -%}
      {%%-
        data, algorithm := ReadSecret(props.secret), tostring(props.algorithm)
        shared.Return(append(jwt_keys(data["pubkey.pem"], algorithm), jwt_keys(data["jwks.json"], algorithm)...))
      -%%}

  util-jwt-keys:
    template: |
      {%- import "util-annotation-references" for SecretData -%}
      {%%
        const URLNotAllowed = "the URL is not one of extraContext.jwt.allowedJWKSURLs. Ask the operator to add it"

        var IsAllowedURL = func(url any) bool {
          return toStringSlice(extraContext.jwt.allowedJWKSURLs) contains tostring(url)
        }

        var SecretKeys = func(a map[string]any) []map[string]string {
          reference := map[string]any{"secret": a.settings["jwt-secret"], "algorithm": a.settings["jwt-algorithm"]}
          return toSlice(shared.Call("route-data-300-jwt-keys", reference)) | map(key => to_str_map(key))
        }

        // A route's step has room for 32 keys, and route-tokens.lua tries at most 8 for one token.
        var LimitKeys = func(a map[string]any, source string, found []map[string]string) []map[string]string {
          kept, unnamed := []map[string]string{}, 0
          for key in found {
            if key["id"] == "" {
              unnamed++
            }
            if len(kept) < 32 and (key["id"] != "" or unnamed <= 8) {
              kept = append(kept, key)
            }
          }
          if surplus := len(found) - len(kept); surplus > 0 {
            problem := sprintf("%d of the keys of %s are ignored, so their tokens get 401.", surplus, source)
            recordEvent(a.object, "TooManyJWTKeys", problem + " Keep at most 32, and 8 without a kid.")
          }
          return kept
        }

        // A URL has one download, so a provider's way to reach it also serves a route that names the URL itself.
        var downloadOptions = func(url string) map[string]any {
          jwt := extraContext.jwt
          options := map[string]any{"interval": jwt.refreshInterval, "timeout": "10s", "redirects": jwt.allowedJWKSURLs}
          for _, provider := range extraContext.identityProviders {
            if provider.jwksURL != url {
              continue
            }
            options["ca"], options["proxy"] = tostring(provider.ca), tostring(provider.proxy)
            if provider.tokenSecret {
              options["token"] = SecretData(map[string]any{"settings": provider}, "tokenSecret")["token"]
              delete(options, "redirects")
            }
          }
          return options
        }

        // Without keys, only this check fails. The object is valid, and `satisfy: any` may offer another way in.
        var FetchedKeys = func(a map[string]any, url string, algorithm string, isAPIServer bool) []map[string]string {
          source := split(url, "?")[0]
          document := http.KeySet(url, merge(downloadOptions(url), map[string]any{"apiServer": isAPIServer}))
          found := jwt_keys(document, algorithm)
          problem := " has no usable key for " + algorithm + ". Check the algorithm."
          if document == "" {
            problem = " has not sent its keys yet. If this lasts, see the Events of the HAProxyTemplateConfig."
          }
          if not found and renderMode != "admission" {
            recordEvent(a.object, "JWTKeysUnavailable", source + problem + " Requests that need a token get 503.")
          }
          return found
        }

        // The settings that supply the keys. A route's own overrides a default, and several contradict each other.
        var KeySettings = func(a map[string]any) []string {
          byDistance := map[int][]string{}
          for name in []string{"jwt-secret", "jwt-jwks-url", "jwt-providers"} | filter(each => a.settings[each]) {
            distance := 1
            if layer := a.sources[name].layer; not layer {
              distance = 0
            } else if layer == "extraContext.routeDefaults" {
              distance = 2
            }
            byDistance[distance] = append(byDistance[distance], name)
          }
          for distance in seq(3) {
            if byDistance[distance] {
              return byDistance[distance]
            }
          }
          return nil
        }
      %%}

  util-jwt-providers:
    template: |
      {%- import "util-identity-providers" for ReadProvider -%}
      {%- import "util-jwt-keys" for FetchedKeys, LimitKeys -%}
      {%- import "util-route-token-keys" for TokenProvider -%}
      {%%
        const maxProviders = 8

        // The audiences of each provider, by its name. One without its own has the route's.
        var audiencesOf = func(s any) map[string][]string {
          audiences := map[string][]string{}
          for item in toStringSlice(s["jwt-providers"]) {
            parts := regexp(`^([^=]+)=?(.*)`).FindSubmatch(item)
            name, audience := parts[1], parts[2]
            if audience == "" {
              audience = tostring(s["jwt-audience"])
            }
            audiences[name] = append(audiences[name], audience)
          }
          return audiences
        }

        // Why the namespace cannot use the providers of these settings, or "".
        var ProviderProblem = func(s any, namespace string) string {
          named := audiencesOf(s)
          if len(named) > maxProviders {
            return sprintf("it names %d providers. Keep at most %d", len(named), maxProviders)
          }
          for name, audiences := range named {
            provider, problem := ReadProvider(name, namespace)
            switch {
            case problem != "":
              return problem
            case provider.JWKSURL == "" and not provider.IsAPIServer:
              return "the provider " + name + " has no jwksURL. Ask the operator to add it"
            case s["jwt-issuer"] and provider.Issuers not contains tostring(s["jwt-issuer"]):
              advice := "Remove the route's issuer, because the provider's own is always verified"
              return "no token of the provider " + name + " has the issuer " + toJSON(s["jwt-issuer"]) + ". " + advice
            case audiences contains "":
              advice := "Set an audience, in an annotation as " + name + "=AUDIENCE"
              return "the provider " + name + " also issues tokens for other applications. " + advice
            }
          }
          return ""
        }

        // Call ProviderProblem first.
        var TokenProviders = func(a map[string]any, namespace string) []TokenProvider {
          providers := []TokenProvider{}
          for name, audiences := range audiencesOf(a.settings) {
            provider, _ := ReadProvider(name, namespace)
            url, algorithm := provider.JWKSURL, provider.Algorithm
            if provider.IsAPIServer {
              url = "https://kubernetes.default.svc/openid/v1/jwks"
            }
            if algorithm == "" {
              algorithm = tostring(a.settings["jwt-algorithm"])
            }
            providers = append(providers, TokenProvider{
              Algorithm: algorithm,
              Keys: LimitKeys(a, "the provider " + name, FetchedKeys(a, url, algorithm, provider.IsAPIServer)),
              Source: split(url, "?")[0],
              Issuers: provider.Issuers,
              // With commas alone, two values of the form NAME=VALUE would become one distinguished name.
              Audience: join(audiences, ",\n"),
              AudienceClaim: provider.AudienceClaim,
              TrustsEmails: provider.TrustsEmails,
            })
          }
          return providers
        }
      %%}

  # Inherits: object, policy
  route-policy-read-240-jwt-providers:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-jwt-providers" for ProviderProblem -%}
      {%%-
        if problem := ProviderProblem(policy.guards, object.metadata.namespace); problem != "" {
          policy["unresolved"] = Problem("InvalidCredentialRef", "spec.authentication.jwt.providers: " + problem)
        }
      -%%}
