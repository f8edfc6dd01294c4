templatingSettings:
  extraContext:
    routeFeatures:
      snippets:
        title: Snippets
        doc: Adds raw configuration.
        kinds: [Ingress]
    annotationSettings:
      config-backend:
        feature: snippets
        type: snippet
        security: true
        doc: Adds raw HAProxy directives to the backend. Needs `allowSnippets`.
      config-frontend:
        feature: snippets
        type: snippet
        security: true
        doc: Adds raw HAProxy directives to all HTTP frontends. Needs `allowSnippets`.
      config-defaults:
        feature: snippets
        type: snippet
        security: true
        doc: Adds raw HAProxy directives to the defaults section. Needs `allowSnippets`.
      config-global:
        feature: snippets
        type: snippet
        security: true
        doc: Adds raw HAProxy directives to the global section. Needs `allowSnippets`.

templateSnippets:
  # These settings exist only with extraContext.annotations.allowSnippets. HAProxy's own check validates them.
  # Inherits: add, s
  annotation-backend-900-snippets:
    template: |
      {%- import "util-annotations" for Rule -%}
      {%- import "util-dot-segments" for RejectDotSegments -%}
      {%%-
        const readsPath = `\b(path|pathq|url|uri|base)(\b|_)`
        if regex_search(tostring(s["config-frontend"]), readsPath) {
          Rule("frontend", RejectDotSegments)
        }
        if regex_search(tostring(s["config-backend"]), readsPath) {
          add("body", RejectDotSegments)
        }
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
