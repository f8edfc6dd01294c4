templateSnippets:
  util-read-annotations:
    template: |
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-annotations" for Derive, Invalid, Report -%}
      {%%
        var looksProtective = func(name string) bool {
          return regex_search(toLower(name), extraContext.annotations.securityPattern)
        }

        // A misspelled security annotation fails closed like an invalid one.
        var unknownName = func(dialect any, name string) map[string]any {
          entry := map[string]any{"status": "unknown", "security": looksProtective(name)}
          best := 3
          for _, known := range keys(dialect.annotations) {
            if distance := editDistance(toLower(name), known); distance < best and distance * 4 <= len(name) {
              best = distance
              meant := dialect.annotations[known]
              meant = extraContext.annotationSettings[meant | dig_string(known, "setting")] | merge(meant)
              entry["suggestion"] = known
              entry["security"] = looksProtective(name) or meant.security == true
            }
          }
          return entry
        }

        // The limit keeps out the prefixes of other products, such as alb.ingress.kubernetes.io/.
        var misspelledPrefix = func(key string, prefix string) map[string]any {
          for library, dialect := range extraContext.migrationCoverage {
            for _, known := range toStringSlice(dialect.detect.annotationPrefixes) {
              distance := editDistance(prefix, known)
              lacksSlash := prefix == "" and hasPrefix(key, trimSuffix(known, "/"))
              if lacksSlash or distance <= 3 and distance * 6 <= len(known) {
                return map[string]any{"key": key, "library": library, "status": "unknown", "security": true, "suggestion": known}
              }
            }
          }
          return nil
        }

        // The coverage entry of an annotation over the fields of its setting, or nil if no library knows its prefix.
        var lookUp = func(key string) map[string]any {
          prefix := key[:index(key, "/") + 1]
          name := key[len(prefix):]
          for library, dialect := range extraContext.migrationCoverage {
            if toSlice(dialect.detect.annotationPrefixes) not contains prefix {
              continue
            }
            entry := dialect.annotations[name]
            if isNil(entry) {
              entry = unknownName(dialect, name)
            }
            setting := entry | dig_string(name, "setting")
            inherited := extraContext.annotationSettings[setting]
            return inherited | merge(entry) | merge(map[string]any{
              "key": key, "library": library, "setting": setting, "defaults": merge(inherited.defaults, entry.defaults),
            })
          }
          if library := extraContext.annotations.libraries[prefix]; library {
            return map[string]any{"key": prefix + "*", "library": library, "status": "disabled"}
          }
          if looksProtective(name) {
            return misspelledPrefix(key, prefix)
          }
          return nil
        }

        var readValue = func(a map[string]any, entry map[string]any, text string) {
          for from, to := range entry.replace {
            text = replace(text, from, to)
          }
          value, expected := ParseValue(entry, text)
          if entry.reject and regex_search(text, entry.reject) {
            expected = "literal text, without patterns or expressions"
          }
          if expected != "" {
            Report(a, entry, "InvalidAnnotationValue", "the value is invalid. Use " + expected, false)
            return
          }
          optIn := ""
          if entry["type"] == "snippet" {
            optIn = "allowSnippets"
          } else if entry["type"] == "reference" {
            own := tostring(a.object.metadata.namespace) + "/"
            value = trimPrefix(value, "secret://")
            if value not contains "/" {
              value = own + value
            } else if not hasPrefix(value, own) {
              optIn = "allowCrossNamespaceSecrets"
            }
          }
          setting := tostring(entry.setting)
          if optIn != "" and extraContext.annotations[optIn] != true {
            Report(a, entry, "AnnotationNotAllowed", "the value needs extraContext.annotations." + optIn, false)
          } else if other := a.sources[setting]; isNil(other) {
            a.settings[setting] = value
            a.sources[setting] = entry
          } else if toJSON(value) != toJSON(a.settings[setting]) {
            Report(a, entry, "AnnotationFamilyConflict", "it contradicts " + other.key + ". Remove one of the two", false)
          }
        }

        var read = func(a map[string]any, entry map[string]any, text string) {
          switch tostring(entry.status) {
          case "disabled":
            Report(a, entry, "AnnotationLibraryDisabled", "this prefix needs the library " + entry.library + ", even for access rules", true)
          case "unknown":
            advice := "Check its spelling"
            if entry.suggestion {
              advice += " against " + toJSON(entry.suggestion)
            }
            Report(a, entry, "UnknownAnnotation", "the library " + entry.library + " has no such annotation. " + advice, not entry.security)
          case "unsupported":
            if text != "" and toStringSlice(entry.accepts) not contains toLower(text) {
              Report(a, entry, "UnsupportedAnnotation", "the annotation is not supported. " + trimSuffix(entry.note, "."), not entry.security)
            }
          default:
            // Charts often render an unset value as "". An empty access rule is more likely a mistake.
            if text != "" or entry.security and not entry.optional {
              readValue(a, entry, text)
            }
          }
        }

        // Returns the context that context.yaml describes.
        var ReadAnnotations = func(object any, isService bool) map[string]any {
          s := map[string]any{}
          a := map[string]any{"object": object, "isService": isService, "settings": s, "sources": map[string]any{}}
          for key, text := range to_str_map(object.metadata.annotations) {
            entry := lookUp(key)
            if not entry or toSlice(extraContext.annotations.ignore) contains key {
              continue
            }
            if entry.service or not isService {
              read(a, entry, strip(text))
            } else if extraContext.migrationCoverage[tostring(entry.library)].readsServices and text != "false" {
              Report(a, entry, "UnsupportedAnnotation", "the annotation is not supported on a Service. Move it to the Ingress", true)
            }
          }
          if not s {
            return a
          }
          written := keys(s)
          _ = render_glob "annotation-dialect-*" inherit_context
          for _, setting := range written | filter(name => s[name]) {
            origin := a.sources[setting]
            if origin.needs and not s[tostring(origin.needs)] {
              Invalid(a, setting, "it needs a valid annotation for " + origin.needs)
              continue
            }
            for name, value := range origin.defaults {
              Derive(a, setting, name, value)
            }
          }
          return a
        }
      %%}
