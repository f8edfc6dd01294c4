templatingSettings:
  extraContext:
    routeFeatures:
      paths:
        title: Paths
        doc: Changes which requests a path matches.
        kinds: [Ingress]
    annotationSettings:
      path-type:
        feature: paths
        values: [exact, prefix, string-prefix, begin, regex]
        doc: How ImplementationSpecific paths match. A string prefix ignores segment boundaries. Begin also ignores
          case. Expressions match from the start of the path.
