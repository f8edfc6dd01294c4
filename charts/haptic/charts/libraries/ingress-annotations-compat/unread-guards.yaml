# A guard is unread if it belongs to a dialect whose library is off. It closes its route, unless HAPTIC enforces a guard
# of the same kind there. The object is still admitted. `haptic preflight` reads the table too.
templatingSettings:
  extraContext:
    # The annotations that keep clients out, by their name in any dialect. Empty and false values count for none.
    #   kind       no guard of HAPTIC has the kind `middlewares`, because nobody knows what those do
    #   unless     annotations of the same prefix, each with a pattern for lower-case values that make it no guard
    #   onService  HAProxy Ingress reads it on a Service too
    #   prefix     for a library that declares no dialect, and that has `snippet` while it is on
    unreadGuards:
      auth-secret: {kind: authentication, onService: true}
      auth-url: {kind: authentication, onService: true}
      oauth: {kind: authentication, onService: true}
      enable-global-auth: {kind: authentication}
      client-ca: {kind: authentication}
      auth-tls-secret: {kind: authentication, unless: {auth-tls-verify-client: '^(off|optional.*)$'}}
      auth-tls-match-cn: {kind: authentication, unless: {auth-tls-secret: '^$', auth-tls-verify-client: '^off$'}}
      allowlist-source-range:
        kind: allow-list
        onService: true
        unless: {allowlist-source-range: &everyone '^([^!]*[,\s])?0\.0\.0\.0/0([,\s][^!]*)?$'}
      whitelist-source-range: {kind: allow-list, onService: true, unless: {whitelist-source-range: *everyone}}
      allow-list: {kind: allow-list, unless: {allow-list: *everyone}}
      whitelist: {kind: allow-list, unless: {whitelist: *everyone}}
      denylist-source-range: {kind: deny-list, onService: true}
      deny-list: {kind: deny-list}
      blacklist: {kind: deny-list}
      waf: {kind: waf, unless: {waf-mode: '^detect$'}}
      enable-modsecurity: &modsecurity
        kind: waf
        unless: {enable-modsecurity: '^false$', modsecurity-snippet: 'secruleengine\s+(off|detectiononly)'}
      enable-owasp-core-rules: *modsecurity
      modsecurity-snippet: *modsecurity
      router.middlewares:
        kind: middlewares
        unless: {router.middlewares: '^[,\s]*$'}
        prefix: traefik.ingress.kubernetes.io/
        library: traefik
        snippet: ingress-options-600-traefik-middlewares

