templateSnippets:
  util-read-annotations:
    template: |
      {%- import "util-annotation-booleans" for StandardBoolean -%}
      {%- import "util-annotation-contexts" for KeyContext -%}
      {%- import "util-annotation-entries" for AnnotationEntry, DefaultEntry -%}
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-annotations" for Derive, Invalid, Report -%}
      {%- import "util-route-features" for FeatureOf, IsInherited -%}
      {%- import "util-route-layers" for ClusterLayer, Layer -%}
      {%- import "util-service-summaries" for ServiceForHooks -%}
      {%- import "util-find-unread-guards" for NoteUnreadGuard -%}
      {%%
        // Returns the reference as NAMESPACE/NAME, and the option that it needs.
        var resolveReference = func(entry map[string]any, value string) (string, string) {
          own := tostring(entry.namespace) + "/"
          value = trimPrefix(value, "secret://")
          if value not contains "/" {
            return own + value, ""
          }
          if hasPrefix(value, own) or entry.layer == "extraContext.routeDefaults" {
            return value, ""
          }
          return value, "allowCrossNamespaceSecrets"
        }

        // Keeps the valid items of a list. Returns nil for any other value.
        var skipInvalid = func(a map[string]any, entry map[string]any, text string, expected string) any {
          report := func(subject string) {
            problem := subject + " is invalid. Use " + expected
            Report(a, merge(entry, map[string]any{"security": false}), "AnnotationValueSkipped", problem, true)
          }
          separator := extraContext.annotationTypes[tostring(entry["type"])].separator
          if not separator {
            report("the value")
            return nil
          }
          valid, invalid := []any{}, []string{}
          for each in regexp(separator).Split(text, -1) | filter(each => each != "") {
            if value, problem := ParseValue(entry, each); problem == "" {
              valid = append(valid, toSlice(value)...)
            } else {
              invalid = append(invalid, each)
            }
          }
          report("the entry " + toJSON(abbreviate(join(invalid, ", "), 100)))
          return valid
        }

        var readValue = func(a map[string]any, entry map[string]any, text string) {
          setting := tostring(entry.setting)
          other := a.sources[setting]
          if other and (entry.yields or other.layer != entry.layer) {
            return
          }
          // An annotation-expand-* snippet replaces entry.text, or sets entry.problem.
          if entry.expands {
            a, entry := Annotations(a), Origin(entry)
            _ = render_glob "annotation-expand-*" inherit_context
            if entry.problem {
              Report(a, entry, "InvalidAnnotationValue", entry.problem, false)
              return
            }
            text = entry.text
          }
          for from, to := range entry.replace {
            text = replace(text, from, to)
          }
          value, expected := ParseValue(entry, text)
          if entry.reject and regex_search(text, entry.reject) {
            expected = "literal text, without patterns or expressions"
          }
          if expected != "" and entry.lenient {
            value = skipInvalid(a, entry, text, expected)
            if isNil(value) {
              return
            }
          } else if expected != "" {
            Report(a, entry, "InvalidAnnotationValue", "the value is invalid. Use " + expected, false)
            return
          }
          optIn := ""
          if entry["type"] == "snippet" {
            optIn = "allowSnippets"
          } else if entry["type"] == "reference" {
            value, optIn = resolveReference(entry, value)
          }
          if optIn != "" and extraContext.annotations[optIn] != true {
            Report(a, entry, "AnnotationNotAllowed", "the value needs extraContext.annotations." + optIn, false)
          } else if isNil(other) {
            a.settings[setting] = value
            a.sources[setting] = entry
          } else if toJSON(value) != toJSON(a.settings[setting]) {
            problem := "it contradicts " + other.key + ". Remove one of the two"
            Report(a, entry, "AnnotationFamilyConflict", problem, false)
          }
        }

        var read = func(a map[string]any, entry map[string]any, text string) {
          switch tostring(entry.status) {
          case "disabled":
            // An unread guard gets its Event once the route's other guards are known.
            hasGuard := toSlice(a.unreadGuards) | filter(guard => guard.library == entry.library)
            if not hasGuard and not entry.isOnlyGuard {
              Report(a, entry, "AnnotationLibraryDisabled", "this prefix needs the library " + entry.library, true)
            }
          case "unknown":
            problem := "the library " + entry.library + " has no such annotation. Check its spelling"
            if entry.suggestion {
              problem += " against " + toJSON(entry.suggestion)
            }
            Report(a, entry, "UnknownAnnotation", problem, not entry.security)
          case "unsupported":
            if text != "" and toStringSlice(entry.accepts) not contains toLower(text) {
              problem := "the annotation is not supported. " + trimSuffix(entry.note, ".")
              Report(a, entry, "UnsupportedAnnotation", problem, not entry.security)
            }
          default:
            // Charts often render an unset value as "". An empty access rule is more likely a mistake.
            if text != "" or entry.security and not entry.optional {
              readValue(a, entry, text)
            }
          }
        }

        // Whether skip-host-login covers an entry. Only a layer from an Ingress is sure to belong to the same team.
        var isSkippedLogin = func(a map[string]any, entry map[string]any) bool {
          if not a.settings["skip-host-login"] or not hasPrefix(tostring(entry.layer), "Ingress ") {
            return false
          }
          // Without a login there is no consumer to count.
          countsConsumers := entry.setting == "rate-limit-key" and entry.text == "consumer"
          waivesLogin := entry.setting == "enable-global-auth" and entry.text == "false"
          return countsConsumers or FeatureOf(entry).authenticates == true and not waivesLogin
        }

        // The object's own layer has no source.
        var readLayer = func(a map[string]any, layer Layer) {
          entries, readAs := []map[string]any{}, map[string]string{}
          if layer.Source == "" {
            keyContext := KeyContext{annotations: a, values: layer.Values, readAs: readAs}
            _ = render_glob "annotation-read-as-*" inherit_context
          }
          for key, text := range layer.Values {
            var entry map[string]any
            standard, isMapped := readAs[key]
            if layer.Source == "extraContext.routeDefaults" {
              entry = DefaultEntry(key)
            } else if toSlice(extraContext.annotations.ignore) contains key or isMapped and standard == "" {
              continue
            } else if isMapped and standard != key {
              entry = merge(AnnotationEntry(standard, layer.Values), map[string]any{"key": key})
            } else {
              entry = AnnotationEntry(key, layer.Values)
            }
            // Only the claims of a rejected object are needed, and a large value may be why it was rejected.
            isSkipped := renderSubject.rejected and len(text) > 4096 and entry.setting != "host-alias"
            if entry and not isSkipped and (layer.Source == "" or IsInherited(entry)) {
              entry["text"] = StandardBoolean(entry, strip(text))
              entry["layer"], entry["namespace"] = layer.Source, layer.Namespace
              entries = append(entries, entry)
              if entry.status == "disabled" {
                NoteUnreadGuard(a, key, entry.library, layer.Source, layer.Values)
              }
            }
          }
          yielding := entries | filter(each => each.yields == true)
          for entry in append(entries | reject(each => each.yields == true), yielding...) {
            if isSkippedLogin(a, entry) {
              empty := map[string]any{"object": a.object, "settings": map[string]any{}, "sources": map[string]any{}}
              a["skippedLogin"] = fallback(a.skippedLogin, empty)
              read(a.skippedLogin, entry, entry.text)
            } else if entry.service or not a.isService {
              read(a, entry, entry.text)
            } else if extraContext.annotationDialects[tostring(entry.library)].readsServices and entry.text != "false" {
              problem := "the annotation is not supported on a Service. Move it to the Ingress"
              Report(a, entry, "UnsupportedAnnotation", problem, true)
            }
          }
        }

        var readAll = func(a map[string]any, inherited []Layer) map[string]any {
          s, object := map[string]any{}, a.object
          settings := s
          a["settings"], a["sources"] = settings, map[string]any{}
          own := Layer{Namespace: object.metadata.namespace, Values: to_str_map(object.metadata.annotations)}
          for layer in append([]Layer{own}, inherited...) {
            if not layer.Values {
              continue
            }
            written := len(s)
            readLayer(a, layer)
            // A layer's derived values also override the layers below it.
            if len(s) > written and not renderSubject.rejected {
              a := Annotations(a)
              _ = render_glob "annotation-dialect-*" inherit_context
            }
          }
          for _, setting := range keys(s) | filter(name => s[name] and a.sources[name].setting == name) {
            origin := a.sources[setting]
            // Only the route's rules know whether a Gateway's policy has the guard that the setting narrows.
            mayNarrow := origin.narrows and (a.kind == "HTTPRoute" or a.kind == "GRPCRoute")
            if needed := tostring(origin.needs); needed != "" and not s[needed] and not mayNarrow {
              choices := []string{}
              for needed != "" and choices not contains needed {
                choices = append(choices, needed)
                needed = tostring(extraContext.annotationSettings[needed].alternative)
              }
              if not (choices | filter(each => s[each])) {
                Invalid(a, setting, "it needs a valid annotation for " + join(choices, " or "))
                continue
              }
            }
            for name, value := range origin.defaults {
              Derive(a, setting, name, value)
            }
          }
          return a
        }

        // These return the record Annotations. This one reads only the object's own annotations.
        var ReadAnnotations = func(object any, isService bool) map[string]any {
          return readAll(map[string]any{"object": object, "isService": isService}, nil)
        }

        // The annotations of a Service, as they apply to the routes of this Ingress.
        var ReadService = func(ingress any, name string) map[string]any {
          service := ServiceForHooks(ingress.metadata.namespace, name, "")
          return readAll(map[string]any{"object": service, "isService": true, "ingress": ingress}, nil)
        }

        var ReadLayers = func(kind string, object any, hostLayers ...Layer) map[string]any {
          compute := func() any {
            a := map[string]any{"object": object, "kind": kind, "cache": map[string]any{}}
            return readAll(a, append(hostLayers, ClusterLayer()))
          }
          if not renderSubject.rejected {
            return compute()
          }
          // A rejected Ingress asks for each of its hosts.
          meta := object.metadata
          key := join_key(" ", "haptic-annotations", kind, meta.namespace, meta.name, toJSON(hostLayers))
          a, _ := shared.ComputeIfAbsent(key, compute)
          return a
        }
      %%}

  features-030-check-route-defaults:
    template: |
      {%- import "util-annotation-entries" for DefaultEntry -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-route-features" for IsInherited -%}
      {%%-
        for name, value := range extraContext.routeDefaults {
          entry, subject := DefaultEntry(name), "extraContext.routeDefaults." + name
          if entry.status == "unknown" or entry.status == "unsupported" {
            fail(subject + " is not a supported annotation. Use a name from haproxy-haptic.org/, without the prefix.")
          }
          if not IsInherited(entry) or hasPrefix(name, "auth-tls-") {
            fail(subject + " cannot be a default. Set it on the Ingress.")
          }
          if regex_search(toJSON(value), `^[\[{n]`) {
            fail(subject + " must be text, as in an annotation. Separate the items of a list with commas.")
          }
          if _, expected := ParseValue(entry, strip(tostring(value))); expected != "" {
            fail(subject + " is " + toJSON(value) + ". Use " + expected + ".")
          }
        }
      -%%}
