# JSON Web Tokens (JWT): the settings for bearer tokens, and their validation. jwt-check.yaml builds the step, with the
# keys from jwt-keys.yaml or jwt-providers.yaml.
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
      providers:
        pattern: '\w[-.\w]*(=\S+)?'
        separator: '[,\s]+'
        expected: a list of providers, each as NAME or NAME=AUDIENCE
        members:
          name: {pattern: '\w[-.\w]*', expected: the name of an identity provider}
          audience: {pattern: '.*', expected: one line of text}
      claim-values:
        pattern: '[^=]*[^=\s]=\S.*'
        separator: '\n'
        expected: CLAIM=VALUE on each line
        members:
          claim: {pattern: '[^=\n]+', expected: the name of a claim without an equals sign}
          value: {pattern: '.+', expected: one line of text}
    routeFeatures:
      jwt:
        title: JSON Web Tokens
        doc: Verifies bearer tokens.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        authenticates: true
        identifiesConsumer: true
        enforcedBy: [route-guard-auth-300-jwt]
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
        alternative: jwt-providers
        field: authentication.jwt.jwksURL
        doc: URL of the issuer's key set, instead of a Secret. It must be one of `extraContext.jwt.allowedJWKSURLs`.
      jwt-providers:
        feature: jwt
        type: providers
        security: true
        defaults: {jwt-algorithm: RS256}
        guard: true
        field: authentication.jwt.providers
        doc: The operator's identity providers whose tokens pass, instead of a Secret or URL. Each needs an audience,
          its own or the route's.
      jwt-algorithm:
        feature: jwt
        values: [RS256, RS384, RS512, PS256, PS384, PS512, ES256, ES384, ES512]
        security: true
        needs: jwt-secret
        field: authentication.jwt.algorithm
        doc: Accepts only tokens that are signed with this algorithm.
      jwt-issuer:
        feature: jwt
        type: text
        security: true
        needs: jwt-secret
        field: authentication.jwt.issuer
        doc: Accepts only tokens whose `iss` claim has this value.
      jwt-audience:
        feature: jwt
        type: text
        security: true
        needs: jwt-secret
        field: authentication.jwt.audience
        doc: Accepts only tokens with this value in `aud`. Of several, separated by commas, one is enough.
          `CN=billing,O=corp` counts as one.
      jwt-leeway:
        feature: jwt
        type: leeway
        security: true
        needs: jwt-secret
        restricts: false
        field: authentication.jwt.leeway
        doc: Accepts tokens this long before `nbf` and after `exp`, in case the issuer's clock differs.
        defaultDoc: "60s for `nbf`, and none for `exp`"
      jwt-required-scopes:
        feature: jwt
        type: scopes
        security: true
        needs: jwt-secret
        field: authentication.jwt.requiredScopes
        doc: Requires all of these scopes in `scope` or `scp`. Other tokens get 403.
      jwt-required-claims:
        feature: jwt
        type: claim-names
        security: true
        needs: jwt-secret
        field: authentication.jwt.requiredClaims
        doc: Accepts only tokens that have all of these claims.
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
        restricts: false
        field: authentication.jwt.listFormat
        doc: How pods get a forwarded claim that is a list. The OIDC login uses `commas`.
        defaultDoc: "`json`"
      jwt-allow-all-tokens:
        feature: jwt
        type: bool
        needs: jwt-secret
        field: authentication.jwt.allowAllTokens
        doc: Confirms that every valid token may pass, although the OIDC login admits only some users.
      jwt-allowed-groups:
        feature: jwt
        type: groups
        security: true
        needs: jwt-secret
        field: authentication.jwt.allowedGroups
        doc: Admits only tokens with one of these groups. Others get 403.
      jwt-groups-claim:
        feature: jwt
        type: claim
        security: true
        needs: jwt-allowed-groups
        field: authentication.jwt.groupsClaim
        doc: The claim that holds the token's group or list of groups.
        defaultDoc: "`groups`"
      jwt-claim-values:
        feature: jwt
        type: claim-values
        security: true
        needs: jwt-secret
        field: authentication.jwt.claimValues
        doc: Tokens get 403 unless each of these claims has one of the values given for it.
      jwt-allowed-emails:
        feature: jwt
        type: emails
        security: true
        needs: jwt-secret
        field: authentication.jwt.allowedEmails
        doc: Tokens get 403 unless their verified address is one of these, or is in an allowed domain.
      jwt-allowed-domains:
        feature: jwt
        type: domains
        security: true
        needs: jwt-secret
        field: authentication.jwt.allowedDomains
        doc: Admits tokens with a verified email address in these domains. Subdomains are not included.
      jwt-token-header:
        feature: jwt
        type: header
        security: true
        needs: jwt-secret
        restricts: false
        field: authentication.jwt.tokenHeader
        doc: Header with the token, instead of `Authorization`. The prefix `Bearer` is optional there.
      jwt-token-cookie:
        feature: jwt
        type: token
        security: true
        needs: jwt-secret
        restricts: false
        field: authentication.jwt.tokenCookie
        doc: Cookie that may carry the token instead of the header.

_policySchema:
  authentication.jwt: {description: Bearer tokens. Set providers or secretRef or jwksURL.}
  authentication.jwt.providers:
    items: {type: object, required: [name], properties: {name: {type: string}, audience: {type: string}}}
  authentication.jwt.claimValues:
    items: {type: object, required: [claim, value], properties: {claim: {type: string}, value: {type: string}}}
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
  # Rejects a configuration whose extraContext.jwt is malformed.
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

  # Rejects a policy whose JWT fields do not fit together.
  # Inherits: report, spec
  route-policy-check-300-jwt:
    template: |
      {%- import "util-jwt-keys" for IsAllowedURL, URLNotAllowed -%}
      {%%-
        jwt := spec.authentication.jwt
        if isNil(jwt) {
          return
        }
        keySources := []any{jwt.providers, jwt.secretRef, jwt.jwksURL} | reject(source => isNil(source))
        switch {
        case len(keySources) != 1:
          report("spec.authentication.jwt needs exactly one of providers, secretRef or jwksURL")
        case jwt.jwksURL and not IsAllowedURL(jwt.jwksURL):
          report("spec.authentication.jwt.jwksURL: " + URLNotAllowed)
        case jwt.groupsClaim and not jwt.allowedGroups:
          report("spec.authentication.jwt.groupsClaim has no effect. Add allowedGroups")
        }
      -%%}
