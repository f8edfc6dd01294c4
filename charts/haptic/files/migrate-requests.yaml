# The hosts and paths that `haptic migrate-check --compare` requests. Their type is Site in src/toolkit/migration/check/probes.ts.
files:
  migration-requests.json:
    template: |
      {%- import "util-ingress-class" for IsSelected -%}
      {%- import "util-migration" for ID -%}
      {%- import "util-old-controller" for ConfigMapNamed, LabeledConfigMaps, Nginx, Workloads -%}
      {%%-
        if not extraContext.migration.probes {
          return
        }
        // The snippets of the controller's ConfigMap apply to every host.
        everywhere, classes := []string{}, toStringSlice(extraContext.migration.classes)
        references := toStringSlice(Workloads() | filter(each => each.dialect == Nginx) |
          filter(each => not classes or classes contains "" or classes contains tostring(each.flags["ingress-class"])) |
          map(each => tostring(each.flags.configmap)))
        if not references {
          references = LabeledConfigMaps(extraContext.migration.controllers[Nginx])["configmap"]
        }
        for reference in unique(references) {
          for key, value := range to_str_map(ConfigMapNamed(reference).data) {
            if hasSuffix(key, "-snippet") {
              everywhere = append(everywhere, value)
            }
          }
        }

        sites := []any{}
        for _, ingress := range resources.ingresses.List() | filter(each => IsSelected(each)) {
          aliases, snippets, origin := []string{}, append([]string{}, everywhere...), ""
          for key, value := range to_str_map(dig(ingress, "metadata", "annotations")) {
            words := regexp(`[,\s]+`).Split(strip(value), -1)
            if regex_search(key, `/(server|host)-alias$`) {
              aliases = words
            } else if hasSuffix(key, "/cors-allow-origin") {
              origin = words[0]
            } else if hasSuffix(key, "-snippet") {
              snippets = append(snippets, value)
            }
          }
          rules := []any{}
          if ingress.spec.defaultBackend {
            rules = append(rules, map[string]any{"hosts": []string{""}, "paths": []string{}})
          }
          for _, rule := range ingress.spec.rules {
            paths := []string{}
            for _, path := range rule.http.paths {
              paths = append(paths, tostring(path.path))
            }
            hosts := append([]string{tostring(rule.host)}, aliases...)
            rules = append(rules, map[string]any{"hosts": hosts, "paths": paths})
          }
          site := map[string]any{"object": ID("Ingress", ingress), "origin": origin, "snippets": snippets, "rules": rules}
          sites = append(sites, site)
        }
        _ = render_glob "migration-sites-*" inherit_context
        show toJSON(sites)
      -%%}
