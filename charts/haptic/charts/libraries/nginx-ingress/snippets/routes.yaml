# Adds the snippet annotations to routes. A route with a snippet has these steps:
#   nginx_server, nginx_location  the programs; lua/nginx-routing.lua runs their rewrite phase right after routing
#   nginx_access, nginx_allow     answers with the result of that phase, and applies allow and deny
#   nginx_auth                    the program of the auth-snippet (auth.yaml)
#   nginx_proxy                   sets the path and the request headers for the pod
templatingSettings:
  extraContext:
    nginxIngress:
      # These follow the server-snippet and the configuration-snippet of every Ingress of this dialect.
      serverSnippet: ""
      locationSnippet: ""

templateSnippets:
  # The oldest server-snippet of a host applies to all of this dialect's Ingresses there. hosts.yaml publishes it.
  # Inherits: host, ingress, options
  ingress-host-610-nginx-server-snippet:
    template: |
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-ingress-records" for IngressOptions, ServerSnippet -%}
      {%%-
        if not options.isNginx {
          return
        }
        key := join_key(" ", ingress.metadata.namespace, host, "server-snippet")
        server, found := shared.Select("route-inputs", "nginx-hosts", key)
        if not found and (extraContext.nginxIngress.serverSnippet or extraContext.nginxIngress.locationSnippet) {
          server = ServerSnippet{owner: "", text: ""}
        }
        options.nginxServer, options.hasAccessSnippet = server, false
        if options.nginxServer.owner {
          key = join_key(" ", ingress.metadata.namespace, host, "access-snippet")
          _, options.hasAccessSnippet = shared.Select("route-inputs", "nginx-hosts", key)
        }
        // The hook that prints the steps runs only for an Ingress with annotations.
        if server and not options.annotations {
          options.annotations = Annotations{
            object: ingress, kind: "ingress",
            settings: map[string]any{}, sources: map[string]Origin{}, cache: map[string]any{},
          }
        }
      -%%}

  # After the client certificate, which NGINX checks first, and before the other access checks.
  # Inherits: options, path, routeContext, s
  annotation-policy-215-nginx-snippets:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-nginx-snippet-steps" for BuildSnippetSteps -%}
      {%%-
        if path and (s["configuration-snippet"] or options.nginxServer) {
          show BuildSnippetSteps(routeContext)
        }
      -%%}

  # After the steps that rewrite the path and set headers.
  # Inherits: route
  annotation-policy-715-nginx-snippets:
    template: '{% if route.hasNginxSnippet %}nginx_proxy!{% end %}'

  global-settings-410-nginx-snippets:
    template: |
      {%- import "util-lua" for LoadLua -%}
      {%%-
        show LoadLua("nginx-program.lua", render "nginx-program.lua")
        show LoadLua("nginx-variables.lua", render "nginx-variables.lua")
        show LoadLua("nginx-routing.lua", render "nginx-routing.lua")
        show LoadLua("nginx-steps.lua", render "nginx-steps.lua")
      -%%}

  frontend-matchers-advanced-900-nginx-snippets:
    template: |
      {# A rewrite may select another route. #}
          http-request lua.nginx_rewrite if { var(txn.path_match) -m sub ,nginx-snippet, }

  frontend-filters-390-nginx-snippets:
    template: |
      {# Queues headers for route_response_filters, which runs next. #}
          http-after-response lua.nginx_response if { var(txn.nginx_response) -m found }
