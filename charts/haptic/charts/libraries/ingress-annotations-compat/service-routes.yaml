# A Service's annotations that match a dialect's serviceRoutes apply to the Ingress paths that lead to it.
templateSnippets:
  # Sets them aside in routeValues. Governance rules do not see Services, so with those they stay unsupported.
  # Inherits: keyContext
  annotation-read-as-800-service-routes:
    template: |
      {%- import "util-annotation-booleans" for StandardBoolean -%}
      {%- import "util-annotation-contexts" for KeyContext -%}
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%%-
        annotations, readAs := keyContext.annotations, keyContext.readAs
        if isNil(annotations.ingress) or extraContext.governance.rules {
          return
        }
        values := map[string]string{}
        for key, text := range keyContext.values {
          entry := AnnotationEntry(key, keyContext.values)
          names := join(toStringSlice(extraContext.annotationDialects[tostring(entry.library)].serviceRoutes), "|")
          isIgnored := readAs contains key and readAs[key] == "" or
            toSlice(extraContext.annotations.ignore) contains key
          if names != "" and not isIgnored and regex_search(key, "(^|/)(" + names + ")$") {
            values[key], readAs[key] = StandardBoolean(entry, strip(text)), ""
          }
        }
        annotations.routeValues = values
      -%%}

  # Inherits: host, ingress, options, overrides, path
  ingress-path-options-500-service-routes:
    template: |
      {%- import "util-service-summaries" for ServiceOfPath -%}
      {%%-
        name, dialects := tostring(path.backend.service.name), extraContext.annotationDialects
        if name == "" or renderSubject.rejected or not (keys(dialects) | filter(each => dialects[each].serviceRoutes)) {
          return
        }
        if dig(ServiceOfPath(ingress, path), "metadata", "annotations") {
          _ = render "annotation-service-route" inherit_context
        }
      -%%}

  # Inherits: host, ingress, name, options, overrides, path
  annotation-service-route:
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-read-annotations" for ReadLayers, ReadService -%}
      {%- import "util-route-layers" for Layer -%}
      {%%-
        values := to_str_map(ReadService(ingress, name).routeValues)
        layer := Layer{"Service " + name, ingress.metadata.namespace, values}
        own := options.annotations
        if not layer.Values or own.settings["ssl-passthrough"] or own.settings["canary"] {
          return
        }
        metadata := merge(ingress.metadata, map[string]any{"annotations": nil})
        service := ReadLayers("ingress", merge(ingress, map[string]any{"metadata": metadata}), layer)
        settings, sources := merge(own.settings, nil), merge(own.sources, nil)
        for setting, origin := range service.sources {
          // A default that follows from the Service's annotation does not replace a value of the Ingress.
          isSet := origin.layer == layer.Source and not isNil(service.settings[setting])
          if isSet and (origin.setting == setting or isNil(settings[setting])) {
            settings[setting], sources[setting] = service.settings[setting], origin
          }
        }
        // Passthrough takes the whole host, so it must not swallow the paths of other Services.
        for key in keys(values) | filter(each => hasSuffix(each, "ssl-passthrough") and values[each] != "false") {
          rules := toSlice(ingress.spec.rules) | filter(rule => rule.host == host)
          isOnlyPath := len(rules) == 1 and len(rules[0].http.paths) == 1 and len(tostring(path.path)) <= 1
          if values[key] != "true" or not isOnlyPath {
            return
          }
          settings["ssl-passthrough"] = true
          sources["ssl-passthrough"] = merge(AnnotationEntry(key, values), map[string]any{"layer": layer.Source})
        }
        overrides["routedService"] = name
        overrides["annotations"] = merge(own, map[string]any{
          "object": ingress, "kind": "ingress", "cache": map[string]any{}, "settings": settings, "sources": sources,
          "closed": own.closed or service.closed,
        })
      -%%}

  # A canary, a fallback or a passthrough host reaches the Service without a route of its own.
  # Inherits: ingress, options, path, svcName
  backend-directives-501-service-routes:
    template: |
      {%- import "util-service-summaries" for ServiceOfPath -%}
      {%%-
        service := ServiceOfPath(ingress, path)
        if path and dig(service, "metadata", "annotations") and (options.routedService != svcName or options.isDetour) {
          _ = render "annotation-service-without-route" inherit_context
        }
      -%%}

  # Inherits: ingress, options, svcName
  annotation-service-without-route:
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-read-annotations" for ReadService -%}
      {%%-
        own := ReadService(ingress, svcName)
        values := to_str_map(own.routeValues)
        for key in keys(values) | reject(each => values[each] == "false") {
          problem := "a canary, fallback or passthrough cannot take it from a Service. Move it to the Ingress"
          if hasSuffix(key, "ssl-passthrough") {
            if options.annotations.settings["ssl-passthrough"] {
              continue
            }
            problem = "on a Service, it must be true or false, and / its host's only path. Move it to the Ingress"
          }
          Report(own, AnnotationEntry(key, values), "UnsupportedAnnotation", problem, true)
        }
        options["backendClosed"] = options.backendClosed or own.closed
      -%%}
