# Finds the entry of an annotation: what its dialect and the catalog declare about it. A dialect is the set of
# annotations of one controller, such as ingress-nginx. An annotation that none declares has the status "unknown".
templateSnippets:
  util-annotation-entries:
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-unread-guard-table" for UnreadGuardEntry, UnreadGuardRule -%}
      {%%
        // Whether the name suggests an access rule.
        var looksProtective = func(name string) bool {
          return regex_search(toLower(name), extraContext.annotations.securityPattern)
        }

        // The entry for a name that is not `known`, with the nearest known name as its suggestion.
        // A misspelled security annotation fails closed like an invalid one.
        var unknownName = func(known map[string]Origin, name string) Origin {
          entry := Origin{status: "unknown", security: looksProtective(name)}
          bestDistance := 3
          for _, other := range keys(known) {
            distance := editDistance(toLower(name), other)
            if distance < bestDistance and distance * 4 <= len(name) {
              bestDistance = distance
              setting := known[other] | dig_string(other, "setting")
              var meant Origin = merge(extraContext.annotationSettings[setting], known[other])
              entry.suggestion = other
              entry.security = looksProtective(name) or meant.security == true
            }
          }
          return entry
        }

        // Merges what a dialect declares about the annotation `name` with the catalog's fields for its setting.
        var entryOf = func(key string, library string, known map[string]Origin, name string) Origin {
          declared := known[name]
          if isNil(declared) {
            // Server-side apply stores null where an upgrade turns an entry with fields into {}.
            if known contains name {
              declared = Origin{}
            } else {
              declared = unknownName(known, name)
            }
          }
          setting := declared | dig_string(name, "setting")
          var inCatalog Origin = extraContext.annotationSettings[setting]
          // The controller writes a user's setting in capitals if a bundled one has its name.
          if declared.setting and isNil(inCatalog) and not declared["type"] and setting != toUpper(name) {
            // A dialect that misspells a security setting would leave its routes open.
            if meant := unknownName(extraContext.annotationSettings, setting); meant.suggestion and meant.security {
              declared = merge(declared, meant)
            }
          }
          var entry Origin = merge(inCatalog, declared)
          entry.key, entry.library, entry.setting = key, library, setting
          entry.defaults = merge(inCatalog.defaults, declared.defaults)
          return entry
        }

        // Returns the prefix with its slash, and the name.
        var splitKey = func(key string) (string, string) {
          length := index(key, "/") + 1
          return key[:length], key[length:]
        }

        // The entries of the dialects that read this key under a prefix that several controllers share.
        var sharedEntries = func(key string) []Origin {
          prefix, name := splitKey(key)
          entries := []Origin{}
          for library, dialect := range extraContext.annotationDialects {
            if toStringSlice(dialect.detect.sharedPrefixes) not contains prefix {
              continue
            }
            // Without a prefix, only a known name is an annotation of ours.
            if dialect.annotations contains name or prefix != "" and looksProtective(name) {
              entry := entryOf(key, library, dialect.annotations, name)
              entries = append(entries, merge(entry, Origin{yields: true}))
            }
          }
          return entries
        }

        // How many of the object's annotations under a shared prefix have a value that the library accepts.
        var countAccepted = func(library string, annotations map[string]string) int {
          count := 0
          for key, text := range annotations {
            entries := sharedEntries(key) | filter(each => each.library == library)
            for entry in entries | filter(each => each.values or each["type"]) {
              if _, expected := ParseValue(entry, strip(text)); expected == "" {
                count++
              }
            }
          }
          return count
        }

        // Of the dialects that read a key, this prefers those that know it, and then the one that accepts most.
        var sharedEntry = func(key string, annotations map[string]string) Origin {
          var best Origin
          bestScore := -1
          for entry in sharedEntries(key) {
            score := countAccepted(entry.library, annotations)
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
        var misspelledPrefix = func(key string, text string) Origin {
          var found Origin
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
                found = Origin{key: key, library: library, status: "unknown", suggestion: known, security: isSecurity}
              }
            }
          }
          return found
        }

        // Returns nil if no library reads the key.
        var AnnotationEntry = func(key string, annotations map[string]string) Origin {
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
          // The key may belong to a library that is off.
          guard := UnreadGuardEntry(key)
          if guard.library and templateSnippets not contains tostring(guard.snippet) {
            return Origin{key: key, library: guard.library, status: "disabled", isOnlyGuard: true}
          }
          isShared := prefix == "ingress.kubernetes.io/"
          library := extraContext.annotations.libraries[prefix]
          if library and (not isShared or guard or looksProtective(name)) {
            return Origin{key: prefix + "*", library: library, status: "disabled"}
          }
          return misspelledPrefix(key, strip(annotations[key]))
        }

        // The entry for a key of extraContext.routeDefaults.
        var DefaultEntry = func(name string) Origin {
          library := "haptic-annotations"
          return entryOf(name, library, extraContext.annotationDialects[library].annotations, name)
        }
      %%}
