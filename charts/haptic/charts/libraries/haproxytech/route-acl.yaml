# An Ingress may list a path twice. If one of the two Services has a route-acl, it becomes the canary of the other.
templateSnippets:
  # Inherits: a, s
  annotation-dialect-510-haproxytech-route-acl:
    template: |
      {%%-
        if s["route-acl"] and isNil(a.routeShare) {
          _ = render "haproxytech-read-route-acl" inherit_context
        }
      -%%}

  # Sets a.routeShare to the settings of a canary.
  # Inherits: a, s
  haproxytech-read-route-acl:
    template: |
      {%- import "util-annotations" for Report -%}
      {%%-
        a["routeShare"] = map[string]any{}
        parts := regexp(`^rand\(([1-9]\d{0,5})\) +(lt|le) +(\d{1,6})$`).FindSubmatch(s["route-acl"])
        if not a.isService {
          Report(a, a.sources["route-acl"], "UnsupportedAnnotation", "it belongs on the Service. Move it there", true)
        } else if not parts {
          problem := "only rand(TOTAL) lt WEIGHT is supported. Use a canary Ingress or an HTTPRoute"
          Report(a, a.sources["route-acl"], "UnsupportedAnnotation", problem, true)
        } else {
          weight, total := toint(parts[3]), toint(parts[1])
          if parts[2] == "le" {
            weight++
          }
          a["routeShare"] = map[string]any{
            "canary-weight": min(weight, total), "canary-weight-total": total, "canary-sticky": false,
          }
        }
      -%%}

  # Inherits: ingress, options
  ingress-options-600-haproxytech-route-acl:
    template: |
      {%- import "util-service-summaries" for ServiceOfPath -%}
      {%%-
        for _, rule := range ingress.spec.rules {
          for _, path := range rule.http.paths {
            service := ServiceOfPath(ingress, path)
            if keys(dig(service, "metadata", "annotations")) | filter(key => hasSuffix(key, "route-acl")) {
              _ = render "haproxytech-route-acls" inherit_context
              return
            }
          }
        }
      -%%}

  # Sets options.routeACLs. For each path with such a Service, it has the names of these Services and the canary.
  # Inherits: ingress, options
  haproxytech-route-acls:
    template: |
      {%- import "util-read-annotations" for ReadService -%}
      {%%-
        shares, conditional, hasMain := map[string]any{}, map[string][]any{}, map[string]bool{}
        for _, rule := range ingress.spec.rules {
          for _, path := range rule.http.paths {
            name := tostring(path.backend.service.name)
            if keys(shares) not contains name {
              shares[name] = ReadService(ingress, name).routeShare
            }
            key := join_key(" ", rule.host, path.path, path.pathType == "Exact")
            if isNil(shares[name]) {
              hasMain[key] = true
            } else {
              conditional[key] = append(conditional[key], map[string]any{
                "name": name, "path": path, "settings": shares[name], "rule": tostring(rule.host) + path.path,
              })
            }
          }
        }

        acls := map[string]any{}
        for key, candidates := range conditional {
          report := func(candidate any, problem string) {
            subject := "The route-acl of Service " + candidate.name + " has no effect on " + toJSON(candidate.rule)
            recordEvent(ingress, "CanaryUnused", subject + problem)
          }
          if not hasMain[key] {
            report(candidates[0], ". List the path again in this Ingress, with the Service for the other requests.")
            continue
          }
          var canary any
          for candidate in candidates | filter(each => each.settings) {
            if isNil(canary) {
              canary = candidate
            } else {
              report(candidate, ", because " + canary.name + " has one too. Use an HTTPRoute with weights.")
            }
          }
          acls[key] = map[string]any{"services": candidates | map(each => tostring(each.name)), "canary": canary}
        }
        options["routeACLs"] = acls
      -%%}

  # Inherits: options, path, route
  ingress-claim-650-haproxytech-route-acl:
    template: |
      {%%-
        if not options.routeACLs or route.match == "default" {
          return
        }
        acl := options.routeACLs[join_key(" ", route.host, path.path, path.pathType == "Exact")]
        if toStringSlice(acl.services) contains tostring(path.backend.service.name) {
          route["skip"] = true
        } else if acl.canary {
          route["canary"] = acl.canary
        }
      -%%}
