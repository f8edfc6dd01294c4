# A detour sends a route's requests to a Service that its path does not name, such as a default backend. It takes none
# of the bundled backend settings, which describe the path's own Service, but it must pass the operator's rules.
templateSnippets:
  util-detours:
    template: |
      {%- import "ingress-backend" for BackendOptions -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-backend-annotations" for ApplyBackendAnnotations, BackendTarget -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%- import "util-service-summaries" for ServiceForHooks -%}
      {%%
        // Where a detour starts. Options and Path are those of an Ingress, and nil for other kinds.
        type Detour struct {
          Context Annotations
          Options IngressOptions
          Path IngressPath
        }

        // Runs the backend hooks as if the route's path led to the Service. `reference` is a port's name or number.
        var detourOptions = func(
          from Detour, options IngressOptions, namespace string, serviceName string, reference string,
        ) BackendSpec {
          var object any = from.Context.object
          port := IngressPort{number: 0, name: reference}
          if isdigit(reference) {
            port = IngressPort{number: toint(reference), name: ""}
          }
          if from.Path {
            backend := IngressBackend{service: IngressService{name: serviceName, port: port}}
            path := IngressPath{path: tostring(from.Path.path), pathType: from.Path.pathType, backend: backend}
            return BackendOptions(object, options, path)
          }
          service := ServiceForHooks(namespace, serviceName, reference)
          target := BackendTarget{Service: service, Name: serviceName, Port: port.number, PortName: port.name}
          serverOpts := BackendSpec{settings: map[string]any{}}
          ApplyBackendAnnotations(object, options, from.Path, target, serverOpts)
          return serverOpts
        }

        var hasUserBackendHooks = func() bool {
          bundled := []string{"backend-directives-500-annotations", "backend-directives-501-service-routes"}
          added := glob_match(templateSnippets, "backend-directives-*") | reject(each => bundled contains each)
          return len(added) > 0
        }

        // Returns the name of the backend for a port of the Service.
        var UseDetour = func(from Detour, namespace string, serviceName string, reference string) string {
          object, cache := from.Context.object, fallback(from.Context.cache, map[string]any{})
          key := "detour " + namespace + "/" + serviceName + ":" + reference
          if cache[key] {
            return cache[key]
          }
          var options IngressOptions = merge(from.Options, IngressOptions{annotations: from.Context, isDetour: true})
          serverOpts := detourOptions(from, options, namespace, serviceName, reference)
          if options.backendClosed {
            return "service_unavailable"
          }
          backend := UsePermittedService(object, namespace, serviceName, reference, serverOpts)
          if backend.Reason == "RefNotPermitted" {
            recordEvent(object, backend.Reason, backend.Message + ". Its paths return 503.")
          }
          // Only a user's hook can tell the paths of an object apart. Otherwise they share the work.
          if isNil(cache["has-backend-hooks"]) {
            cache["has-backend-hooks"] = hasUserBackendHooks()
          }
          if not options.hasDetourSettings and not cache["has-backend-hooks"] {
            cache[key] = backend.Name
          }
          return backend.Name
        }
      %%}

  util-detour-settings:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-backend-guards" for Guards -%}
      {%- import "util-route-features" for UserSettings -%}
      {%%
        // Removes all settings but the user's own and a snippet with a guard. Returns whether any are left.
        var KeepDetourSettings = func(annotations Annotations) bool {
          s := annotations.settings
          kept := keys(UserSettings(annotations))
          if Guards(tostring(s["config-backend"])) {
            kept = append(kept, "config-backend")
          }
          for setting in keys(s) | reject(name => kept contains name) {
            delete(s, setting)
          }
          return len(s) > 0
        }
      %%}

  # Cancels the detour if a hook has chosen another backend, which may be a guard such as an authenticating proxy.
  # Inherits: ingress, route
  ingress-finish-100-detours:
    template: |
      {%- import "util-cancel-detour" for CancelDetour -%}
      {%%-
        if route.detour and route.backend != route.serviceBackend and not route.closed {
          CancelDetour(ingress, route)
        }
      -%%}

  util-cancel-detour:
    template: |
      {%- import "util-object-records" for KubeObject -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-route-records" for RouteView -%}
      {%%
        // Appends a step that selects the route's own backend again.
        var CancelDetour = func(ingress KubeObject, route RouteView) {
          route.policy += Filter("backend", route.backend)
          problem := "A snippet has replaced the backend of a path, so its " + route.detour + " gets no requests."
          recordEvent(ingress, "UnsupportedAnnotation", problem + " Remove it, or ask the operator.")
        }
      %%}
