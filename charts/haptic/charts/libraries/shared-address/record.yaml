# The record says who served a host in the previous render, and so who owns it.
# Each render writes shared-hand-overs.map, and only the next one reads it. Lists are separated by commas.
#   HOST|owner           the fields of HostRecord, separated by semicolons
#   HOST|                the Gateway of a host that still has Ingresses
#   KIND/NAMESPACE/NAME  HOST| for each host that a route has from its listeners
templateSnippets:
  util-shared-record:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-shared-types" -%}
      {%%
        const recordMap = "shared-hand-overs.map"

        type HostRecord struct {
          // "Ingress", the key of a Gateway, or "".
          Server string
          // The namespaces that serve the host. On a Gateway, the first is the owner.
          Namespaces []string
          // The IngressGroups in each of these states.
          HandedOver, Evicted, Outranked []string
          // The Gateway or ListenerSet with the host's HTTPS listener, and the Secrets in its namespace.
          CertificateSource string
          Secrets []string
        }

        var readList = func(text string) []string {
          return split(text, ",") | reject(each => each == "")
        }

        var ReadRecord = func(host string) HostRecord {
          rest := previousMapValue(recordMap, host + "|owner")
          if rest == "" {
            return HostRecord{}
          }
          next := func() string {
            field := split(rest, ";")[0]
            rest = trimPrefix(rest[len(field):], ";")
            return field
          }
          return HostRecord{
            Server: next(), Namespaces: readList(next()), HandedOver: readList(next()), Evicted: readList(next()),
            Outranked: readList(next()), CertificateSource: next(), Secrets: readList(next()),
          }
        }

        var WriteRecord = func(host string, record HostRecord, rank string) {
          lists := [][]string{
            {record.Server}, record.Namespaces, record.HandedOver, record.Evicted, record.Outranked,
            {record.CertificateSource}, record.Secrets,
          }
          fields := lists | map(list => join(unique(list), ","))
          MapEntry(recordMap, host + "|owner", join(fields, ";"), host + "|" + rank)
        }

        // Whether the Gateway already served the host while it had Ingresses.
        var HasHandOver = func(host string, gateway string) bool {
          return previousMapValue(recordMap, host + "|") == gateway
        }

        var WriteHandOver = func(host string, gateway string) {
          MapEntry(recordMap, host + "|", gateway, host + "|")
        }

        var ReadListenerHosts = func(route string) []string {
          return readList(previousMapValue(recordMap, route)) | map(each => trimSuffix(each, "|"))
        }

        var WriteListenerHosts = func(route string, hosts []string) {
          if hosts {
            MapEntry(recordMap, route, join(hosts, "|,") + "|", route)
          }
        }

        // Of KIND/NAMESPACE/NAME. It is "" for "" and "Ingress".
        var NamespaceOf = func(key string) string {
          return split(key + "/", "/")[1]
        }

        // *.example.com for shop.example.com.
        var WildcardOf = func(host string) string {
          if host == "" {
            return ""
          }
          return "*" + host[index(host + ".", "."):]
        }

        var ServesRoutesOf = func(record HostRecord, namespace string) bool {
          return record.Server != "Ingress" and record.Namespaces contains namespace
        }

        // Whether the record depends on the claim of a route that is not attached.
        var NeedsClaim = func(record HostRecord, namespace string) bool {
          return ServesRoutesOf(record, namespace) or record.HandedOver or record.Evicted
        }

        // NAMESPACE, or *NAMESPACE for an Ingress that has the host through a wildcard. It survives a rename.
        var IngressGroup = func(ingress IngressClaim, host string) string {
          if ingress.host == host {
            return ingress.namespace
          }
          return "*" + ingress.namespace
        }

        // Whether the Ingress's own annotation hands the host over, to any namespace.
        var IsReleased = func(ingress IngressClaim, host string) bool {
          return ingress.handedOver contains host or ingress.handedOver contains ingress.host
        }

        // Whether the Ingress, or a route of its namespace, lists the host in the hand-over annotation.
        var HasConsent = func(ingress IngressClaim, host string, routes []RouteClaim) bool {
          own := routes | filter(each => each.namespace == ingress.namespace and each.isHandedOver)
          return own or IsReleased(ingress, host)
        }

        // Whether the Ingress has handed the host over to routes that have lost it.
        var IsEvicted = func(ingress IngressClaim, host string, record HostRecord, routes []RouteClaim) bool {
          if not routes or not HasConsent(ingress, host, routes) {
            return false
          }
          if not IsReleased(ingress, host) {
            routes = routes | filter(each => each.namespace == ingress.namespace)
          }
          serving := routes | filter(each => not each.hasLeft and ServesRoutesOf(record, each.namespace))
          group := IngressGroup(ingress, host)
          return record.Evicted contains group or record.HandedOver contains group and not serving
        }
      %%}
