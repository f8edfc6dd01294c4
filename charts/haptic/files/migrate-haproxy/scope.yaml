# Findings for what the two HAProxy controllers apply more widely than HAPTIC does.
templateSnippets:
  util-haproxy-scope:
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-haproxy-classes" for HaproxyDialects -%}
      {%- import "util-ingress-class" for ClassOf -%}
      {%- import "util-migration" for Finding, ID, LooksProtective, Unread -%}
      {%- import "util-nginx-ingress" for IsNginxIngress -%}
      {%%
        var dialectOfClass = func(class string) string {
          served := HaproxyDialects() | filter(each => toStringSlice(extraContext.migration.classesOf[each]) contains class)
          return append(served, "")[0]
        }

        // The key with the first prefix of the class's controller, if that controller reads it.
        var StandardKey = func(class string, key string) string {
          detect := extraContext.annotationDialects[dialectOfClass(class)].detect
          prefix, own := key[:index(key, "/") + 1], toStringSlice(detect.annotationPrefixes)
          if key != "" and (own contains prefix or toStringSlice(detect.sharedPrefixes) contains prefix) {
            return own[0] + key[len(prefix):]
          }
          return key
        }

        // The library of an annotation that is another controller's than the class's, or "".
        var ForeignLibrary = func(class string, key string) string {
          library, own := tostring(extraContext.annotations.libraries[key[:index(key, "/") + 1]]), dialectOfClass(class)
          if own == "" or library == own or not extraContext.migration.controllers[library] {
            return ""
          }
          return library
        }

        // Whether neither the class's controller nor the checked values read an annotation.
        var IsLeftover = func(class string, key string) bool {
          library := ForeignLibrary(class, key)
          return toStringSlice(extraContext.migration.unused) contains library and toStringSlice(extraContext.migration.libraries) not contains library
        }

        var LeftoverFinding = func(id string, key string, value string) map[string]any {
          finding := Finding(id, key, "same", "The controller of this class ignores this too.", false)
          if LooksProtective(key, value) {
            finding["status"], finding["message"] = "different", finding.message + " It protects nothing."
          }
          finding["ignored"] = true
          return finding
        }

        var PathFindings = func(ingress any, rule any, isGuarded bool) []any {
          class, dialect := ClassOf(ingress), dialectOfClass(ClassOf(ingress))
          annotations := keys(to_str_map(dig(ingress, "metadata", "annotations")))
          hasType := extraContext.routeDefaults["path-type"] or annotations | filter(key => regex_search(key, `(^|/)path-type$`))
          classes := toStringSlice(extraContext[tostring(extraContext.migration.controllers[dialect].settings)].classes)
          findings := []any{}
          if hasType or classes contains class or IsNginxIngress(ingress) {
            return findings
          }
          ignoresCase := dialect == "haproxy-ingress" or annotations | filter(key => hasPrefix(key, "haproxy-ingress.github.io/"))
          for path in toSlice(rule.http.paths) | filter(each => each.pathType == "ImplementationSpecific") {
            if ignoresCase and regex_search(tostring(path.path), `^/.`) {
              message := sprintf("HAProxy Ingress also matches %sx and %s, which would go to another route. Add the class to extraContext.haproxyIngress.classes.", path.path, toUpper(path.path))
              findings = append(findings, Unread(ID("Ingress", ingress), "pathType", "different", message, isGuarded))
            } else if regex_search(tostring(path.path), `^[-./\w]*\w$`) {
              message := "ImplementationSpecific matches whole segments: " + path.path + " does not match " + path.path + "x."
              findings = append(findings, Unread(ID("Ingress", ingress), "pathType", "different", message, false))
            }
          }
          return findings
        }

        var backendsOf = func(ingress any) []string {
          services := []any{dig(ingress, "spec", "defaultBackend", "service")}
          for _, rule := range ingress.spec.rules {
            for _, path := range rule.http.paths {
              services = append(services, dig(path, "backend", "service"))
            }
          }
          return unique(toStringSlice(services | filter(each => not not each.name) |
            map(each => ingress.metadata.namespace + "/" + each.name + ":" + tostring(coalesce(each.port.name, each.port.number)))))
        }

        // These controllers have one backend for a Service port, which takes settings from all its Ingresses.
        // `effective` and the result are keyed by the ID of an Ingress.
        var BackendFindings = func(ingresses []any, effective map[string]map[string]string) map[string][]any {
          users := map[string][]string{}
          for ingress in ingresses {
            id, dialect := ID("Ingress", ingress), dialectOfClass(ClassOf(ingress))
            if dialect != "" and effective[id]["haproxy.org/standalone-backend"] != "true" {
              for backend in backendsOf(ingress) {
                users[dialect + " " + backend] = append(users[dialect + " " + backend], id)
              }
            }
          }
          findings := map[string][]any{}
          for name, ids := range users {
            dialect, backend := split(name, " ")[0], split(name, " ")[1]
            owners := map[string]string{}
            for id in ids {
              for key, value := range effective[id] {
                if len(ids) > 1 and owners[key] == "" and value != "" and value != "false" {
                  owners[key] = id
                }
              }
            }
            for key, owner := range owners {
              entry := AnnotationEntry(key, nil)
              isListed := toStringSlice(extraContext.migration.controllers[dialect].backendKeys) contains key[index(key, "/") + 1:]
              if entry.library != dialect or not entry.service and not isListed or entry.status == "unsupported" {
                continue
              }
              message := owner + " sets this for the backend " + backend + ", which this Ingress shares. HAPTIC applies annotations per Ingress. Add it here too."
              for id in ids | reject(each => effective[each] contains key) {
                findings[id] = append(findings[id], Unread(id, key, "different", message, entry.security == true or entry["type"] == "snippet"))
              }
            }
          }
          return findings
        }
      %%}

  annotation-read-as-750-migration-leftovers:
    template: |
      {%- import "util-annotation-contexts" for KeyContext -%}
      {%- import "util-haproxy-scope" for IsLeftover -%}
      {%- import "util-ingress-class" for ClassOf -%}
      {%%-
        ingress := keyContext.annotations.ingress | fallback(keyContext.annotations.object)
        for key in keys(keyContext.values) | filter(each => IsLeftover(ClassOf(ingress), each)) {
          keyContext.readAs[key] = ""
        }
      -%%}
