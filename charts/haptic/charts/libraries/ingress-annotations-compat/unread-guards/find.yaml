# Finds the unread guards: access rules among annotations whose library is off. rule.yaml decides what they close.
templateSnippets:
  util-find-unread-guards:
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-refusing-snippets" for CanRefuse -%}
      {%- import "util-route-features" for HasGuardThat, IsInherited -%}
      {%- import "util-unread-guard-table" for UnreadGuardEntry, UnreadGuardRule -%}
      {%%
        type UnreadGuard record {
          key, kind, library string
          // The object that it is inherited from, or the Service that has it, or "".
          source string
          // The text of an allow list.
          networks string
          // It comes from a host's defaults or a Gateway, and whether that object has a guard of its kind too.
          isInherited, isReplacedAtSource bool
        }

        // The kind of guard that the annotation asks for, or "".
        var GuardKind = func(key string, values map[string]string) string {
          guard, value := UnreadGuardEntry(key), strip(values[key])
          if isNil(guard) or []string{"", "false", "off", "0"} contains toLower(value) {
            return ""
          }
          prefix := key[:index(key, "/") + 1]
          for name, pattern := range guard.unless {
            other := strip(values[prefix + name])
            if prefix + name == toLower(key) {
              other = value
            }
            if regex_search(toLower(other), pattern) {
              return ""
            }
          }
          if guard.syntax and not CanRefuse(guard.syntax, value) {
            return ""
          }
          return guard.kind
        }

        // The kinds of guards that parsed settings turn on. Only a finished route shows a WAF or a client CA.
        var KindsOfSettings = func(settings map[string]any) map[string]bool {
          const allowList = "allowlist-source-range"
          allowed := map[string]string{allowList: join(toStringSlice(settings[allowList]), ",")}
          return map[string]bool{
            "authentication": HasGuardThat(settings, "authenticates"),
            "allow-list": GuardKind(allowList, allowed) != "",
            "deny-list": len(toSlice(settings["denylist-source-range"])) > 0,
          }
        }

        // The settings that an object passes on, whether or not a route then overrides or skips them.
        var inheritedSettings = func(values map[string]string) map[string]any {
          settings := map[string]any{}
          for key in keys(values) | reject(each => toSlice(extraContext.annotations.ignore) contains each) {
            entry := AnnotationEntry(key, values)
            if entry.guard and entry.status != "unsupported" and IsInherited(entry) {
              settings[tostring(entry.setting)], _ = ParseValue(entry, strip(values[key]))
            }
          }
          return settings
        }

        // Whether the library would enforce the annotation on this object.
        var appliesTo = func(annotations Annotations, key string, library string) bool {
          if annotations.isService {
            reader := tostring(UnreadGuardEntry(key).onService)
            return reader != "" and library contains reader
          } else if library == "traefik" {
            return annotations.kind == "ingress"
          }
          return annotations.kind != "ingressroutetcp"
        }

        // Adds the annotation to unreadGuards if it is a guard. `source` is that of its layer.
        var NoteUnreadGuard = func(
          annotations Annotations, key string, library string, source string, values map[string]string,
        ) {
          kind := GuardKind(key, values)
          if kind == "" or not appliesTo(annotations, key, library) {
            return
          }
          // A canary has no guards, because it relies on those of its main Ingress. So it must get no routes.
          if kind == "canary" {
            if source == "" and (isNil(annotations.kind) or annotations.kind == "ingress") {
              annotations.settings["canary"], annotations.unreadCanary = true, key
            }
            return
          }
          guard := UnreadGuard{key: key, kind: kind, library: library, source: source}
          if kind == "allow-list" {
            guard.networks = values[key]
          }
          if annotations.isService {
            guard.source = "Service " + annotations.object.metadata.name
          } else if source != "" {
            guard.isInherited = true
            guard.isReplacedAtSource = KindsOfSettings(inheritedSettings(values))[kind]
          }
          annotations.unreadGuards = append(toSlice(annotations.unreadGuards), guard)
        }
      %%}