templateSnippets:
  util-unread-guards:
    template: |
      {%%
        type UnreadGuard record {
          key, kind, library string
          // The object that it is inherited from, or "".
          source string
        }

        // The kind of guard that the annotation asks for, or "".
        var GuardKind = func(key string, annotations map[string]string) string {
          prefix := key[:index(key, "/") + 1]
          valueOf := func(name string) string { return toLower(strip(annotations[prefix + name])) }
          guard := extraContext.unreadGuards[key[len(prefix):]]
          if isNil(guard) or []string{"", "false", "off", "0"} contains valueOf(key[len(prefix):]) {
            return ""
          }
          for name, pattern := range guard.unless {
            if regex_search(valueOf(name), pattern) {
              return ""
            }
          }
          return guard.kind
        }

        // Whether the library would enforce the annotation on this object.
        var appliesTo = func(a map[string]any, name string, library string) bool {
          if a.isService {
            return extraContext.unreadGuards[name].onService and library contains "haproxy-ingress"
          } else if library == "traefik" {
            return a.kind == "ingress"
          }
          return a.kind != "ingressroutetcp"
        }

        // Adds the annotation to a.unreadGuards if it is a guard. `source` is that of its layer.
        var NoteUnreadGuard = func(
          a map[string]any, key string, library string, source string, annotations map[string]string,
        ) {
          if kind := GuardKind(key, annotations); kind != "" and appliesTo(a, key[index(key, "/") + 1:], library) {
            if a.isService {
              source = "Service " + a.object.metadata.name
            }
            guard := UnreadGuard{key: key, kind: kind, library: library, source: source}
            a["unreadGuards"] = append(toSlice(a.unreadGuards), guard)
          }
        }
      %%}

  util-check-unread-guards:
    template: |
      {%- import "util-route-filters" for ReadSteps, StepDefinition -%}
      {%- import "util-unread-guards" for GuardKind, UnreadGuard -%}
      {%%
        // The kinds of guards that a finished route has, whether from annotations, defaults, policies or Middlewares.
        var enforcedKinds = func(route map[string]any, steps string, settings any) map[string]bool {
          flags, allowLists := toStringSlice(route.flags), 0
          kinds := map[string]bool{}
          kinds["waf"] = flags | filter(flag => hasPrefix(flag, "waf=")) and flags not contains "waf-detect"
          for step in ReadSteps(steps) {
            switch step.Name {
            case "allow", "allow_hop", "nginx_allow":
              allowLists++
            case "deny":
              kinds["deny-list"] = true
            case "client_certificate":
              kinds["authentication"] = kinds["authentication"] or step.Values[1] == "required"
            default:
              kinds["authentication"] = kinds["authentication"] or StepDefinition(step.Name).check
            }
          }
          const ownList = "allowlist-source-range"
          if list := join(toStringSlice(settings[ownList]), ","); list != "" {
            if GuardKind(ownList, map[string]string{ownList: list}) == "" {
              allowLists--
            }
          }
          kinds["allow-list"] = allowLists > 0
          return kinds
        }

        // Records an Event for each library and source, and returns the last message.
        var report = func(object any, guards []UnreadGuard, closes bool) string {
          message := ""
          for _, group := range guards | group_by(guard => guard.source + " " + guard.library) {
            var own []UnreadGuard = group
            message = sprintf("%s: it needs the library %s, which is off. ", join(map_extract(own, "key"), ", "),
              own[0].library)
            if own[0].source != "" {
              message = own[0].source + ": " + message
            }
            if not closes {
              recordEvent(object, "AnnotationLibraryDisabled", message + "It is ignored. Remove it.")
              continue
            }
            message += "Its routes return 503. Have the operator enable the library, or remove the annotation. " +
              "As a last resort, extraContext.annotations.ignore drops this guard on every Ingress"
            // The traefik library does not read that setting.
            if own[0].library != "traefik" {
              message += ", also with the library on"
            }
            recordEvent(object, "AnnotationLibraryDisabled", message + ".", "error")
          }
          return message
        }

        // Reports the guards, and returns why the route must be closed, or "". `steps` are all of its steps.
        var CheckUnreadGuards = func(
          object any, guards []UnreadGuard, route map[string]any, steps string, settings any,
        ) string {
          var lost []UnreadGuard
          if not route.skip and not route.closed {
            enforced := enforcedKinds(route, steps, settings)
            lost = guards | reject(guard => enforced[guard.kind])
          }
          if lost {
            return report(object, lost, true)
          }
          _ = report(object, guards, false)
          return ""
        }
      %%}

  # These two run after the hooks that add guards.
  # Inherits: ingress, options, path, route
  ingress-route-zz-unread-guards:
    template: |
      {%%-
        if options.annotations.unreadGuards or options.serviceGuards {
          _ = render "annotation-unread-guards" inherit_context
        }
      -%%}

  # Inherits: attachment, object, options, route
  gateway-route-zz-unread-guards:
    template: |
      {%%-
        if a := options[attachment.Gateway.key]; a.unreadGuards {
          _ = render "annotation-gateway-unread-guards" inherit_context
        }
      -%%}

  # Inherits: ingress, options, path, route
  annotation-unread-guards:
    template: |
      {%- import "util-check-unread-guards" for CheckUnreadGuards -%}
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%%-
        guards := toSlice(options.annotations.unreadGuards)
        if not path.isImplicit {
          guards = append(guards, toSlice(options.serviceGuards)...)
        }
        if CheckUnreadGuards(ingress, guards, route, tostring(route.policy), options.annotations.settings) != "" {
          route["backend"], route["closed"] = "service_unavailable", true
          route["policy"] = RespondStep(Response{Status: 503})
        }
      -%%}

  # Inherits: a, object, route
  annotation-gateway-unread-guards:
    template: |
      {%- import "util-acme" for IsSolverRoute -%}
      {%- import "util-annotation-challenges" for ChallengeContext -%}
      {%- import "util-check-unread-guards" for CheckUnreadGuards -%}
      {%%-
        context := a
        if route.isChallenge {
          context = ChallengeContext(a, IsSolverRoute(object))
        }
        steps := sprint(route.firstSteps, route.policy, route.filterGuards, route.lastSteps)
        problem := CheckUnreadGuards(object, toSlice(context.unreadGuards), route, steps, context.settings)
        if problem != "" {
          route["closed"] = true
          // The route stays accepted, or DNS controllers would delete its records. Admission already has the Event.
          if not route.unresolved and renderSubject.mode != "admission" {
            route["unresolved"] = map[string]any{"reason": "AnnotationLibraryDisabled", "message": problem + "."}
          }
        }
      -%%}
