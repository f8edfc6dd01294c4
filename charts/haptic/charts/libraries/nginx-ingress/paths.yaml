# Matches paths like the locations that ingress-nginx generates.
templateSnippets:
  # One rewrite-target or use-regex makes all paths of the host expressions that ignore case, except Exact ones.
  # Inherits: routeContext
  annotation-match-100-nginx:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-nginx-groups" for NumberGroups -%}
      {%%-
        s, route, options := routeContext.settings, routeContext.route, routeContext.options
        if route.match != "prefix" or route.path == "/" or not (options.usesExpressions or s["use-regex"]) {
          return
        }
        isLiteral := indexAny(route.path, `()[]{}*+?|^$\`) < 0
        if not isLiteral {
          pattern, _ := NumberGroups(trimPrefix(route.path, "^"))
          route.pattern = "(?i)" + pattern
          return
        }
        // A path that needs normalizing stays a prefix, and so does one whose path-type is set.
        const normalPath = `^(/\.?[-\w~@:=,][-.\w~@:=,]*)+/?$`
        if not regex_search(route.path, normalPath) or s["path-type"] {
          return
        }
        route.prefixClaim = route.path
        route.pattern = "(?i)" + sanitize_regex(route.path)
        if routeContext.path.pathType == "Prefix" and not s["use-regex"] and not s["rewrite-target"] {
          route.pattern = trimSuffix(route.pattern, "/") + "(?:/|$)"
        }
      -%%}

  # An ImplementationSpecific path is a string prefix: /admin also matches /admin.php.
  # Inherits: options, path, route
  ingress-claim-600-nginx-string-prefix:
    template: |
      {%- import "util-ingress-records" for IngressOptions, IngressPath -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        isDefault := route.match == "prefix" and not options.annotations.settings["path-type"]
        if options.isNginx and isDefault and path.pathType != "Prefix" and not hasSuffix(route.path, "/") {
          route.match, route.prefixClaim = "string-prefix", route.path
        }
      -%%}

  # ingress-nginx sorts paths of one length in descending byte order.
  # Inherits: options, path, route
  ingress-claim-610-nginx-ties:
    template: |
      {%%-
        if options.isNginx {
          route["tieBreak"] = path.path
        }
      -%%}

  global-settings-420-nginx-paths:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {{- LoadLua("nginx-paths.lua", render "nginx-paths.lua") -}}

  # NGINX matches the decoded path, so an encoded one is routed again.
  frontend-matchers-advanced-890-nginx-decoded-path:
    template: |
      {# Only an encoded ASCII character can change the route. #}
          {% isEncoded := "{ var(txn.ambiguous_path) -m found } { var(txn.path) -m reg '%(?!20)[2-7]' }" %}
          http-request lua.nginx_route_decoded if {{ isEncoded }} !{ var(txn.matcher) -m found }
