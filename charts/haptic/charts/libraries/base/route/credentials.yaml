# annotation-credentials.map holds passwords and API keys:
#   LIST ID/SHA-256 OF USER   COST,HASH
#   LIST ID/SHA-256 OF KEY    =CONSUMER
# Hashes that need crypt(3) are also in a userlist. HAProxy computes each of those once whenever it reads its
# configuration, so their total cost is limited per namespace. A unit of cost takes about a millisecond.
templateSnippets:
  util-route-credentials:
    template: |
      {%- import "util-password-hashes" for HashCost, MaxUsers -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-owner" for RequestLists -%}
      {%%
        // Credentials from one source, and the object that uses them.
        type CredentialList struct {
          // Names the source, such as "Secret NAMESPACE/NAME", with anything else that decides its content.
          Source string
          // OwnerID and AgeRank of the object.
          Owner, Rank string
        }

        var publishList = func(id string, rank string, lines []string) {
          shared.PublishRanked("annotation-credentials.map", id, id + rank, join(sort_strings(lines), ""))
        }

        // A function of the group route-data can publish a list for all its routes, with the rank "". The result has
        // the list's `id`, the number of `usable` hashes, and the `hashes` that need crypt(3). With too many users,
        // none is usable, and `excess` says so.
        var PublishPasswords = func(source string, rank string, users map[string]string) map[string]any {
          id, lines, crypted := "users-" + sha256(source)[:24], []string{}, []any{}
          excess := ""
          if len(users) > MaxUsers {
            users, excess = nil, sprintf("has more than %d users. Remove some, or use external auth", MaxUsers)
          }
          for user, hash := range users {
            cost, needsCrypt := HashCost(hash)
            if cost < 0 or len(user) > 256 {
              continue
            }
            lines = append(lines, sprintf("%s/%s %d,%s\n", id, sha256(user), cost, queryEscape(hash)))
            if needsCrypt {
              crypted = append(crypted, map[string]any{"user": user, "hash": hash, "cost": cost})
            }
          }
          publishList(id, rank, lines)
          return map[string]any{"id": id, "usable": len(lines), "hashes": crypted, "excess": excess}
        }

        // Asks for a list's place in the userlist. `origin` has its `hashes`, or a `function` and `props` for them.
        // The function `locate` gets those props and `users`, and returns a sentence that says where they are.
        var RequestUserlist = func(id string, list CredentialList, origin map[string]any) {
          record := map[string]any{"id": id, "rank": list.Rank + id, "source": list.Source, "owner": list.Owner}
          shared.PublishRanked("password-lists/" + split(list.Owner, "/")[1], id, list.Rank, merge(record, origin))
          shared.Publish("password-lists-of/" + list.Owner, id, id)
          RequestLists(list.Owner)
        }

        // Publishes password hashes by user. Returns the list's id and the number of usable ones.
        var PasswordList = func(list CredentialList, users map[string]string) (string, int) {
          published := PublishPasswords("routes " + list.Source, list.Rank, users)
          if published.hashes {
            RequestUserlist(published.id, list, map[string]any{"hashes": published.hashes})
          }
          return published.id, toint(published.usable)
        }

        var BasicAuthStep = func(list string, realm string) string {
          return Filter("basic_auth", list, realm)
        }

        // Like PublishPasswords, for consumer names by key. Returns the list's id.
        var PublishAPIKeys = func(source string, rank string, consumers map[string]string) string {
          id, lines := "keys-" + sha256(source)[:24], []string{}
          for key, consumer := range consumers {
            lines = append(lines, id + "/" + sha256(key) + " =" + queryEscape(consumer) + "\n")
          }
          publishList(id, rank, lines)
          return id
        }

        var APIKeyList = func(list CredentialList, consumers map[string]string) string {
          return PublishAPIKeys("routes " + list.Source, list.Rank, consumers)
        }

        type APIKey struct { List, Header, QueryParameter, ConsumerHeader string }

        var APIKeyStep = func(key APIKey) string {
          return Filter("api_key", key.List, key.Header, key.QueryParameter, key.ConsumerHeader)
        }
      %%}

  util-password-budget:
    template: |
      {%%
        // Spends a namespace's budget on the lists of its oldest objects first. By list id, it returns the hashes that
        // fit and the number of the others.
        var SpendPasswordBudget = func(namespace string) (map[string][]string, map[string]int) {
          accepted, rejected := map[string][]string{}, map[string]int{}
          remaining := toint(extraContext.budgets.passwordCost)
          lists := shared.SelectValues("routes", "password-lists/" + namespace)
          for _, list := range lists | sort_by([]string{"rank"}) {
            hashes := list.hashes
            if list.function {
              hashes = shared.Call(list.function, list.props).hashes
            }
            for _, user := range toSlice(hashes) {
              if toint(user.cost) > remaining {
                rejected[list.id] += 1
              } else {
                remaining -= toint(user.cost)
                accepted[list.id] = append(accepted[list.id], user.hash)
              }
            }
          }
          return accepted, rejected
        }
      %%}

  route-data-900-rejected-passwords:
    incremental: {mode: function, consumes: [routes]}
    template: |
      {%- import "util-password-budget" for SpendPasswordBudget -%}
      {%%-
        _, rejected := SpendPasswordBudget(props.namespace)
        shared.Return(rejected)
      -%%}

  route-data-910-locate-rejected-users:
    incremental: {mode: function, consumes: [routes]}
    template: |
      {%- import "util-password-budget" for SpendPasswordBudget -%}
      {%%-
        list, _ := shared.Select("routes", "password-lists/" + props.namespace, props.id)
        accepted, _ := SpendPasswordBudget(props.namespace)
        fitting, next, users := accepted[props.id], 0, []string{}
        for entry in toSlice(shared.Call(list.function, list.props).hashes) {
          if next < len(fitting) and fitting[next] == entry.hash {
            next++
          } else {
            users = append(users, entry.user)
          }
        }
        shared.Return(shared.Call(list.locate, merge(list.props, map[string]any{"users": users})))
      -%%}

  util-route-userlist:
    template: |
      {%- import "util-password-budget" for SpendPasswordBudget -%}
      {%- import "util-publish" for MapEntry -%}
      {%%
        // For the route-lists stage. The oldest owner of a list adds its hashes to the userlist, and all report those
        // that exceed the budget.
        var ListPasswords = func(owner string, object any) {
          namespace := tostring(object.metadata.namespace)
          for _, id := range shared.SelectValues("routes", "password-lists-of/" + owner) {
            list, _ := shared.Select("routes", "password-lists/" + namespace, id)
            if list.owner == owner {
              accepted, _ := SpendPasswordBudget(namespace)
              for _, hash := range accepted[id] {
                // The second user tells route-passwords.lua that the worker has loaded the first.
                const users = "    user %s password '%s'\n    user %s-loaded insecure-password yes\n"
                name := sha256(hash)[:32]
                shared.PublishRanked("userlist", name, name, sprintf(users, name, hash, name))
              }
            }
            rejected := shared.Call("route-data-900-rejected-passwords", map[string]any{"namespace": namespace})
            if rejected[id] {
              MapEntry("annotation-data.map", "over-budget/" + id, "1", id)
              problem := sprintf("%d of the users in %s cannot log in", toint(rejected[id]), list.source)
              cause := "the password hashes of this namespace exceed extraContext.budgets.passwordCost"
              advice := ". Use a lower bcrypt cost. Users are admitted in the order of their names."
              if list.locate {
                subject := map[string]any{"namespace": namespace, "id": id}
                advice += " " + tostring(shared.Call("route-data-910-locate-rejected-users", subject))
              }
              recordEvent(object, "PasswordBudgetExceeded", problem + ": " + cause + advice)
            }
          }
        }
      %%}

  global-top-210-passwords:
    template: |

      userlist haptic-passwords # haptic:no-guard
      {% if incremental_value_count("route-lists", "userlist") > 0 %}
      {% planRegistry.SensitiveFile("haproxy.cfg") %}
      {{ incremental_ranked_fragments("route-lists", "userlist") }}
      {% end %}
