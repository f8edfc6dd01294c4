templatingSettings:
  extraContext:
    routeFeatures:
      basic-auth:
        title: Basic authentication
        doc: Checks a user name and password against a Secret.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
        authenticates: true
        identifiesConsumer: true
    annotationSettings:
      auth-type: {feature: basic-auth, values: [basic], security: true, needs: auth-secret, doc: Basic authentication.}
      auth-secret:
        feature: basic-auth
        type: reference
        security: true
        guard: true
        field: authentication.basic.secretRef.name
        doc: Secret with the users. It enables basic authentication.
      auth-secret-type:
        feature: basic-auth
        values: [auth-file, auth-map]
        security: true
        field: authentication.basic.format
        doc: An htpasswd file in the key `auth`, or one key per user.
        defaultDoc: "`auth-file`"
      auth-realm:
        feature: basic-auth
        type: text
        field: authentication.basic.realm
        doc: Realm of the challenge.
        defaultDoc: "`Authentication Required`"

_policySchema:
  authentication.basic: {description: Basic authentication., required: [secretRef]}
  authentication.basic.secretRef:
    description: An immutable Secret in the policy's namespace. Its entry auth is an htpasswd file.
    required: [name]
  authentication.basic.format: {description: auth-map reads one entry for each user instead of an htpasswd file.}

templateSnippets:
  route-guard-auth-100-basic:
    template: |
      {%- import "util-annotation-references" for CredentialsOf, SecretData, UnusableSecret -%}
      {%- import "util-annotations" for Once -%}
      {%- import "util-route-credentials" for BasicAuthStep, PasswordList -%}
      {%%-
        if not s["auth-secret"] {
          return
        }
        a := guard.Context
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
          users, credentials := readUsers(), CredentialsOf(a, "auth-secret", guard.Rank)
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
            recordEvent(a.object, "UnsupportedPasswordHash", problem + " Use a supported " + formats + ".")
          }
          return id
        })
        show BasicAuthStep(list, s["auth-realm"] | fallback("Authentication Required"))
      -%%}
