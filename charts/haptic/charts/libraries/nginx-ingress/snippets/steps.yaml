# Builds the steps nginx_server, nginx_location and nginx_access of one route from the compiled snippets, and reports
# the problems of those. routes.yaml describes the steps.
templateSnippets:
  util-nginx-snippet-steps:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotations" for Flag, Once, Report -%}
      {%- import "util-detours" for Detour, UseDetour -%}
      {%- import "util-ingress-records" for IngressObject -%}
      {%- import "util-nginx-directives" for Expression, Instruction -%}
      {%- import "util-nginx-header-snippets" for HasOnlyHeaderSnippets -%}
      {%- import "util-nginx-programs" for CompilePrograms, Programs, TargetRewrite -%}
      {%- import "util-nginx-records" for ServerStep -%}
      {%- import "util-nginx-snippet" for Program -%}
      {%- import "util-route-filters" for Filter -%}
      {%%
        // Declares the backend for SERVICE:PORT:NAMESPACE, and returns its name.
        var useService = func(context RouteContext, target string) string {
          ingress, annotations := context.ingress, context.annotations
          parts := split(target, ":")
          service, port, namespace := parts[0], parts[1], parts[2]
          if namespace != ingress.metadata.namespace {
            // The hooks for backends look for the Service in the namespace of the Ingress.
            metadata := merge(ingress.metadata, map[string]any{"namespace": namespace})
            standIn := merge(ingress, map[string]any{"metadata": metadata})
            annotations = merge(annotations, map[string]any{"object": standIn})
          }
          return UseDetour(Detour{annotations, context.options, context.path}, namespace, service, port)
        }

        // Returns the program's words with backends in place of Services, and the names of those backends.
        var withBackends = func(context RouteContext, program Program) ([]string, string) {
          words, backends := append([]string{}, program.Words...), ""
          for position in program.Services {
            words[position] = useService(context, words[position])
            backends += " " + words[position]
          }
          return words, backends
        }

        // `key` names the annotation or the setting of extraContext that has the snippet.
        var reportProblems = func(ingress IngressObject, key string, program Program) {
          const maxEvents = 5
          // The author of an Ingress cannot correct a global snippet, so admission tolerates its errors.
          isGlobal := hasPrefix(key, "extraContext.")
          for problem in program.Errors[:min(maxEvents, len(program.Errors))] {
            if renderMode == "admission" and not isGlobal {
              fail(key + ": " + problem + ". Remove it, or use an annotation instead.")
            }
            message := key + ": " + problem + ". The paths it covers return 503."
            recordEvent(ingress, "InvalidAnnotationValue", message, "error")
          }
          for problem in program.Warnings[:min(maxEvents, len(program.Warnings))] {
            recordEvent(ingress, "UnsupportedDirective", "In " + key + ", " + problem + ". It is ignored.")
          }
        }

        // Only the Ingress that provides the host's server-snippet gets the Events about it.
        var reportAll = func(context RouteContext, programs *Programs) {
          s, ingress, server := context.settings, context.ingress, context.options.nginxServer
          reportProblems(ingress, "nginx.ingress.kubernetes.io/configuration-snippet", programs.Location)
          reportProblems(ingress, "extraContext.nginxIngress.serverSnippet", programs.GlobalServer)
          reportProblems(ingress, "extraContext.nginxIngress.locationSnippet", programs.GlobalLocation)
          if server.owner == ingress.metadata.name {
            reportProblems(ingress, "nginx.ingress.kubernetes.io/server-snippet", programs.Server)
          } else if server and s["server-snippet"] and s["server-snippet"] != server.text {
            host := toJSON(context.route.host)
            problem := "The older Ingress " + server.owner + " has the server-snippet for " + host + "."
            recordEvent(ingress, "HostDefaultsConflict", problem + " Move these directives there.")
          }
        }

        // Returns the kind of location that ingress-nginx would write for the path, and its expression. They decide
        // whether a location of the server-snippet wins.
        var describeMatch = func(context RouteContext) (string, string) {
          route, path := context.route, context.path
          switch {
          case route.match == "exact", route.match == "default" and not path.isImplicit:
            return route.match, ""
          case route.match == "regex" or context.options.usesExpressions:
            return "regex", route.pattern
          case path.pathType == "Prefix" and path.path != "/":
            return "segments", ""
          }
          return "prefix", ""
        }

        // `words` is the location's program, and `names` has the variables that all snippets set.
        var buildLocationStep = func(context RouteContext, words []string, names []string) string {
          s, path := context.settings, context.path.path
          // A location with address rules or add_header of its own does not inherit the server's.
          access := "inherited"
          if s["allowlist-source-range"] or s["denylist-source-range"] {
            access = "own"
          }
          if s["auth-url"] {
            words = append(Instruction("add_header", "Set-Cookie", "", ""), words...)
          }
          if hasPrefix(tostring(s["backend-protocol"]), "h2") {
            words = append(Instruction("grpc"), words...)
          }
          rewritePattern, target := "", tostring(s["rewrite-target"])
          if rewrite := TargetRewrite(context.annotations, target, path, names); rewrite {
            words = append(append([]string{}, words...), rewrite...)
            context.route.programRewritesTarget = true
          } else if target != path and hasPrefix(target, "/") {
            rewritePattern = Expression("~*", path)
          }
          match, pattern := describeMatch(context)
          fields := append([]string{match, path, pattern, access, rewritePattern, target}, words...)
          return Filter("nginx_location", toSlice(fields)...)
        }

        // Notes on the route what later hooks and HAProxy's rules need to know about its snippets.
        var markRoute = func(context RouteContext, programs *Programs, serverWords []string) {
          route := context.route
          Flag(route, "nginx-snippet")
          if serverWords contains "underscores_in_headers_on" {
            Flag(route, "nginx-underscores")
          }
          route.hasNginxSnippet = true
          for words in [][]string{programs.GlobalServer.Words, programs.GlobalLocation.Words} {
            if words contains "return" or words contains "limit_except" {
              route.hasGlobalReturn = true
            }
          }
        }

        var BuildSnippetSteps = func(context RouteContext) string {
          s, annotations, route := context.settings, context.annotations, context.route
          server := context.options.nginxServer
          programs := CompilePrograms(annotations, server)
          // The operator's snippets follow those of the Ingress.
          hostWords, hostBackends := withBackends(context, programs.Server)
          globalWords, globalBackends := withBackends(context, programs.GlobalServer)
          serverWords := append(hostWords, globalWords...)
          locationWords := append(append([]string{}, programs.Location.Words...), programs.GlobalLocation.Words...)
          reportAll(context, &programs)
          markRoute(context, &programs, serverWords)

          cacheKey := "nginx-server " + toJSON(server.text) + hostBackends + globalBackends
          steps := Once(annotations, cacheKey, func() string { return Filter("nginx_server", toSlice(serverWords)...) })
          if programs.Server.Services {
            route.nginxServerStep = ServerStep{text: steps, words: serverWords, services: programs.Server.Services}
          }
          steps += buildLocationStep(context, locationWords, programs.Auth.Names)

          hasAddressRules := locationWords contains "access" or serverWords contains "access"
          if hasAddressRules and s["ssl-passthrough"] {
            problem := "allow and deny in a snippet cannot be enforced on encrypted traffic. " +
              "Remove passthrough, or move the addresses from the snippet to allowlist-source-range"
            Report(annotations, annotations.sources["ssl-passthrough"], "InvalidAnnotationValue", problem, false)
          }
          // With satisfy any, the address rules are one alternative among the route's access checks.
          isAlternative := s.satisfy == "any" and hasAddressRules
          steps += Filter("nginx_access", isAlternative)
          if isAlternative {
            route.addressCheck = Filter("nginx_allow")
          }
          mayAffectAccess := context.options.hasAccessSnippet or route.programRewritesTarget
          if not mayAffectAccess and HasOnlyHeaderSnippets(annotations, server) {
            // A takeover is judged without them.
            route.headerSteps = steps
          }
          return steps
        }
      %%}
