# Adds the hosts and paths of IngressRoutes to migrate-requests.yaml. It is loaded together with the library traefik.
templateSnippets:
  # Inherits: sites
  migration-sites-traefik:
    template: |
      {%- import "util-migration" for ID -%}
      {%- import "util-traefik-matches" for ReadMatches -%}
      {%- import "util-traefik-parser" for GuessHosts -%}
      {%%-
        const maxMatchers = 1000
        for route in toSlice(extraContext.migration.ingressRoutes) {
          rules := []any{}
          for rule in toSlice(dig(route, "spec", "routes")) {
            text := sprint(dig(rule, "match"))
            matches, _, problem := ReadMatches(text, false, maxMatchers)
            // The old proxy may read the syntax of Traefik 2 in any object.
            if problem != "" {
              matches, _, problem = ReadMatches(text, true, maxMatchers)
            }
            if problem != "" {
              rules = append(rules, map[string]any{"hosts": GuessHosts(text), "paths": []string{}})
            }
            for match in matches {
              rules = append(rules, map[string]any{"hosts": []string{match.Host}, "paths": []string{match.Path}})
            }
          }
          site := map[string]any{"object": ID(route.kind, route), "origin": "", "snippets": []string{}, "rules": rules}
          sites = append(sites, site)
        }
      -%%}
