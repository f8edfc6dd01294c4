# Warns of requests that lose an access check: Traefik would give them to a guarded rule because of its priority, but
# here priorities count only within a namespace. The published cells are:
#   routes: traefik-rules/OWNER          an object's rules and paths
#   routes: traefik-guards/HOST/START    the guarded rules
#   routes: traefik-guard-lengths/HOST   the lengths of their starts
#   routes: traefik-wide-guards/HOST     the guarded rules for a wildcard, or for any host
templateSnippets:
  util-traefik-rule-ranks:
    template: |
      {%- import "util-claimed-guards" for IdentifyGuards -%}
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%- import "util-route-claim" for ClaimedGuard -%}
      {%- import "util-traefik-rule-summary" -%}
      {%%
        // `age` is that of the namespace on the host.
        type RankedRule record { match RuleSummary; age string; guards []ClaimedGuard; hasPriority bool }

        // Without `mayGuard`, Traefik would not know the guards of the rule.
        var PublishRankedRule = func(owner string, match RuleSummary, age string, steps string, mayGuard bool) {
          rule := RankedRule{match: match, age: age, hasPriority: mayGuard}
          isClosed := steps != "" and steps == RespondStep(Response{Status: 503})
          if isClosed {
            rule.guards = []ClaimedGuard{{name: "unknown, because it fails closed", id: "closed"}}
          } else if steps != "" {
            rule.guards = IdentifyGuards(steps, nil).Guards
          }
          key := sha256(toJSON(rule))
          if not isClosed {
            shared.Publish("traefik-rules/" + owner, key, rule)
          }
          if not rule.guards or not mayGuard {
            return
          } else if match.host == "" or hasPrefix(match.host, "*") {
            shared.Publish("traefik-wide-guards/" + match.host, key, rule)
          }
          shared.Publish("traefik-guards/" + match.host + match.start, key, rule)
          shared.PublishRanked("traefik-guard-lengths/" + match.host, tostring(len(match.start)), age, len(match.start))
        }
      %%}

  # Traefik may have served an Ingress without a class too.
  # Inherits: published
  ingress-announce-610-traefik-ranks:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-ingress-deleted-class" for NamedClass -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-traefik-rule-ranks" for PublishRankedRule -%}
      {%- import "util-traefik-rule-summary" -%}
      {%%-
        ingress, route, view := published.Ingress, published.Route, published.View
        isLiteral := route.Match == "prefix" or route.Match == "exact"
        if view.isRule or not isLiteral or route.Closed or NamedClass(ingress) != "" or IsChallengePath(route.Path) {
          return
        }
        match := RuleSummary{
          namespace: ingress.metadata.namespace, host: route.Host, start: route.Path, ports: []string{"http", "https"},
          priority: len("Host(``) && PathPrefix(``)" + route.Host + route.Path),
          depth: len(trimSuffix(route.Path, "/")),
        }
        if route.Match == "exact" {
          match.start, match.priority = route.Path + "?", match.priority - len("Prefix")
        }
        PublishRankedRule(OwnerID(ingress.kind, ingress), match, published.Rank, route.Steps, false)
      -%%}

  util-traefik-lost-guards:
    template: |
      {%- import "util-object-records" -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-tls-wildcards" for WildcardOf -%}
      {%- import "util-traefik-rule-ranks" for RankedRule -%}
      {%%
        // Another namespace's rules must not use up this object's work budget.
        const maxComparisons = 10000
        var comparisons = 0

        // The rules or lengths in a cell, until the budget is used up.
        var affordable = func(cell string) []any {
          if comparisons >= maxComparisons {
            return nil
          }
          all := shared.SelectValues("routes", cell)
          comparisons += len(all)
          return all[:min(len(all), maxComparisons)]
        }

        // The guarded rules that lose some requests to this one, unless their priority counts.
        var beatenBy = func(own RankedRule) []RankedRule {
          host, start, beaten := own.match.host, own.match.start, []RankedRule{}
          for length in affordable("traefik-guard-lengths/" + host) | filter(each => toint(each) <= len(start)) {
            var rules []RankedRule = affordable("traefik-guards/" + host + start[:toint(length)])
            for other in rules {
              isNarrower := own.match.depth > other.match.depth or hasSuffix(start, "?") and start != other.match.start
              if isNarrower or own.age < other.age {
                beaten = append(beaten, other)
              }
            }
          }
          for wider in []string{WildcardOf(host), ""} | filter(each => host != "" and each != host) {
            var rules []RankedRule = affordable("traefik-wide-guards/" + wider)
            for other in rules {
              overlaps := hasPrefix(start, other.match.start) or hasPrefix(other.match.start, start)
              if overlaps and regex_search(replace(host, "*", "a"), other.match.hostPattern) {
                beaten = append(beaten, other)
              }
            }
          }
          return beaten
        }

        // Records an Event for each rule of the object that lacks a guard of a rule that Traefik would prefer.
        var ReportLostGuards = func(object KubeObject) {
          const format = "In Traefik, a rule with the priority %d protects requests for %q (%s). " +
            "Here, this route serves them. Give it those access checks, or put them on the entry point."
          var rules []RankedRule = shared.SelectValues("routes", "traefik-rules/" + OwnerID(object.kind, object))
          for own in rules {
            match, kept := own.match, own.guards | map(guard => guard.id)
            for other in beatenBy(own) {
              // Within a namespace, only another controller's Ingress beats a wider rule of any priority.
              isUnranked := other.match.namespace != match.namespace
              isUnranked = isUnranked or not own.hasPriority and other.match.host != match.host
              outranks := isUnranked and other.match.priority > match.priority
              if not outranks or not (other.match.ports | filter(port => match.ports contains port)) {
                continue
              }
              if lost := other.guards | reject(guard => kept contains guard.id) | map(guard => guard.name); lost {
                target := abbreviate(match.host + trimSuffix(match.start, "?"), 400)
                message := sprintf(format, other.match.priority, target, join(unique(lost), ", "))
                recordEvent(object, "GuardedRuleBypassed", message)
                break
              }
            }
          }
        }
      %%}
