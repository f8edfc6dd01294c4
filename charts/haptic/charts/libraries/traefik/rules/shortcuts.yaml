# Finds the winner among a host's rules without Lua, wherever the port and the path decide.
#   path-versions.map   HOST                              VERSION
#   path-shortcuts.map  VERSION|PORT + START OF THE PATH  CANDIDATE ID, or - if route-match.lua must decide
# The longest key wins, and a "?" stands for the end of the path. So an entry is true only beside all longer ones.
# Any other set of entries is therefore another version, which takes effect once its entries have been added.
templateSnippets:
  util-traefik-shortcuts:
    template: |
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-traefik-rule-summary" -%}
      {%%
        // The rules that a path with some start may match. For each namespace, these are the position of its first rule
        // for the host, and the highest priority of its rules for a wildcard or any host.
        type rivals struct { First, WidePriority map[string]int }

        var addRule = func(to rivals, namespace string, position int) {
          if to.First not contains namespace or position < to.First[namespace] {
            to.First[namespace] = position
          }
        }

        var addWideRule = func(to rivals, namespace string, priority int) {
          if to.WidePriority not contains namespace or priority > to.WidePriority[namespace] {
            to.WidePriority[namespace] = priority
          }
        }

        // Groups the rules of a port by the literal start of their paths.
        var rivalsByStart = func(rules []RuleSummary, wideRules []RuleSummary, port string) map[string]rivals {
          byStart := map[string]rivals{}
          at := func(start string) rivals {
            if byStart not contains start {
              byStart[start] = rivals{map[string]int{}, map[string]int{}}
            }
            return byStart[start]
          }
          for position, rule := range rules {
            if rule.ports contains port {
              addRule(at(rule.start), rule.namespace, position)
            }
          }
          for rule in wideRules | filter(each => each.ports contains port) {
            addWideRule(at(rule.start), rule.namespace, rule.priority)
          }
          // Each start inherits the rules of the longest one that it continues, which sorts before it.
          outer := []string{}
          for start, own := range byStart {
            for len(outer) > 0 and not hasPrefix(start, outer[len(outer) - 1]) {
              outer = outer[:len(outer) - 1]
            }
            if len(outer) > 0 {
              parent := byStart[outer[len(outer) - 1]]
              for namespace, position := range parent.First {
                addRule(own, namespace, position)
              }
              for namespace, priority := range parent.WidePriority {
                addWideRule(own, namespace, priority)
              }
            }
            outer = append(outer, start)
          }
          return byStart
        }

        // The position of the rule that wins every such request, or -1.
        var certainWinner = func(rules []RuleSummary, found rivals) int {
          winner, depth := -1, -1
          for namespace, position := range found.First {
            rule := rules[position]
            isOutranked := found.WidePriority contains namespace and found.WidePriority[namespace] > rule.priority
            if not rule.isPlain or isOutranked or rule.depth == depth {
              return -1
            } else if rule.depth > depth {
              winner, depth = position, rule.depth
            }
          }
          return winner
        }

        // The rules for a wildcard or any host that cover this host, from the namespaces of `rules`.
        var wideRulesFor = func(host string, rules []RuleSummary) []RuleSummary {
          found := []RuleSummary{}
          for namespace in unique(rules | map(rule => rule.namespace)) {
            var all []RuleSummary = shared.SelectValues("routes", "traefik-wide/" + namespace)
            for rule in all {
              if hasSuffix(host, trimPrefix(rule.host, "*")) and regex_search(host, rule.hostPattern) {
                found = append(found, rule)
              }
            }
          }
          return found
        }

        // Writes the host's entries of both maps.
        var listHost = func(host string) {
          members := shared.SelectValues("routes", "candidates/" + host + "~") | filter(each => each.details.rule)
          if not members {
            return
          }
          members = members | sort_by([]string{"rank"})
          var rules []RuleSummary = members | map(each => each.details.rule)
          _, hasOtherRoutes := shared.Select("routes", "traefik-other-routes", host)
          wideRules, ids := wideRulesFor(host, rules), map[string]string{}
          for port in []string{"http", "https"} {
            for start, found := range rivalsByStart(rules, wideRules, port) {
              id := "-"
              if winner := certainWinner(rules, found); winner >= 0 and not hasOtherRoutes {
                id = members[winner].id
              }
              ids["|" + port + start] = id
            }
          }
          version := sha256(host + toJSON(ids))[:24]
          lines := keys(ids) | map(key => version + key + " " + ids[key] + "\n")
          MapEntry("path-versions.map", host, version, host)
          shared.PublishRanked("path-shortcuts.map", host, host, join(lines, ""))
        }

        // The object that writes a host's list of candidates writes its shortcuts too.
        var ListShortcuts = func(owner string) {
          for key in toStringSlice(shared.SelectValues("routes", "candidate-keys/" + owner)) {
            oldest, _ := shared.Select("routes", "candidate-owners", key)
            if oldest == owner and key != "~" and not hasPrefix(key, ".") and extraContext.nativeSteps {
              listHost(trimSuffix(key, "~"))
            }
          }
        }
      %%}

  # Notes the hosts that have routes in the path maps too.
  # Inherits: published
  ingress-announce-600-traefik:
    template: |
      {%%-
        if not published.View.isRule and published.Route.Host != "" {
          shared.Publish("traefik-other-routes", published.Route.Host, true)
        }
      -%%}

  # Writes the lists of candidates and their shortcuts.
  features-520-traefik-lists:
    incremental:
      bindingsTemplate: |
        {%- import "util-traefik-sources" for Sources -%}
        {{- Sources("ingresses", "IngressRoutes") -}}
      group: route-lists
      consumes: [routes]
      effects: [publishValue, recordEvent]
      runsWhenRejected: true
    template: |
      {%- import "util-ingress-lists" for BuildRouteLists -%}
      {%- import "util-route-owner" for HasListRequest, OwnerID -%}
      {%- import "util-traefik-shortcuts" for ListShortcuts -%}
      {%%-
        if owner := OwnerID(item.kind, item); HasListRequest(owner) {
          if source != "ingresses" {
            BuildRouteLists(item, owner)
          }
          ListShortcuts(owner)
        }
      -%%}

  features-990-traefik-shortcuts:
    template: |
      {%- import "util-register-map" for RegisterMap -%}
      {%%
        for name in []string{"path-shortcuts.map", "path-versions.map"} {
          RegisterMap(name, incremental_ranked_text_fragment("route-lists", name), false)
        }
        planRegistry.MapFields("path-shortcuts.map", map[string]any{"plain": true})
        planRegistry.MapFields("path-versions.map", map[string]any{"shortcuts": true, "fallback": "-", "plain": true})
      %%}

  # Sets txn.haptic_port, and looks the request up in the shortcuts.
  frontend-before-routing-600-traefik:
    template: |
      {% import "util-optional-maps" for MapPath %}
      {% import "util-traefik-own-ports" for OwnPorts %}
      {% version := "var(txn.host),map_str(" + MapPath("path-versions") + ")" %}
      {% key := version + ",concat(|,txn.haptic_port),concat(,txn.path,?)" %}
      {% id := key + ",map_beg(" + MapPath("path-shortcuts") + ")" %}
      {% route := id + ",map_str(" + MapPath("candidate-entries") + "),field(2,:,0)" %}
          # Traefik's rules: an entry point is a port, whichever scheme a proxy reports.
          http-request set-var(txn.haptic_port) ssl_fc,iif(https,http)
      {% if extraContext.ports["offload"] %}
          http-request set-var(txn.haptic_port) str(https) if { so_name -m str offload }
      {% end %}
      {% if OwnPorts("http", "https") %}
          http-request set-var(txn.haptic_port) so_name,field(2,-) if { so_name -m beg entry- }
      {% end %}
      {{ render "traefik-entry-point-redirect" -}}
          # Takes the route of the winning rule, if the port and the path decide.
          http-request set-var(txn.path_match,ifnotset) {{ route }}
