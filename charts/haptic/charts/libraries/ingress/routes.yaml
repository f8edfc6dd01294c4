# Turns each Ingress into routes: one for each path, and one for the default backend on each host.
templateSnippets:
  # Publishes the routes and certificates of an Ingress that this release serves.
  routes-500-ingress:
    requires: [ingresses, ingressClasses]
    incremental:
      source: ingresses
      group: routes
      consumes: [route-inputs]
      effects: [publishValue, recordEvent, registerFile]
      # A rejected Ingress keeps its hosts, paths and certificates, and answers 503.
      runsWhenRejected: true
    template: |
      {%- import "ingress-paths" for PublishPaths -%}
      {%- import "ingress-certificates" for PublishCertificates -%}
      {%- import "ingress-record-class" for RecordServedIngress -%}
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-ingress-class-summaries" for ClassNamed -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-names" for AgeRank -%}
      {%%-
        ingress := item
        if not IsOurs(ingress) {
          if class := tostring(ingress.spec.ingressClassName); class != "" and isNil(ClassNamed(class)) {
            problem := "IngressClass " + toJSON(class) + " does not exist."
            recordEvent(ingress, "IngressClassNotFound", problem + " Create it or correct spec.ingressClassName.")
          }
          return
        }
        RecordServedIngress(ingress)
        rank := AgeRank(ingress)
        options := IngressOptions{}
        if not renderSubject.rejected {
          _ = render_glob "ingress-options-*" inherit_context
        }

        // status-patches-500-ingress reports the claims that an older Ingress has won.
        claims := append(PublishPaths(ingress, options, rank), PublishCertificates(ingress, options, rank)...)
        shared.Publish("ingress-claims", ingress.metadata.namespace + "/" + ingress.metadata.name, claims)
      -%%}

  ingress-paths:
    template: |
      {%- import "ingress-backend" for BackendFor -%}
      {%- import "ingress-certificates" for HasTLS -%}
      {%- import "ingress-publish-route" for PublishRoute -%}
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-entry-claim" for EntryClaim -%}
      {%- import "util-ingress-records" for IngressObject, IngressOptions, IngressPath, IngressRule -%}
      {%- import "util-names" for IsHostname -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // Whether the Ingress may have routes for the host. If not, an Event says why.
        var mayServe = func(ingress IngressObject, host string) bool {
          if host != "" and not IsHostname(host) {
            problem := "The rule for " + toJSON(host) + " is not served."
            recordEvent(ingress, "InvalidHost", problem + " Use a lower-case DNS name.")
            return false
          }
          return not IsReserved(ingress, host)
        }

        // The route of a path, before any hook has changed it.
        var newRoute = func(
          ingress IngressObject, options IngressOptions, host string, path IngressPath, match string,
        ) RouteView {
          suffix := "default"
          if match != "default" {
            suffix = sha256(join_key(" ", host, path.path, match))[:8]
          }
          route := RouteView{
            id: join_key("/", "ingress", ingress.metadata.namespace, ingress.metadata.name, suffix),
            host: host,
            path: path.path,
            match: match,
            backend: "default_backend",
            flags: []string{},
          }
          if not path.isImplicit {
            route.backend = BackendFor(ingress, options, path)
          }
          route.serviceBackend = route.backend
          if not route.path {
            route.path = "/"
          }
          if extraContext.sslRedirect.enabled and (options.hostHasTLS or HasTLS(ingress, host)) {
            route.flags = []string{"https-redirect"}
          }
          return route
        }

        // Publishes every path and the default backend, and returns their claims.
        var PublishPaths = func(ingress IngressObject, options IngressOptions, rank string) []EntryClaim {
          // One list for each path, because appending several items at once copies the whole list.
          claims := []any{}

          publishPath := func(host string, path IngressPath, match string, options IngressOptions) []EntryClaim {
            // These hooks fill `overrides` with options for this path alone.
            overrides := IngressOptions{}
            _ = render_glob "ingress-path-options-*" inherit_context
            if overrides {
              options = merge(options, overrides)
            }
            route := newRoute(ingress, options, host, path, match)
            // These decide what the route matches, so they run for a rejected Ingress too.
            _ = render_glob "ingress-claim-*" inherit_context
            if not renderSubject.rejected {
              _ = render_glob "ingress-route-*" inherit_context
              _ = render_glob "ingress-finish-*" inherit_context
            }
            if route.skip {
              return nil
            }
            if path.isImplicit {
              // Nobody has asked for this route, so losing it is no conflict.
              _ = PublishRoute(ingress, route, options.implicitRootRank + rank)
              return nil
            }
            return PublishRoute(ingress, route, rank)
          }

          // An ACME challenge is an exact path, so it wins over the host's expressions. The hooks remove the options
          // that must not apply to it, so `options` must be a copy.
          publishChallenge := func(host string, path IngressPath, options IngressOptions) []EntryClaim {
            _ = render_glob "ingress-challenge-*" inherit_context
            return publishPath(host, path, "exact", options)
          }

          // The default backend covers the hosts of the rules. Without rules it covers every host.
          rules := ingress.spec.rules
          if not rules {
            rules = []IngressRule{IngressRule{}}
          }
          for rule in rules {
            host := tostring(rule.host)
            if not mayServe(ingress, host) {
              continue
            }
            _ = render_glob "ingress-host-*" inherit_context
            for path in rule.http.paths {
              if IsChallengePath(path.path) {
                claims = append(claims, publishChallenge(host, path, merge(options, nil)))
              } else if path.pathType == "Exact" {
                claims = append(claims, publishPath(host, path, "exact", options))
              } else {
                claims = append(claims, publishPath(host, path, "prefix", options))
              }
            }
            if backend := ingress.spec.defaultBackend; backend {
              claims = append(claims, publishPath(host, IngressPath{backend: backend}, "default", options))
            } else if options.hasImplicitRoot {
              _ = publishPath(host, IngressPath{isImplicit: true}, "default", options)
            }
          }
          return claims | flat_map(ofPath => toSlice(ofPath))
        }
      %%}
