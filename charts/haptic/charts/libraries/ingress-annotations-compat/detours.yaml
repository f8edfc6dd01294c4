# A detour sends a route's requests to a Service that its path does not name, such as a default backend. It takes none
# of the bundled backend settings, which describe the path's own Service, but it must pass the operator's rules.
templateSnippets:
  util-detours:
    template: |
      {%- import "ingress-backend" for BackendOptions -%}
      {%- import "util-backend-annotations" for ApplyBackendAnnotations, BackendTarget -%}
      {%- import "util-permitted-backend" for UsePermittedService -%}
      {%- import "util-service-summaries" for ServiceForHooks -%}
      {%%
        // Context is the route's `a`. Options and Path are those of an Ingress, and nil for other kinds.
        type Detour struct {
          Context, Options map[string]any
          Path any
        }

        // Returns the name of the backend for a port of the Service.
        var UseDetour = func(from Detour, namespace string, svcName string, reference string) string {
          ingress, cache := from.Context.object, fallback(from.Context.cache, map[string]any{})
          key := "detour " + namespace + "/" + svcName + ":" + reference
          if cache[key] {
            return cache[key]
          }
          options := merge(from.Options, map[string]any{"annotations": from.Context, "isDetour": true})
          port, portName := 0, reference
          if isdigit(reference) {
            port, portName = toint(reference), ""
          }
          path, serverOpts := from.Path, map[string]any{"settings": map[string]any{}}
          if path {
            target := map[string]any{"name": svcName, "port": map[string]any{"number": port, "name": portName}}
            backend := map[string]any{"service": target}
            path = map[string]any{"path": tostring(path.path), "pathType": path.pathType, "backend": backend}
            serverOpts = BackendOptions(ingress, options, path)
          } else {
            service := ServiceForHooks(namespace, svcName, reference)
            target := BackendTarget{Service: service, Name: svcName, Port: port, PortName: portName}
            ApplyBackendAnnotations(ingress, options, path, target, serverOpts)
          }
          if options.backendClosed {
            return "service_unavailable"
          }
          backend := UsePermittedService(ingress, namespace, svcName, reference, serverOpts)
          if backend.Reason == "RefNotPermitted" {
            recordEvent(ingress, backend.Reason, backend.Message + ". Its paths return 503.")
          }
          name := backend.Name
          // Only a user's hook can tell the paths of an object apart. Otherwise they share the work.
          if isNil(cache["has-backend-hooks"]) {
            bundled := []string{"backend-directives-500-annotations", "backend-directives-501-service-routes"}
            added := glob_match(templateSnippets, "backend-directives-*") | reject(each => bundled contains each)
            cache["has-backend-hooks"] = len(added) > 0
          }
          if not options.hasDetourSettings and not cache["has-backend-hooks"] {
            cache[key] = name
          }
          return name
        }
      %%}

  # Inherits: a, options, s
  annotation-detour-settings:
    template: |
      {%- import "util-backend-guards" for Guards -%}
      {%- import "util-route-features" for UserSettings -%}
      {%%-
        kept := keys(UserSettings(a))
        if Guards(tostring(s["config-backend"])) {
          kept = append(kept, "config-backend")
        }
        for setting in keys(s) | reject(name => kept contains name) {
          delete(s, setting)
        }
        options["hasDetourSettings"] = len(s) > 0
      -%%}

  # The backend that a hook has chosen may be a guard, such as an authenticating proxy.
  # Inherits: ingress, route
  ingress-finish-100-detours:
    template: |
      {%%-
        if route.detour and route.backend != route.serviceBackend and not route.closed {
          _ = render "annotation-cancel-detour" inherit_context
        }
      -%%}

  # Inherits: ingress, route
  annotation-cancel-detour:
    template: |
      {%- import "util-route-filters" for Filter -%}
      {%%-
        route["policy"] = tostring(route.policy) + Filter("backend", route.backend)
        problem := "A snippet has replaced the backend of a path, so its " + route.detour + " gets no requests."
        recordEvent(ingress, "UnsupportedAnnotation", problem + " Remove it, or ask the operator.")
      -%%}
