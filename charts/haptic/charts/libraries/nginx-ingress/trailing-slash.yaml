# NGINX redirects /docs to /docs/ if the host has a location /docs/ and none for /docs.
templatingSettings:
  extraContext:
    nginxIngress:
      # Answers /docs with a 301 to /docs/ if a rule has only that path.
      trailingSlashRedirect: false

templateSnippets:
  # Publishes the paths without a final slash.
  # The redirect is an exact route, which must not win over a prefix /docs of any namespace or dialect.
  route-inputs-710-nginx-written-paths:
    requires: [ingresses, ingressClasses]
    incremental:
      source: ingresses
      group: route-inputs
      effects: [publishValue]
      runsWhenRejected: true
    template: |
      {%- import "util-ingress-class" for IsOurs -%}
      {%%-
        if not extraContext.nginxIngress.trailingSlashRedirect or not IsOurs(item) {
          return
        }
        for _, rule := range item.spec.rules {
          for path in toSlice(rule.http.paths) | reject(each => hasSuffix(tostring(each.path), "/")) {
            shared.PublishRanked("nginx-written-paths", join_key(" ", rule.host, path.path), "0", true)
          }
        }
      -%%}

  # Adds the redirect for a literal path that ends with a slash.
  # Inherits: ingress, options, path, rank, route
  ingress-finish-910-nginx-trailing-slash:
    template: |
      {%- import "util-annotation-contexts" for NewRouteContext -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-nginx-slash-redirect" for PublishSlashRedirect -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        if not extraContext.nginxIngress.trailingSlashRedirect or not options.isNginx {
          return
        }
        isServed := not route.skip and not route.closed and not options.passthrough
        isLiteral := route.match != "regex" and not options.usesExpressions
        if isServed and isLiteral and regex_search(route.path, `[^/]/$`) {
          PublishSlashRedirect(NewRouteContext(ingress, options, path, route, rank))
        }
      -%%}

  util-nginx-slash-redirect:
    template: |
      {%- import "ingress-publish-route" for PublishRoute -%}
      {%- import "util-annotation-contexts" for NewRouteContext, RouteContext -%}
      {%- import "util-other-hosts" for PublishOtherHosts -%}
      {%- import "util-route-paths" for Redirect, RedirectStep -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // Publishes a copy of the route for its path without the slash, unless a rule has that path.
        var PublishSlashRedirect = func(context RouteContext) {
          route := context.route
          bare := trimSuffix(route.path, "/")
          if _, found := shared.Select("route-inputs", "nginx-written-paths", join_key(" ", route.host, bare)); found {
            return
          }
          // `haptic convert` reads this.
          route.hasSlashRedirect = true
          // The guards stay behind the redirect, because an ambiguous path such as /docs;a must still pass them.
          steps := RedirectStep(Redirect{Status: 301, Location: "$scheme://$host$uri/$is_args$args"}) + route.policy
          redirect := merge(route, RouteView{match: "exact", path: bare, policy: steps, prefixClaim: ""})
          // Every written rule wins over it.
          rank := "~" + context.rank
          _ = PublishRoute(context.ingress, redirect, rank)
          PublishOtherHosts(NewRouteContext(context.ingress, context.options, context.path, redirect, rank))
        }
      %%}
