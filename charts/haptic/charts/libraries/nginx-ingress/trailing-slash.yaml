# NGINX redirects /docs to /docs/ if the host has a location /docs/ and none for /docs.
templatingSettings:
  extraContext:
    nginxIngress:
      # Answers /docs with a 301 to /docs/ if a rule has only that path.
      trailingSlashRedirect: false

templateSnippets:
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

  # Inherits: ingress, options, path, rank, route
  ingress-finish-910-nginx-trailing-slash:
    template: |
      {%%-
        if not extraContext.nginxIngress.trailingSlashRedirect or not options.isNginx {
          return
        }
        isServed := not route.skip and not route.closed and not options.passthrough
        isLiteral := route.match != "regex" and not options.usesExpressions
        if isServed and isLiteral and regex_search(route.path, `[^/]/$`) {
          _ = render "nginx-trailing-slash-route" inherit_context
        }
      -%%}

  # Inherits: ingress, options, path, rank, route
  nginx-trailing-slash-route:
    template: |
      {%- import "ingress-publish-route" for PublishRoute -%}
      {%- import "util-annotation-contexts" for NewRouteContext -%}
      {%- import "util-other-hosts" for PublishOtherHosts -%}
      {%- import "util-route-paths" for Redirect, RedirectStep -%}
      {%%-
        bare := trimSuffix(route.path, "/")
        if _, found := shared.Select("route-inputs", "nginx-written-paths", join_key(" ", route.host, bare)); found {
          return
        }
        publish := func(route map[string]any, rank string) {
          _ = PublishRoute(ingress, route, rank)
          PublishOtherHosts(NewRouteContext(ingress, options, path, route, rank))
        }
        // The guards stay behind the redirect, because an ambiguous path such as /docs;a must still pass them.
        redirect := RedirectStep(Redirect{Status: 301, Location: "$scheme://$host$uri/$is_args$args"})
        changes := map[string]any{"match": "exact", "path": bare, "policy": redirect + tostring(route.policy)}
        changes["prefixClaim"] = ""
        // `haptic convert` reads this.
        route["hasSlashRedirect"] = true
        publish(merge(route, changes), "~" + rank)
      -%%}
