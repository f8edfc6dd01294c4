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
  # Publishes the users of the Secret `secret`. With `isMap`, each of its keys is a user.
  route-data-100-passwords:
    incremental: {mode: function, group: route-data, effects: [publishValue]}
    template: |
      {%- import "util-password-hashes" for ReadHtpasswd -%}
      {%- import "util-read-secret" for ReadSecret -%}
      {%- import "util-route-credentials" for PublishPasswords -%}
      {%%-
        data, users, origin := ReadSecret(props.secret), map[string]string{}, "Secret " + props.secret
        if props.isMap {
          origin += " (one key per user)"
          for user, hash := range data {
            users[user] = strip(hash)
          }
        } else {
          // A line is USER:HASH[:COMMENT] or USER::PASSWORD.
          for user, entry := range ReadHtpasswd(data["auth"]) {
            if hasPrefix(entry, ":") {
              users[user] = strip("{PLAIN}" + entry[1:])
            } else {
              users[user] = strip(split(entry, ":")[0])
            }
          }
        }
        shared.Return(merge(PublishPasswords(origin, "", users), map[string]any{"source": origin, "users": len(users)}))
      -%%}

  # The part that routes need. It does not change with the users.
  route-data-110-password-summary:
    incremental: {mode: function}
    template: |
      {%%-
        list := shared.Call("route-data-100-passwords", props)
        shared.Return(map[string]any{
          "id": list.id, "source": list.source, "isEmpty": not list.usable, "excess": list.excess,
          "unsupported": toint(list.users) - toint(list.usable), "needsCrypt": len(list.hashes) > 0,
        })
      -%%}

  # User names are part of the Secret, so an Event has their line numbers.
  route-data-120-password-lines:
    incremental: {mode: function}
    template: |
      {%- import "util-read-secret" for ReadSecret -%}
      {%%-
        lineOf := map[string]int{}
        for i, line := range split(ReadSecret(props.secret)["auth"], "\n") {
          lineOf[line[:max(0, index(line, ":"))]] = i + 1
        }
        lines := sort_ints(toSlice(toStringSlice(props.users) | map(user => lineOf[user])))
        text := join(lines[:min(len(lines), 80)] | map(line => tostring(line)), ", ")
        if len(lines) > 80 {
          text += sprintf(" and %d more", len(lines) - 80)
        }
        shared.Return("Rejected lines: " + text + ".")
      -%%}

  # Inherits: guard, s
  route-guard-auth-100-basic:
    template: |
      {%- import "util-annotation-references" for UnusableSecret -%}
      {%- import "util-annotations" for Once, Unresolved -%}
      {%- import "util-route-credentials" for BasicAuthStep, CredentialList, RequestUserlist -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%%-
        if not s["auth-secret"] {
          return
        }
        a := guard.Context
        list := Once(a, "auth-secret", func() string {
          reference := map[string]any{"secret": s["auth-secret"], "isMap": s["auth-secret-type"] == "auth-map"}
          users := shared.Call("route-data-110-password-summary", reference)
          if users.needsCrypt {
            origin := map[string]any{"function": "route-data-100-passwords", "props": reference}
            if not reference.isMap {
              origin["locate"] = "route-data-120-password-lines"
            }
            RequestUserlist(users.id, CredentialList{users.source, OwnerID(a.kind, a.object), guard.Rank}, origin)
          }
          formats := "password hash (MD5, SHA-1, SHA-crypt, or bcrypt up to cost 12)"
          if users.excess {
            Unresolved(a, "auth-secret", "Secret " + s["auth-secret"] + " " + users.excess)
          } else if users.isEmpty and reference.isMap {
            UnusableSecret(a, "auth-secret", formats)
          } else if users.isEmpty {
            UnusableSecret(a, "auth-secret", formats + ` under the key "auth"`)
          } else if count := toint(users.unsupported); count > 0 {
            problem := sprintf("%d of the users in Secret %s cannot log in.", count, s["auth-secret"])
            recordEvent(a.object, "UnsupportedPasswordHash", problem + " Use a supported " + formats + ".")
          }
          return users.id
        })
        show BasicAuthStep(list, s["auth-realm"] | fallback("Authentication Required"))
      -%%}
