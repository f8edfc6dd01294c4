# The Service annotation route-acl. An Ingress may list a path twice, with two Services. If one has a route-acl such as
# `rand(100) lt 25`, it becomes the canary of the other.
templateSnippets:
  # Keeps the share of requests with the Service's annotations.
  # Inherits: a, s
  annotation-dialect-510-haproxytech-route-acl:
    template: |
      {%- import "util-haproxytech-route-share" for ReadRouteShare -%}
      {%%-
        if s["route-acl"] and isNil(a.routeShare) {
          a["routeShare"] = ReadRouteShare(a)
        }
      -%%}

  util-haproxytech-route-share:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-annotations" for Report -%}
      {%%
        // Returns route-acl as the settings of a canary. They are empty if it is not supported, which is reported.
        var ReadRouteShare = func(annotations Annotations) map[string]any {
          const form = `^rand\(([1-9]\d{0,5})\) +(lt|le) +(\d{1,6})$`
          parts := regexp(form).FindSubmatch(annotations.settings["route-acl"])
          if not annotations.isService or not parts {
            problem := "only rand(TOTAL) lt WEIGHT is supported. Use a canary Ingress or an HTTPRoute"
            if not annotations.isService {
              problem = "it belongs on the Service. Move it there"
            }
            Report(annotations, annotations.sources["route-acl"], "UnsupportedAnnotation", problem, true)
            return map[string]any{}
          }
          total, comparison, weight := toint(parts[1]), parts[2], toint(parts[3])
          if comparison == "le" {
            weight++
          }
          return map[string]any{
            "canary-weight": min(weight, total), "canary-weight-total": total, "canary-sticky": false,
          }
        }
      %%}

  # Sets options.routeACLs if one of the Ingress's Services has the annotation.
  # Inherits: ingress, options
  ingress-options-600-haproxytech-route-acl:
    template: |
      {%- import "util-haproxytech-route-splits" for FindSplits -%}
      {%- import "util-service-summaries" for ServiceOfPath -%}
      {%%-
        for _, rule := range ingress.spec.rules {
          for _, path := range rule.http.paths {
            service := ServiceOfPath(ingress, path)
            if keys(dig(service, "metadata", "annotations")) | filter(key => hasSuffix(key, "route-acl")) {
              options["routeACLs"] = FindSplits(ingress)
              return
            }
          }
        }
      -%%}

  util-haproxytech-route-splits:
    template: |
      {%- import "util-ingress-records" for IngressObject, IngressPath -%}
      {%- import "util-read-annotations" for ReadService -%}
      {%%
        // A path whose Service `name` has a route-acl. It can serve as a CanaryClaim. `rule` is its host and path.
        type Candidate record { name, rule string; path IngressPath; settings map[string]any }

        // The `services` with a route-acl for one path, and the one that gets its share.
        type PathSplit record { services []string; canary Candidate }

        var SplitKey = func(host string, path IngressPath) string {
          return join_key(" ", host, path.path, path.pathType == "Exact")
        }

        var reportUnused = func(ingress IngressObject, candidate Candidate, reason string) {
          subject := "The route-acl of Service " + candidate.name + " has no effect on " + toJSON(candidate.rule)
          recordEvent(ingress, "CanaryUnused", subject + reason)
        }

        // A path has at most one canary: the first Service whose route-acl is supported.
        var chooseCanary = func(ingress IngressObject, candidates []Candidate) PathSplit {
          chosen := PathSplit{services: candidates | map(each => each.name)}
          for candidate in candidates | filter(each => each.settings) {
            if not chosen.canary {
              chosen.canary = candidate
            } else {
              reason := ", because " + chosen.canary.name + " has one too. Use an HTTPRoute with weights."
              reportUnused(ingress, candidate, reason)
            }
          }
          return chosen
        }

        // Returns the splits of an Ingress by SplitKey.
        var FindSplits = func(ingress IngressObject) map[string]PathSplit {
          shareOfService := map[string]any{}
          candidatesOf, hasMainService := map[string][]Candidate{}, map[string]bool{}
          for _, rule := range ingress.spec.rules {
            for _, path := range rule.http.paths {
              name, key := tostring(path.backend.service.name), SplitKey(rule.host, path)
              if keys(shareOfService) not contains name {
                shareOfService[name] = ReadService(ingress, name).routeShare
              }
              if share := shareOfService[name]; isNil(share) {
                hasMainService[key] = true
              } else {
                candidate := Candidate{name: name, rule: rule.host + path.path, path: path, settings: share}
                candidatesOf[key] = append(candidatesOf[key], candidate)
              }
            }
          }

          splits := map[string]PathSplit{}
          for key, candidates := range candidatesOf {
            if hasMainService[key] {
              splits[key] = chooseCanary(ingress, candidates)
            } else {
              advice := ". List the path again in this Ingress, with the Service for the other requests."
              reportUnused(ingress, candidates[0], advice)
            }
          }
          return splits
        }
      %%}

  # Skips the paths whose Service has a route-acl, and gives the main path its canary.
  # Inherits: options, path, route
  ingress-claim-650-haproxytech-route-acl:
    template: |
      {%- import "util-haproxytech-route-splits" for PathSplit, SplitKey -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        if not options.routeACLs or route.match == "default" {
          return
        }
        var pathSplit PathSplit = options.routeACLs[SplitKey(route.host, path)]
        if pathSplit.services contains tostring(path.backend.service.name) {
          route.skip = true
        } else if pathSplit.canary {
          route.canary = pathSplit.canary
        }
      -%%}
