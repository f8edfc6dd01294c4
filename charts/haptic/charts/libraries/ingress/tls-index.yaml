# Indexes of an Ingress's hosts and certificates, built once in a run. Without them, each host would search all others.
templateSnippets:
  util-ingress-hosts:
    template: |
      {%- import "util-ingress-records" for IngressObject -%}
      {%%
        type IngressHosts struct {
          // The distinct hosts of the rules in their order, without "".
          OfRules []string
          // HasRule has "" for a rule without a host. IsListed has the hosts of spec.tls.
          HasRule, IsListed map[string]bool
          // The hosts of the rules that each wildcard stands for, as keys.
          ByWildcard map[string]map[string]bool
          // The number of entries in spec.tls without hosts, and of the hosts in the others.
          HostlessEntries, ListedHosts int
        }

        var indexes = map[string]*IngressHosts{}

        var indexHosts = func(ingress IngressObject) *IngressHosts {
          hosts := &IngressHosts{
            HasRule: map[string]bool{}, IsListed: map[string]bool{}, ByWildcard: map[string]map[string]bool{},
          }
          // Appending to a field would copy the list each time.
          ofRules := []string{}
          for rule in ingress.spec.rules {
            host := tostring(rule.host)
            if host != "" and not hosts.HasRule[host] {
              ofRules = append(ofRules, host)
              wildcard := "*" + host[index(host + ".", "."):]
              if hosts.ByWildcard not contains wildcard {
                hosts.ByWildcard[wildcard] = map[string]bool{}
              }
              hosts.ByWildcard[wildcard][host] = true
            }
            hosts.HasRule[host] = true
          }
          hosts.OfRules = ofRules
          for entry in ingress.spec.tls {
            if not entry.hosts {
              hosts.HostlessEntries++
            }
            for host in toStringSlice(entry.hosts) {
              hosts.IsListed[host] = true
              hosts.ListedHosts++
            }
          }
          return hosts
        }

        var IngressID = func(ingress IngressObject) string {
          return ingress.kind + "/" + ingress.metadata.namespace + "/" + ingress.metadata.name
        }

        var HostsOf = func(ingress IngressObject) *IngressHosts {
          id := IngressID(ingress)
          if indexes not contains id {
            indexes[id] = indexHosts(ingress)
          }
          return indexes[id]
        }

        // A rejected Ingress keeps its certificates up to these sizes, which no served Ingress reaches. Each name
        // takes memory in HAProxy, and each entry without hosts is offered for all of them.
        const maxNames, maxOffers = 10000, 25000

        var HasTooManyTLSNames = func(ingress IngressObject) bool {
          hosts := HostsOf(ingress)
          offers := hosts.ListedHosts + hosts.HostlessEntries * len(hosts.OfRules)
          return max(len(hosts.OfRules), len(hosts.IsListed)) > maxNames or offers > maxOffers
        }
      %%}

  util-covering-certificates:
    template: |
      {%- import "util-certificate-records" -%}
      {%- import "util-certificates" for Certificate, CertificateNames -%}
      {%- import "util-ingress-hosts" for IngressID -%}
      {%- import "util-ingress-records" for IngressObject -%}
      {%- import "util-listed-certificates" for ListedCertificates -%}
      {%%
        type certificateIndex struct {
          All []Certificate
          // For each name, positions in All.
          ByName map[string][]int
        }

        var indexes = map[string]*certificateIndex{}

        var indexCertificates = func(ingress IngressObject) *certificateIndex {
          all, _ := ListedCertificates(ingress, false)
          byName, expiriesByKind := map[string][]int{}, map[string][]string{}
          for position, certificate := range all {
            expiry := certificate.Info.notAfter
            for name in CertificateNames(certificate) {
              kind := certificate.Info.keyAlgorithm + " " + name
              earlier := expiriesByKind[kind]
              // timeHasPassed makes the snippet run again at that time, so only a repeated name calls it.
              if not earlier or (len(earlier) == 1 and timeHasPassed(earlier[0]) != timeHasPassed(expiry)) {
                expiriesByKind[kind] = append(earlier, expiry)
                byName[name] = append(byName[name], position)
              }
            }
          }
          return &certificateIndex{all, byName}
        }

        // The certificates of spec.tls that cover the host, in their order. It omits one that repeats the name and the
        // key algorithm of an earlier one, unless only one of the two has expired.
        var CoveringCertificates = func(ingress IngressObject, host string) []Certificate {
          id := IngressID(ingress)
          if indexes not contains id {
            indexes[id] = indexCertificates(ingress)
          }
          found := indexes[id]
          positions := append([]int{}, found.ByName[host]...)
          if host != "" {
            positions = append(positions, found.ByName["*" + host[index(host + ".", "."):]]...)
          }
          return sort_ints(toSlice(positions)) | map(position => found.All[position])
        }
      %%}
