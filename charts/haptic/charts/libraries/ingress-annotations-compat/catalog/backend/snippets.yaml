# Raw HAProxy directives from annotations. These settings exist only with extraContext.annotations.allowSnippets, and
# HAProxy's own check validates them.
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
  # Adds each line to its section of haproxy.cfg.
  # Inherits: s, serverOpts
  annotation-backend-900-snippets:
    template: |
      {%- import "util-annotation-contexts" for AddLine -%}
      {%- import "util-annotations" for Rule -%}
      {%- import "util-dot-segments" for RejectDotSegments -%}
      {%%-
        // A path such as /public/../admin must not get past a directive that tests the path.
        const readsPath = `\b(path|pathq|url|uri|base)(\b|_)`
        if regex_search(tostring(s["config-frontend"]), readsPath) {
          Rule("frontend", RejectDotSegments)
        }
        if regex_search(tostring(s["config-backend"]), readsPath) {
          AddLine(serverOpts, "body", RejectDotSegments)
        }
        for section in []string{"global", "defaults", "frontend"} {
          if directives := s["config-" + section]; directives {
            Rule(section, split(directives, "\n")...)
          }
        }
        if directives := s["config-backend"]; directives {
          for line in split(directives, "\n") {
            AddLine(serverOpts, "body", strip(line))
          }
        }
      -%%}
