# Further host names of an Ingress: aliases, which serve its paths, and hosts that redirect to it.
# The rank of these routes starts with "~", which sorts last, so a rule of any Ingress wins over them.
templatingSettings:
  extraContext:
    routeFeatures:
      hosts:
        title: Hosts
        doc: "Adds host names, and shares settings among the Ingresses of a host."
        kinds: [Ingress]
        inherited: false
    annotationSettings:
      host-defaults:
        feature: hosts
        type: bool
        security: true
        doc: Makes the other annotations the defaults for all Ingresses of these hosts in this namespace.
      host-alias: {feature: hosts, type: hosts, doc: Serves the paths of this Ingress on these hosts too.}
      host-alias-regex:
        feature: hosts
        type: regex
        doc: Serves the paths of this Ingress on matching hosts that have no rules.
      apex-www-redirect: {feature: hosts, type: bool, doc: Redirects to each host from its name with or without `www.`.}
      redirect-from: {feature: hosts, type: hosts, doc: Hosts that redirect to the first host of this Ingress.}
      redirect-from-code:
        feature: hosts
        type: redirect
        defaultDoc: "`308`"
        doc: Status of the redirect from another host name.

templateSnippets:
  util-annotation-hosts:
    template: |
      {%%
        // The hosts that redirect to this one.
        var RedirectingHosts = func(settings any, host string) []string {
          hosts := toStringSlice(settings["redirect-from"])
          if host == "" or hasPrefix(host, "*") {
            return nil
          }
          if not settings["apex-www-redirect"] {
            return hosts
          }
          if hasPrefix(host, "www.") {
            return append(hosts, trimPrefix(host, "www."))
          }
          return append(hosts, "www." + host)
        }
      %%}

  util-other-hosts:
    template: |
      {%- import "ingress-publish-route" for PublishRoute -%}
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotation-hosts" for RedirectingHosts -%}
      {%- import "util-route-paths" for Redirect, RedirectStep, RootRedirectStep -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // Publishes a copy of the route for each alias.
        var PublishAliases = func(context RouteContext) {
          s, ingress, route := context.settings, context.ingress, context.route
          for alias in toStringSlice(s["host-alias"]) {
            _ = PublishRoute(ingress, merge(route, RouteView{host: alias}), "~" + context.rank)
          }
          // An expression competes with the rules that have no host.
          if pattern := s["host-alias-regex"]; pattern {
            _ = PublishRoute(ingress, merge(route, RouteView{host: "", hostPattern: pattern}), context.rank)
          }
        }

        // Publishes a route that runs `steps` for the paths of the host that no rule matches.
        var publishCatchAll = func(context RouteContext, host string, steps string) {
          ingress := context.ingress
          id := join_key("/", toLower(ingress.kind), ingress.metadata.namespace, ingress.metadata.name, "default")
          route := RouteView{id: id, host: host, path: "/", match: "default", policy: steps, backend: "default_backend"}
          _ = PublishRoute(ingress, route, "~" + context.rank)
        }

        // Redirects the other host names to the route's.
        var publishHostRedirects = func(context RouteContext) {
          host := context.route.host
          for other in RedirectingHosts(context.settings, host) {
            // Two hosts of one Ingress would redirect to each other.
            if context.ingress.spec.rules | filter(rule => rule.host == other) {
              continue
            }
            status := context.settings["redirect-from-code"] | fallback(308)
            location := "$scheme://" + host + "$host_port$request_uri"
            publishCatchAll(context, other, RedirectStep(Redirect{Status: status, Location: location}))
          }
        }

        // Applies root-redirect and default-backend-redirect to the paths of the route's host that have no rule.
        var publishDefaultRedirects = func(context RouteContext) {
          s, host, steps := context.settings, context.route.host, ""
          // The implicit root of ingress-nginx has this step already.
          hasRootStep := context.annotations.sources["root-redirect"].library == "nginx-ingress" and host != ""
          if s["root-redirect"] and (not hasRootStep or s["default-backend-redirect"]) {
            steps += RootRedirectStep(s["root-redirect"])
          }
          if location := s["default-backend-redirect"]; location {
            steps += RedirectStep(Redirect{Status: s["default-backend-redirect-code"], Location: location})
          }
          if steps != "" {
            publishCatchAll(context, host, steps)
          }
        }

        // Publishes the routes of the host's aliases, and those that only redirect.
        var PublishOtherHosts = func(context RouteContext) {
          PublishAliases(context)
          publishHostRedirects(context)
          publishDefaultRedirects(context)
        }
      %%}
