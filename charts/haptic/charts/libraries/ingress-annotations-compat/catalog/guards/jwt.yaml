templatingSettings:
  extraContext:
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
        field: authentication.jwt.secretRef.name
        doc: Secret whose `pubkey.pem` has up to eight keys that verify bearer tokens. `exp` and `nbf` are checked if
          present.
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
  authentication.jwt: {description: Bearer tokens., required: [secretRef]}
  authentication.jwt.secretRef:
    description: An immutable Secret in the policy's namespace. Its entry pubkey.pem has up to eight public keys.
    required: [name]
  authentication.jwt.algorithm: {description: The default is RS256.}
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
  route-guard-auth-300-jwt:
    template: |
      {%- import "util-annotation-references" for SecretData, UnusableSecret -%}
      {%- import "util-route-credentials" for JWT, JWTStep, VerificationKeys -%}
      {%%-
        if not s["jwt-secret"] {
          return
        }
        a := guard.Context
        publicKeys := VerificationKeys(SecretData(a, "jwt-secret")["pubkey.pem"], s["jwt-algorithm"])
        if not publicKeys {
          UnusableSecret(a, "jwt-secret", "pubkey.pem for " + s["jwt-algorithm"])
          return
        }
        show JWTStep(JWT{
          Algorithm: s["jwt-algorithm"],
          Keys: publicKeys,
          Issuer: s["jwt-issuer"],
          Audience: s["jwt-audience"],
          RequiredClaims: toStringSlice(s["jwt-required-claims"]),
          ForwardedClaims: toStringSlice(s["jwt-forward-claims"]),
          Groups: toStringSlice(s["jwt-allowed-groups"]),
          GroupsClaim: s["jwt-groups-claim"] | fallback("groups"),
          MetadataPath: guard.MetadataPath,
        })
      -%%}

  route-policy-check-300-jwt:
    template: |
      {%%-
        if jwt := spec.authentication.jwt; jwt.groupsClaim and not jwt.allowedGroups {
          report("spec.authentication.jwt.groupsClaim has no effect. Add allowedGroups")
        }
      -%%}
