# Reads the Secret of a basicAuth Middleware, once for all routes that use it.
templateSnippets:
  # Publishes the users of a Secret of the type kubernetes.io/basic-auth, or with an htpasswd file as its only key.
  route-data-710-traefik-passwords:
    incremental: {mode: function, group: route-data, effects: [publishValue]}
    template: |
      {%- import "util-password-hashes" for ReadHtpasswd -%}
      {%- import "util-read-secret" for ReadSecret -%}
      {%- import "util-readable" for CurrentObject, ReadProblem -%}
      {%- import "util-route-credentials" for PublishPasswords -%}
      {%%-
        key, secret := props.namespace + "/" + props.name, CurrentObject("secrets", props.namespace, props.name)
        data, users, problem := ReadSecret(key), map[string]string{}, ""
        if isNil(secret) {
          problem = ReadProblem("secrets", props.namespace, props.name, "does not exist. Create it")
        } else if secret["type"] == "kubernetes.io/basic-auth" {
          users[data["username"]] = "{PLAIN}" + data["password"]
        } else if len(data) != 1 {
          problem = "must have exactly one key, with an htpasswd file"
        } else {
          for user, hash := range ReadHtpasswd(data[keys(data)[0]]) {
            users[user] = strip(hash)
          }
        }
        list := PublishPasswords("traefik " + key, "", users)
        if list.excess {
          problem = tostring(list.excess)
        } else if problem == "" and not list.usable {
          problem = "has no usable password hash. Use MD5, SHA-1, or bcrypt up to cost 12"
        }
        shared.Return(merge(list, map[string]any{"problem": problem, "unsupported": len(users) - toint(list.usable)}))
      -%%}

  # The part that routes need. It does not change with the users.
  route-data-711-traefik-password-summary:
    incremental: {mode: function}
    template: |
      {%%-
        list := shared.Call("route-data-710-traefik-passwords", props)
        shared.Return(map[string]any{
          "id": list.id, "problem": list.problem, "unsupported": list.unsupported, "needsCrypt": len(list.hashes) > 0,
        })
      -%%}
