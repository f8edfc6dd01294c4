templateSnippets:
  util-annotation-networks:
    template: |
      {%%
        // One step argument. The host bits are cleared, as Lua's core.match_addr requires.
        var Networks = func(list any) string {
          return toStringSlice(list) | map(func(entry string) string {
            network := trimPrefix(entry, "!")
            return trimSuffix(entry, network) + join(cidr_partition([]string{network})[network], "")
          }) | join(" ")
        }
      %%}

  annotation-policy-200-access:
    template: |
      {%- import "util-annotation-networks" for Networks -%}
      {%- import "util-annotations" for Rule -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if s["src-ip-header"] {
          Rule("prepared", "http-request set-src var(txn.policy_client) if { var(txn.policy_client) -m found }")
          show Filter("client_header", s["src-ip-header"])
        }
        for list in []string{"deny", "allow"} {
          if networks := s[list + "list-source-range"]; networks {
            show Filter(list, Networks(networks))
          }
        }
        if s["max-request-body-size"] {
          show Filter("body_size", s["max-request-body-size"])
        }
        for name in []string{"allowed-methods", "require-headers", "require-content-type"} {
          if s[name] {
            show Filter(replace(name, "-", "_"), toLower(join(s[name], " ")))
          }
        }
      -%%}

  # Stick counters 0 to 2 stay free for users' own snippets.
  annotation-policy-300-rate-limits:
    template: |
      {%- import "util-annotation-networks" for Networks -%}
      {%- import "util-annotations" for Invalid, Rule -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        if s["rate-limit-key"] and not regex_search(s["rate-limit-key"], `\$|^ip$`) {
          Invalid(a, "rate-limit-key", "all clients would share one limit. Use ip or a variable such as $http_x_tenant")
        }
        burst := max(1, toint(s["rate-limit-burst-multiplier"]))
        size := min(max(toint(s["rate-limit-size"] | fallback(102400)), 1024), 1 << 20)
        periods := map[string]int{"rps": 1000, "rpm": 60000, "requests": toint(s["rate-limit-period"])}
        for i, name := range []string{"connections", "rps", "rpm", "requests"} {
          limit := toint(s["rate-limit-" + name])
          if limit == 0 {
            continue
          }
          counter, period := 3 + i, min(periods[name] * burst, 12 * 86400000)
          step, store := "connection_limit", "expire 1s store conn_cur"
          if period > 0 {
            step, store, limit = "rate_limit", "expire " + (2 * period) + " store gpc0,gpc0_rate(" + period + ")", limit * burst
          }
          table := join_key("-", "annotation_limit", name, period, size)
          Rule("global", "tune.stick-counters 7")
          Rule("sections", "backend " + table + " from haptic-base", "stick-table type binary len 20 size " + size + " " + store)
          Rule("prepared", "http-request track-sc" + counter + " var(txn.limit_key),sha1 table " + table + " if { var(txn.limit_table" + counter + ") -m str " + table + " }")
          key := regexp(`^ip$`).ReplaceAll(tostring(s["rate-limit-key"]), "")
          show Filter("track", counter, table, key, Networks(s["rate-limit-allowlist"]))
          show Filter(step, counter, limit, s["rate-limit-status-code"] | fallback(429))
        }
      -%%}

  # cert-manager can add its challenge path to a protected Ingress.
  annotation-policy-400-authorize:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        methods := ""
        if not hasPrefix(tostring(path.path), "/.well-known/acme-challenge/") {
          methods = render_glob "annotation-auth-*" inherit_context
        }
        if methods != "" or s["allowlist-source-range"] {
          show methods, Filter("authorize", s.satisfy | fallback("all"))
        }
      -%%}
