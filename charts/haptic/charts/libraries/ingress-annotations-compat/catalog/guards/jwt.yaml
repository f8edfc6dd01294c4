templatingSettings:
  extraContext:
    jwt:
      # The exact URLs that jwt-jwks-url may name, and that a redirect from one may lead to.
      allowedJWKSURLs: []
      # How often the controller asks each URL for its keys.
      refreshInterval: 5m
    annotationTypes:
      scopes: {pattern: '[!#-\[\]-~]+', separator: '[,\s]+', expected: a list of scopes}
      leeway: {pattern: '\d{1,3}s?|\d{1,2}m', expected: "a time from 0s to 999s, or up to 99m"}
    routeFeatures:
      jwt:
        title: JSON Web Tokens
        doc: Verifies bearer tokens.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        authenticates: true
        identifiesConsumer: true
    annotationSettings:
      jwt-secret:
        feature: jwt
        type: reference
        security: true
        defaults: {jwt-algorithm: RS256}
        guard: true
        alternative: jwt-jwks-url
        field: authentication.jwt.secretRef.name
        doc: Secret with the keys that verify bearer tokens. `pubkey.pem` has public keys or certificates, and
          `jwks.json` a key set. `exp` and `nbf` are checked if present.
      jwt-jwks-url:
        feature: jwt
        type: text
        security: true
        defaults: {jwt-algorithm: RS256}
        guard: true
        field: authentication.jwt.jwksURL
        doc: URL of the issuer's key set, instead of a Secret. It must be one of `extraContext.jwt.allowedJWKSURLs`.
      jwt-algorithm:
        feature: jwt
        values: [RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512]
        security: true
        needs: jwt-secret
        field: authentication.jwt.algorithm
        doc: The only accepted algorithm.
      jwt-issuer:
        feature: jwt
        type: text
        security: true
        needs: jwt-secret
        field: authentication.jwt.issuer
        doc: Required `iss`.
      jwt-audience:
        feature: jwt
        type: text
        security: true
        needs: jwt-secret
        field: authentication.jwt.audience
        doc: Required in `aud`.
      jwt-leeway:
        feature: jwt
        type: leeway
        security: true
        needs: jwt-secret
        field: authentication.jwt.leeway
        doc: Tolerance for the issuer's clock in `exp` and `nbf`. Without it, `nbf` has 60s and `exp` none.
      jwt-required-scopes:
        feature: jwt
        type: scopes
        security: true
        needs: jwt-secret
        field: authentication.jwt.requiredScopes
        doc: Tokens get 403 unless `scope` or `scp` has all of them.
      jwt-required-claims:
        feature: jwt
        type: claim-names
        security: true
        needs: jwt-secret
        field: authentication.jwt.requiredClaims
        doc: Claims that must be present.
      jwt-forward-claims:
        feature: jwt
        type: claims
        security: true
        needs: jwt-secret
        field: authentication.jwt.forwardClaims
        doc: "Sends claims to pods as headers. In an annotation, the header follows the last colon, as in
          `cognito:username:X-User`."
      jwt-list-format:
        feature: jwt
        values: [json, commas]
        security: true
        needs: jwt-forward-claims
        field: authentication.jwt.listFormat
        doc: How pods get a forwarded claim that is a list. The default is `json`, and sign-in uses `commas`.
      jwt-allow-all-tokens:
        feature: jwt
        type: bool
        needs: jwt-secret
        field: authentication.jwt.allowAllTokens
        doc: Confirms that every valid token may pass, although sign-in admits only some users.
      jwt-allowed-groups:
        feature: jwt
        type: groups
        security: true
        needs: jwt-secret
        field: authentication.jwt.allowedGroups
        doc: Tokens with none of them get 403.
      jwt-groups-claim:
        feature: jwt
        type: claim
        security: true
        needs: jwt-allowed-groups
        field: authentication.jwt.groupsClaim
        doc: Claim with a group or a list of them. The default is `groups`.

_policySchema:
  authentication.jwt: {description: Bearer tokens. Set either secretRef or jwksURL.}
  authentication.jwt.secretRef:
    description: An immutable Secret in the policy's namespace. It has the entry pubkey.pem or jwks.json.
    required: [name]
  authentication.jwt.algorithm: {description: The default is RS256.}
  authentication.jwt.requiredClaims:
    description: Claims that must be present. An item with spaces or commas needs the claim of that name, or else a
      claim for each of its words.
  authentication.jwt.forwardClaims:
    description: Sends claims to pods as headers.
    items: {type: object, required: [claim, header], properties: {claim: {type: string}, header: {type: string}}}
  authentication.jwt.allowedGroups: {items: {type: string, maxLength: 256, pattern: '^\S(.*\S)?$'}}
  authentication.jwt.groupsClaim: {description: Has a group or a list of them. The default is groups.}
  authentication.jwt.resourceMetadata:
    type: object
    description: Publishes OAuth resource metadata (RFC 9728) and names it in the challenge.
    required: [configMapRef]
    properties:
      configMapRef:
        type: object
        description: An immutable ConfigMap in the policy's namespace. It has a JSON object of up to 8 KiB.
        required: [name]
        properties:
          name: {type: string, minLength: 1, maxLength: 253}
          key: {type: string, description: The default is metadata.json., minLength: 1, maxLength: 253}
      path: {type: string, description: The default is /.well-known/oauth-protected-resource., maxLength: 256}

