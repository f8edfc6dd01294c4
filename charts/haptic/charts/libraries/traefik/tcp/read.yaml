# Parses and checks the rules of an IngressRouteTCP. They may use only HostSNI: with names for TLS, and with * without.
templateSnippets:
  util-traefik-read-tcp:
    template: |
      {%- import "util-ingress-records" -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-traefik-entry-points" for PortsOf, SelectEntryPoints -%}
      {%- import "util-traefik-fields" for ReportClosed -%}
      {%- import "util-traefik-ingress-view" for IngressView, IsSelected -%}
      {%- import "util-traefik-own-ports" for TCPPortsOf -%}
      {%- import "util-traefik-parser" for GuessHosts, ParseRule -%}
      {%- import "util-traefik-read" for ReportInvalidRule, UsesVersion2 -%}
      {%- import "util-traefik-records" -%}
      {%- import "util-traefik-tls-options" for OptionOfRoute, TLSOption -%}
      {%- import "util-traefik-types" for CheckRuleTypes, CheckSpecTypes -%}
      {%%
        type StreamRule struct { Field string; Spec RuleSpec; Hosts []string; IsClosed bool }
        type StreamRoute struct { Object TraefikRoute; View IngressObject; Rules []StreamRule; Option TLSOption }

        // A rule that is invalid or unsupported keeps its hosts, and is closed.
        var readRule = func(object TraefikRoute, field string, written RuleSpec, isSpecValid bool) StreamRule {
          spec, isRuleValid := CheckRuleTypes(object, field, written)
          rule := StreamRule{Field: field, Spec: spec, Hosts: GuessHosts(spec.match) | filter(host => IsHostname(host))}
          rule.IsClosed = not (isSpecValid and isRuleValid)
          supported, advice := rule.Hosts, "HostSNI with names"
          if isNil(object.spec.tls) {
            rule.Hosts, supported, advice = nil, []string{"*"}, "HostSNI(`*`) without TLS"
          }
          alternatives, problem := ParseRule(spec.match, UsesVersion2(object, spec))
          if problem != "" {
            ReportInvalidRule(object, field, problem)
            rule.IsClosed = true
            return rule
          }
          for matchers in alternatives {
            first := matchers[0]
            isName := first.Name == "hostsni" and not first.IsNegated and len(first.Arguments) == 1
            if len(matchers) > 1 or not isName or supported not contains toLower(first.Arguments[0]) {
              ReportClosed(object, "InvalidRule", field + ".match is not supported. Use only " + advice)
              rule.IsClosed = true
            }
          }
          return rule
        }

        // The result has no rules if the object is not served.
        var ReadStreamRoute = func(written TraefikRoute) StreamRoute {
          if not IsSelected(written) {
            return StreamRoute{}
          }
          object, isSpecValid := CheckSpecTypes(written)
          var entryPoints []string
          if not isNil(object.spec.tls) {
            entryPoints = SelectEntryPoints(object, "spec.entryPoints", toStringSlice(object.spec.entryPoints), true)
          } else if len(TCPPortsOf(object)) < max(1, len(toSlice(object.spec.entryPoints))) {
            const message = "spec.entryPoints: without TLS, a TCP route is served only on the entry points that it " +
              "names and that have the protocol tcp in extraContext.traefik.entryPoints."
            recordEvent(object, "UnknownEntryPoint", message, "error")
          }
          if entryPoints and PortsOf(entryPoints) not contains "https" {
            const message = "spec.entryPoints: a TCP route with TLS needs an entry point with the port https."
            recordEvent(object, "UnknownEntryPoint", message, "error")
          }
          if PortsOf(entryPoints) not contains "https" and not TCPPortsOf(object) {
            return StreamRoute{}
          }
          rules := []StreamRule{}
          for position, spec := range object.spec.routes {
            rules = append(rules, readRule(object, sprintf("spec.routes[%d]", position), spec, isSpecValid))
          }
          parsed := StreamRoute{Object: object, Rules: rules}
          parsed.View = IngressView(object, unique(parsed.Rules | flat_map(rule => rule.Hosts)))
          if entryPoints and not object.spec.tls.passthrough {
            parsed.Option = OptionOfRoute(object, entryPoints)
          }
          return parsed
        }
      %%}
