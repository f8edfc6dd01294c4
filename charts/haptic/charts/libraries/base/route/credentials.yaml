# annotation-credentials.map holds passwords and API keys:
#   LIST ID/SHA-256 OF USER   COST,HASH
#   LIST ID/SHA-256 OF KEY    =CONSUMER
# Hashes that need crypt(3) are also in a userlist. HAProxy computes each of those once whenever it reads its
# configuration, so their total cost is limited per namespace. A unit of cost takes about a millisecond.
templateSnippets:
  util-route-credentials:
    template: |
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

        var publishList = func(id string, list CredentialList, lines []string) {
          shared.PublishRanked("annotation-credentials.map", id, id + list.Rank, join(sort_strings(lines), ""))
        }

        // The cost of one verification, or -1 for an unsupported hash, and whether it needs crypt(3).
        var hashCost = func(hash string) (int, bool) {
          if bcrypt := regexp(`^\$2[aby]\$(0[4-9]|1[0-2])\$[./A-Za-z\d]{53}$`).FindSubmatch(hash); bcrypt {
            return 1 << (toint(trimPrefix(bcrypt[1], "0")) - 4), true
          }
          shaCrypt := regexp(`^\$[56]\$(?:rounds=([1-9]\d{3,4})\$)?[./A-Za-z\d]{1,16}\$[./A-Za-z\d]{43,86}$`)
          if parts := shaCrypt.FindSubmatch(hash); parts {
            return max(toint("0" + parts[1]), 5000) / 1000, true
          }
          switch {
          case regex_search(hash, `^[./A-Za-z\d]{13}$`):
            return 1, true
          case regex_search(hash, `^\$(apr)?1\$[^$\s]{1,8}\$[./\w]{22}$`):
            return 3, false
          case regex_search(hash, `^(\{S?SHA\}[\w+/=]{28,99}|\{PLAIN\}.{1,256})$`):
            return 0, false
          }
          return -1, false
        }

        // Publishes password hashes by user. Returns the list's id and the number of usable ones.
        var PasswordList = func(list CredentialList, users map[string]string) (string, int) {
          id, lines, crypted := "users-" + sha256(list.Source)[:24], []string{}, []any{}
          for user, hash := range users {
            cost, needsCrypt := hashCost(hash)
            if cost < 0 or len(user) > 256 {
              continue
            }
            lines = append(lines, sprintf("%s/%s %d,%s\n", id, sha256(user), cost, queryEscape(hash)))
            if needsCrypt {
              crypted = append(crypted, map[string]any{"hash": hash, "cost": cost})
            }
          }
          publishList(id, list, lines)
          if crypted {
            record := map[string]any{"id": id, "rank": list.Rank + id, "source": list.Source, "hashes": crypted}
            shared.PublishRanked("password-lists/" + split(list.Owner, "/")[1], id, list.Rank, record)
            shared.Publish("password-lists-of/" + list.Owner, id, id)
            RequestLists(list.Owner)
          }
          return id, len(lines)
        }

        var BasicAuthStep = func(list string, realm string) string {
          return Filter("basic_auth", list, realm)
        }

        // Publishes consumer names by key, and returns the list's id.
        var APIKeyList = func(list CredentialList, consumers map[string]string) string {
          id, lines := "keys-" + sha256(list.Source)[:24], []string{}
          for key, consumer := range consumers {
            lines = append(lines, id + "/" + sha256(key) + " =" + queryEscape(consumer) + "\n")
          }
          publishList(id, list, lines)
          return id
        }

        type APIKey struct { List, Header, QueryParameter, ConsumerHeader string }

        var APIKeyStep = func(key APIKey) string {
          return Filter("api_key", key.List, key.Header, key.QueryParameter, key.ConsumerHeader)
        }
      %%}

  util-route-userlist:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%%
        // For the route-lists stage. Adds the owner's hashes to the userlist, as far as the budget of its namespace
        // reaches after the lists of older objects.
        var ListPasswords = func(owner string, object any) {
          own := shared.SelectValues("routes", "password-lists-of/" + owner)
          if not own {
            return
          }
          remaining := toint(extraContext.budgets.passwordCost)
          lists := shared.SelectValues("routes", "password-lists/" + object.metadata.namespace)
          for _, list := range lists | sort_by([]string{"rank"}) {
            isOwn, rejected := own contains list.id, 0
            for _, user := range toSlice(list.hashes) {
              if toint(user.cost) > remaining {
                rejected++
                continue
              }
              remaining -= toint(user.cost)
              if name := sha256(user.hash)[:32]; isOwn {
                // The second user tells route-passwords.lua that the worker has loaded the first.
                const users = "    user %s password '%s'\n    user %s-loaded insecure-password yes\n"
                shared.PublishRanked("userlist", name, name, sprintf(users, name, user.hash, name))
              }
            }
            if isOwn and rejected > 0 {
              MapEntry("annotation-data.map", "over-budget/" + list.id, "1", list.id)
              problem := sprintf("%d of the users in %s cannot sign in", rejected, list.source)
              cause := "the password hashes of this namespace exceed extraContext.budgets.passwordCost"
              recordEvent(object, "PasswordBudgetExceeded", problem + ": " + cause + ". Use a lower bcrypt cost.")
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
