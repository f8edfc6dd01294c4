# Enforces the lists. One for all routes is a rule in each frontend, which no annotation can reach. A route that names
# a list gets a step.
templateSnippets:
  global-settings-440-client-lists:
    template: |
      {%- import "util-client-list-definitions" for ClientLists -%}
      {%- import "util-lua" for LoadLua -%}
      {%- import "util-optional-maps" for MapPath -%}
      {%%-
        names := join(ClientLists() | map(list => list.Name), ",")
        allowLists := join(ClientLists() | filter(list => list.Action == "allow") | map(list => list.Name), ",")
        show LoadLua("client-lists.lua", render "client-lists.lua", MapPath("client-lists"), names, allowLists)
      -%%}

  # This creates the map in which client-lists.lua counts.
  backends-920-client-lists:
    template: |
      backend haptic-client-lists from haptic-base
          http-request set-var(txn.unused) be_name,map_str(virt@haptic-client-lists)

  log-fields-160-client-lists:
    template: |
      {% if isNil(extraContext.accessLog.fields["client_lists"]) %}
      %(client_lists)[var(txn.client_lists)]
      {% end %}

  # Prints the step for a list that a route names. The frontends already log a log-only list for all routes.
  # Inherits: name
  client-list-step-500-named:
    template: |
      {%- import "util-client-list-definitions" for ReadClientList -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if list := ReadClientList(name); not list.OnlyLogs {
          show Filter("client_list", name, list.Action)
        } else if not list.IsForAllRoutes {
          show Filter("log_client_list", name, list.Action)
        }
      -%%}

  util-client-list-rules:
    template: |
      {%- import "util-client-list-definitions" for ClientLists -%}
      {%%
        // Prints the rules that put the first list that rejects the client into txn.client_list. A request that passes
        // reaches no Lua.
        var CheckClientLists = func(rule string, condition string) string {
          lines := ""
          for list in ClientLists() | filter(each => each.IsForAllRoutes) {
            isCaught := "{ src,map_ip(" + pathResolver.GetPath(list.Map, "map") + ") -m found }"
            if list.Action == "allow" {
              isCaught = "!" + isCaught
            }
            action := "set-var(txn.client_list,ifnotset) str(" + list.Name + ")"
            if list.OnlyLogs {
              action = "lua.log_client_list " + list.Name + " " + list.Action
            }
            lines += sprintf("    %s %s if %s %s\n", rule, action, isCaught, condition)
          }
          return lines
        }
      %%}

  # Before a route's src-ip-header can change the client's address.
  frontend-routing-owner-020-client-lists:
    template: |
      {% import "util-client-list-rules" for CheckClientLists %}
      {% import "util-refuse" for Refuse %}
      {% if checks := CheckClientLists("http-request", "!{ var(txn.route_flags) -m sub ,acme-challenge, }"); checks %}
          # The client lists for all routes. Lua only names the reason and counts.
      {{ checks -}}
          acl haptic_list_rejects var(txn.client_list) -m found
          http-request lua.note_client_list if haptic_list_rejects
      {{ Refuse(503, "haptic_list_rejects { var(txn.reason) -m str client_list_unavailable }") }}
      {{ Refuse(403, "haptic_list_rejects") }}
      {% end %}

  # A connection without a backend goes on to an HTTPS frontend, which knows the client behind a trusted proxy.
  frontend-tcp-guards-100-client-lists:
    template: |
      {% import "util-client-list-rules" for CheckClientLists %}
      {% if checks := CheckClientLists("tcp-request content", "{ var(txn.backend_name) -m found }"); checks %}
      {{ checks -}}
          tcp-request content lua.note_client_list if { var(txn.client_list) -m found }
          tcp-request content reject if { var(txn.client_list) -m found }
      {% end %}

  # Rejects a configuration whose outdated copy of a snippet would let TCP connections skip the lists.
  features-035-check-client-list-rules:
    template: |
      {%%-
        if replacedSnippets contains "frontend-tcp-overload" and strip(render_glob "frontend-tcp-guards-*") != "" {
          if (render "frontend-tcp-overload") not contains "txn.client_list" {
            fail("Your copy of frontend-tcp-overload skips the client lists. Apply your change to the current snippet.")
          }
        }
      -%%}

  # The certificate authority must reach a challenge from anywhere.
  # Inherits: route
  ingress-route-400-client-lists:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-annotations" for Flag -%}
      {%%-
        if route.match == "exact" and IsChallengePath(tostring(route.path)) {
          Flag(route, "acme-challenge")
        }
      -%%}

  # The same for Gateway API.
  # Inherits: route
  gateway-route-400-client-lists:
    template: |
      {%- import "util-annotations" for Flag -%}
      {%%-
        if route.isChallenge {
          Flag(route, "acme-challenge")
        }
      -%%}