templateSnippets:
  features-030-check-jwt:
    template: |
      {%%-
        if not regex_search(tostring(extraContext.jwt.refreshInterval), `^([1-9]\d{0,5}[hms])(\d{1,2}[ms]){0,2}$`) {
          fail("extraContext.jwt.refreshInterval is invalid. Use a duration such as 5m.")
        }
        const plainURL = `^https?://([-.\w]+|\[[\da-fA-F:]+\])(:[1-9]\d{0,4})?(/[!-~]*)?$`
        for i, url := range toStringSlice(extraContext.jwt.allowedJWKSURLs) {
          if not regex_search(url, plainURL) or url contains "*" {
            fail(sprintf("extraContext.jwt.allowedJWKSURLs[%d] is invalid. Use a whole URL without wildcards.", i))
          }
        }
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
          data, algorithm := SecretData(a, "jwt-secret"), tostring(a.settings["jwt-algorithm"])
          return append(jwt_keys(data["pubkey.pem"], algorithm), jwt_keys(data["jwks.json"], algorithm)...)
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

        // Without keys, only this check fails. The object is valid, and `satisfy: any` may offer another way in.
        var FetchedKeys = func(a map[string]any, source string) []map[string]string {
          jwt, algorithm := extraContext.jwt, tostring(a.settings["jwt-algorithm"])
          options := map[string]any{"interval": jwt.refreshInterval, "timeout": "10s", "redirects": jwt.allowedJWKSURLs}
          document := http.KeySet(tostring(a.settings["jwt-jwks-url"]), options)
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

        // The setting that supplies the keys, or "" if two contradict each other. A route's own overrides a default.
        var KeySetting = func(a map[string]any) string {
          byDistance := map[int][]string{}
          for name in []string{"jwt-secret", "jwt-jwks-url"} | filter(each => a.settings[each]) {
            distance := 1
            if layer := a.sources[name].layer; not layer {
              distance = 0
            } else if layer == "extraContext.routeDefaults" {
              distance = 2
            }
            byDistance[distance] = append(byDistance[distance], name)
          }
          for distance in seq(3) {
            if names := byDistance[distance]; len(names) == 1 {
              return names[0]
            } else if names {
              break
            }
          }
          return ""
        }
      %%}

  route-guard-auth-300-jwt:
    template: |
      {%%-
        if s["jwt-secret"] or s["jwt-jwks-url"] {
          show render "route-jwt-check" inherit_context
        }
      -%%}

  route-jwt-check:
    template: |
      {%- import "util-annotation-references" for UnusableSecret -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-jwt-keys" for FetchedKeys, IsAllowedURL, KeySetting, LimitKeys, SecretKeys, URLNotAllowed -%}
      {%- import "util-route-token-keys" for JWT, JWTStep -%}
      {%%-
        a, source := guard.Context, ""
        var found []map[string]string
        switch setting := KeySetting(a); {
        case setting == "":
          problem := "it contradicts " + a.sources["jwt-secret"].key + ". Remove one of the two"
          Report(a, a.sources["jwt-jwks-url"], "InvalidAnnotationValue", problem, false)
          return
        case setting == "jwt-secret":
          source, found = "Secret " + s[setting], SecretKeys(a)
          if not found {
            UnusableSecret(a, setting, "pubkey.pem or jwks.json for " + s["jwt-algorithm"])
            return
          }
        case IsAllowedURL(s[setting]):
          // The query could hold a credential.
          source = split(s[setting], "?")[0]
          found = FetchedKeys(a, source)
        default:
          Report(a, a.sources[setting], "AnnotationNotAllowed", URLNotAllowed, false)
          return
        }
        early, late := 60, 0
        if leeway := tostring(s["jwt-leeway"]); leeway != "" {
          late = toint(regexp(`\d+`).Find(leeway))
          if hasSuffix(leeway, "m") {
            late *= 60
          }
          early = late
        }
        show JWTStep(JWT{
          Algorithm: s["jwt-algorithm"],
          Keys: LimitKeys(a, source, found),
          Source: source,
          Issuer: s["jwt-issuer"],
          Audience: s["jwt-audience"],
          Early: early,
          Late: late,
          RequiredClaims: toStringSlice(s["jwt-required-claims"]),
          Scopes: toStringSlice(s["jwt-required-scopes"]),
          ForwardedClaims: toStringSlice(s["jwt-forward-claims"]),
          Groups: toStringSlice(s["jwt-allowed-groups"]),
          GroupsClaim: s["jwt-groups-claim"] | fallback("groups"),
          MetadataPath: guard.MetadataPath,
          JoinsLists: s["jwt-list-format"] == "commas",
        })
      -%%}

  route-policy-check-300-jwt:
    template: |
      {%- import "util-jwt-keys" for IsAllowedURL, URLNotAllowed -%}
      {%%-
        switch jwt := spec.authentication.jwt; {
        case isNil(jwt):
        case isNil(jwt.secretRef) == isNil(jwt.jwksURL):
          report("spec.authentication.jwt needs either secretRef or jwksURL")
        case jwt.jwksURL and not IsAllowedURL(jwt.jwksURL):
          report("spec.authentication.jwt.jwksURL: " + URLNotAllowed)
        case jwt.groupsClaim and not jwt.allowedGroups:
          report("spec.authentication.jwt.groupsClaim has no effect. Add allowedGroups")
        }
      -%%}
