# Parses and checks the rules of an IngressRoute. Both stages in ingress-routes.yaml start from the result.
templateSnippets:
  util-traefik-read:
    template: |
      {%- import "util-ingress-records" -%}
      {%- import "util-object-records" -%}
      {%- import "util-traefik-entry-points" for SelectEntryPoints -%}
      {%- import "util-traefik-fields" for ReportClosed -%}
      {%- import "util-traefik-ingress-view" for IngressView -%}
      {%- import "util-traefik-matches" for ReadMatches, RuleMatch -%}
      {%- import "util-traefik-parser" for GuessHosts, MaxRuleBytes -%}
      {%- import "util-traefik-records" -%}
      {%- import "util-traefik-types" for CheckRuleTypes, CheckSpecTypes -%}
      {%%
        // Keeps an object within its work budget. Beyond that, it could not even close its hosts.
        const maxMatchers = 1000
        // A long rule counts by its length.
        const bytesPerMatcher = 64

        // `Field` is the rule's location, such as spec.routes[0].
        type Rule struct { Position int; Field string; Spec RuleSpec; Matches []RuleMatch; IsClosed bool }

        type IngressRoute struct {
          Object TraefikRoute
          // See ingress-view.yaml.
          View IngressObject
          EntryPoints []string
          Rules []Rule
          // The hosts of the rules that do not parse.
          ClosedHosts []string
          // Rules that are too long to search in each stage. Their hosts are closed too.
          Unread string
          IsTooLarge bool
        }

        var UsesVersion2 = func(object TraefikRoute, rule RuleSpec) bool {
          if rule.syntax {
            return rule.syntax == "v2"
          }
          return extraContext.traefik.defaultRuleSyntax == "v2" or hasPrefix(object.apiVersion, "traefik.containo.us/")
        }

        // Denies the object at admission, and records an Event otherwise.
        var reportRule = func(object KubeObject, message string) {
          if renderSubject.mode == "admission" {
            fail(message + ".")
          }
          ReportClosed(object, "InvalidRule", message)
        }

        var ReportInvalidRule = func(object KubeObject, field string, problem string) {
          reportRule(object, field + ".match cannot be read: " + problem + ". Correct the rule")
        }

        // Whether the host can be served. Otherwise only its alternative is skipped: working rules often list a name
        // once more with a port, which never matches.
        var CheckHost = func(object KubeObject, field string, host string) bool {
          if len(host) <= 253 and regex_search(host, `^((\*\.)?\w[-\w.]*)?$`) {
            return true
          }
          problem := field + sprintf(".match: the host %q is not served.", abbreviate(host, 300))
          recordEvent(object, "InvalidHost", problem + " Use a DNS name without a port.")
          return false
        }

        var joinMatches = func(rules []RuleSpec) string {
          text := ""
          for rule in rules {
            text += rule.match + "|"
          }
          return text
        }

        // The start of a long text, up to the end of an argument.
        var headOf = func(text string) string {
          head := text[:min(len(text), MaxRuleBytes)]
          return head[:max(lastIndex(head, ")"), lastIndex(head, ","), 0)]
        }

        var ReadIngressRoute = func(written TraefikRoute) IngressRoute {
          object, isSpecValid := CheckSpecTypes(written)
          named, hasTLS := toStringSlice(object.spec.entryPoints), not isNil(object.spec.tls)
          parsed := IngressRoute{Object: object}
          parsed.EntryPoints = SelectEntryPoints(object, "spec.entryPoints", named, hasTLS)
          // If an unreadable rule may match any host, it closes all hosts of the object.
          hosts, remaining, closesAll := []string{}, maxMatchers, false
          var specs []RuleSpec
          if parsed.EntryPoints {
            specs = object.spec.routes
          }
          for position, spec := range specs {
            rule := Rule{Position: position, Field: sprintf("spec.routes[%d]", position)}
            text := tostring(spec.match)
            matches, count, problem := ReadMatches(text, UsesVersion2(object, spec), remaining)
            remaining -= max(count, 1, min(len(text), MaxRuleBytes) / bytesPerMatcher)
            if remaining < 0 {
              const format = "spec.routes has more than %d kB of rules or %d matchers. Split the object"
              reportRule(object, sprintf(format, maxMatchers * bytesPerMatcher / 1000, maxMatchers))
              parsed.Unread += joinMatches(specs[position:])
              parsed.IsTooLarge, closesAll = true, true
              break
            } else if problem == "" {
              checked, isRuleValid := CheckRuleTypes(object, rule.Field, spec)
              rule.Spec, rule.IsClosed = checked, not (isSpecValid and isRuleValid)
              rule.Matches = matches | filter(match => CheckHost(object, rule.Field, match.Host))
              parsed.Rules = append(parsed.Rules, rule)
              hosts = append(hosts, rule.Matches | map(match => match.Host)...)
              continue
            }
            ReportInvalidRule(object, rule.Field, problem)
            if len(text) > MaxRuleBytes {
              parsed.Unread += text + "|"
              closesAll = closesAll or toLower(text) not contains "host("
              continue
            }
            guessed := GuessHosts(text)
            parsed.ClosedHosts = append(parsed.ClosedHosts, guessed...)
            closesAll = closesAll or not guessed
          }
          if parsed.Unread != "" {
            parsed.ClosedHosts = append(parsed.ClosedHosts, GuessHosts(headOf(parsed.Unread))...)
          }
          hosts = unique(append(hosts, parsed.ClosedHosts...))
          parsed.ClosedHosts = unique(parsed.ClosedHosts)
          if closesAll {
            parsed.ClosedHosts = hosts
          }
          parsed.View = IngressView(object, hosts[:min(len(hosts), maxMatchers)])
          return parsed
        }
      %%}
