# The requests of `haptic migrate-check --compare`. Their type is Probe in src/migration/check/types.ts.
files:
  migration-requests.json:
    template: |
      {%- import "util-ingress-class" for IsSelected -%}
      {%- import "util-migration" for ID -%}
      {%- import "util-nginx-controller" for ConfigMapNamed, Controllers, LabeledConfigMaps -%}
      {%%-
        if not extraContext.migration.probes {
          return
        }
        const Word = "haptic-check"

        // A path that is likely to match the expression. Any other path is compared just as well.
        example := func(pattern string) string {
          steps := [][]string{
            {`\(\?(:|P?<\w+>)`, "("},
            {`\(\?[^)]*\)`, ""},
            {`\|[^()]*\)`, ")"},
            {`(\\d|\[0-9\])([*+]|\{[\d,]+\})?`, "1"},
            {`(\\w|\[[^\]]*\])([*+]|\{[\d,]+\})?|\.[*+]`, "a"},
            {`[\\^$()\[\]{}|?*+]`, ""},
          }
          for step in steps {
            pattern = regexp(step[0]).ReplaceAll(pattern, step[1])
          }
          return "/" + trimPrefix(pattern, "/")
        }

        // An example for each alternative, up to a limit.
        examples := func(pattern string) []string {
          pending, paths := []string{"(" + regexp(`\(\?(:|P?<\w+>)`).ReplaceAll(pattern, "(") + ")"}, []string{}
          for i := 0; i < len(pending) and i < 200; i++ {
            parts := regexp(`^(.*?)\(([^()]*)\)(.*)$`).FindSubmatch(pending[i])
            if not parts {
              paths = append(paths, example(pending[i]))
            } else if hasPrefix(parts[2], "?") {
              pending = append(pending, parts[1] + parts[3])
            } else {
              for choice in split(parts[2], "|") {
                pending = append(pending, parts[1] + choice + parts[3])
              }
            }
          }
          return unique(append([]string{example(pattern)}, paths[:min(len(paths), 32)]...))
        }

        // A location, or a condition on the path. The groups are its operator and its operand.
        guard := regexp(`(?:\blocation\s+|\$(?:request_|document_)?uri\s+!?)(=|\^~|~\*?|)\s*("[^"]*"|'[^']*'|[^\s{]+)`)

        guardedPaths := func(snippet string) []string {
          paths := []string{}
          for text in guard.FindAll(snippet, -1) {
            parts := guard.FindSubmatch(text)
            operand := parts[2]
            if regex_search(operand, `^["']`) {
              operand = regexp(`^.|["']$`).ReplaceAll(operand, "")
            } else if hasPrefix(text, "$") {
              operand = trimSuffix(operand, ")")
            }
            if hasPrefix(parts[1], "~") {
              paths = append(paths, examples(operand)...)
            } else if hasPrefix(operand, "/") {
              paths = append(paths, operand)
            }
          }
          return paths
        }

        // The snippets of the controller's ConfigMap apply to every host.
        everywhere, references := []string{}, toStringSlice(Controllers() | map(each => tostring(each.flags.configmap)))
        if not references {
          references = LabeledConfigMaps()["configmap"]
        }
        for reference in unique(references) {
          for key, value := range to_str_map(ConfigMapNamed(reference).data) {
            if hasSuffix(key, "-snippet") {
              everywhere = append(everywhere, guardedPaths(value)...)
            }
          }
        }

        probes := map[string]any{}
        for _, ingress := range resources.ingresses.List() | filter(each => IsSelected(each)) {
          aliases, guarded, origin := []string{}, append([]string{}, everywhere...), "https://" + Word + ".invalid"
          for key, value := range to_str_map(dig(ingress, "metadata", "annotations")) {
            words := regexp(`[,\s]+`).Split(strip(value), -1)
            if regex_search(key, `/(server|host)-alias$`) {
              aliases = words
            } else if hasSuffix(key, "/cors-allow-origin") and regex_search(words[0], `^https?://[!-~]+$`) {
              origin = replace(words[0], "*", Word)
            } else if hasSuffix(key, "-snippet") {
              guarded = append(guarded, guardedPaths(value)...)
            }
          }

          add := func(host string, method string, path string, fields map[string]any) {
            key := host + " " + path + " " + method
            if isNil(probes[key]) or probes[key].guardOnly and not fields.guardOnly {
              probes[key] = merge(map[string]any{"object": ID("Ingress", ingress), "host": host, "method": method, "path": path}, fields)
            }
          }
          addPaths := func(name string, paths []string) {
            host := replace(name, "*", Word)
            if not regex_search(host, `^[-.\w]+$`) {
              host = Word + ".invalid"
            }
            for path in unique(append(append([]string{"/"}, paths...), guarded...)) {
              base := trimSuffix(path, "/")
              add(host, "GET", path, nil)
              add(host, "GET", base + "/" + Word, nil)
              add(host, "HEAD", path, map[string]any{"headers": map[string]any{"origin": origin}})
              add(host, "OPTIONS", path, map[string]any{"headers": map[string]any{"origin": origin, "access-control-request-method": "GET"}})
              if base != "" {
                for spelling in []string{base + ".html", base + ";a=1", base + "%2F" + Word, "/" + path, toUpper(path)} {
                  add(host, "GET", spelling, map[string]any{"guardOnly": true})
                }
              }
            }
          }
          if ingress.spec.defaultBackend {
            addPaths("", nil)
          }
          for _, rule := range ingress.spec.rules {
            paths := []string{}
            for _, path := range rule.http.paths {
              paths = append(paths, example(tostring(path.path)))
            }
            for host in append([]string{tostring(rule.host)}, aliases...) {
              addPaths(host, paths)
            }
          }
        }
        show toJSON(keys(probes) | map(key => probes[key]))
      -%%}
