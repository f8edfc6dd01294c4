# Translates server-alias, whose items may be regular expressions, or wildcards for any number of labels. The names go
# to the setting host-alias, and the rest to host-alias-regex.
templatingSettings:
  extraContext:
    nginxIngress:
      # An expression can take every host that no Ingress names, so it trusts the author.
      allowAliasExpressions: false

templateSnippets:
  util-nginx-aliases:
    template: |
      {%- import "util-annotation-values" for IsRegex -%}
      {%- import "util-expressions" for ToPCRE -%}
      {%%
        // Pattern is for host-alias-regex. Unserved has the expressions that are invalid or not allowed.
        type Aliases struct { Names, Unserved []string; Pattern string }

        // Returns a name for host-alias and an expression, of which one may be "".
        var readAlias = func(alias string) (string, string) {
          switch {
          case hasPrefix(alias, "~"):
            return "", alias[1:]
          case hasPrefix(alias, "*."):
            return alias, "^.+" + sanitize_regex(alias[1:]) + "$"
          case hasPrefix(alias, "."):
            return alias[1:], "^.+" + sanitize_regex(alias) + "$"
          case hasSuffix(alias, ".*"):
            return "", "^" + sanitize_regex(trimSuffix(alias, "*")) + ".+$"
          }
          return alias, ""
        }

        var ReadAliases = func(text string) Aliases {
          aliases, patterns := Aliases{}, []string{}
          for alias in regexp(`[^,\s]+`).FindAll(text, -1) {
            name, pattern := readAlias(alias)
            if name != "" {
              aliases.Names = append(aliases.Names, name)
            }
            if pattern != "" and IsRegex(pattern) and extraContext.nginxIngress.allowAliasExpressions == true {
              // Two alternatives may give their groups the same name.
              patterns = append(patterns, "(?:" + regexp(`\(\?P?<\w+>`).ReplaceAll(pattern, "(?:") + ")")
            } else if pattern != "" and name != alias {
              aliases.Unserved = append(aliases.Unserved, alias)
            }
          }
          if patterns {
            aliases.Pattern = ToPCRE(join(patterns, "|"))
          }
          return aliases
        }
      %%}

  # A list of plain names needs no translation.
  # Inherits: a, entry
  annotation-expand-610-nginx-aliases:
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%- import "util-nginx-alias-settings" for ExpandAliases -%}
      {%%-
        if entry.expands == "nginx-aliases" and regex_search(entry.text, `[~*]|(^|[,\s])\.`) {
          ExpandAliases(a, entry)
        }
      -%%}

  util-nginx-alias-settings:
    template: |
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-nginx-aliases" for ReadAliases -%}
      {%%
        var reportUnserved = func(annotations Annotations, origin Origin, unserved []string) {
          problem := "the alias " + toJSON(abbreviate(join(unserved, ", "), 200))
          if extraContext.nginxIngress.allowAliasExpressions == true {
            problem += " needs a valid expression without lookbehind or backreferences"
          } else {
            problem += " is an expression, which needs extraContext.nginxIngress.allowAliasExpressions"
          }
          Report(annotations, origin, "AnnotationNotAllowed", problem, true)
        }

        // Leaves only the names in the annotation's text, and sets host-alias-regex.
        var ExpandAliases = func(annotations Annotations, origin Origin) {
          s, aliases := annotations.settings, ReadAliases(origin.text)
          origin.text = join(aliases.Names, ",")
          if not aliases.Names {
            // An empty list would be invalid.
            origin.values = map[string]any{"": []any{}}
          }
          if aliases.Pattern != "" and isNil(s["host-alias-regex"]) {
            s["host-alias-regex"] = aliases.Pattern
            annotations.sources["host-alias-regex"] = origin
          }
          if aliases.Unserved {
            reportUnserved(annotations, origin, aliases.Unserved)
          }
        }

        // Adds the server-alias of the host's oldest Ingress to the settings.
        var InheritAliases = func(annotations Annotations, text string) {
          s, aliases := annotations.settings, ReadAliases(text)
          hosts, _ := ParseValue(extraContext.annotationSettings["host-alias"], join(aliases.Names, ","))
          s["host-alias"] = unique(append(toStringSlice(hosts), toStringSlice(s["host-alias"])...))
          if aliases.Pattern != "" {
            patterns := toStringSlice([]any{aliases.Pattern, s["host-alias-regex"]}) | reject(each => each == "")
            s["host-alias-regex"] = join(unique(patterns), "|")
          }
        }
      %%}
