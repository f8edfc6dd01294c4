# Basic authentication: checks a user name and password against a Secret, which password-lists.yaml reads.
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
      auth-type:
        feature: basic-auth
        values: [basic]
        security: true
        needs: auth-secret
        doc: Asks clients for a user name and password, which `auth-secret` lists.
      auth-secret:
        feature: basic-auth
        type: reference
        security: true
        guard: true
        field: authentication.basic.secretRef.name
        doc: Requires the name and password of a user in this Secret.
      auth-secret-type:
        feature: basic-auth
        values: [auth-file, auth-map]
        security: true
        field: authentication.basic.format
        doc: "How the Secret lists users: as an htpasswd file in the key `auth`, or with one key per user."
        defaultDoc: "`auth-file`"
      auth-realm:
        feature: basic-auth
        type: text
        field: authentication.basic.realm
        doc: Name of the protected area, which clients get when they are asked for a password.
        defaultDoc: "`Authentication Required`"

_policySchema:
  authentication.basic: {description: Basic authentication., required: [secretRef]}
  authentication.basic.secretRef:
    description: An immutable Secret in the policy's namespace. Its entry auth is an htpasswd file.
    required: [name]
  authentication.basic.format: {description: auth-map reads one entry for each user instead of an htpasswd file.}

templateSnippets:
  # Prints the step that asks for a password.
  # Inherits: guard, s
  route-guard-auth-100-basic:
    template: |
      {%- import "util-annotations" for Once -%}
      {%- import "util-basic-auth-users" for UsePasswords -%}
      {%- import "util-password-secrets" for PasswordSecret -%}
      {%- import "util-route-credentials" for BasicAuthStep -%}
      {%%-
        if not s["auth-secret"] {
          return
        }
        source := PasswordSecret{secret: s["auth-secret"], isMap: s["auth-secret-type"] == "auth-map"}
        listID := Once(guard.Context, "auth-secret", func() string {
          return UsePasswords(guard.Context, source, guard.Rank)
        })
        show BasicAuthStep(listID, s["auth-realm"] | fallback("Authentication Required"))
      -%%}

  util-basic-auth-users:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotation-references" for UnusableSecret -%}
      {%- import "util-annotations" for Unresolved -%}
      {%- import "util-password-records" for UserlistRequest -%}
      {%- import "util-password-secrets" for PasswordSecret, PasswordSummary -%}
      {%- import "util-route-credentials" for CredentialList, RequestUserlist -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%%
        // Closes the route if nobody can log in, and warns if only some users cannot.
        var reportProblems = func(annotations Annotations, source PasswordSecret, users PasswordSummary) {
          const formats = "password hash (MD5, SHA-1, SHA-crypt, or bcrypt up to cost 12)"
          if users.excess {
            Unresolved(annotations, "auth-secret", "Secret " + source.secret + " " + users.excess)
          } else if users.isEmpty and source.isMap {
            UnusableSecret(annotations, "auth-secret", formats)
          } else if users.isEmpty {
            UnusableSecret(annotations, "auth-secret", formats + ` under the key "auth"`)
          } else if users.unsupported > 0 {
            problem := sprintf("%d of the users in Secret %s cannot log in.", users.unsupported, source.secret)
            recordEvent(annotations.object, "UnsupportedPasswordHash", problem + " Use a supported " + formats + ".")
          }
        }

        // Returns the id of the Secret's password list. `rank` is the AgeRank of the object that uses it.
        var UsePasswords = func(annotations Annotations, source PasswordSecret, rank string) string {
          var users PasswordSummary = shared.Call("route-data-110-password-summary", source)
          if users.needsCrypt {
            // The userlist calls these functions itself, so that this route does not depend on the hashes.
            request := UserlistRequest{function: "route-data-100-passwords", props: source}
            if not source.isMap {
              request.locate = "route-data-120-password-lines"
            }
            owner := OwnerID(annotations.kind, annotations.object)
            RequestUserlist(users.id, CredentialList{Source: users.source, Owner: owner, Rank: rank}, request)
          }
          reportProblems(annotations, source, users)
          return users.id
        }
      %%}
