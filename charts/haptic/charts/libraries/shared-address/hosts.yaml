# The group "shared-hosts" has the lines of the maps in frontends.yaml, and the certificates of both APIs. A Gateway's
# rank is smaller than that of any Ingress.
templateSnippets:
  util-shared-hosts:
    template: |
      {%- import "util-certificates" for Certificate, LoadCertificate, SelectCertificates -%}
      {%- import "util-gateway-hostnames" for HostKey, IsWildcard -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-serve-certificate" for CertificateLine -%}
      {%- import "util-shared-ownership" for ListenerFor, MayAnswerChallenge -%}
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
          certificates := []Certificate{}
          for _, ref := range ListenerFor(gateway, "HTTPS", host).certificates {
            certificates = append(certificates, LoadCertificate(ref.namespace, ref.name))
          }
          lines := SelectCertificates(certificates, host) | map(each => CertificateLine(each, host, "", ""))
          OfferCertificates(host, "0", join(lines, ""))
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
    template: |
      {%- import "util-ingress-certificate-cell" for CertificateCell -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-shared-claims" for IngressKey -%}
      {%- import "util-shared-hosts" for OfferCertificates, PublishChallenges -%}
      {%%-
        key := IngressKey(item)
        for _, host := range shared.SelectValues("routes", "shared-hosts/" + key) | reject(each => each == "") {
          MapEntry("shared-hosts.map", host, "Ingress", host + " 1")
        }
        for _, host := range shared.SelectValues("routes", "certificate-hosts/" + key) {
          lines, _ := shared.Select("routes", CertificateCell(), host)
          OfferCertificates(host, "1", lines)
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
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-shared-hosts" for PublishChallenges, PublishGatewayHost -%}
      {%- import "util-shared-ownership" for DecideOwnership -%}
      {%%-
        for _, host := range shared.SelectValues("routes", "shared-hosts/" + ObjectKey(item)) {
          if first, _ := shared.Select("routes", "shared-first-routes", "host " + host); first.key == ObjectKey(item) {
            ownership := DecideOwnership(host)
            shared.Publish("decisions", "host " + host, map[string]any{
              "gateway": first.gateway, "obstacle": ownership.Obstacle, "displaced": ownership.Displaced,
            })
            if ownership.Obstacle == "" {
              PublishGatewayHost(host, ownership.Server)
            }
            if ownership.IsHandedOver {
              MapEntry("shared-hand-overs.map", host + "|", ownership.Server, host + "|")
            }
          }
        }
        PublishChallenges(item, ObjectKey(item))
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
