# An unread guard (find.yaml) closes its route, unless HAPTIC enforces a guard of its kind on the same object or on the
# route. Inherited allow lists count only if they admit nobody whom the unread one refuses. The object is still
# admitted. `haptic preflight` and `haptic migrate-check` render this rule, and read its Events.
templateSnippets:
  util-enforce-unread-guards:
    template: |
      {%- import "util-annotation-records" for Origin -%}
      {%- import "util-find-unread-guards" for KindsOfSettings, UnreadGuard -%}
      {%- import "util-inherited-allow-lists" for AdmitsAllOf, InheritedAllowList -%}
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route-filters" for ReadSteps, StepDefinition -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        const allowList = "allowlist-source-range"

        // A route after all hooks, with all of its steps and the settings behind them.
        type finishedRoute struct {
          View RouteView
          Steps string
          Settings map[string]any
          Sources map[string]Origin
        }

        // The kinds of guards that the route has, apart from allow lists.
        var enforcedKinds = func(route RouteView, steps string, settings map[string]any) map[string]bool {
          flags, kinds := toStringSlice(route.flags), map[string]bool{}
          // A closed route has lost its steps, and oauth has none on the path of oauth2-proxy.
          if route.closed or settings.oauth {
            kinds = KindsOfSettings(settings)
          }
          kinds["waf"] = flags | filter(flag => hasPrefix(flag, "waf=")) and flags not contains "waf-detect"
          authenticates := kinds["authentication"] or route.listenerAuthenticates
          for step in ReadSteps(steps) {
            switch step.Name {
            case "allow", "allow_hop", "nginx_allow":
              // These are checks too, but of the address.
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
        var findAllowLists = func(finished *finishedRoute) (bool, []InheritedAllowList) {
          route, steps, settings := finished.View, finished.Steps, finished.Settings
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
          layer := finished.Sources[allowList].layer
          addList(InheritedAllowList{toStringSlice(settings[allowList]), layer == "extraContext.routeDefaults"})
          isOwnSetting := layer == "" or hasPrefix(layer, "Service ")
          return otherLists > 0 or isOwnSetting, inherited
        }

        // Whether HAPTIC enforces a guard in the place of the unread one.
        var isReplaced = func(guard UnreadGuard, route *finishedRoute) bool {
          if guard.isReplacedAtSource {
            return true
          } else if guard.kind != "allow-list" {
            return enforcedKinds(route.View, route.Steps, route.Settings)[guard.kind]
          }
          hasOwnList, inherited := findAllowLists(route)
          hasListOfSource := guard.isInherited and inherited | reject(list => list.IsOfCluster)
          return hasOwnList or hasListOfSource or AdmitsAllOf(guard.networks, inherited)
        }

        // Records an Event for each library and source, and returns the last message.
        var report = func(object KubeObject, guards []UnreadGuard, closes bool) string {
          message := ""
          for _, group := range guards | group_by(guard => guard.source + " " + guard.library) {
            var first UnreadGuard = group[0]
            names := join(map_extract(group, "key"), ", ")
            message = sprintf("%s: it needs the library %s, which is off. ", names, first.library)
            if first.source != "" {
              message = first.source + ": " + message
            }
            if not closes {
              recordEvent(object, "AnnotationLibraryDisabled", message + "It is ignored. Remove it.")
              continue
            }
            message += "Its routes return 503. Have the operator enable the library, or remove the annotation. " +
              "As a last resort, extraContext.annotations.ignore drops this access check on every Ingress"
            // The traefik library does not read that setting.
            if first.library != "traefik" {
              message += ", also with the library on"
            }
            recordEvent(object, "AnnotationLibraryDisabled", message + ".", "error")
          }
          return message
        }

        // Reports the guards, and returns why the route must be closed, or "". `steps` are all of its steps.
        var CheckUnreadGuards = func(
          object KubeObject, guards []UnreadGuard, route RouteView, steps string,
          settings map[string]any, sources map[string]Origin,
        ) string {
          var lost []UnreadGuard
          if not route.skip {
            finished := &finishedRoute{View: route, Steps: steps, Settings: settings, Sources: sources}
            lost = guards | reject(guard => isReplaced(guard, finished))
          }
          if lost {
            return report(object, lost, true)
          }
          _ = report(object, guards, false)
          return ""
        }
      %%}
