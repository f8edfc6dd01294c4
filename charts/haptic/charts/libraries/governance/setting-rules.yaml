# Checks the rules with `setting` against the effective values that effects.yaml computes for a route.
templateSnippets:
  util-governance-check-settings:
    template: |
      {%- import "util-governance-effects" for Effect, EffectsOf, IsLimit -%}
      {%- import "util-governance-enforce" for EnforceOnRoute, Violation -%}
      {%- import "util-governance-route" for GovernedRoute -%}
      {%- import "util-governance-rules" for GovernedObject, RouteRules, Rule, WithNamespace -%}
      {%- import "util-governance-settings" for BoundOf, ParseSetting -%}
      {%- import "util-governance-values" for TypeOf -%}
      {%%
        // A pattern for the settings that this key of a layer can change in a way that no rule can check. A rule on
        // hosts has the setting "".
        var reachOf = func(key string) string {
          switch key {
          case "config-frontend", "config-defaults", "config-global":
            return "^"
          case "config-backend", "configuration-snippet", "server-snippet", "auth-snippet":
            return "."
          case "response-headers-configmap":
            return `^hsts|^response-\w+-header`
          case "sourceAddress.configMapRef":
            return `^(allow|deny)list-source-range$`
          case "rewrite-target", "URLRewrite", "addPrefix", "stripPrefix", "stripPrefixRegex", "replacePath",
            "replacePathRegex":
            return `-rewrite$|^set-host`
          case "RequestRedirect", "redirectRegex":
            return `^(permanent|temporary)-redirect|^redirect-`
          case "CORS":
            return "^cors-"
          case "RequestMirror":
            return "^mirror-"
          case "errors":
            return `^(custom-errors|default-backend)$`
          case "timeouts":
            return "^timeout-server$"
          case "retry":
            return "^retr"
          case "sessionPersistence":
            return `^(affinity|session-cookie)`
          }
          return ""
        }

        // A setting's value as a list of texts. A header is a pair, and counts as "Name: value".
        var itemsOf = func(value any) []string {
          if TypeOf(value) != "list" {
            return []string{tostring(value)}
          }
          return toSlice(value) | map(func(each any) string {
            if TypeOf(each) == "list" {
              return join(toStringSlice(each), ": ")
            }
            return tostring(each)
          })
        }

        // Whether the allowed networks contain every address of `networks`.
        var isWithin = func(networks []string, allowed []string) bool {
          blocks := cidr_partition(append(append([]string{}, networks...), allowed...))
          inside := index_by(allowed | flat_map(each => toStringSlice(blocks[each])), block => block)
          needed := networks | flat_map(each => toStringSlice(blocks[each]))
          return not (needed | reject(block => inside contains block))
        }

        // Whether the rule's `allowed` covers each item of the value.
        var isAllowed = func(route GovernedRoute, rule Rule, value any) bool {
          kind, allowed := extraContext.annotationSettings[rule.setting]["type"], []string{}
          for text in toStringSlice(rule.allowed) {
            if kind == "reference" and text not contains "/" {
              text = "{namespace}/" + text
            }
            parsed, _ := ParseSetting(rule.setting, WithNamespace(text, route.object))
            allowed = append(allowed, itemsOf(parsed)...)
          }
          others := itemsOf(value) | reject(each => allowed contains each)
          if kind != "networks" or not others {
            return not others
          }
          // An exception narrows an allow list, but opens a deny list.
          networks := others | reject(each => hasPrefix(each, "!"))
          if rule.setting == "denylist-source-range" and len(networks) < len(others) {
            return false
          }
          return isWithin(networks, allowed | reject(each => hasPrefix(each, "!")))
        }

        // A route without a limit exceeds every maximum.
        var needsValue = func(rule Rule) bool {
          return rule.required or not isNil(rule.max) and IsLimit(rule.setting)
        }

        // What the effect must be, or "" if it complies.
        var requirement = func(route GovernedRoute, rule Rule, effect Effect) string {
          switch {
          case needsValue(rule) and not effect.Value:
            return "set"
          case needsValue(rule) and effect.IsAvoidable:
            return "enforced for every client"
          case not isNil(rule.min) and tofloat(effect.Value) < BoundOf(rule, "min"):
            return "at least " + tostring(rule.min)
          case not isNil(rule.max) and tofloat(effect.Value) > BoundOf(rule, "max"):
            return "at most " + tostring(rule.max)
          case rule.allowed != nil and not isAllowed(route, rule, effect.Value):
            return "limited to " + WithNamespace(join(toStringSlice(rule.allowed), ", "), route.object)
          case rule.pattern != "":
            pattern := WithNamespace(rule.pattern, route.object)
            if itemsOf(effect.Value) | reject(each => regex_search(each, pattern)) {
              return "a match of " + pattern
            }
          }
          return ""
        }

        // Guards add up, so one that complies is enough. Any other setting must comply wherever it is set.
        var settingRequirement = func(route GovernedRoute, rule Rule) string {
          effects := EffectsOf(route, rule.setting)
          switch {
          case rule.forbid and effects | filter(each => each.Value and not each.IsImplied):
            return "absent"
          case rule.forbid or route.isIdle or route.isPlainOnly and hasPrefix(rule.setting, "hsts"):
            return ""
          case not effects and needsValue(rule):
            return "set"
          }
          expected := effects | map(each => requirement(route, rule, each))
          problems := expected | reject(each => each == "")
          addsUp := IsLimit(rule.setting) or extraContext.annotationSettings[rule.setting].guard
          // The lowest limit decides, so a higher one cannot make up for it.
          isTooLow := problems | filter(each => hasPrefix(each, "at least"))
          if not problems or addsUp and len(problems) < len(expected) and not isTooLow {
            return ""
          }
          return problems[0]
        }

        // Names the annotations and objects that configure the setting's feature, as the route's author knows them.
        var hintFor = func(route GovernedRoute, setting string) string {
          catalog, origins := extraContext.annotationSettings, []string{}
          readsAddress := regex_search(setting, `^rate-limit-key$|-source-range$|^client-lists$`)
          isRelated := func(name string) bool {
            return catalog[name].feature == catalog[setting].feature or
              name == "src-ip-header" and readsAddress and route.clientHeader != "" or
              hasPrefix(setting, "hsts") and regex_search(name, `^response-\w+-header`)
          }
          for name in keys(route.sources) | filter(each => isRelated(each)) {
            origin := route.sources[name]
            if origin.layer {
              origins = append(origins, origin.key + " of " + origin.layer)
            } else {
              origins = append(origins, tostring(origin.key))
            }
          }
          for layer in route.layers {
            if layer.origin and keys(layer) | filter(name => layer[name] and isRelated(name)) {
              origins = append(origins, tostring(layer.origin))
            }
          }
          if not origins {
            return ""
          }
          return "Check " + join(unique(origins), ", ") + "."
        }

        var HasRouteRules = func(object GovernedObject) bool {
          return len(RouteRules(object)) > 0
        }

        // The violation, or an empty one. `opaque` are the keys of its layers for which reachOf has a pattern.
        var findViolation = func(route GovernedRoute, rule Rule, opaque []string) Violation {
          causes := opaque | filter(key => key != rule.setting and regex_search(rule.setting, reachOf(key)))
          problem, hint := "", ""
          if causes and causes[0] == "sourceAddress.configMapRef" {
            problem = "The rule needs the addresses of a policy's sourceAddress.configMapRef. Create that ConfigMap."
          } else if causes {
            problem = "The rule cannot evaluate the effect of " + causes[0] + ". Remove that."
          } else if rule.setting == "" {
            return Violation{}
          } else if expected := settingRequirement(route, rule); expected != "" {
            problem = "The effective " + rule.setting + " must be " + expected + "."
            hint = hintFor(route, rule.setting)
          } else {
            return Violation{}
          }
          return Violation{Rule: rule, Problem: route.location + problem, Hint: hint}
        }

        var CheckSettings = func(route GovernedRoute) {
          // These snippets add the layers of optional libraries to `route`.
          _ = render_glob "governance-layers-*" inherit_context
          opaque := route.layers | flat_map(layer => keys(layer) | filter(key => reachOf(key) != "" and layer[key]))
          violations := []Violation{}
          for rule in RouteRules(route.object) | filter(each => each.satisfiedBy == "") {
            if violation := findViolation(route, rule, opaque); violation.Problem != "" {
              violations = append(violations, violation)
            }
          }
          EnforceOnRoute(route.object, violations)
        }
      %%}
