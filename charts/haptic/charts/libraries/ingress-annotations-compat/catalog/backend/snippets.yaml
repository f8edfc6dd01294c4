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
        doc: Lines for the backend. Needs `allowSnippets`.
      config-frontend:
        feature: snippets
        type: snippet
        security: true
        doc: Lines for all HTTP frontends. Needs `allowSnippets`.
      config-defaults:
        feature: snippets
        type: snippet
        security: true
        doc: Lines for the defaults section. Needs `allowSnippets`.
      config-global:
        feature: snippets
        type: snippet
        security: true
        doc: Lines for the global section. Needs `allowSnippets`.
