# Writes the userlist, in which HAProxy verifies the password hashes that need crypt(3). It computes each hash whenever
# it reads its configuration, so their total cost is limited per namespace. A unit of cost takes about a millisecond.
templateSnippets:
  util-password-budget:
    template: |
      {%- import "util-password-records" for UserlistRequest -%}
      {%%
        // Spends a namespace's budget on the lists of its oldest objects first. By list id, it returns the hashes that
        // fit and the number of the others.
        var SpendPasswordBudget = func(namespace string) (map[string][]string, map[string]int) {
          accepted, rejected := map[string][]string{}, map[string]int{}
          remaining := toint(extraContext.budgets.passwordCost)
          var lists []UserlistRequest = shared.SelectValues("routes", "password-lists/" + namespace)
          for list in lists | sort_by([]string{"rank"}) {
            hashes := list.hashes
            if list.function {
              hashes = shared.Call(list.function, list.props).hashes
            }
            for user in hashes {
              if user.cost > remaining {
                rejected[list.id] += 1
              } else {
                remaining -= user.cost
                accepted[list.id] = append(accepted[list.id], user.hash)
              }
            }
          }
          return accepted, rejected
        }
      %%}

  # Returns, by list id, the number of users in `namespace` that exceed the budget.
  route-data-900-rejected-passwords:
    incremental: {mode: function, consumes: [routes]}
    template: |
      {%- import "util-password-budget" for SpendPasswordBudget -%}
      {%%-
        _, rejected := SpendPasswordBudget(props.namespace)
        shared.Return(rejected)
      -%%}

  # Returns a sentence that says where those users of the list `id` are.
  route-data-910-locate-rejected-users:
    incremental: {mode: function, consumes: [routes]}
    template: |
      {%- import "util-password-budget" for SpendPasswordBudget -%}
      {%%-
        list, _ := shared.Select("routes", "password-lists/" + props.namespace, props.id)
        accepted, _ := SpendPasswordBudget(props.namespace)
        // The accepted hashes are in the order of the list.
        fitting, next := accepted[props.id], 0
        users := []string{}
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
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-password-budget" for SpendPasswordBudget -%}
      {%- import "util-password-records" for UserlistRequest -%}
      {%- import "util-publish" for MapEntry -%}
      {%%
        var publishUser = func(hash string) {
          // The second user tells route-passwords.lua that the worker has loaded the first.
          const users = "    user %s password '%s'\n    user %s-loaded insecure-password yes\n"
          name := sha256(hash)[:32]
          shared.PublishRanked("userlist", name, name, sprintf(users, name, hash, name))
        }

        var reportRejected = func(object KubeObject, list UserlistRequest, count int) {
          problem := sprintf("%d of the users in %s cannot log in", count, list.source)
          cause := "the password hashes of this namespace exceed extraContext.budgets.passwordCost"
          advice := ". Use a lower bcrypt cost. Users are admitted in the order of their names."
          if list.locate {
            subject := map[string]any{"namespace": tostring(object.metadata.namespace), "id": list.id}
            advice += " " + tostring(shared.Call("route-data-910-locate-rejected-users", subject))
          }
          recordEvent(object, "PasswordBudgetExceeded", problem + ": " + cause + advice)
        }

        // For the route-lists stage. The oldest owner of a list adds its hashes to the userlist, and all report those
        // that exceed the budget.
        var ListPasswords = func(owner string, object KubeObject) {
          namespace := tostring(object.metadata.namespace)
          for id in shared.SelectValues("routes", "password-lists-of/" + owner) {
            list, _ := shared.Select("routes", "password-lists/" + namespace, id)
            if list.owner == owner {
              accepted, _ := SpendPasswordBudget(namespace)
              for hash in accepted[id] {
                publishUser(hash)
              }
            }
            rejected := shared.Call("route-data-900-rejected-passwords", map[string]any{"namespace": namespace})
            if rejected[id] {
              MapEntry("annotation-data.map", "over-budget/" + id, "1", id)
              reportRejected(object, list, toint(rejected[id]))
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
