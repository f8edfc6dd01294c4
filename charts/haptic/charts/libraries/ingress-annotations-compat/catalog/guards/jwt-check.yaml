# Builds the step that verifies a bearer token. jwt.yaml has the settings.
templateSnippets:
  # Any source of keys turns the check on.
  # Inherits: guard, s
  route-guard-auth-300-jwt:
    template: |
      {%%-
        if s["jwt-secret"] or s["jwt-jwks-url"] or s["jwt-providers"] {
          show render "route-jwt-check" inherit_context
        }
      -%%}

  # Prints the step, or nothing after reporting a problem, which closes the route. It names each setting itself, so
  # that a user's older copy is known to lack the newer ones.
  # Inherits: guard, s
  route-jwt-check:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-references" for UnusableSecret -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-jwt-keys" for FetchedKeys, IsAllowedURL, KeySettings, LimitKeys, SecretKeys, URLNotAllowed -%}
      {%- import "util-jwt-options" for ForwardableClaims, ReadLeeway -%}
      {%- import "util-jwt-providers" for ProviderProblem, TokenProviders -%}
      {%- import "util-route-token-keys" for JWT, JWTStep, TokenProvider -%}
      {%%-
        var annotations Annotations = guard.Context
        keySettings := KeySettings(annotations)
        keySetting := keySettings[0]
        origin := annotations.sources[keySetting]

        // Either the route has keys, or each provider has its own. `source` describes them in messages.
        var source string
        var publicKeys []map[string]string
        var providers []TokenProvider
        switch {
        case len(keySettings) > 1:
          problem := "it contradicts " + origin.key + ". Remove one of the two"
          Report(annotations, annotations.sources[keySettings[1]], "InvalidAnnotationValue", problem, false)
          return
        case keySetting == "jwt-providers":
          if problem := ProviderProblem(s, guard.Namespace); problem != "" {
            Report(annotations, origin, "InvalidAnnotationValue", problem, false)
            return
          }
          providers = TokenProviders(annotations, guard.Namespace)
          source = "providers " + join(s[keySetting], ", ")
        case keySetting == "jwt-secret":
          source, publicKeys = "Secret " + s[keySetting], SecretKeys(annotations)
          if not publicKeys {
            UnusableSecret(annotations, keySetting, "pubkey.pem or jwks.json for " + s["jwt-algorithm"])
            return
          }
        case IsAllowedURL(s[keySetting]):
          // The query could hold a credential.
          source = split(s[keySetting], "?")[0]
          publicKeys = FetchedKeys(annotations, s[keySetting], s["jwt-algorithm"], false)
        default:
          Report(annotations, origin, "AnnotationNotAllowed", URLNotAllowed, false)
          return
        }

        secondsEarly, secondsLate := ReadLeeway(tostring(s["jwt-leeway"]))
        forwardedClaims := ForwardableClaims(annotations, toStringSlice(s["jwt-forward-claims"]))
        domains := toStringSlice(s["jwt-allowed-domains"]) | map(domain => "@" + domain)
        show JWTStep(JWT{
          Algorithm: s["jwt-algorithm"],
          Keys: LimitKeys(annotations, source, publicKeys),
          Source: source,
          Providers: providers,
          Header: s["jwt-token-header"],
          Cookie: s["jwt-token-cookie"],
          Issuer: s["jwt-issuer"],
          Audience: s["jwt-audience"],
          Early: secondsEarly,
          Late: secondsLate,
          RequiredClaims: toStringSlice(s["jwt-required-claims"]),
          ClaimValues: toStringSlice(s["jwt-claim-values"]),
          Scopes: toStringSlice(s["jwt-required-scopes"]),
          Groups: toStringSlice(s["jwt-allowed-groups"]),
          GroupsClaim: s["jwt-groups-claim"] | fallback("groups"),
          Emails: append(domains, toStringSlice(s["jwt-allowed-emails"])...),
          ForwardedClaims: forwardedClaims,
          JoinsLists: s["jwt-list-format"] == "commas",
          MetadataPath: guard.MetadataPath,
        })
      -%%}

  util-jwt-options:
    template: |
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotations" for Report -%}
      {%%
        // Returns the seconds for which a token is accepted before `nbf`, and after `exp`.
        var ReadLeeway = func(text string) (int, int) {
          if text == "" {
            return 60, 0
          }
          seconds := toint(regexp(`\d+`).Find(text))
          if hasSuffix(text, "m") {
            seconds *= 60
          }
          return seconds, seconds
        }

        const framing = `(?i):(host|connection|content-length|transfer-encoding|keep-alive|upgrade|te|trailer|expect)$`

        // Reports and leaves out the CLAIM:HEADER pairs whose header HTTP itself needs.
        var ForwardableClaims = func(annotations Annotations, pairs []string) []string {
          for pair in pairs | filter(each => regex_search(each, framing)) {
            // The token is still checked, so the route stays open.
            origin := merge(annotations.sources["jwt-forward-claims"], Origin{security: false})
            problem := toJSON(pair) + " names a header that HTTP reserves. Give that claim another header"
            Report(annotations, origin, "InvalidAnnotationValue", problem, false)
          }
          return pairs | reject(each => regex_search(each, framing))
        }
      %%}
