# Routes and certificates that annotations add. Their rank starts with "~", so a rule of any Ingress wins over them.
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
        var RedirectingHosts = func(s any, host string) []string {
          hosts := toStringSlice(s["redirect-from"])
          if host == "" or hasPrefix(host, "*") {
            return nil
          }
          if not s["apex-www-redirect"] {
            return hosts
          }
          if hasPrefix(host, "www.") {
            return append(hosts, host[4:])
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
      {%%
        var PublishAliases = func(context RouteContext) {
          s, ingress, route, rank := context.settings, context.ingress, context.route, context.rank
          for alias in toStringSlice(s["host-alias"]) {
            _ = PublishRoute(ingress, merge(route, map[string]any{"host": alias}), "~" + rank)
          }
          // An expression competes with the rules that have no host.
          if pattern := s["host-alias-regex"]; pattern {
            _ = PublishRoute(ingress, merge(route, map[string]any{"host": "", "hostPattern": pattern}), rank)
          }
        }

        var publishRedirects = func(context RouteContext) {
          s, ingress, route, rank := context.settings, context.ingress, context.route, context.rank
          catchAll := func(name string, steps string) {
            id := join_key("/", toLower(ingress.kind), ingress.metadata.namespace, ingress.metadata.name, "default")
            other := map[string]any{"id": id, "host": name, "path": "/", "match": "default", "policy": steps}
            _ = PublishRoute(ingress, merge(other, map[string]any{"backend": "default_backend"}), "~" + rank)
          }
          for other in RedirectingHosts(s, route.host) {
            // Two hosts of one Ingress would redirect to each other.
            if not (toSlice(ingress.spec.rules) | filter(rule => rule.host == other)) {
              location := "$scheme://" + route.host + "$host_port$request_uri"
              status := s["redirect-from-code"] | fallback(308)
              catchAll(other, RedirectStep(Redirect{Status: status, Location: location}))
            }
          }
          steps := ""
          // The implicit root of ingress-nginx has this step already.
          isCovered := context.annotations.sources["root-redirect"].library == "nginx-ingress" and route.host != ""
          if s["root-redirect"] and (not isCovered or s["default-backend-redirect"]) {
            steps += RootRedirectStep(s["root-redirect"])
          }
          if location := s["default-backend-redirect"]; location {
            steps += RedirectStep(Redirect{Status: s["default-backend-redirect-code"], Location: location})
          }
          if steps != "" {
            catchAll(route.host, steps)
          }
        }

        // Publishes the routes of the host's aliases, and those that only redirect.
        var PublishOtherHosts = func(context RouteContext) {
          PublishAliases(context)
          publishRedirects(context)
        }
      %%}
