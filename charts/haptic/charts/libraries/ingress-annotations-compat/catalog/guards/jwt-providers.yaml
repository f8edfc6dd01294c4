# The setting jwt-providers: accepts the tokens of identity providers that the operator has declared.
templateSnippets:
  util-jwt-providers:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-identity-providers" for ReadProvider -%}
      {%- import "util-jwt-keys" for FetchedKeys, LimitKeys -%}
      {%- import "util-route-token-keys" for TokenProvider -%}
      {%%
        const maxProviders = 8

        // The audiences of each provider, by its name. One without its own has the route's.
        var audiencesOf = func(s map[string]any) map[string][]string {
          audiences := map[string][]string{}
          // An entry is NAME or NAME=AUDIENCE.
          for entry in toStringSlice(s["jwt-providers"]) {
            parts := regexp(`^([^=]+)=?(.*)`).FindSubmatch(entry)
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

        // The providers with their current keys. Call ProviderProblem first.
        var TokenProviders = func(annotations Annotations, namespace string) []TokenProvider {
          providers := []TokenProvider{}
          for name, audiences := range audiencesOf(annotations.settings) {
            provider, _ := ReadProvider(name, namespace)
            url, algorithm := provider.JWKSURL, provider.Algorithm
            if provider.IsAPIServer {
              url = "https://kubernetes.default.svc/openid/v1/jwks"
            }
            if algorithm == "" {
              algorithm = tostring(annotations.settings["jwt-algorithm"])
            }
            found := FetchedKeys(annotations, url, algorithm, provider.IsAPIServer)
            providers = append(providers, TokenProvider{
              Algorithm: algorithm,
              Keys: LimitKeys(annotations, "the provider " + name, found),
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

  # Marks a policy as unresolved if its namespace cannot use its providers.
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
