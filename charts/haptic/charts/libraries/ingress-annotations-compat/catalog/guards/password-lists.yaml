# Reads the Secrets of basic authentication. The route-data-* snippets are cached functions: shared.Call runs one by
# name, with its arguments in `props`, and a route runs again only if the result changes.
templateSnippets:
  util-password-secrets:
    template: |
      {%%
        // `secret` is NAMESPACE/NAME. With `isMap`, each of its keys is a user. Otherwise `auth` is an htpasswd file.
        type PasswordSecret record { secret string; isMap bool }

        type PasswordSummary record {
          // `source` names the Secret in messages. `excess` says that it has too many users, or is "".
          id, source, excess string
          // The number of users that cannot log in.
          unsupported int
          // With `needsCrypt`, some hashes can be checked only through HAProxy's userlist.
          isEmpty, needsCrypt bool
        }
      %%}

  # Publishes the users of a PasswordSecret. Returns the result of PublishPasswords, the `source` and the `users` count.
  route-data-100-passwords:
    incremental: {mode: function, group: route-data, effects: [publishValue]}
    template: |
      {%- import "util-password-hashes" for ReadHtpasswd -%}
      {%- import "util-read-secret" for ReadSecret -%}
      {%- import "util-route-credentials" for PublishPasswords -%}
      {%%-
        data := ReadSecret(props.secret)
        source, hashes := "Secret " + props.secret, map[string]string{}
        if props.isMap {
          source += " (one key per user)"
          for user, hash := range data {
            hashes[user] = strip(hash)
          }
        } else {
          // A line is USER:HASH[:COMMENT] or USER::PASSWORD.
          for user, entry := range ReadHtpasswd(data["auth"]) {
            if hasPrefix(entry, ":") {
              hashes[user] = strip("{PLAIN}" + entry[1:])
            } else {
              hashes[user] = strip(split(entry, ":")[0])
            }
          }
        }
        list := PublishPasswords(source, "", hashes)
        shared.Return(merge(list, map[string]any{"source": source, "users": len(hashes)}))
      -%%}

  # Returns the part that routes need. A changed password does not change it.
  route-data-110-password-summary:
    incremental: {mode: function}
    template: |
      {%- import "util-password-secrets" for PasswordSummary -%}
      {%%-
        list := shared.Call("route-data-100-passwords", props)
        shared.Return(PasswordSummary{
          id: list.id, source: list.source, excess: list.excess,
          unsupported: toint(list.users) - toint(list.usable),
          isEmpty: not list.usable, needsCrypt: len(list.hashes) > 0,
        })
      -%%}

  # Returns a sentence with the line numbers of `props.users`. An Event must not show the names, which are secret.
  route-data-120-password-lines:
    incremental: {mode: function}
    template: |
      {%- import "util-read-secret" for ReadSecret -%}
      {%%-
        const maxListed = 80
        lineOfUser := map[string]int{}
        for position, line := range split(ReadSecret(props.secret)["auth"], "\n") {
          user := line[:max(0, index(line, ":"))]
          lineOfUser[user] = position + 1
        }
        numbers := sort_ints(toSlice(toStringSlice(props.users) | map(user => lineOfUser[user])))
        text := join(toStringSlice(numbers[:min(len(numbers), maxListed)]), ", ")
        if len(numbers) > maxListed {
          text += sprintf(" and %d more", len(numbers) - maxListed)
        }
        shared.Return("Rejected lines: " + text + ".")
      -%%}
