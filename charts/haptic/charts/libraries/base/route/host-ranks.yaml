# Orders the claims (claims.yaml) of one host whose routes name it more or less precisely.
# A claim with a smaller `hostRank` wins over the others of its host, even over those with a longer path. Either all
# claims of a host and listener have one, or none. It is no field of RequestClaim, which users may have copied.
#   routes: ranked-claims/SCOPE HOST/PATH   the key of one claim for each rank, namespace and kind of match
templateSnippets:
  util-host-ranks:
    template: |
      {%- import "util-claim-losses" for SelectClaim -%}
      {%- import "util-route-claim" -%}
      {%%
        var HostRankOf = func(claim RequestClaim) string {
          return tostring(dig(claim, "hostRank"))
        }

        // The claims of a better rank that match requests of this one, and whose path is no longer than its own.
        var OutrankingClaims = func(claim RequestClaim) []RequestClaim {
          if HostRankOf(claim) == "" {
            return nil
          }
          found := []RequestClaim{}
          for path in Prefixes(claim.path) {
            for key in shared.SelectValues("routes", "ranked-claims/" + claim.scope + " " + claim.host + path) {
              other := SelectClaim(key)
              coversPath := other.exactPath == "" or other.exactPath == claim.exactPath
              if other and coversPath and HostRankOf(other) < HostRankOf(claim) {
                found = append(found, other)
              }
            }
          }
          return found
        }

        // Whether a claim of a better rank gets all its requests.
        var IsOutranked = func(claim RequestClaim) bool {
          return len(OutrankingClaims(claim) | filter(other => other.conditions == "")) > 0
        }
      %%}
