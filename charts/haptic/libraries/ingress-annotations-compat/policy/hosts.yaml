# Routes and certificates that annotations add. Their rank starts with "~", so a rule of any Ingress wins over them.
templateSnippets:
  annotation-hosts-100-aliases:
    template: |
      {%- import "ingress-publish-route" for PublishRoute -%}
      {%- import "util-publish" for MapEntry -%}
      {%%-
        aliases := toStringSlice(s["host-alias"])
        if pattern := s["host-alias-regex"]; pattern {
          key := "alias_" + sha256(pattern)[:16]
          MapEntry("host-alias-regex.map", "(?i)" + replace(pattern, " ", `\x20`), key, rank)
          aliases = append(aliases, key)
        }
        for alias in aliases {
          // The flag regex|LENGTH|HOST| names the host whose prefixes compete with the expression.
          flags := toStringSlice(route.flags) | map(flag => regexp(`[^|]*\|$`).ReplaceAll(flag, trimPrefix(alias, "*") + "|"))
          _ = PublishRoute(ingress, merge(route, map[string]any{"host": alias, "flags": flags}), "~" + rank)
        }
      -%%}

  map-hostaliasregex-500-annotations:
    template: |
      {{ incremental_ranked_text_fragment("routes", "host-alias-regex.map") }}

  util-annotation-hosts:
    template: |
      {%%
        // The hosts that redirect to this one.
        var RedirectingHosts = func(s any, host string) []string {
          hosts := toStringSlice(s["redirect-from"])
          if host == "" or hasPrefix(host, "*") {
            return nil
          }
          if not s["apex-www-redirect"] {
            return hosts
          }
          if hasPrefix(host, "www.") {
            return append(hosts, host[4:])
          }
          return append(hosts, "www." + host)
        }
      %%}

  annotation-hosts-200-redirects:
    template: |
      {%- import "ingress-publish-route" for PublishRoute -%}
      {%- import "util-annotation-hosts" for RedirectingHosts -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        catchAll := func(name string, steps string) {
          id := join_key("/", "ingress", ingress.metadata.namespace, ingress.metadata.name, "default")
          _ = PublishRoute(ingress, map[string]any{"id": id, "host": name, "path": "/", "match": "default", "backend": "default_backend", "policy": steps}, "~" + rank)
        }
        for other in RedirectingHosts(s, route.host) {
          // Two hosts of one Ingress would redirect to each other.
          if not (toSlice(ingress.spec.rules) | filter(rule => rule.host == other)) {
            catchAll(other, Filter("redirect", s["redirect-from-code"] | fallback(308), "$scheme://" + route.host + "$host_port$request_uri"))
          }
        }
        steps := ""
        if s["root-redirect"] {
          steps += Filter("root_redirect", s["root-redirect"])
        }
        if s["default-backend-redirect"] {
          steps += Filter("redirect", s["default-backend-redirect-code"], s["default-backend-redirect"])
        }
        if steps != "" {
          catchAll(route.host, steps)
        }
      -%%}
