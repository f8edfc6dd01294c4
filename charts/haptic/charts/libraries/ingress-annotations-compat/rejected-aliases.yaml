# The paths of a rejected Ingress answer 503 on its aliases too, so that no other route gets their requests.
templateSnippets:
  # Inherits: ingress, options, rank, route
  ingress-claim-900-rejected-aliases:
    template: |
      {%- import "util-rejected-aliases" for PublishRejectedAliases -%}
      {%%-
        if s := options.annotations.settings; renderSubject.rejected and s and not route.skip {
          PublishRejectedAliases(ingress, s, route, rank)
        }
      -%%}

  util-rejected-aliases:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-ingress-records" for IngressObject -%}
      {%- import "util-other-hosts" for PublishAliases -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // Aliases multiply the paths, so a small Ingress could fill the controller's memory.
        const maxPaths = 50000

        // Counts further paths of the Ingress, and returns whether they are within the limit.
        var reservePaths = func(ingress IngressObject, count int) bool {
          total, _ := shared.ComputeIfAbsent("haptic-alias-paths", func() any { return map[string]any{"paths": 0} })
          total["paths"] = toint(total.paths) + count
          if toint(total.paths) <= maxPaths {
            return true
          }
          const format = "The Ingress fails closed for only %d paths on its aliases. " +
            "Other routes may serve the rest. Split it."
          recordEvent(ingress, "PartlyClosed", sprintf(format, maxPaths), "error")
          return false
        }

        // Publishes a path on the aliases once, however many hosts have it.
        var PublishRejectedAliases = func(ingress IngressObject, s map[string]any, route RouteView, rank string) {
          aliases := toStringSlice(s["host-alias"])
          isNew := aliases and first_seen("haptic-aliases", route.match, route.path, sha256(join(aliases, " ")))
          if not isNew or not reservePaths(ingress, len(aliases)) {
            aliases = nil
          }
          settings := merge(s, map[string]any{"host-alias": aliases})
          PublishAliases(RouteContext{settings: settings, ingress: ingress, route: route, rank: rank})
        }
      %%}
