templateSnippets:
  annotation-auth-100-basic:
    template: |
      {%- import "util-annotation-references" for CredentialsOf, SecretData, UnusableSecret -%}
      {%- import "util-annotations" for Once -%}
      {%- import "util-route-credentials" for BasicAuthStep, PasswordList -%}
      {%%-
        if not s["auth-secret"] {
          return
        }
        readUsers := func() map[string]string {
          data, users := SecretData(a, "auth-secret"), map[string]string{}
          if s["auth-secret-type"] == "auth-map" {
            for user, hash := range data {
              users[user] = strip(hash)
            }
            return users
          }
          for _, line := range regexp(`(?m)^([^#:\n][^:\n]*):(?::(.+)|([^:\n]*))`).FindAllSubmatch(data["auth"], -1) {
            users[line[1]] = strip(line[3])
            if line[2] != "" {
              users[line[1]] = strip("{PLAIN}" + line[2])
            }
          }
          return users
        }

        list := Once(a, "auth-secret", func() string {
          users, credentials := readUsers(), CredentialsOf(a, "auth-secret", rank)
          where := ` under the key "auth"`
          if s["auth-secret-type"] == "auth-map" {
            credentials.Source += " (one key per user)"
            where = ""
          }
          id, usable := PasswordList(credentials, users)
          formats := "password hash (MD5, SHA-1, SHA-crypt, or bcrypt up to cost 12)"
          if usable == 0 {
            UnusableSecret(a, "auth-secret", formats + where)
          } else if usable < len(users) {
            problem := sprintf("%d of the users in Secret %s cannot sign in.", len(users) - usable, s["auth-secret"])
            recordEvent(ingress, "UnsupportedPasswordHash", problem + " Use a supported " + formats + ".")
          }
          return id
        })
        show BasicAuthStep(list, s["auth-realm"] | fallback("Authentication Required"))
      -%%}

  util-api-keys:
    template: |
      {%%
        // Returns the consumer of each key, and whether a key has several. Its first one counts.
        var ParseAPIKeys = func(text string) (map[string]string, bool) {
          consumers, isAmbiguous := map[string]string{}, false
          for _, line := range regexp(`(?m)^[ \t]*([^#:\s][^:\s]*)(?::([ -~]{0,256}))?\s*$`).FindAllSubmatch(text, -1) {
            if consumers not contains line[1] {
              consumers[line[1]] = strip(line[2])
            }
            isAmbiguous = isAmbiguous or consumers[line[1]] != strip(line[2])
          }
          return consumers, isAmbiguous
        }
      %%}

  annotation-auth-200-api-key:
    template: |
      {%- import "util-annotation-references" for CredentialsOf, SecretData, UnusableSecret -%}
      {%- import "util-annotations" for Once -%}
      {%- import "util-api-keys" for ParseAPIKeys -%}
      {%- import "util-route-credentials" for APIKey, APIKeyList, APIKeyStep -%}
      {%%-
        if not s["api-key-secret"] {
          return
        }
        list := Once(a, "api-key-secret", func() string {
          consumers, _ := ParseAPIKeys(SecretData(a, "api-key-secret")["keys"])
          if not consumers {
            UnusableSecret(a, "api-key-secret", "keys")
          }
          return APIKeyList(CredentialsOf(a, "api-key-secret", rank), consumers)
        })
        show APIKeyStep(APIKey{
          List: list,
          Header: s["api-key-header"] | fallback("X-API-Key"),
          QueryParameter: s["api-key-query"],
          ConsumerHeader: s["api-key-consumer-header"],
        })
      -%%}

  annotation-auth-300-jwt:
    template: |
      {%- import "util-annotation-references" for SecretData, UnusableSecret -%}
      {%- import "util-route-credentials" for JWT, JWTStep, VerificationKeys -%}
      {%%-
        if not s["jwt-secret"] {
          return
        }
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
          MetadataPath: a.metadataPath,
        })
      -%%}
