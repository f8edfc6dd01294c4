# A candidate is a route whose match needs more than a map lookup. route-candidates.lua evaluates them.
#   candidate-entries.map   ID    CONDITIONS:ROUTE
#   candidate-lists.map     KEY   ID,ID|ID,ID
# A list has the candidates of one key in order of precedence, in groups that the matcher defines. An id comes from the
# candidate's owner and conditions, so no other entry changes when one comes or goes.
templateSnippets:
  util-candidate-member:
    template: |
      {%%
        // A published Candidate. `rank` orders its list.
        type CandidateMember record { id, rank, age string; details any }
      %%}

  util-route-candidates:
    template: |
      {%- import "util-candidate-member" for CandidateMember -%}
      {%- import "util-expressions" for LiteralStart, ToPCRE -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-owner" for RequestLists -%}
      {%- import "util-stored-text" for StoreText -%}
      {%%
        var MethodCondition = func(method string) string {
          return Filter("if_method", method)
        }

        // The pattern matches from the start of the path. A prefix of the same namespace wins if it is longer than
        // `length`.
        var PathCondition = func(pattern string, length int) string {
          return Filter("if_path", ToPCRE(pattern), toLower(LiteralStart(pattern)), length)
        }

        // The pattern must match the whole path.
        var WholePathCondition = func(pattern string) string {
          return Filter("if_path", "(?:" + ToPCRE(pattern) + `\E)\z`, toLower(LiteralStart(pattern)), 0)
        }

        // The subject is "header" or "query". A pattern must match the whole value.
        var ValueCondition = func(subject string, name string, value string, isPattern bool) string {
          if isPattern {
            value = ToPCRE(value)
          }
          return Filter("if_" + subject, name, value, isPattern)
        }

        // Matches hosts that have no rules of their own.
        var UnclaimedHostCondition = func(pattern string) string {
          return Filter("if_unclaimed_host", "(?i)" + ToPCRE(pattern))
        }

        type Candidate struct {
          Key, Conditions string
          // From EncodeRoute.
          Route string
          // OwnerID and AgeRank of its object.
          Owner, Age string
          // The smallest comes first.
          Precedence string
          // Passed on to the function that encodes the list.
          Details any
        }

        // Publishes the candidate's entry, and asks for the list of its key to be built.
        var PublishCandidate = func(candidate Candidate) {
          id := sha256(join([]string{candidate.Key, candidate.Owner, candidate.Conditions}, " "))[:16]
          rank := candidate.Precedence + " " + candidate.Age
          entry := StoreText(candidate.Conditions, 3000) + ":" + candidate.Route
          MapEntry("candidate-entries.map", id, entry, id + rank)
          member := CandidateMember{id: id, rank: rank, age: candidate.Age, details: candidate.Details}
          shared.PublishRanked("candidates/" + candidate.Key, id, rank, member)
          shared.PublishRanked("candidate-owners", candidate.Key, candidate.Age, candidate.Owner)
          shared.Publish("candidate-keys/" + candidate.Owner, candidate.Key, candidate.Key)
          RequestLists(candidate.Owner)
        }

        // For the route-lists stage. The oldest object under a key writes its list.
        var ListCandidates = func(owner string, encode func(members []CandidateMember) string) {
          for _, key := range shared.SelectValues("routes", "candidate-keys/" + owner) {
            if oldest, _ := shared.Select("routes", "candidate-owners", key); oldest == owner {
              members := shared.SelectValues("routes", "candidates/" + key) | sort_by([]string{"rank"})
              MapEntry("candidate-lists.map", key, StoreText(encode(members), 7000), key)
            }
          }
        }
      %%}
