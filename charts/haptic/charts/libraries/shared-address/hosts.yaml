# Turns the decisions of ownership.yaml into map entries, certificates and the record for the next render.
# The group "shared-hosts" has the lines of the maps in frontends.yaml, and the certificates of both APIs. A Gateway's
# rank is smaller than that of any Ingress.
templateSnippets:
  util-shared-hosts:
    template: |
      {%- import "util-certificates" for LoadCertificate, SelectCertificates -%}
      {%- import "util-gateway-hostnames" for HostKey, IsWildcard -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-shared-certificates" for ListenerLines -%}
      {%- import "util-shared-challenges" for MayAnswerChallenge -%}
      {%- import "util-shared-decision" for DecideHost -%}
      {%%
        // Sends each of the object's ACME challenges to its server, if its namespace may answer for the host.
        var PublishChallenges = func(object KubeObject, key string) {
          for _, challenge := range shared.SelectValues("routes", "shared-challenges/" + key) {
            if IsWildcard(challenge.host) {
              continue
            }
            if MayAnswerChallenge(object.metadata.namespace, challenge.server, challenge.host) {
              MapEntry("shared-challenges.map", challenge.host + challenge.path, challenge.server, AgeRank(object))
            } else {
              const format = "The ACME challenge for %q is not served. " +
                "Request the certificate in a namespace that serves this host."
              recordEvent(object, "HostReserved", sprintf(format, challenge.host))
            }
          }
        }

        // The certificates of the operator's own snippets come first.
        var OfferCertificates = func(host string, rank string, lines string) {
          if _, isTaken := shared.Select("routes", "certificates.list", host); lines != "" and not isTaken {
            shared.PublishRanked("certificates.list", host, host + " " + rank, lines)
          }
        }

        // Sends the host's requests to the Gateway, and offers its certificates.
        var PublishGatewayHost = func(host string, gateway string) {
          if IsWildcard(host) {
            longestFirst := (999 - len(host)) + host
            MapEntry("shared-wildcards.map", HostKey(host, ""), gateway, longestFirst)
          }
          if host == "" {
            return
          }
          MapEntry("shared-hosts.map", host, gateway, host + " 0")
          decision := DecideHost(host)
          certificates := decision.Certificates | map(ref => LoadCertificate(ref.namespace, ref.name))
          certificates = SelectCertificates(certificates | filter(each => each.Reason == ""), host)
          OfferCertificates(host, "0", ListenerLines(host, certificates, decision.Record.CertificateSource))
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
            // The end of each line: the excluded hosts, and the wildcard.
            sniFilters := regexp(`( ![^\s\]]+)* \*\.\S+\n`)
            OfferCertificates(host, "2", sniFilters.ReplaceAll(lines, " " + host + "\n"))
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

  features-601-shared-http-hosts:
    requires: [gatewayClasses, gateways, referenceGrants, httpRoutes]
    incremental:
      source: httpRoutes
      group: shared-hosts
      consumes: [routes]
      effects: [publishValue, recordEvent, registerFile]
      runsWhenRejected: true
    template: &decide |
      {%- import "util-shared-route-hosts" for PublishRouteHosts -%}
      {%- PublishRouteHosts(item) -%}

  features-602-shared-grpc-hosts:
    requires: [gatewayClasses, gateways, referenceGrants, grpcRoutes]
    incremental:
      source: grpcRoutes
      group: shared-hosts
      consumes: [routes]
      effects: [publishValue, recordEvent, registerFile]
      runsWhenRejected: true
    template: *decide

  util-shared-route-hosts:
    requires: [gatewayClasses, gateways, referenceGrants]
    template: |
      {%- import "util-gateway" for ObjectKey -%}
      {%- import "util-gateway-records" for RouteObject -%}
      {%- import "util-shared-aliases" for PublishAliases -%}
      {%- import "util-shared-decision" for DecideHost -%}
      {%- import "util-shared-hosts" for PublishChallenges, PublishGatewayHost -%}
      {%- import "util-shared-record" for NeedsClaim, WriteHandOver, WriteListenerHosts, WriteRecord -%}
      {%- import "util-shared-types" -%}
      {%%
        var publishDecision = func(host string) {
          decision := DecideHost(host)
          server := decision.Record.Server
          isOnGateway := hasPrefix(server, "Gateway/")
          if isOnGateway or decision.Record.Evicted or AttachedRoutes(host) {
            WriteRecord(host, decision.Record, "0")
          }
          if isOnGateway and decision.HasIngresses {
            WriteHandOver(host, server)
          }
          if decision.IsStopped {
            // No listener has this name, so not even a wildcard route gets the requests.
            PublishGatewayHost(host, "Gateway/(stopped)")
          } else if isOnGateway {
            PublishGatewayHost(host, server)
            if hasPrefix(host, "*") and not decision.HasIngresses {
              PublishAliases(host, decision.Record)
            }
          }
          if decision.Gateway != "" {
            shared.Publish("decisions", "host " + host, Outcome{
              gateway: decision.Gateway, obstacle: decision.Obstacle, displaced: decision.Displaced,
              isKept: decision.IsKept, isStopped: decision.IsStopped,
            })
          }
        }

        // The oldest route of a host publishes the decision for all of them. Each route records the hosts that it has
        // only from listeners, because it could not name them once those are gone.
        var PublishRouteHosts = func(route RouteObject) {
          key := ObjectKey(route)
          attached := toStringSlice(shared.SelectValues("routes", "shared-hosts/" + key))
          detached := toStringSlice(shared.SelectValues("routes", "shared-detached-hosts/" + key))
          fromListeners := []string{}
          for host in append(append([]string{}, attached...), detached...) {
            if FirstRoute(host).key == key {
              publishDecision(host)
            }
            if route.spec.hostnames contains host {
              continue
            }
            if attached contains host or NeedsClaim(DecideHost(host).Record, route.metadata.namespace) {
              fromListeners = append(fromListeners, host)
            }
          }
          WriteListenerHosts(key, fromListeners)
          PublishChallenges(route, key)
        }
      %%}
