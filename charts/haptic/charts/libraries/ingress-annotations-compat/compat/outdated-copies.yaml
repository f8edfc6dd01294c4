# Closes the routes whose guard would be lost in a user's outdated copy of a snippet. The controller compares the copies
# with the bundled snippets, and lists each such setting with its snippet in extraContext.unenforcedSettings.
templateSnippets:
  util-outdated-copies:
    template: |
      {%%
        // The settings in `s` that an outdated copy ignores.
        var UnenforcedSettings = func(s any) []string {
          return keys(extraContext.unenforcedSettings) | filter(name => s[name])
        }

        var DescribeOutdatedCopy = func(setting string) string {
          const format = "the operator's copy of the snippet %s does not read it. Have that copy updated"
          return sprintf(format, extraContext.unenforcedSettings[setting])
        }
      %%}

  util-restricting-settings:
    template: |
      {%%
        // Whether ignoring the setting could admit more clients. Only `restricts: false` says that it cannot.
        var ClosesRoute = func(setting string) bool {
          restricts, isDeclared := extraContext.annotationSettings[setting].restricts.(bool)
          return restricts or not isDeclared
        }
      %%}

  # Inherits: a, s
  annotation-policy-001-outdated-copies:
    template: |
      {%- import "util-unenforced-settings" for DropUnenforcedSettings -%}
      {%%-
        if extraContext.unenforcedSettings {
          DropUnenforcedSettings(a, s)
        }
      -%%}

  util-unenforced-settings:
    template: |
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-outdated-copies" for DescribeOutdatedCopy, UnenforcedSettings -%}
      {%- import "util-restricting-settings" for ClosesRoute -%}
      {%%
        // Reports and removes them. Admission tolerates such a route, because only the operator can update the copy.
        var DropUnenforcedSettings = func(annotations Annotations, s map[string]any) {
          for setting in UnenforcedSettings(s) {
            var origin Origin = merge(Origin{key: setting}, annotations.sources[setting])
            origin.security = ClosesRoute(setting)
            Report(annotations, origin, "OutdatedSnippet", DescribeOutdatedCopy(setting), true)
            // Bundled code that the copy calls may fail on this setting.
            delete(s, setting)
          }
        }
      %%}

  # The same for the guards of an HAProxyRoutePolicy.
  # Inherits: policy
  route-policy-read-001-outdated-copies:
    requires: [gatewayClasses, gateways, referenceGrants, routePolicies]
    template: |
      {%- import "util-gateway" for Problem -%}
      {%- import "util-outdated-copies" for DescribeOutdatedCopy, UnenforcedSettings -%}
      {%- import "util-restricting-settings" for ClosesRoute -%}
      {%- import "util-route-policy-records" for RoutePolicy -%}
      {%%-
        for setting in UnenforcedSettings(policy.guards) {
          message := "spec." + extraContext.annotationSettings[setting].field + ": " + DescribeOutdatedCopy(setting)
          if ClosesRoute(setting) {
            policy.unresolved = Problem("OutdatedSnippet", message)
            break
          }
          recordEvent(item, "OutdatedSnippet", message + ". It is ignored.")
        }
      -%%}
