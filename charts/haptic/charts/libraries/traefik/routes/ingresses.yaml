# An Ingress with Traefik's class or annotations is matched as Traefik would: each of its paths is a rule.
templateSnippets:
  util-traefik-ingresses:
    template: |
      {%- import "util-ingress-class-summaries" for ClassNamed, DefaultClasses -%}
      {%- import "util-ingress-deleted-class" for NamedClass -%}
      {%- import "util-traefik-entry-points" for SelectEntryPoints -%}
      {%- import "util-traefik-fields" for AnnotationPrefix, IsTrue, ReportClosed, ReportIgnored -%}
      {%- import "util-traefik-tls-options" for FindTLSOption, TLSOption -%}
      {%%
        type IngressRouter struct {
          EntryPoints []string
          Priority int
          // For paths of the type ImplementationSpecific: exact, prefix or regex.
          PathType string
          Option TLSOption
          IsClosed bool
        }

        var IsTraefiks = func(ingress any) bool {
          name := NamedClass(ingress)
          if name == "traefik" or keys(ingress.metadata.annotations) | filter(key => hasPrefix(key, AnnotationPrefix)) {
            return true
          }
          classes := []any{ClassNamed(name)}
          if name == "" {
            classes = DefaultClasses()
          }
          return len(classes | filter(class => class.spec.controller == "traefik.io/ingress-controller")) > 0
        }

        var describeInvalid = func(name string) string {
          switch name {
          case "router.tls":
            return " must be true or false. Correct it"
          case "router.priority":
            return " must be a whole number. Correct it"
          case "router.pathmatcher":
            return " must be Path, PathPrefix or PathRegexp. Correct it"
          }
          return " is unknown. Correct its name"
        }

        var ReadRouter = func(ingress any) IngressRouter {
          router, entryPoints, hasTLS, option := IngressRouter{PathType: "prefix"}, "", false, map[string]any{}
          pathTypes := map[string]string{"Path": "exact", "PathPrefix": "prefix", "PathRegexp": "regex"}
          for key in keys(ingress.metadata.annotations) | filter(each => hasPrefix(each, AnnotationPrefix)) {
            name, value := toLower(trimPrefix(key, AnnotationPrefix)), strip(ingress.metadata.annotations[key])
            hasTLS = hasTLS or hasPrefix(name, "router.tls.")
            switch {
            case name == "router.middlewares" or value == "":
            case name == "router.entrypoints":
              entryPoints = value
            case name == "router.tls" and regex_search(value, `^(?i)(true|false)$`):
              hasTLS = hasTLS or IsTrue(value)
            case name == "router.tls.options":
              option["name"] = value
            case name == "router.priority" and regex_search(value, `^-?\d{1,18}$`):
              router.Priority = toint(value)
            case name == "router.pathmatcher" and pathTypes contains value:
              router.PathType = pathTypes[value]
            case regex_search(name, `^router\.(tls\.(certresolver$|domains\.)|observability\.|respondingtimeouts\.)`):
              ReportIgnored(ingress, key)
            case hasPrefix(name, "router."):
              ReportClosed(ingress, "InvalidAnnotationValue", key + describeInvalid(name))
              router.IsClosed = true
            default:
              recordEvent(ingress, "UnknownAnnotation", key + " is ignored on an Ingress, as it is by Traefik 3.")
            }
          }
          names := regexp(`[^,\s]+`).FindAll(entryPoints, -1)
          router.EntryPoints = SelectEntryPoints(ingress, AnnotationPrefix + "router.entrypoints", names, hasTLS)
          router.Option = FindTLSOption(ingress, AnnotationPrefix + "router.tls.options", option, router.EntryPoints)
          return router
        }
      %%}

  route-inputs-820-traefik-ingresses:
    requires: [ingresses, ingressClasses]
    incremental:
      source: ingresses
      group: route-inputs
      effects: [publishValue, recordEvent, registerFile]
      runsWhenRejected: true
    template: |
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-traefik-ingresses" for IsTraefiks, ReadRouter -%}
      {%- import "util-traefik-tls-names" for PublishTLSNames -%}
      {%- import "util-traefik-tls-options" for PublishTLSInputs -%}
      {%%-
        if not IsOurs(item) {
          return
        }
        namespace, rank, annotations := item.metadata.namespace, AgeRank(item), item.metadata.annotations
        hosts := toSlice(item.spec.rules) | map(rule => tostring(rule.host))
        if keys(annotations) | filter(key => hasSuffix(key, "ssl-passthrough") and annotations[key] != "false") {
          for host in hosts | reject(each => each == "") {
            shared.PublishRanked("traefik-passthrough", host, rank, namespace)
          }
        }
        PublishTLSNames(item)
        if not IsTraefiks(item) {
          return
        }
        router := ReadRouter(item)
        for host in hosts | filter(each => router.EntryPoints) {
          shared.PublishRanked("traefik-ages", namespace + " " + host, rank, rank)
        }
        if router.Option.Settings {
          PublishTLSInputs(item, router.Option)
        }
      -%%}

  # Unlike ingress-options-*, this runs for a rejected Ingress too.
  # Inherits: host, ingress, options
  ingress-host-700-traefik:
    template: |
      {%- import "util-traefik-ingresses" for IngressRouter, IsTraefiks, ReadRouter -%}
      {%- import "util-traefik-store-options" for ProposeWithStore -%}
      {%- import "util-traefik-tls-options" for WithTLSOption -%}
      {%%-
        if isNil(options.isTraefik) {
          options["isTraefik"] = IsTraefiks(ingress)
          if options.isTraefik {
            options["traefikRouter"] = ReadRouter(ingress)
          }
        }
        if router, found := options.traefikRouter.(IngressRouter); found and router.Option {
          for context in []string{"ownAnnotations", "annotations"} {
            options[context] = WithTLSOption(options[context], ingress, router.Option)
          }
          if router.Option.Settings {
            ProposeWithStore(ingress, options, host)
          }
        }
      -%%}

  # Inherits: ingress, options, path, rank, route
  ingress-claim-zzzz-traefik:
    template: |
      {%- import "util-traefik-ingresses" for IngressRouter -%}
      {%%-
        if router, found := options.traefikRouter.(IngressRouter); found {
          route["skip"] = route.skip or not router.EntryPoints
          if renderSubject.rejected {
            _ = render "traefik-publish-path" inherit_context
          }
        }
      -%%}

  # Inherits: ingress, options, route
  ingress-route-900-traefik:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-traefik-closed-hosts" for ClosedBy -%}
      {%- import "util-traefik-entry-points" for PortsOf -%}
      {%- import "util-traefik-fields" for CloseRoute, ReportClosed -%}
      {%- import "util-traefik-ingresses" for IngressRouter -%}
      {%- import "util-traefik-own-ports" for PortFlags -%}
      {%- import "util-traefik-tls-flags" for TLSFlags -%}
      {%%-
        router, _ := options.traefikRouter.(IngressRouter)
        if cause := ClosedBy(ingress.metadata.namespace, route.host); cause != "" {
          const format = "The IngressRoute %s has a rule for %q that cannot be read. Correct it"
          ReportClosed(ingress, "InvalidRule", sprintf(format, cause, route.host))
          router.IsClosed = true
        }
        if router.IsClosed and not IsChallengePath(route.path) {
          CloseRoute(route)
        } else if not route.closed {
          route["policy"] = tostring(route.policy) + tostring(options.traefikSteps)
          flags := TLSFlags(ingress, router.Option, route.host, router.EntryPoints)
          route["flags"] = append(toStringSlice(route.flags), flags...)
        }
        // Passthrough exists only on the public port, and refuses a route with flags.
        portFlags := PortFlags(PortsOf(router.EntryPoints))
        if portFlags contains "private" or portFlags and not route.passthrough {
          route["flags"] = append(toStringSlice(route.flags), portFlags...)
        }
      -%%}

  # The last hook, because it publishes the route.
  # Inherits: ingress, options, path, rank, route
  ingress-finish-zzzz-traefik:
    template: |
      {%- import "util-traefik-ingresses" for IngressRouter -%}
      {%%-
        if router, found := options.traefikRouter.(IngressRouter); found {
          _ = render "traefik-publish-path" inherit_context
        }
      -%%}

  # Publishes the path as a rule, in place of the ingress library.
  # Inherits: ingress, path, rank, route, router
  traefik-publish-path:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-expressions" for ExpressionError -%}
      {%- import "util-names" for IsPath, NormalizePath -%}
      {%- import "util-route" for Route -%}
      {%- import "util-traefik-entry-points" for PortsOf -%}
      {%- import "util-traefik-fields" for CloseRoute, ReportClosed -%}
      {%- import "util-traefik-matches" for PathExpression, RuleMatch -%}
      {%- import "util-traefik-publish-rules" for PublishMatch, Router, TopPriority -%}
      {%%-
        text := tostring(route.path)
        if route.skip or route.passthrough or route.hostPattern or IsChallengePath(text) {
          return
        }
        match := RuleMatch{Host: route.host, PathType: "prefix", Path: NormalizePath(text)}
        if route.match == "regex" {
          match.PathType, match.Path = "regex", text
        } else if route.match == "exact" {
          match.PathType = "exact"
        } else if path.pathType != "Prefix" and path.path {
          match.PathType = router.PathType
          if match.PathType == "regex" {
            match.Path = PathExpression(text)
          }
        }

        // The length of the rule that Traefik writes for the path is its default priority.
        matchers := map[string]string{"exact": "Path", "prefix": "PathPrefix", "regex": "PathRegexp"}
        matches, parts := []RuleMatch{match}, []string{}
        if match.Host != "" {
          parts = append(parts, "Host(`" + match.Host + "`)")
        }
        base := trimSuffix(match.Path, "/")
        if extraContext.traefik.strictPrefixMatching and match.PathType == "prefix" and base != "" {
          matches = []RuleMatch{
            {Host: match.Host, PathType: "exact", Path: base}, {Host: match.Host, PathType: "prefix", Path: base + "/"},
          }
          parts = append(parts, sprintf("(Path(`%s`) || PathPrefix(`%s/`))", base, base))
        } else if path.path {
          parts = append(parts, matchers[match.PathType] + "(`" + text + "`)")
        }
        rule := Router{Ingress: ingress, Rank: rank, Ports: PortsOf(router.EntryPoints)}
        rule.Priority = len(join(parts, " && "))
        if route.match == "default" {
          rule.Priority, rule.HasPriority = -TopPriority, true
        } else if router.Priority != 0 {
          rule.Priority, rule.HasPriority = router.Priority, true
        }

        isValid := IsPath(match.Path)
        if match.PathType == "regex" {
          isValid = ExpressionError(text) == ""
        }
        if not isValid {
          ReportClosed(ingress, "InvalidPath", "The path " + toJSON(abbreviate(text, 200)) + " is invalid. Correct it")
          CloseRoute(route)
          matches = []RuleMatch{{Host: match.Host, PathType: "prefix", Path: "/"}}
        }
        rule.Route = Route{route.id, route.backend, toStringSlice(route.flags), route.policy}
        for each in matches {
          PublishMatch(rule, each)
        }
        route["skip"] = true
      -%%}
