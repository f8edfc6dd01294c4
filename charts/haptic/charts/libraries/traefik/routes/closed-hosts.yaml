# A rule that cannot be read may have been a guard, so its hosts answer 503 in its namespace.
#
# An object can name so many hosts that an entry for each would delay everyone's changes. So they are kept in 256
# buckets, by the start of their SHA-256, in the form ",HOST,HOST,". The published cells are:
#   route-inputs: traefik-closing                        NAMESPACE, if it has such a rule
#   route-inputs: traefik-closing-all                    NAMESPACE, with an object whose hosts are too many to list
#   route-inputs: traefik-closed-hosts/NAMESPACE/BUCKET  each object's name and hosts
#   route-inputs: traefik-closed-lists                   OWNER, with its ClosedList
#   routes: annotation-data.map                          closed/OWNER/BUCKET with the hosts, and closed/BUCKET if in use
templateSnippets:
  util-traefik-closed-hosts:
    template: |
      {%%
        // The name of an IngressRoute that closes the namespace's routes for the host, or "".
        var ClosedBy = func(namespace string, host string) string {
          if _, found := shared.Select("route-inputs", "traefik-closing", namespace); not found {
            return ""
          }
          cell := "traefik-closed-hosts/" + namespace + "/" + sha256(host)[:2]
          for list in shared.SelectValues("route-inputs", cell) {
            if list.hosts contains "," + host + "," {
              return list.name
            }
          }
          name, _ := shared.Select("route-inputs", "traefik-closing-all", namespace)
          return name
        }
      %%}

  util-traefik-close-hosts:
    template: |
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-stored-text" for StoreText -%}
      {%- import "util-traefik-matches" for HostCondition, RuleMatch -%}
      {%- import "util-traefik-read" for IngressRoute -%}
      {%%
        // Up to this many hosts get a match each.
        const shortList = 50

        // Writes the object's buckets to the map, and returns the matches for the requests to those hosts.
        // The matches name no host, so they take no requests from another namespace's rules for the host.
        var ClosingMatches = func(parsed IngressRoute) []RuleMatch {
          owner := OwnerID("ingressroute", parsed.Object)
          list, _ := shared.Select("route-inputs", "traefik-closed-lists", owner)
          prefix := "closed/" + sha256(owner)[:16] + "/"
          for bucket in keys(list.buckets) {
            MapEntry("annotation-data.map", prefix + bucket, StoreText(list.buckets[bucket], 7000), prefix)
            MapEntry("annotation-data.map", "closed/" + bucket, "1", bucket)
          }
          MapEntry("annotation-data.map", "closed/any", "1", "any")

          matches := []RuleMatch{}
          add := func(conditions string, pattern string) {
            match := RuleMatch{PathType: "prefix", Path: "/", Conditions: conditions, HostPattern: pattern}
            matches = append(matches, match)
          }
          if list.isPartial {
            add("", "")
          } else if parsed.Unread != "" or len(parsed.ClosedHosts) > shortList {
            add(Filter("if_listed_host", prefix, extraContext.reserveHosts == true), "")
          } else {
            for host in parsed.ClosedHosts | reject(each => each == "" or IsReserved(parsed.View, each)) {
              condition, pattern := HostCondition(host)
              add(condition + Filter("if_listed_host", prefix, false), pattern)
            }
          }
          return matches
        }
      %%}

  util-traefik-list-closed-hosts:
    template: |
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-traefik-parser" for HostArguments -%}
      {%- import "util-traefik-read" for IngressRoute -%}
      {%- import "util-traefik-records" -%}
      {%%
        // As many as the work budget allows.
        const maxHosts = 80000

        type ClosedList record { buckets map[string]string; isPartial bool }

        // Sorts the hosts into buckets, one stage before the routes.
        var PublishClosedHosts = func(parsed IngressRoute) {
          meta, buckets := parsed.Object.metadata, map[string]string{}
          unread, isComplete := HostArguments(parsed.Unread, maxHosts)
          for host in parsed.ClosedHosts {
            buckets[sha256(host)[:2]] += "," + host
          }
          for host in unread {
            // Calling IsHostName for each would exceed the work budget. A misplaced star only matches no request.
            if len(host) <= 253 and trimLeft(host, "abcdefghijklmnopqrstuvwxyz0123456789-_.*") == "" {
              buckets[sha256(host)[:2]] += "," + host
            }
          }
          for bucket in keys(buckets) {
            buckets[bucket] += ","
            list := map[string]any{"name": meta.name, "hosts": buckets[bucket]}
            shared.Publish("traefik-closed-hosts/" + meta.namespace + "/" + bucket, meta.name, list)
          }
          list := ClosedList{buckets: buckets, isPartial: not isComplete}
          shared.Publish("traefik-closed-lists", OwnerID("ingressroute", parsed.Object), list)
          shared.Publish("traefik-closing", meta.namespace, true)
          if not isComplete {
            shared.Publish("traefik-closing-all", meta.namespace, meta.name)
          }
        }
      %%}

  # A long list is not compared with the reservations, so it may close only its own namespace's wildcards.
  # Inherits: published
  ingress-announce-620-traefik-wildcards:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%%-
        route := published.Route
        if extraContext.reserveHosts and hasPrefix(route.Host, "*") {
          key := "wildcard/" + published.Ingress.metadata.namespace + route.Host[1:]
          MapEntry("annotation-data.map", key, "1", key)
        }
      -%%}

  # Sends the requests whose host may be closed through the matcher in Lua.
  frontend-matchers-advanced-010-traefik-closed-hosts:
    template: |
      {% import "util-optional-maps" for MapPath %}
      {% data := "map_str(" + MapPath("annotation-data") + ")" %}
      {% const mayBeClosed = "haptic_closes_hosts haptic_has_wildcard haptic_chose_ingress haptic_closed_bucket" -%}
          # A wildcard Ingress must not get the requests for a host that an unreadable rule closes.
          acl haptic_closes_hosts str(closed/any),{{ data }} -m found
          acl haptic_has_wildcard var(txn.host),regsub(^[^.]+,),map_str({{ MapPath("host") }}) -m found
          acl haptic_chose_ingress var(txn.path_match),field(3,:) -m beg ingress/
          acl haptic_closed_bucket var(txn.host),sha2(256),bytes(0,1),hex,lower,regsub(^,closed/),{{ data }} -m found
          http-request set-var(txn.path_match) str(BACKEND:internal_error:unmatched) if {{ mayBeClosed }}
          http-request lua.route_match if haptic_closes_hosts needs_matcher
