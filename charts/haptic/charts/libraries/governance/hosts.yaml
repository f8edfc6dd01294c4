# Checks the rules on the names that a route claims, and on their TLS. The host "" stands for every name.
templateSnippets:
  util-governance-hosts:
    template: |
      {%- import "util-governance-enforce" for EnforceOnRoute, Violation -%}
      {%- import "util-governance-fields" for FieldRequirement, IsOnIngressHosts -%}
      {%- import "util-governance-rules" for GovernedObject, RouteRules, Rule, RulesIn, WithNamespace -%}
      {%%
        // What the host must be, or "" if it complies.
        var hostRequirement = func(object GovernedObject, rule Rule, host string) string {
          patterns := rule.hosts | map(each => WithNamespace(each, object))
          if patterns | filter(each => each == host or hasPrefix(each, "*.") and hasSuffix(host, each[1:])) {
            return ""
          }
          return "one of " + join(patterns, ", ")
        }

        // fields.yaml has checked the hosts of spec.rules. Any other wildcard complies if a name below it does.
        var otherNameRequirement = func(ingress GovernedObject, rule Rule, host string) string {
          isInRules := (toSlice(ingress.spec.rules) | map(each => tostring(each.host))) contains host
          if isInRules or FieldRequirement(rule, replace(host, "*", "any-name-0")) == "" {
            return ""
          }
          return FieldRequirement(rule, host)
        }

        // The rules with `hosts`, and for an Ingress also those that restrict spec.rules[*].host.
        var rulesOnHosts = func(object GovernedObject) []Rule {
          rules := RouteRules(object) | filter(rule => len(rule.hosts) > 0)
          if object.kind != "Ingress" {
            return rules
          }
          onField := RulesIn(object.metadata.namespace) | filter(rule => IsOnIngressHosts(rule))
          return append(rules, onField | filter(rule => rule.pattern != "" or rule.allowed != nil)...)
        }

        // Reports the hosts that the object may not have. Each is checked once, however many routes name it.
        var CheckHosts = func(object GovernedObject, hosts []string) {
          hosts = hosts | filter(host => first_seen("governance-host", host))
          if not hosts {
            return
          }
          violations := []Violation{}
          for rule in rulesOnHosts(object) {
            for host in hosts {
              subject, expected := "The host " + toJSON(abbreviate(host, 253)), ""
              if rule.hosts {
                expected = hostRequirement(object, rule, host)
              } else if host != "" {
                expected = otherNameRequirement(object, rule, host)
              }
              if host == "" {
                subject = "Each rule needs a host, which"
              }
              if expected != "" {
                problem := subject + " must be " + expected + "."
                violations = append(violations, Violation{Rule: rule, Problem: problem, ForbiddenHosts: []string{host}})
              }
            }
          }
          EnforceOnRoute(object, violations)
        }

        var CheckHostExpression = func(object GovernedObject) {
          const problem = "An expression can match any host. List the names instead."
          EnforceOnRoute(object, rulesOnHosts(object) | map(rule => Violation{Rule: rule, Problem: problem}))
        }

        // The hosts in spec.rules and spec.tls of an Ingress, or of the Ingress view of a Traefik route.
        var ListedHosts = func(ingress GovernedObject) []string {
          hosts := toSlice(ingress.spec.rules) | map(rule => tostring(rule.host))
          return append(hosts, toSlice(ingress.spec.tls) | flat_map(entry => toStringSlice(entry.hosts))...)
        }

        // Reports the problem for each rule with satisfiedBy: tls.
        var ReportMissingTLS = func(object GovernedObject, problem string) {
          rules := RouteRules(object)
          // fields.yaml reports an Ingress without any spec.tls.
          if object.kind == "Ingress" and object.spec.tls {
            rules = append(rules, RulesIn(object.metadata.namespace) | filter(rule => rule.resource == "ingresses")...)
          }
          rules = rules | filter(rule => rule.satisfiedBy == "tls")
          EnforceOnRoute(object, rules | map(rule => Violation{Rule: rule, Problem: problem}))
        }
      %%}
