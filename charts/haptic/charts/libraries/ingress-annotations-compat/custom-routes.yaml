# Serves a path of a user's own resource. The hooks see it as an Ingress with that one path, whose annotations are the
# route's settings.
templateSnippets:
  util-custom-route:
    template: |
      {%- import "ingress-backend" for BackendOptions -%}
      {%- import "ingress-publish-route" for PublishRoute -%}
      {%- import "util-annotation-entries" for DefaultEntry -%}
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-annotation-values" for ParseValue -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-names" for AgeRank, IsHostname -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-rejected-aliases" for PublishRejectedAliases -%}
      {%- import "util-route-layers" for HostLayer -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        type CustomRoute struct {
          Host, Path, Service, Port string
          IsExact bool
          Settings map[string]string
        }

        // Returns the problem and its fix, or "".
        var checkSetting = func(name string, text string) string {
          // Only an Ingress takes part in the stages that these need.
          const ofIngresses = `^(auth-tls|canary|host-(defaults|alias-regex)|path-type|ssl-(cipher|pass)|tcp-|tls-alpn)`
          entry := DefaultEntry(name)
          if entry.suggestion {
            return "there is no such setting. Check its spelling against " + toJSON(entry.suggestion)
          } else if entry.status == "unknown" {
            return "there is no such setting. Use the name of a haproxy-haptic.org/ annotation, without the prefix"
          } else if entry.status == "unsupported" or regex_search(name, ofIngresses) {
            return "a custom route cannot have this setting. Remove it"
          } else if _, expected := ParseValue(entry, text); text != "" and expected != "" {
            return "the value is invalid. Use " + expected
          }
          return ""
        }

        // Gives `ingress` the valid settings as annotations, and reads them.
        // Address lists, passwords and limits belong to `owner`, not to the whole object.
        var readSettings = func(ingress IngressObject, custom CustomRoute, owner string) Annotations {
          values, problems := map[string]string{}, map[string]string{}
          for name, text := range custom.Settings {
            if problem := checkSetting(name, strip(text)); problem != "" {
              problems[name] = problem
            } else {
              values["haproxy-haptic.org/" + name] = text
            }
          }
          ingress.metadata = merge(ingress.metadata, map[string]any{"annotations": values})
          kind := split(owner, "/")[0]
          annotations := ReadLayers(kind, ingress, HostLayer(ingress.metadata.namespace, custom.Host))
          annotations.limitScope = owner
          shared.Publish("custom-routes/" + OwnerID(ingress.kind, ingress), owner, owner)
          for name, problem := range problems {
            // Any of them may have been meant as a guard.
            origin := Origin{key: toJSON(abbreviate(name, 100)), security: true}
            Report(annotations, origin, "InvalidSetting", problem, false)
          }
          return annotations
        }

        // Returns the name of the backend for the route `id`.
        var useBackend = func(
          ingress IngressObject, custom CustomRoute, options IngressOptions, path IngressPath, id string,
        ) string {
          serverOpts := BackendOptions(ingress, options, path)
          if serverOpts.owner {
            serverOpts.owner = id
          }
          options.serverOpts = serverOpts
          backend := UsePermittedService(ingress, ingress.metadata.namespace, custom.Service, custom.Port, serverOpts)
          if backend.Reason != "" {
            recordEvent(ingress, backend.Reason, backend.Message + ". Its paths return 503.", "error")
          }
          return backend.Name
        }

        var toIngressPath = func(custom CustomRoute) IngressPath {
          port := IngressPort{name: custom.Port}
          if isdigit(custom.Port) {
            port = IngressPort{number: toint(custom.Port)}
          }
          backend := IngressBackend{service: IngressService{name: custom.Service, port: port}}
          path := IngressPath{path: "/", pathType: "Prefix", backend: backend}
          if custom.Path != "" {
            path.path = custom.Path
          }
          if custom.IsExact {
            path.pathType = "Exact"
          }
          return path
        }

        // Runs the hooks of an Ingress's path for the route, and publishes it.
        var PublishCustomRoute = func(object any, custom CustomRoute) {
          if not object.metadata.namespace {
            fail("PublishCustomRoute needs an object in a namespace, where it finds the Service and Secrets.")
          }
          if not IsHostname(custom.Host) {
            problem := "The host " + toJSON(abbreviate(custom.Host, 300)) + " is not served."
            recordEvent(object, "InvalidHost", problem + " Use a lower-case DNS name.")
            return
          }
          path := toIngressPath(custom)
          match := toLower(path.pathType)
          rule := IngressRule{host: custom.Host, http: IngressPaths{paths: []any{path}}}
          var ingress any = merge(object, IngressObject{spec: IngressSpec{rules: []any{rule}}})
          rank, suffix := AgeRank(object), sha256(join_key(" ", custom.Host, path.path, match))[:8]
          route := RouteView{
            id: OwnerID(object.kind, object) + "/" + suffix, host: custom.Host, path: path.path, match: match,
            backend: "service_unavailable", flags: []string{},
          }
          if extraContext.sslRedirect.enabled {
            route.flags = []string{"https-redirect"}
          }
          annotations := readSettings(ingress, custom, OwnerID(object.kind + "-" + suffix, object))
          options := IngressOptions{annotations: annotations, ownAnnotations: annotations, hostHasTLS: true}
          if renderSubject.rejected {
            if annotations.settings {
              PublishRejectedAliases(ingress, annotations.settings, route, rank)
            }
          } else {
            route.backend = useBackend(ingress, custom, options, path, route.id)
            route.serviceBackend = route.backend
            _ = render_glob "ingress-route-*" inherit_context
            _ = render_glob "ingress-finish-*" inherit_context
          }
          if not route.skip {
            _ = PublishRoute(ingress, route, rank)
          }
        }
      %%}

  # Lists the passwords of the custom routes, for each resource whose snippet publishes routes.
  features-515-custom-route-lists:
    incremental:
      bindingsTemplate: |
        {%%-
          bindings := map[string]any{}
          for alias in ownSources("routes") | filter(each => ownLines("util-custom-route")) {
            bindings[alias] = map[string]any{}
          }
          show toJSON(bindings)
        -%%}
      group: route-lists
      consumes: [routes]
      effects: [publishValue, recordEvent]
    template: |
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-route-userlist" for ListPasswords -%}
      {%%-
        for owner in shared.SelectValues("routes", "custom-routes/" + OwnerID(item.kind, item)) {
          ListPasswords(owner, item)
        }
      -%%}
