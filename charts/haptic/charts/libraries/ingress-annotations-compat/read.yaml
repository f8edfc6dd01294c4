# Reads an object's annotations into settings. They come in layers: the object's own, then the defaults of its host or
# Gateway, then those of the cluster. The first layer that has a setting decides it.
templateSnippets:
  util-read-annotations:
    template: |
      {%- import "util-annotation-booleans" for StandardBoolean -%}
      {%- import "util-annotation-contexts" for KeyContext -%}
      {%- import "util-annotation-entries" for AnnotationEntry, DefaultEntry -%}
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-annotations" for Derive, Invalid, Report -%}
      {%- import "util-find-unread-guards" for NoteUnreadGuard -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route-features" for FeatureOf, IsInherited -%}
      {%- import "util-route-layers" for ClusterLayer, Layer -%}
      {%- import "util-service-summaries" for ServiceForHooks -%}
      {%%
        // Returns the reference as NAMESPACE/NAME, and the option that it needs.
        var resolveReference = func(entry Origin, value string) (string, string) {
          ownNamespace := entry.namespace + "/"
          value = trimPrefix(value, "secret://")
          if value not contains "/" {
            return ownNamespace + value, ""
          }
          if hasPrefix(value, ownNamespace) or entry.layer == "extraContext.routeDefaults" {
            return value, ""
          }
          return value, "allowCrossNamespaceSecrets"
        }

        // Keeps the valid items of a list. Returns nil for any other value.
        var skipInvalid = func(annotations Annotations, entry Origin, text string, expected string) any {
          report := func(subject string) {
            problem := subject + " is invalid. Use " + expected
            Report(annotations, merge(entry, Origin{security: false}), "AnnotationValueSkipped", problem, true)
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

        // An annotation-expand-* snippet replaces entry.text, or sets entry.problem. The names are those of the manual.
        var runExpandHooks = func(a Annotations, entry Origin, setting string, text string) {
          _ = render_glob "annotation-expand-*" inherit_context
        }

        // Returns the annotation's value, or false after reporting why it has none.
        var parseEntry = func(annotations Annotations, entry Origin) (any, bool) {
          if entry.expands {
            runExpandHooks(annotations, entry, entry.setting, entry.text)
            if entry.problem {
              Report(annotations, entry, "InvalidAnnotationValue", entry.problem, false)
              return nil, false
            }
          }
          text := tostring(entry.text)
          for from, to := range entry.replace {
            text = replace(text, from, to)
          }
          value, expected := ParseValue(entry, text)
          if entry.reject and regex_search(text, entry.reject) {
            expected = "literal text, without patterns or expressions"
          }
          if expected == "" {
            return value, true
          }
          if entry.lenient {
            value = skipInvalid(annotations, entry, text, expected)
            return value, not isNil(value)
          }
          Report(annotations, entry, "InvalidAnnotationValue", "the value is invalid. Use " + expected, false)
          return nil, false
        }

        // Stores the value as its setting, unless another annotation has given that setting already.
        var readValue = func(annotations Annotations, entry Origin) {
          setting := tostring(entry.setting)
          earlier := annotations.sources[setting]
          if earlier and (entry.yields or isNil(earlier.layer) or earlier.layer != entry.layer) {
            return
          }
          value, isValid := parseEntry(annotations, entry)
          if not isValid {
            return
          }
          optIn := ""
          if entry["type"] == "snippet" {
            optIn = "allowSnippets"
          } else if entry["type"] == "reference" {
            value, optIn = resolveReference(entry, value)
          }
          if optIn != "" and extraContext.annotations[optIn] != true {
            problem := "the value needs extraContext.annotations." + optIn
            Report(annotations, entry, "AnnotationNotAllowed", problem, false)
          } else if isNil(earlier) {
            annotations.settings[setting] = value
            annotations.sources[setting] = entry
          } else if toJSON(value) != toJSON(annotations.settings[setting]) {
            problem := "it contradicts " + earlier.key + ". Remove one of the two"
            Report(annotations, entry, "AnnotationFamilyConflict", problem, false)
          }
        }

        // Reads a supported annotation, and reports any other.
        var readEntry = func(annotations Annotations, entry Origin) {
          switch entry.status {
          case "disabled":
            // An unread guard gets its Event once the route's other guards are known.
            hasGuard := toSlice(annotations.unreadGuards) | filter(guard => guard.library == entry.library)
            if not hasGuard and not entry.isOnlyGuard {
              problem := "this prefix needs the library " + entry.library
              Report(annotations, entry, "AnnotationLibraryDisabled", problem, true)
            }
          case "unknown":
            problem := "the library " + entry.library + " has no such annotation. Check its spelling"
            if entry.suggestion {
              problem += " against " + toJSON(entry.suggestion)
            }
            Report(annotations, entry, "UnknownAnnotation", problem, not entry.security)
          case "unsupported":
            if entry.text != "" and toStringSlice(entry.accepts) not contains toLower(entry.text) {
              problem := "the annotation is not supported. " + trimSuffix(entry.note, ".")
              Report(annotations, entry, "UnsupportedAnnotation", problem, not entry.security)
            }
          default:
            // Charts often render an unset value as "". An empty access rule is more likely a mistake.
            if entry.text != "" or entry.security and not entry.optional {
              readValue(annotations, entry)
            }
          }
        }

        // Whether skip-host-login covers an entry. Only a layer from an Ingress is sure to belong to the same team.
        var isSkippedLogin = func(annotations Annotations, entry Origin) bool {
          if not annotations.settings["skip-host-login"] or not hasPrefix(entry.layer, "Ingress ") {
            return false
          }
          // Without a login there is no consumer to count.
          countsConsumers := entry.setting == "rate-limit-key" and entry.text == "consumer"
          waivesLogin := entry.setting == "enable-global-auth" and entry.text == "false"
          return countsConsumers or FeatureOf(entry).authenticates == true and not waivesLogin
        }

        // The entry for a key of the layer, or nil if the key is ignored or belongs to no library.
        var findEntry = func(key string, layer Layer, readAs map[string]string) Origin {
          standardKey, isMapped := readAs[key]
          if layer.Source == "extraContext.routeDefaults" {
            return DefaultEntry(key)
          } else if toSlice(extraContext.annotations.ignore) contains key or isMapped and standardKey == "" {
            return nil
          } else if isMapped and standardKey != key {
            return merge(AnnotationEntry(standardKey, layer.Values), Origin{key: key})
          }
          return AnnotationEntry(key, layer.Values)
        }

        // The entries of a layer in the order in which they are read: those that yield to others come last.
        var listEntries = func(annotations Annotations, layer Layer) []Origin {
          entries, readAs := []Origin{}, map[string]string{}
          isOwnLayer := layer.Source == ""
          if isOwnLayer {
            keyContext := KeyContext{annotations: annotations, values: layer.Values, readAs: readAs}
            _ = render_glob "annotation-read-as-*" inherit_context
          }
          for key, text := range layer.Values {
            entry := findEntry(key, layer, readAs)
            // Only the claims of a rejected object are needed, and a large value may be why it was rejected.
            isSkipped := renderSubject.rejected and len(text) > 4096 and entry.setting != "host-alias"
            if not entry or isSkipped or not (isOwnLayer or IsInherited(entry)) {
              continue
            }
            entry.text = StandardBoolean(entry, strip(text))
            entry.layer, entry.namespace = layer.Source, layer.Namespace
            entries = append(entries, entry)
            if entry.status == "disabled" {
              NoteUnreadGuard(annotations, key, entry.library, layer.Source, layer.Values)
            }
          }
          yielding := entries | filter(each => each.yields == true)
          return append(entries | reject(each => each.yields == true), yielding...)
        }

        var readLayer = func(annotations Annotations, layer Layer) {
          for entry in listEntries(annotations, layer) {
            if isSkippedLogin(annotations, entry) {
              empty := Annotations{object: annotations.object, settings: map[string]any{}, sources: map[string]Origin{}}
              annotations.skippedLogin = fallback(annotations.skippedLogin, empty)
              readEntry(annotations.skippedLogin, entry)
            } else if entry.service or not annotations.isService {
              readEntry(annotations, entry)
            } else if extraContext.annotationDialects[tostring(entry.library)].readsServices and entry.text != "false" {
              problem := "the annotation is not supported on a Service. Move it to the Ingress"
              Report(annotations, entry, "UnsupportedAnnotation", problem, true)
            }
          }
        }

        // The annotation-dialect-* snippets derive further settings. The names are those of the manual.
        var runDialectHooks = func(a Annotations, s map[string]any, layer Layer) {
          var object any = a.object
          settings := s
          _ = render_glob "annotation-dialect-*" inherit_context
        }

        // The setting `needed` and its alternatives in the catalog.
        var withAlternatives = func(needed string) []string {
          choices := []string{}
          for needed != "" and choices not contains needed {
            choices = append(choices, needed)
            needed = tostring(extraContext.annotationSettings[needed].alternative)
          }
          return choices
        }

        // Removes each setting that lacks the one that it needs. The others bring their defaults.
        var completeSettings = func(annotations Annotations, s map[string]any) {
          for _, setting := range keys(s) | filter(name => s[name] and annotations.sources[name].setting == name) {
            origin := annotations.sources[setting]
            // Only the route's rules know whether a Gateway's policy has the guard that the setting narrows.
            mayNarrow := origin.narrows and (annotations.kind == "HTTPRoute" or annotations.kind == "GRPCRoute")
            if needed := tostring(origin.needs); needed != "" and not s[needed] and not mayNarrow {
              if choices := withAlternatives(needed); not (choices | filter(each => s[each])) {
                Invalid(annotations, setting, "it needs a valid annotation for " + join(choices, " or "))
                continue
              }
            }
            for name, value := range origin.defaults {
              Derive(annotations, setting, name, value)
            }
          }
        }

        var readAll = func(annotations Annotations, inherited []Layer) Annotations {
          s, metadata := map[string]any{}, annotations.object.metadata
          annotations.settings, annotations.sources = s, map[string]Origin{}
          own := Layer{Namespace: metadata.namespace, Values: to_str_map(metadata.annotations)}
          for layer in append([]Layer{own}, inherited...) {
            if not layer.Values {
              continue
            }
            countBefore := len(s)
            readLayer(annotations, layer)
            // A layer's derived values also override the layers below it.
            if len(s) > countBefore and not renderSubject.rejected {
              runDialectHooks(annotations, s, layer)
            }
          }
          completeSettings(annotations, s)
          return annotations
        }

        // Only the object's own annotations.
        var ReadAnnotations = func(object KubeObject, isService bool) Annotations {
          return readAll(Annotations{object: object, isService: isService}, nil)
        }

        // The annotations of a Service, as they apply to the routes of this Ingress.
        var ReadService = func(ingress KubeObject, name string) Annotations {
          service := ServiceForHooks(ingress.metadata.namespace, name, "")
          return readAll(Annotations{object: service, isService: true, ingress: ingress}, nil)
        }

        // The object's annotations, then the `hostLayers`, then the cluster's defaults.
        var ReadLayers = func(kind string, object KubeObject, hostLayers ...Layer) Annotations {
          compute := func() any {
            annotations := Annotations{object: object, kind: kind, cache: map[string]any{}}
            return readAll(annotations, append(hostLayers, ClusterLayer()))
          }
          if not renderSubject.rejected {
            return compute()
          }
          // A rejected Ingress asks for each of its hosts.
          metadata := object.metadata
          key := join_key(" ", "haptic-annotations", kind, metadata.namespace, metadata.name, toJSON(hostLayers))
          annotations, _ := shared.ComputeIfAbsent(key, compute)
          return annotations
        }
      %%}
