# The group "shared-hosts" has the lines of the maps in frontends.yaml, and the certificates of both APIs. A Gateway's
# rank is smaller than that of any Ingress.
templateSnippets:
  util-shared-hosts:
    template: |
      {%- import "util-certificates" for LoadCertificate, SelectCertificates -%}
      {%- import "util-gateway-hostnames" for HostKey, IsWildcard -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-shared-certificates" for ListenerLines -%}
      {%- import "util-shared-challenges" for MayAnswerChallenge -%}
      {%- import "util-shared-decision" for DecideHost -%}
      {%%
        var PublishChallenges = func(object any, key string) {
          for _, challenge := range shared.SelectValues("routes", "shared-challenges/" + key) {
            if IsWildcard(challenge.host) {
              continue
            }
            if MayAnswerChallenge(object.metadata.namespace, challenge.server, challenge.host) {
              MapEntry("shared-challenges.map", challenge.host + challenge.path, challenge.server, AgeRank(object))
            } else {
              const format = "The ACME challenge for %q is not served. Request the certificate in a namespace that %s."
              recordEvent(object, "HostReserved", sprintf(format, challenge.host, "serves this host"))
            }
          }
        }

        // The certificates of the operator's own snippets come first.
        var OfferCertificates = func(host string, rank string, lines string) {
          if _, isTaken := shared.Select("routes", "certificates.list", host); lines != "" and not isTaken {
            shared.PublishRanked("certificates.list", host, host + " " + rank, lines)
          }
        }

        var PublishGatewayHost = func(host string, gateway string) {
          if IsWildcard(host) {
            MapEntry("shared-wildcards.map", HostKey(host, ""), gateway, (999 - len(host)) + host)
          }
          if host == "" {
            return
          }
          MapEntry("shared-hosts.map", host, gateway, host + " 0")
          d := DecideHost(host)
          certificates := d.Certificates | map(ref => LoadCertificate(ref.namespace, ref.name))
          certificates = SelectCertificates(certificates | filter(each => each.Reason == ""), host)
          OfferCertificates(host, "0", ListenerLines(host, certificates, d.Record.CertificateSource))
        }
      %%}

  util-shared-serving-outcome:
    template: |
      {%- import "util-shared-record" for WildcardOf -%}
      {%- import "util-shared-types" -%}
      {%%
        // The outcome that a host's requests follow. A host that only a wildcard Ingress keeps has no entry of its own.
        var ServingOutcome = func(host string) Outcome {
          outcome, _ := OutcomeOf(host)
          if outcome.obstacle {
            if _, hasEntry := shared.Select("shared-hosts", "shared-hosts.map", host); not hasEntry {
              if wildcard, hasRoutes := OutcomeOf(WildcardOf(host)); hasRoutes and not wildcard.isStopped {
                return wildcard
              }
            }
          }
          return outcome
        }
      %%}

  # Ingress hosts have entries too. They win over a Gateway's wildcard, and a host that returns to them changes its
  # entry before the Gateway's routes are deleted.
  features-600-shared-ingress-hosts:
    requires: [ingresses]
    incremental:
      source: ingresses
      group: shared-hosts
      consumes: [routes]
      effects: [publishValue, recordEvent, registerFile]
      runsWhenRejected: true
    template: '{{- render "shared-ingress-hosts" -}}'

  # For the hosts of `item`, which may be of any kind that is served like an Ingress.
  shared-ingress-hosts:
    requires: [ingresses]
    template: |
      {%- import "util-ingress-certificate-cell" for CertificateCell -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-shared-certificates" for NarrowedLines -%}
      {%- import "util-shared-claims" for IngressKey -%}
      {%- import "util-shared-decision" for DecideHost -%}
      {%- import "util-shared-hosts" for OfferCertificates, PublishChallenges -%}
      {%- import "util-shared-record" for HostRecord, WildcardOf, WriteRecord -%}
      {%- import "util-shared-types" -%}
      {%%-
        // A Gateway may replace the certificate of a wildcard, so the host gets a copy of the Ingresses' lines.
        keepWildcardCertificate := func(host string, wildcard string) {
          route := FirstRoute(wildcard)
          // A detached route that has lost the wildcard has no claim in the next render, so it must not count now.
          hasRoutes := route.gateway or route and DecideHost(wildcard).Certificates
          if _, isTaken := shared.Select("routes", "certificates.list", wildcard); hasRoutes and not isTaken {
            winner, _ := shared.Select("routes", CertificateCell(), wildcard)
            lines := tostring(winner)
            OfferCertificates(host, "2", regexp(`( ![^\s\]]+)* \*\.\S+\n`).ReplaceAll(lines, " " + host + "\n"))
          }
        }

        key := IngressKey(item)
        for _, host := range shared.SelectValues("routes", "shared-hosts/" + key) | reject(each => each == "") {
          MapEntry("shared-hosts.map", host, "Ingress", host + " 1")
          if not FirstRoute(host).gateway {
            WriteRecord(host, HostRecord{Server: "Ingress", Namespaces: []string{item.metadata.namespace}}, "1")
          }
          keepWildcardCertificate(host, WildcardOf(host))
        }
        for _, host := range shared.SelectValues("routes", "certificate-hosts/" + key) {
          lines, _ := shared.Select("routes", CertificateCell(), host)
          OfferCertificates(host, "1", lines)
          if hasPrefix(host, "*") {
            OfferCertificates(host, "0~", NarrowedLines(item, host, lines))
          }
        }
        PublishChallenges(item, key)
      -%%}

  # The oldest route of a host decides for all of them.
  features-601-shared-http-hosts:
    requires: [gatewayClasses, gateways, referenceGrants, httpRoutes]
    incremental:
      source: httpRoutes
      group: shared-hosts
      consumes: [routes]
      effects: [publishValue, recordEvent, registerFile]
      runsWhenRejected: true
    template: &decide |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-shared-aliases" for PublishAliases -%}
      {%- import "util-shared-decision" for DecideHost -%}
      {%- import "util-shared-hosts" for PublishChallenges, PublishGatewayHost -%}
      {%- import "util-shared-record" for NeedsClaim, WriteHandOver, WriteListenerHosts, WriteRecord -%}
      {%- import "util-shared-types" -%}
      {%%-
        publish := func(host string) {
          d := DecideHost(host)
          isOnGateway := hasPrefix(d.Record.Server, "Gateway/")
          if isOnGateway or d.Record.Evicted or AttachedRoutes(host) {
            WriteRecord(host, d.Record, "0")
          }
          if isOnGateway and d.HasIngresses {
            WriteHandOver(host, d.Record.Server)
          }
          if d.IsStopped {
            // No listener has this name, so not even a wildcard route gets the requests.
            PublishGatewayHost(host, "Gateway/(stopped)")
          } else if isOnGateway {
            PublishGatewayHost(host, d.Record.Server)
            if hasPrefix(host, "*") and not d.HasIngresses {
              PublishAliases(host, d.Record)
            }
          }
          if d.Gateway != "" {
            shared.Publish("decisions", "host " + host, Outcome{
              gateway: d.Gateway, obstacle: d.Obstacle, displaced: d.Displaced, isKept: d.IsKept,
              isStopped: d.IsStopped,
            })
          }
        }

        key, named := ObjectKey(item), toStringSlice(item.spec.hostnames)
        attached := toStringSlice(shared.SelectValues("routes", "shared-hosts/" + key))
        detached := toStringSlice(shared.SelectValues("routes", "shared-detached-hosts/" + key))
        inherited := []string{}
        for host in append(append([]string{}, attached...), detached...) {
          if FirstRoute(host).key == key {
            publish(host)
          }
          if named contains host {
            continue
          }
          if attached contains host or NeedsClaim(DecideHost(host).Record, item.metadata.namespace) {
            inherited = append(inherited, host)
          }
        }
        WriteListenerHosts(key, inherited)
        PublishChallenges(item, key)
      -%%}

  features-602-shared-grpc-hosts:
    requires: [gatewayClasses, gateways, referenceGrants, grpcRoutes]
    incremental:
      source: grpcRoutes
      group: shared-hosts
      consumes: [routes]
      effects: [publishValue, recordEvent, registerFile]
      runsWhenRejected: true
    template: *decide
