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

  # Gives the path the annotations of its Service, which replace those of the Ingress.
  # Inherits: host, ingress, options, overrides, path
  ingress-path-options-500-service-routes:
    template: |
      {%- import "util-service-routes" for AddServiceSettings -%}
      {%- import "util-service-summaries" for ServiceOfPath -%}
      {%%-
        name, dialects := tostring(path.backend.service.name), extraContext.annotationDialects
        if name == "" or renderSubject.rejected or not (keys(dialects) | filter(each => dialects[each].serviceRoutes)) {
          return
        }
        if not dig(ServiceOfPath(ingress, path), "metadata", "annotations") {
          return
        }
        if annotations := AddServiceSettings(ingress, host, path, options.annotations); annotations {
          overrides["routedService"], overrides["annotations"] = name, annotations
        }
      -%%}

  # A canary, a fallback or a passthrough host reaches the Service without a route of its own.
  # Inherits: ingress, options, path, svcName
  backend-directives-501-service-routes:
    template: |
      {%- import "util-service-routes" for ReportServiceSettings -%}
      {%- import "util-service-summaries" for ServiceOfPath -%}
      {%%-
        service := ServiceOfPath(ingress, path)
        lacksRoute := options.routedService != svcName or options.isDetour
        if path and lacksRoute and dig(service, "metadata", "annotations") {
          ReportServiceSettings(ingress, options, svcName)
        }
      -%%}

  util-service-routes:
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-ingress-records" for IngressObject, IngressOptions, IngressPath -%}
      {%- import "util-read-annotations" for ReadLayers, ReadService -%}
      {%- import "util-route-layers" for Layer -%}
      {%%
        // Reads the layer as if it were the only annotations of the Ingress.
        var readAlone = func(ingress IngressObject, layer Layer) Annotations {
          metadata := merge(ingress.metadata, map[string]any{"annotations": nil})
          return ReadLayers("ingress", merge(ingress, map[string]any{"metadata": metadata}), layer)
        }

        var takesWholeHost = func(ingress IngressObject, host string, path IngressPath) bool {
          rules := ingress.spec.rules | filter(rule => rule.host == host)
          return len(rules) == 1 and len(rules[0].http.paths) == 1 and len(path.path) <= 1
        }

        // Returns a copy of the Ingress's `own` annotations with the settings of the path's Service, or nil.
        var AddServiceSettings = func(
          ingress IngressObject, host string, path IngressPath, own Annotations,
        ) Annotations {
          name := path.backend.service.name
          values := to_str_map(ReadService(ingress, name).routeValues)
          if not values or own.settings["ssl-passthrough"] or own.settings["canary"] {
            return nil
          }
          layer := Layer{"Service " + name, ingress.metadata.namespace, values}
          ofService := readAlone(ingress, layer)
          settings, sources := merge(own.settings, nil), merge(own.sources, nil)
          for setting, origin := range ofService.sources {
            // A default that follows from the Service's annotation does not replace a value of the Ingress.
            isSet := origin.layer == layer.Source and not isNil(ofService.settings[setting])
            if isSet and (origin.setting == setting or isNil(settings[setting])) {
              settings[setting], sources[setting] = ofService.settings[setting], origin
            }
          }
          // Passthrough takes the whole host, so it must not swallow the paths of other Services.
          for key in keys(values) | filter(each => hasSuffix(each, "ssl-passthrough") and values[each] != "false") {
            if values[key] != "true" or not takesWholeHost(ingress, host, path) {
              return nil
            }
            settings["ssl-passthrough"] = true
            sources["ssl-passthrough"] = merge(AnnotationEntry(key, values), Origin{layer: layer.Source})
          }
          return merge(own, Annotations{
            object: ingress, kind: "ingress", cache: map[string]any{}, settings: settings, sources: sources,
            closed: own.closed or ofService.closed,
          })
        }

        // Reports the Service's annotations that need a route. If one is a guard, the backend is closed.
        var ReportServiceSettings = func(ingress IngressObject, options IngressOptions, serviceName string) {
          ofService := ReadService(ingress, serviceName)
          values := to_str_map(ofService.routeValues)
          for key in keys(values) | reject(each => values[each] == "false") {
            problem := "a canary, fallback or passthrough cannot take it from a Service. Move it to the Ingress"
            if hasSuffix(key, "ssl-passthrough") {
              if options.annotations.settings["ssl-passthrough"] {
                continue
              }
              problem = "on a Service, it must be true or false, and / its host's only path. Move it to the Ingress"
            }
            Report(ofService, AnnotationEntry(key, values), "UnsupportedAnnotation", problem, true)
          }
          options.backendClosed = options.backendClosed or ofService.closed
        }
      %%}
