# Finds the guards among the annotations of a dialect whose library is off. rule.yaml decides what they close.
templatingSettings:
  extraContext:
    # The annotations that keep clients out, by their name in any dialect. Empty and false values count for none.
    #   kind       no guard of HAPTIC has the kinds `router` and `snippet`, because nobody knows what those admit
    #   unless     annotations of the same prefix, each with a pattern for lower-case values that make it no guard
    #   syntax     the language of a snippet. It is a guard only if it can refuse a request
    #   onService  the library that reads it on a Service too
    #   prefix     the only prefix under which it counts
    #   library    for a library that declares no dialect, and that has `snippet` while it is on
    unreadGuards:
      auth-secret: {kind: authentication, onService: haproxy-ingress}
      auth-url: {kind: authentication, onService: haproxy-ingress}
      oauth: {kind: authentication, onService: haproxy-ingress}
      enable-global-auth: {kind: authentication}
      client-ca: {kind: authentication}
      auth-tls-secret: {kind: authentication, unless: {auth-tls-verify-client: '^(off|optional.*)$'}}
      auth-tls-match-cn: {kind: authentication, unless: {auth-tls-secret: '^$', auth-tls-verify-client: '^off$'}}
      allowlist-source-range:
        kind: allow-list
        onService: haproxy-ingress
        unless: {allowlist-source-range: &everyone '^([^!]*[,\s])?0\.0\.0\.0/0([,\s][^!]*)?$'}
      whitelist-source-range:
        kind: allow-list
        onService: haproxy-ingress
        unless: {whitelist-source-range: *everyone}
      allow-list: {kind: allow-list, unless: {allow-list: *everyone}}
      whitelist: {kind: allow-list, unless: {whitelist: *everyone}}
      denylist-source-range: {kind: deny-list, onService: haproxy-ingress}
      deny-list: {kind: deny-list}
      blacklist: {kind: deny-list}
      waf: {kind: waf, unless: {waf-mode: '^detect$'}}
      enable-modsecurity: &modsecurity
        kind: waf
        unless: {enable-modsecurity: '^false$', modsecurity-snippet: 'secruleengine\s+(off|detectiononly)'}
      enable-owasp-core-rules: *modsecurity
      modsecurity-snippet: *modsecurity
      server-snippet: &nginx {kind: snippet, syntax: nginx, prefix: &nginxPrefix nginx.ingress.kubernetes.io/}
      configuration-snippet: *nginx
      auth-snippet: {kind: snippet, syntax: nginx, prefix: *nginxPrefix, unless: {auth-url: '^$'}}
      config-backend: {kind: snippet, syntax: haproxy, onService: haproxy-ingress}
      backend-config-snippet: {kind: snippet, syntax: haproxy, onService: haproxytech}
      canary: {kind: canary, prefix: *nginxPrefix, unless: {canary: '^f$'}}
      router.middlewares:
        kind: router
        unless: {router.middlewares: '^[,\s]*$'}
        prefix: &traefikPrefix traefik.ingress.kubernetes.io/
        library: traefik
        snippet: &traefikSnippet ingress-options-600-traefik-middlewares
      router.entrypoints:
        kind: router
        unless: {router.entrypoints: '^[,\s]*$|(^|[,\s])(web|websecure|https?)([,\s]|$)'}
        prefix: *traefikPrefix
        library: traefik
        snippet: *traefikSnippet
      router.tls.options:
        kind: router
        unless: {router.tls.options: '^default$'}
        prefix: *traefikPrefix
        library: traefik
        snippet: *traefikSnippet

templateSnippets:
  util-unread-guard-table:
    template: |
      {%%
        // The table's entry for an annotation, or nil. Traefik ignores the case of its names.
        var UnreadGuardEntry = func(key string) any {
          length := index(key, "/") + 1
          prefix, name := key[:length], key[length:]
          entry := extraContext.unreadGuards[toLower(name)]
          isOtherName := name != toLower(name) and entry.library != "traefik"
          if isOtherName or entry.prefix and entry.prefix != prefix {
            return nil
          }
          return entry
        }
      %%}

  util-find-unread-guards:
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-refusing-snippets" for CanRefuse -%}
      {%- import "util-route-features" for HasGuardThat, IsInherited -%}
      {%- import "util-unread-guard-table" for UnreadGuardEntry -%}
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
        var GuardKind = func(key string, annotations map[string]string) string {
          prefix, guard, value := key[:index(key, "/") + 1], UnreadGuardEntry(key), strip(annotations[key])
          if isNil(guard) or []string{"", "false", "off", "0"} contains toLower(value) {
            return ""
          }
          for name, pattern := range guard.unless {
            other := strip(annotations[prefix + name])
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
        var KindsOfSettings = func(settings any) map[string]bool {
          const allowList = "allowlist-source-range"
          allowed := map[string]string{allowList: join(toStringSlice(settings[allowList]), ",")}
          return map[string]bool{
            "authentication": HasGuardThat(settings, "authenticates"),
            "allow-list": GuardKind(allowList, allowed) != "",
            "deny-list": len(toSlice(settings["denylist-source-range"])) > 0,
          }
        }

        // The settings that an object passes on, whether or not a route then overrides or skips them.
        var inheritedSettings = func(annotations map[string]string) map[string]any {
          settings := map[string]any{}
          for key in keys(annotations) | reject(each => toSlice(extraContext.annotations.ignore) contains each) {
            entry := AnnotationEntry(key, annotations)
            if entry.guard and entry.status != "unsupported" and IsInherited(entry) {
              settings[tostring(entry.setting)], _ = ParseValue(entry, strip(annotations[key]))
            }
          }
          return settings
        }

        // Whether the library would enforce the annotation on this object.
        var appliesTo = func(a map[string]any, key string, library string) bool {
          if a.isService {
            reader := tostring(UnreadGuardEntry(key).onService)
            return reader != "" and library contains reader
          } else if library == "traefik" {
            return a.kind == "ingress"
          }
          return a.kind != "ingressroutetcp"
        }

        // Adds the annotation to a.unreadGuards if it is a guard. `source` is that of its layer.
        var NoteUnreadGuard = func(
          a map[string]any, key string, library string, source string, annotations map[string]string,
        ) {
          kind := GuardKind(key, annotations)
          if kind == "" or not appliesTo(a, key, library) {
            return
          }
          // A canary has no guards, because it relies on those of its main Ingress. So it must get no routes.
          if kind == "canary" {
            if source == "" and (isNil(a.kind) or a.kind == "ingress") {
              a.settings["canary"], a["unreadCanary"] = true, key
            }
            return
          }
          guard := UnreadGuard{key: key, kind: kind, library: library, source: source}
          if kind == "allow-list" {
            guard.networks = annotations[key]
          }
          if a.isService {
            guard.source = "Service " + a.object.metadata.name
          } else if source != "" {
            guard.isInherited, guard.isReplacedAtSource = true, KindsOfSettings(inheritedSettings(annotations))[kind]
          }
          a["unreadGuards"] = append(toSlice(a.unreadGuards), guard)
        }
      %%}
