# Routes whose path or host is a regular expression. No map lookup can find them, so each becomes a candidate
# (base/route/candidates.yaml) in the list HOST~, which route-match.lua tries in order.
templateSnippets:
  util-expression-records:
    template: |
      {%- import "util-expression-start-records" for ExpressionStart -%}
      {%%
        // What expression-ties.yaml compares. Only expressions of one `group` can tie. `text` is the route's tieBreak,
        // `start` the literal start of its expression in lower case, and `ingress` the name of its Ingress.
        type ExpressionTie record { group, text, start, ingress string; guards []string }

        // `prefix` is the key in path-prefix.map that the expression starts with.
        type Expression record { namespace, age, prefix, path string; tie ExpressionTie; literal ExpressionStart }

        // A member of a candidate list.
        type ListedExpression record { id, age string; details Expression }
      %%}

  util-publish-expression:
    template: |
      {%- import "util-announce-route" for PublishedRoute -%}
      {%- import "util-expression-records" for Expression, ExpressionTie -%}
      {%- import "util-expressions" for LiteralStart -%}
      {%- import "util-ingress-records" for IngressObject -%}
      {%- import "util-native-match" for DescribeStart -%}
      {%- import "util-route-candidates" for Candidate, PathCondition, PublishCandidate, UnclaimedHostCondition -%}
      {%- import "util-route-draft" for RouteDraft -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-route-records" for RouteView -%}
      {%- import "util-tie-guards" for ListGuards -%}
      {%%
        // An expression of this length wins over every prefix of its namespace.
        const maxLength = 9999

        // With a host pattern, a literal path needs a regular expression too.
        var pathPattern = func(route *RouteDraft, path string) string {
          switch route.Match {
          case "exact":
            return sanitize_regex(path) + "$"
          case "prefix", "default":
            return sanitize_regex(trimSuffix(path, "/")) + "(?:/|$)"
          case "string-prefix":
            return sanitize_regex(path)
          }
          return route.Path
        }

        // The smallest is tried first: host patterns before other routes, and exact paths before long and short ones.
        var precedenceOf = func(route *RouteDraft) string {
          length := route.Length
          if length == 0 {
            length = len(route.Path)
          }
          ofPath := sprintf("1 %04d", maxLength - length)
          if not route.HostPattern {
            return ofPath
          }
          if route.Match == "exact" {
            ofPath = "0"
          }
          return "0" + ofPath + " " + tostring(route.Match == "default")
        }

        // Publishes the route as a candidate of its host.
        var PublishExpression = func(published *PublishedRoute, rank string) {
          route, metadata := published.Route, published.Ingress.metadata
          hostKey, owner := trimPrefix(route.Host, "*"), OwnerID("ingress", published.Ingress)
          pattern, precedence := pathPattern(route, published.Path), precedenceOf(route)
          start := LiteralStart(pattern)
          prefix := hostKey + trimSuffix(start, "/") + "/"
          expression := Expression{namespace: metadata.namespace, age: rank, prefix: prefix, path: route.Path}
          shared.Publish("ingress-expressions/" + owner, hostKey + pattern, merge(expression, nil))

          expression.tie = ExpressionTie{
            group: metadata.namespace + " " + precedence,
            text: tostring(published.View.tieBreak),
            start: toLower(start),
            guards: ListGuards(route),
            ingress: metadata.name,
          }
          length := route.Length
          if length == 0 or route.HostPattern {
            length = maxLength
          }
          conditions := PathCondition(pattern, length)
          if route.HostPattern {
            conditions += UnclaimedHostCondition(route.HostPattern)
          }
          expression.literal = DescribeStart(hostKey, pattern, length, conditions)
          if route.HostPattern {
            expression.literal.keys = []string{}
          }
          PublishCandidate(Candidate{
            Key: hostKey + "~",
            Conditions: conditions,
            Route: published.Value,
            Owner: owner,
            Age: rank,
            Precedence: precedence,
            Details: expression,
          })
        }
      %%}

  # Writes the lists that an Ingress has requested, once all routes are published.
  features-510-ingress-lists:
    requires: [ingresses]
    incremental:
      source: ingresses
      group: route-lists
      consumes: [routes]
      effects: [publishValue, recordEvent]
      runsWhenRejected: true
    template: |
      {%- import "util-ingress-lists" for BuildRouteLists -%}
      {%- import "util-route-owner" for HasListRequest, OwnerID -%}
      {%%-
        if owner := OwnerID("ingress", item); HasListRequest(owner) {
          BuildRouteLists(item, owner)
        }
      -%%}

  util-ingress-lists:
    template: |
      {%- import "util-expression-records" for Expression, ListedExpression -%}
      {%- import "util-expression-ties" for BreakTies -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-native-match" for ListStarts -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route" for ReadRoute -%}
      {%- import "util-route-candidates" for ListCandidates -%}
      {%- import "util-route-userlist" for ListPasswords -%}
      {%%
        // Whether an older route of another namespace has the prefix that the expression starts with.
        var yieldsToPrefix = func(expression Expression) bool {
          line, _ := shared.Select("routes", "path-prefix.map", expression.prefix)
          route := ReadRoute(tostring(line))
          if route.Kind == "" or route.Namespace == expression.namespace or route.Suffix == "default" {
            return false
          }
          other := resources.ingresses.GetSingle(route.Namespace, route.Name)
          return route.Kind != "ingress" or isNil(other) or AgeRank(other) < expression.age
        }

        // Returns a list such as "ID+,ID|ID+", with one group for each namespace, oldest first.
        // "+" marks an expression that wins a tie with a prefix.
        var encodeList = func(candidates []ListedExpression) string {
          candidates = BreakTies(candidates)
          ListStarts(candidates)
          idsByNamespace := map[string]string{}
          for candidate in candidates {
            id := "," + candidate.id
            if not yieldsToPrefix(candidate.details) {
              id += "+"
            }
            idsByNamespace[candidate.details.namespace] += id
          }
          namespaces := candidates | sort_by([]string{"age"}) | map(each => each.details.namespace) | unique()
          return namespaces | map(each => idsByNamespace[each][1:]) | join("|")
        }

        // Lists the expressions and passwords of an Ingress, or of an object that stands in for one.
        var BuildRouteLists = func(object KubeObject, owner string) {
          ListCandidates(owner, encodeList)
          ListPasswords(owner, object)
          var expressions []Expression = shared.SelectValues("routes", "ingress-expressions/" + owner)
          for expression in expressions {
            if yieldsToPrefix(expression) {
              problem := "An older route of another namespace already serves " + toJSON(expression.prefix)
              advice := " does not take its requests. Start the path with a longer literal text."
              recordEvent(object, "RouteConflict", problem + ", so " + toJSON(expression.path) + advice)
            }
          }
        }
      %%}
