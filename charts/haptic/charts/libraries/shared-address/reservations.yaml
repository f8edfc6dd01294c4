# The ingress and gateway libraries give a contested host or path to the oldest object. These hooks put the owner in the
# host's record (record.yaml) first.
templateSnippets:
  # May set `verdict.isReserved`. The namespace with the host's certificate may answer challenges. An evicted Ingress
  # publishes no paths or certificates, so that another namespace's Ingress can serve the host alone.
  # Inherits: host, ingress, verdict
  ingress-reserved-500-shared-address:
    template: |
      {%- import "util-acme" for IsSolverIngress -%}
      {%- import "util-shared-claims" for HandedOverHosts, IngressKey -%}
      {%- import "util-shared-record" for IsEvicted, NamespaceOf, ReadRecord -%}
      {%- import "util-shared-types" -%}
      {%%-
        namespace := ingress.metadata.namespace
        if IsSolverIngress(ingress) {
          if NamespaceOf(ReadRecord(host).CertificateSource) == namespace {
            verdict["isReserved"] = false
          }
        } else if routes := shared.SelectValues("route-inputs", "shared-successors/" + host); routes {
          claim := IngressClaim{namespace: namespace, host: host, handedOver: HandedOverHosts(ingress)}
          if IsEvicted(claim, host, ReadRecord(host), routes) {
            verdict["isReserved"], claim.isWithheld = true, true
            shared.Publish("shared-ingresses/" + host, IngressKey(ingress), claim)
            const format = "The host %q was handed over, and does not return to this Ingress. Delete its rules here."
            recordEvent(ingress, "HostHandedOver", sprintf(format, host))
          }
        }
      -%%}

  # Sets `owner.namespace`, against which no other namespace's Ingress reserves
  # the host, and `owner.reservation` if a broken route keeps the host from this one.
  # Inherits: attachment, hostname, owner
  gateway-host-owner-500-shared-address:
    template: |
      {%- import "util-shared-record" for ReadRecord -%}
      {%%-
        if record := ReadRecord(hostname); record.Server != "Ingress" and record.Namespaces {
          owner["namespace"] = record.Namespaces[0]
          if record.Namespaces not contains tostring(attachment.Route.metadata.namespace) {
            reservation, _ := shared.Select("route-inputs", "host-reservations", "broken " + hostname)
            owner["reservation"] = reservation
          }
        }
      -%%}

  # A name in spec.tls claims no host, but may have ACME challenges. Publishes its age for each namespace.
  route-inputs-652-shared-tls-names:
    requires: [ingresses, ingressClasses]
    incremental: {source: ingresses, group: route-inputs, effects: [publishValue], runsWhenRejected: true}
    template: |
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-shared-claims" for CreationTime -%}
      {%%-
        if since := CreationTime(item); item.spec.tls and IsOurs(item) {
          for name in toSlice(item.spec.tls) | flat_map(entry => toStringSlice(entry.hosts)) {
            shared.PublishRanked("shared-names", join_key(" ", item.metadata.namespace, name), since, since)
          }
        }
      -%%}

  # A permitted challenge sends its path to the Ingresses, where an older one of another namespace must not answer it.
  # Inherits: published
  ingress-announce-510-shared-challenges:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-shared-record" for NamespaceOf, ReadRecord, ServesRoutesOf -%}
      {%%-
        route := published.Route
        if route.Match == "exact" and IsChallengePath(route.Path) and regex_search(route.Host, `^\w`) {
          record, namespace := ReadRecord(route.Host), published.Ingress.metadata.namespace
          name := join_key(" ", namespace, route.Host)
          since, isListed := shared.Select("route-inputs", "shared-names", name)
          if isListed {
            shared.Publish("shared-names", name, since)
          }
          // The lowest rank wins, and "!" sorts before every age.
          if ServesRoutesOf(record, namespace) or NamespaceOf(record.CertificateSource) == namespace {
            MapEntry("path-exact.map", route.Host + route.Path, published.Value, "!" + published.Rank)
          } else if isListed and record.Server == "" {
            MapEntry("path-exact.map", route.Host + route.Path, published.Value, "!" + since + published.Rank)
          }
        }
      -%%}
