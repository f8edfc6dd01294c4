# annotation-credentials.map holds passwords and API keys:
#   LIST ID/SHA-256 OF USER   COST,HASH
#   LIST ID/SHA-256 OF KEY    =CONSUMER
# Hashes that need crypt(3) are also in a userlist, which userlist.yaml writes.
templateSnippets:
  util-password-records:
    template: |
      {%%
        // A hash that needs crypt(3).
        type CryptHash record { user, hash string; cost int }

        // `usable` counts the supported hashes. With too many users, none is usable, and `excess` says so.
        type PublishedPasswords record { id, excess string; usable int; hashes []CryptHash }

        // A list that needs a place in the userlist. It has its `hashes`, or names a `function` that returns them for
        // `props`. The function `locate` gets those props and `users`, and returns a sentence that says where they are.
        type UserlistRequest record {
          id, rank, source, owner, function, locate string
          hashes []CryptHash
          props any
        }
      %%}

  util-route-credentials:
    template: |
      {%- import "util-password-hashes" for HashCost, MaxUsers -%}
      {%- import "util-password-records" for CryptHash, PublishedPasswords, UserlistRequest -%}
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

        // Publishes password hashes by user. A function of the group route-data can publish a list for all its routes,
        // with the rank "".
        var PublishPasswords = func(source string, rank string, users map[string]string) PublishedPasswords {
          id := "users-" + sha256(source)[:24]
          lines, crypted := []string{}, []CryptHash{}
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
              crypted = append(crypted, CryptHash{user: user, hash: hash, cost: cost})
            }
          }
          publishList(id, rank, lines)
          return PublishedPasswords{id: id, usable: len(lines), hashes: crypted, excess: excess}
        }

        // Asks for a list's place in the userlist. `origin` has the fields that lead to its hashes.
        var RequestUserlist = func(id string, list CredentialList, origin UserlistRequest) {
          request := UserlistRequest{id: id, rank: list.Rank + id, source: list.Source, owner: list.Owner}
          namespace := split(list.Owner, "/")[1]
          shared.PublishRanked("password-lists/" + namespace, id, list.Rank, merge(request, origin))
          shared.Publish("password-lists-of/" + list.Owner, id, id)
          RequestLists(list.Owner)
        }

        // Publishes password hashes by user. Returns the list's id and the number of usable ones.
        var PasswordList = func(list CredentialList, users map[string]string) (string, int) {
          published := PublishPasswords("routes " + list.Source, list.Rank, users)
          if published.hashes {
            RequestUserlist(published.id, list, UserlistRequest{hashes: published.hashes})
          }
          return published.id, published.usable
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

        // Publishes consumer names by key, and returns the list's id.
        var APIKeyList = func(list CredentialList, consumers map[string]string) string {
          return PublishAPIKeys("routes " + list.Source, list.Rank, consumers)
        }

        type APIKey struct { List, Header, QueryParameter, ConsumerHeader string }

        var APIKeyStep = func(key APIKey) string {
          return Filter("api_key", key.List, key.Header, key.QueryParameter, key.ConsumerHeader)
        }
      %%}
