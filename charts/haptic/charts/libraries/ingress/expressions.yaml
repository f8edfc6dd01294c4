# Paths and hosts that are regular expressions become candidates under the key HOST~. route-match.lua has the
# precedence.
templateSnippets:
  # Runs in PublishRoute.
  # Inherits: hostKey, ingress, path, rank, route, value, view
  ingress-publish-expression:
    template: |
      {%- import "util-expressions" for LiteralStart -%}
      {%- import "util-native-match" for DescribeStart -%}
      {%- import "util-route-candidates" for Candidate, PathCondition, PublishCandidate, UnclaimedHostCondition -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%%-
        // Longer expressions are tried first. Without a length, one wins over every prefix of its namespace.
        pattern, length, weight := route.Path, route.Length, route.Length
        if route.Length == 0 {
          length, weight = 9999, len(pattern)
        }
        precedence, onHost := sprintf("1 %04d", 9999 - weight), ""
        if route.HostPattern {
          onHost, length = UnclaimedHostCondition(route.HostPattern), 9999
          switch route.Match {
          case "exact":
            pattern, precedence = sanitize_regex(path) + "$", "0"
          case "prefix", "default":
            pattern = sanitize_regex(trimSuffix(path, "/")) + "(?:/|$)"
          case "string-prefix":
            pattern = sanitize_regex(path)
          }
          precedence = "0" + precedence + " " + tostring(route.Match == "default")
        }
        owner := OwnerID("ingress", ingress)
        start := LiteralStart(pattern)
        details := map[string]any{
          "namespace": ingress.metadata.namespace,
          "age": rank,
          "prefix": hostKey + trimSuffix(start, "/") + "/",
          "path": route.Path,
        }
        shared.Publish("ingress-expressions/" + owner, hostKey + pattern, merge(details, nil))
        _ = render "ingress-describe-tie" inherit_context
        conditions := PathCondition(pattern, length) + onHost
        literal := DescribeStart(hostKey, pattern, length, conditions)
        if route.HostPattern {
          literal["keys"] = []string{}
        }
        PublishCandidate(Candidate{
          Key: hostKey + "~",
          Conditions: conditions,
          Route: value,
          Owner: owner,
          Age: rank,
          Precedence: precedence,
          Details: merge(details, map[string]any{"literal": literal}),
        })
      -%%}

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
      {%- import "util-expression-ties" for BreakTies -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-native-match" for ListStarts -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route" for ReadRoute -%}
      {%- import "util-route-candidates" for ListCandidates -%}
      {%- import "util-route-userlist" for ListPasswords -%}
      {%%
        // Lists the expressions and passwords of an Ingress, or of an object that stands in for one.
        var BuildRouteLists = func(object KubeObject, owner string) {
          // Whether an older route of another namespace has the prefix that the expression starts with.
          yields := func(expression any) bool {
            line, _ := shared.Select("routes", "path-prefix.map", expression.prefix)
            route := ReadRoute(tostring(line))
            if route.Kind == "" or route.Namespace == expression.namespace or route.Suffix == "default" {
              return false
            }
            other := resources.ingresses.GetSingle(route.Namespace, route.Name)
            return route.Kind != "ingress" or isNil(other) or AgeRank(other) < tostring(expression.age)
          }

          // One group for each namespace, oldest first. "+" marks an expression that wins a tie with a prefix.
          encode := func(members []any) string {
            members = BreakTies(members)
            ListStarts(members)
            namespaces, ids := []string{}, map[string]string{}
            for member in members {
              ids[member.details.namespace] += "," + member.id
              if not yields(member.details) {
                ids[member.details.namespace] += "+"
              }
            }
            for member in members | sort_by([]string{"age"}) {
              if namespaces not contains member.details.namespace {
                namespaces = append(namespaces, member.details.namespace)
              }
            }
            return namespaces | map(each => ids[each][1:]) | join("|")
          }

          ListCandidates(owner, encode)
          ListPasswords(owner, object)
          for _, expression := range shared.SelectValues("routes", "ingress-expressions/" + owner) {
            if yields(expression) {
              problem := "An older route of another namespace already serves " + toJSON(expression.prefix)
              advice := " does not take its requests. Start the path with a longer literal text."
              recordEvent(object, "RouteConflict", problem + ", so " + toJSON(expression.path) + advice)
            }
          }
        }
      %%}
