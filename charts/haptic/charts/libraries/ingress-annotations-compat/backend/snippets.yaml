templateSnippets:
  # These settings exist only with extraContext.annotations.allowSnippets. HAProxy's own check validates them.
  annotation-backend-900-snippets:
    template: |
      {%- import "util-annotations" for Rule -%}
      {%%-
        for place in []string{"global", "defaults", "frontend"} {
          if text := s["config-" + place]; text {
            Rule(place, split(text, "\n")...)
          }
        }
        if text := s["config-backend"]; text {
          for line in split(text, "\n") {
            add("body", strip(line))
          }
        }
      -%%}
