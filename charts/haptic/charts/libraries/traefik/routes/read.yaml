# Reads an IngressRoute. Its Ingress view has its metadata, with its hosts and Secret in the fields of an Ingress, so
# that the snippets for annotations, reservations, TLS and takeovers can read it.
templateSnippets:
  util-traefik-ingress-view:
    template: |
      {%- import "util-certificates" for CertificateNames, Covers, LoadCertificate -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-tls-wildcards" for WildcardOf -%}
      {%- import "util-traefik-watches" for TraefikObject -%}
      {%%
        // Whether the object has our class, and has no twin in the current API group.
        var IsSelected = func(object any) bool {
          meta := object.metadata
          class := tostring(fallback(object.spec.ingressClassName, meta.annotations["kubernetes.io/ingress.class"]))
          wanted := tostring(extraContext.traefik.ingressClass)
          if class != wanted and not (wanted == "" and class == "traefik") {
            return false
          } else if hasPrefix(object.apiVersion, "traefik.io/") {
            return true
          }
          twin := TraefikObject(object.kind + "s", meta.namespace, meta.name)
          return isNil(twin) or twin.apiVersion == object.apiVersion
        }

        // Traefik serves a certificate for all of its names. Here those are the object's hosts and their wildcards.
        var certificateHosts = func(object any, hosts []string) []string {
          certificate := LoadCertificate(object.metadata.namespace, object.spec.tls.secretName)
          if certificate.Reason != "" {
            return hosts
          } else if hosts contains "" {
            return CertificateNames(certificate)
          }
          covered, wanted := []string{}, map[string]bool{}
          for host in hosts {
            if Covers(certificate, host) {
              covered = append(covered, host)
              wanted[host], wanted[WildcardOf(host)] = true, true
              continue
            }
            const format = "spec.tls.secretName: the certificate is not valid for %q, so another one is served."
            recordEvent(object, "CertificateHostMismatch", sprintf(format, host) + " Reissue it with this DNS name.")
          }
          if extraContext.reserveHosts {
            return covered
          }
          names := CertificateNames(certificate) | filter(name => wanted[name])
          return toStringSlice(unique(append(covered, names...)))
        }

        // Tells `haptic explain` that a TLS decision with this name is not an Ingress's.
        var PublishKind = func(object any) {
          key := join_key("/", "kind", object.metadata.namespace, object.metadata.name)
          MapEntry("annotation-data.map", key, object.kind, key)
        }

        var IngressView = func(object any, hosts []string) any {
          spec := map[string]any{"rules": toSlice(hosts | map(host => map[string]any{"host": host}))}
          if tls := object.spec.tls; tls.secretName and not tls.passthrough and hosts {
            if names := certificateHosts(object, hosts); names {
              spec["tls"] = []any{map[string]any{"secretName": tls.secretName, "hosts": toSlice(names)}}
            }
          }
          return merge(object, map[string]any{"spec": spec})
        }
      %%}

  util-traefik-read:
    template: |
      {%- import "util-traefik-entry-points" for SelectEntryPoints -%}
      {%- import "util-traefik-fields" for ReportClosed -%}
      {%- import "util-traefik-ingress-view" for IngressView -%}
      {%- import "util-traefik-matches" for ReadMatches, RuleMatch -%}
      {%- import "util-traefik-parser" for GuessHosts, MaxRuleBytes -%}
      {%- import "util-traefik-types" for CheckRuleTypes, CheckSpecTypes -%}
      {%%
        // Keeps an object within its work budget. Beyond that, it could not even close its hosts.
        const maxMatchers = 1000
        // A long rule counts by its length.
        const bytesPerMatcher = 64

        type Rule struct { Position int; Field string; Spec any; Matches []RuleMatch; IsClosed bool }

        type IngressRoute struct {
          Object, View any
          EntryPoints []string
          Rules []Rule
          // The hosts of the rules that do not parse.
          ClosedHosts []string
          // Rules that are too long to search in each stage. Their hosts are closed too.
          Unread string
          IsTooLarge bool
        }

        var UsesVersion2 = func(object any, rule any) bool {
          if rule.syntax {
            return rule.syntax == "v2"
          }
          return extraContext.traefik.defaultRuleSyntax == "v2" or hasPrefix(object.apiVersion, "traefik.containo.us/")
        }

        var reportRule = func(object any, message string) {
          if renderSubject.mode == "admission" {
            fail(message + ".")
          }
          ReportClosed(object, "InvalidRule", message)
        }

        var ReportInvalidRule = func(object any, field string, problem string) {
          reportRule(object, field + ".match cannot be read: " + problem + ". Correct the rule")
        }

        // Only this alternative is skipped: working rules often list a name once more with a port, which never matches.
        var CheckHost = func(object any, field string, host string) bool {
          if len(host) <= 253 and regex_search(host, `^((\*\.)?\w[-\w.]*)?$`) {
            return true
          }
          problem := field + sprintf(".match: the host %q is not served.", abbreviate(host, 300))
          recordEvent(object, "InvalidHost", problem + " Use a DNS name without a port.")
          return false
        }

        var joinMatches = func(rules []any) string {
          text := ""
          for rule in rules {
            text += tostring(rule.match) + "|"
          }
          return text
        }

        // The start of a long text, up to the end of an argument.
        var headOf = func(text string) string {
          head := text[:min(len(text), MaxRuleBytes)]
          return head[:max(lastIndex(head, ")"), lastIndex(head, ","), 0)]
        }

        var ReadIngressRoute = func(written any) IngressRoute {
          object, isSpecValid := CheckSpecTypes(written)
          named, hasTLS := toStringSlice(object.spec.entryPoints), not isNil(object.spec.tls)
          read := IngressRoute{Object: object}
          read.EntryPoints = SelectEntryPoints(object, "spec.entryPoints", named, hasTLS)
          hosts, remaining, closesAll := []string{}, maxMatchers, false
          var specs []any
          if read.EntryPoints {
            specs = toSlice(object.spec.routes)
          }
          for position, spec := range specs {
            rule, text := Rule{Position: position, Field: sprintf("spec.routes[%d]", position)}, tostring(spec.match)
            matches, count, problem := ReadMatches(text, UsesVersion2(object, spec), remaining)
            count = max(count, 1, min(len(text), MaxRuleBytes) / bytesPerMatcher)
            if remaining -= count; remaining < 0 {
              const format = "spec.routes has more than %d kB of rules or %d matchers. Split the object"
              reportRule(object, sprintf(format, maxMatchers * bytesPerMatcher / 1000, maxMatchers))
              read.Unread += joinMatches(specs[position:])
              read.IsTooLarge, closesAll = true, true
              break
            } else if problem == "" {
              checked, isRuleValid := CheckRuleTypes(object, rule.Field, spec)
              rule.Spec, rule.IsClosed = checked, not (isSpecValid and isRuleValid)
              rule.Matches = matches | filter(match => CheckHost(object, rule.Field, match.Host))
              read.Rules = append(read.Rules, rule)
              hosts = append(hosts, rule.Matches | map(match => match.Host)...)
              continue
            }
            ReportInvalidRule(object, rule.Field, problem)
            if len(text) > MaxRuleBytes {
              read.Unread += text + "|"
              closesAll = closesAll or toLower(text) not contains "host("
              continue
            }
            guessed := GuessHosts(text)
            read.ClosedHosts, closesAll = append(read.ClosedHosts, guessed...), closesAll or not guessed
          }
          if read.Unread != "" {
            read.ClosedHosts = append(read.ClosedHosts, GuessHosts(headOf(read.Unread))...)
          }
          hosts = toStringSlice(unique(append(hosts, read.ClosedHosts...)))
          read.ClosedHosts = toStringSlice(unique(read.ClosedHosts))
          if closesAll {
            read.ClosedHosts = hosts
          }
          read.View = IngressView(object, hosts[:min(len(hosts), maxMatchers)])
          return read
        }
      %%}

  # Publishes an Ingress view's reservations and certificates one stage early, as the ingress library does for its own.
  # Inherits: view
  traefik-view-inputs:
    template: |
      {%- import "util-names" for AgeRank -%}
      {%- import "util-publish-offers" for PublishOffers -%}
      {%- import "util-reserve-hosts" for HostClaim, ReserveHosts -%}
      {%- import "util-traefik-tls-names" for PublishTLSNames -%}
      {%%-
        if extraContext.reserveHosts {
          claim := HostClaim{scope: "ingress", age: AgeRank(view), isShared: true}
          claims := toSlice(view.spec.rules) | map(rule => merge(claim, rule))
          ReserveHosts(view.metadata.namespace, claims)
        }
        if ingress := view; ingress.spec.tls {
          PublishTLSNames(ingress)
          PublishOffers(ingress)
        }
      -%%}
