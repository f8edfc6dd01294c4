# An unread guard (find.yaml) closes its route, unless HAPTIC enforces a guard of its kind on the same object or on the
# route. Inherited allow lists count only if they admit nobody whom the unread one refuses. The object is still
# admitted. `haptic preflight` and `haptic migrate-check` render this rule, and read its Events.
templateSnippets:
  util-enforce-unread-guards:
    template: |
      {%- import "util-inherited-allow-lists" for AdmitsAllOf, InheritedAllowList -%}
      {%- import "util-route-filters" for ReadSteps, StepDefinition -%}
      {%- import "util-find-unread-guards" for KindsOfSettings, UnreadGuard -%}
      {%%
        const allowList = "allowlist-source-range"

        // The kinds of guards that a finished route has, apart from allow lists.
        var enforcedKinds = func(route map[string]any, steps string, settings any) map[string]bool {
          flags, kinds := toStringSlice(route.flags), map[string]bool{}
          // A closed route has lost its steps, and oauth has none on the path of oauth2-proxy.
          if route.closed or settings.oauth {
            kinds = KindsOfSettings(settings)
          }
          kinds["waf"] = flags | filter(flag => hasPrefix(flag, "waf=")) and flags not contains "waf-detect"
          authenticates := kinds["authentication"] or route.listenerAuthenticates == true
          for step in ReadSteps(steps) {
            switch step.Name {
            case "allow", "allow_hop", "nginx_allow":
            case "deny":
              kinds["deny-list"] = true
            case "client_certificate":
              authenticates = authenticates or step.Values[1] == "required"
            default:
              authenticates = authenticates or StepDefinition(step.Name).check
            }
          }
          kinds["authentication"] = authenticates
          return kinds
        }

        // Whether the route has an allow list of its own, and those that it inherits.
        var findAllowLists = func(
          route map[string]any, steps string, settings any, sources any,
        ) (bool, []InheritedAllowList) {
          inherited := []InheritedAllowList{}
          addList := func(list InheritedAllowList) {
            inherited = append(inherited, list)
          }
          _ = render_glob "inherited-allow-lists-*" inherit_context
          allowSteps := ReadSteps(steps) | filter(step => regex_search(step.Name, `^(allow|allow_hop|nginx_allow)$`))
          otherLists := len(allowSteps) - len(inherited)
          if settings[allowList] {
            otherLists--
          }
          if not KindsOfSettings(settings)["allow-list"] {
            return otherLists > 0, inherited
          }
          layer := tostring(sources[allowList].layer)
          addList(InheritedAllowList{toStringSlice(settings[allowList]), layer == "extraContext.routeDefaults"})
          return otherLists > 0 or layer == "" or hasPrefix(layer, "Service "), inherited
        }

        var isReplaced = func(guard UnreadGuard, route map[string]any, steps string, settings any, sources any) bool {
          if guard.isReplacedAtSource {
            return true
          } else if guard.kind != "allow-list" {
            return enforcedKinds(route, steps, settings)[guard.kind]
          }
          hasOwnList, inherited := findAllowLists(route, steps, settings, sources)
          hasListOfSource := guard.isInherited and inherited | reject(list => list.IsOfCluster)
          return hasOwnList or hasListOfSource or AdmitsAllOf(guard.networks, inherited)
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
              "As a last resort, extraContext.annotations.ignore drops this access check on every Ingress"
            // The traefik library does not read that setting.
            if own[0].library != "traefik" {
              message += ", also with the library on"
            }
            recordEvent(object, "AnnotationLibraryDisabled", message + ".", "error")
          }
          return message
        }

        // Reports the guards, and returns why the route must be closed, or "". `steps` are all of its steps, and
        // `settings` and `sources` those of its context.
        var CheckUnreadGuards = func(
          object any, guards []UnreadGuard, route map[string]any, steps string, settings any, sources ...any,
        ) string {
          var lost []UnreadGuard
          if not route.skip {
            lost = guards | reject(guard => isReplaced(guard, route, steps, settings, append(sources, nil)[0]))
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
      {%- import "util-enforce-unread-guards" for CheckUnreadGuards -%}
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%%-
        guards := toSlice(options.annotations.unreadGuards)
        if not path.isImplicit {
          guards = append(guards, toSlice(options.serviceGuards)...)
        }
        a := options.annotations
        if CheckUnreadGuards(ingress, guards, route, tostring(route.policy), a.settings, a.sources) != "" {
          route["backend"], route["closed"] = "service_unavailable", true
          route["policy"] = RespondStep(Response{Status: 503})
        }
      -%%}

  # Inherits: a, attachment, object, route
  annotation-gateway-unread-guards:
    template: |
      {%- import "util-acme" for IsSolverRoute -%}
      {%- import "util-annotation-challenges" for ChallengeContext -%}
      {%- import "util-enforce-unread-guards" for CheckUnreadGuards -%}
      {%- import "util-gateway-records" -%}
      {%%-
        context := a
        if route.isChallenge {
          context = ChallengeContext(a, IsSolverRoute(object))
        }
        steps := sprint(route.firstSteps, route.policy, route.filterGuards, route.lastSteps)
        route["listenerAuthenticates"] = attachment.Listener.requiredCAs != "" and not attachment.Listener.isOffloaded
        guards := toSlice(context.unreadGuards)
        problem := CheckUnreadGuards(object, guards, route, steps, context.settings, context.sources)
        if problem != "" {
          route["closed"] = true
          // The route stays accepted, or DNS controllers would delete its records. Admission already has the Event.
          if not route.unresolved and renderSubject.mode != "admission" {
            route["unresolved"] = map[string]any{"reason": "AnnotationLibraryDisabled", "message": problem + "."}
          }
        }
      -%%}

  util-unread-canary:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%%
        // HAPTIC's own annotation beside the unread one gives the setting a source.
        var ReportUnreadCanary = func(context IngressContext) {
          annotations, ingress := context.annotations, context.ingress
          if annotations.unreadCanary and isNil(annotations.sources.canary) {
            const problem = ": it needs the library nginx-ingress, which is off. The canary gets no requests. " +
              "Have the operator enable the library, or repeat all canary annotations with haproxy-haptic.org/."
            recordEvent(ingress, "AnnotationLibraryDisabled", annotations.unreadCanary + problem, "error")
          }
        }
      %%}
