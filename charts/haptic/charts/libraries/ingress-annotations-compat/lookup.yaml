# Finds the coverage entry of an annotation. An entry has the fields of its setting, and key, library and setting.
templateSnippets:
  util-annotation-entries:
    template: |
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-unread-guard-table" for UnreadGuardEntry -%}
      {%%
        var looksProtective = func(name string) bool {
          return regex_search(toLower(name), extraContext.annotations.securityPattern)
        }

        // A misspelled security annotation fails closed like an invalid one.
        var unknownName = func(known any, name string) map[string]any {
          entry := map[string]any{"status": "unknown", "security": looksProtective(name)}
          best := 3
          for _, other := range keys(known) {
            if distance := editDistance(toLower(name), other); distance < best and distance * 4 <= len(name) {
              best = distance
              setting := known[other] | dig_string(other, "setting")
              meant := merge(extraContext.annotationSettings[setting], known[other])
              entry["suggestion"] = other
              entry["security"] = looksProtective(name) or meant.security == true
            }
          }
          return entry
        }

        var entryOf = func(key string, library string, known any, name string) map[string]any {
          entry := known[name]
          if isNil(entry) {
            // Server-side apply stores null where an upgrade turns an entry with fields into {}.
            if known contains name {
              entry = map[string]any{}
            } else {
              entry = unknownName(known, name)
            }
          }
          setting := entry | dig_string(name, "setting")
          inherited := extraContext.annotationSettings[setting]
          // The controller writes a user's setting in capitals if a bundled one has its name.
          if entry.setting and isNil(inherited) and not entry["type"] and setting != toUpper(name) {
            // A dialect that misspells a security setting would leave its routes open.
            if meant := unknownName(extraContext.annotationSettings, setting); meant.suggestion and meant.security {
              entry = merge(entry, meant)
            }
          }
          result := merge(inherited, entry)
          result["key"], result["library"], result["setting"] = key, library, setting
          result["defaults"] = merge(inherited.defaults, entry.defaults)
          return result
        }

        var splitKey = func(key string) (string, string) {
          length := index(key, "/") + 1
          return key[:length], key[length:]
        }

        // The entries of the dialects that read this key under a prefix that several controllers share.
        var sharedEntries = func(key string) []map[string]any {
          prefix, name := splitKey(key)
          entries := []map[string]any{}
          for library, dialect := range extraContext.annotationDialects {
            if toStringSlice(dialect.detect.sharedPrefixes) not contains prefix {
              continue
            }
            // Without a prefix, only a known name is an annotation of ours.
            if dialect.annotations contains name or prefix != "" and looksProtective(name) {
              entry := entryOf(key, library, dialect.annotations, name)
              entries = append(entries, merge(entry, map[string]any{"yields": true}))
            }
          }
          return entries
        }

        // Of the dialects that read a key, this takes the one that accepts most of the object's shared annotations.
        var sharedEntry = func(key string, annotations map[string]string) map[string]any {
          var best map[string]any
          bestScore := -1
          for entry in sharedEntries(key) {
            score := 0
            for other, text := range annotations {
              own := sharedEntries(other) | filter(each => each.library == entry.library)
              for each in own | filter(each => each.values or each["type"]) {
                if _, expected := ParseValue(each, strip(text)); expected == "" {
                  score++
                }
              }
            }
            if entry.status != "unknown" {
              score += len(annotations)
            }
            if score > bestScore {
              best, bestScore = entry, score
            }
          }
          return best
        }

        // The limit keeps out the prefixes of other products, such as alb.ingress.kubernetes.io/.
        var resembles = func(prefix string, known string) bool {
          if prefix == "haptic.org/" and known == "haproxy-haptic.org/" {
            return true
          }
          limit := min(3, len(known) / 6)
          return abs(len(prefix) - len(known)) <= limit and editDistance(prefix, known) <= limit
        }

        // The entry for a dialect's annotation, or a likely access rule, whose prefix is nearly that dialect's.
        var misspelledPrefix = func(key string, text string) map[string]any {
          var found map[string]any
          for library, dialect := range extraContext.annotationDialects {
            for _, known := range toStringSlice(dialect.detect.annotationPrefixes) {
              prefix, name := splitKey(key)
              if domain := trimSuffix(known, "/"); prefix == "" and hasPrefix(key, domain) {
                name = regexp(`^[-._]`).ReplaceAll(key[len(domain):], "")
              } else if not resembles(prefix, known) {
                continue
              }
              meant := entryOf(key, library, dialect.annotations, name)
              isOff := meant["type"] == "bool" and regex_search(text, `^(?i)(false|off|0)$`)
              isSecurity := looksProtective(name) or (meant.security or meant.guard) and not isOff
              if not found.security and (isSecurity or meant.status != "unknown") {
                found = map[string]any{"key": key, "library": library, "status": "unknown", "suggestion": known}
                found["security"] = isSecurity
              }
            }
          }
          return found
        }

        // Returns nil if no library reads the key.
        var AnnotationEntry = func(key string, annotations map[string]string) map[string]any {
          prefix, name := splitKey(key)
          for library, dialect := range extraContext.annotationDialects {
            if toSlice(dialect.detect.annotationPrefixes) contains prefix {
              return entryOf(key, library, dialect.annotations, name)
            }
          }
          if entry := sharedEntry(key, annotations); entry {
            return entry
          }
          // cert-manager gives every solver this list, which restricts nothing.
          if key == "nginx.ingress.kubernetes.io/whitelist-source-range" and annotations[key] == "0.0.0.0/0,::/0" {
            return nil
          }
          guard := UnreadGuardEntry(key)
          if guard.library and templateSnippets not contains tostring(guard.snippet) {
            return map[string]any{"key": key, "library": guard.library, "status": "disabled", "isOnlyGuard": true}
          }
          isShared := prefix == "ingress.kubernetes.io/"
          library := extraContext.annotations.libraries[prefix]
          if library and (not isShared or guard or looksProtective(name)) {
            return map[string]any{"key": prefix + "*", "library": library, "status": "disabled"}
          }
          return misspelledPrefix(key, strip(annotations[key]))
        }

        // The entry for a key of extraContext.routeDefaults.
        var DefaultEntry = func(name string) map[string]any {
          library := "haptic-annotations"
          return entryOf(name, library, extraContext.annotationDialects[library].annotations, name)
        }
      %%}
