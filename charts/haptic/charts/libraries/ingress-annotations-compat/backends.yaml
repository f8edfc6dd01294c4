# Applies the annotations of an Ingress and of its Service to the backend of a path.
templateSnippets:
  # Inherits: ingress, options, path, port, portName, serverOpts, svcName
  backend-directives-500-annotations:
    template: |
      {%- import "util-backend-annotations" for ApplyBackendAnnotations, BackendTarget -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-service-summaries" for ServiceOfPath -%}
      {%%-
        service := ServiceOfPath(ingress, path)
        options.backendClosed, options.serviceGuards = false, nil
        if options.annotations or dig(service, "metadata", "annotations") {
          target := BackendTarget{Service: service, Name: svcName, Port: port, PortName: portName}
          ApplyBackendAnnotations(ingress, options, path, target, serverOpts)
        }
      -%%}

  # Each annotation-backend-* snippet reads the settings `s` and changes the backend options `serverOpts`, directly or
  # with add(OPTION, LINE). The annotations of a Service override those of the Ingress.
  util-backend-annotations:
    template: |
      {%- import "util-annotation-contexts" for AddLine, BackendContext -%}
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-detour-settings" for KeepDetourSettings -%}
      {%- import "util-ingress-records" for IngressObject, IngressOptions, IngressPath -%}
      {%- import "util-read-annotations" for ReadService -%}
      {%- import "util-route-records" for BackendSpec -%}
      {%%
        // The port of a Service that a path or a detour leads to.
        type BackendTarget struct { Service resources.services.T; Name, PortName string; Port int }

        // Also tells `options` whether a problem closes the path, and which unread guards the Service has.
        var ApplyBackendAnnotations = func(
          ingress IngressObject, options IngressOptions, path IngressPath, target BackendTarget, serverOpts BackendSpec,
        ) {
          // The short names are those that users' hooks expect.
          service, svcName, port, portName := target.Service, target.Name, target.Port, target.PortName
          var ofService Annotations
          if path and dig(service, "metadata", "annotations") {
            ofService = ReadService(ingress, svcName)
          }
          s := merge(options.annotations.settings, ofService.settings)
          settings := s
          sources := merge(options.annotations.sources, ofService.sources)
          a := Annotations{object: ingress, settings: s, sources: sources}
          add := func(option string, text string) { AddLine(serverOpts, option, text) }
          backendContext := BackendContext{
            annotations: a, settings: s, ingress: ingress, path: path, serviceName: svcName, backend: serverOpts,
          }
          if options.isDetour {
            options.hasDetourSettings = KeepDetourSettings(a)
          }
          if s {
            _ = render_glob "annotation-backend-*" inherit_context
          }
          options.backendClosed, options.serviceGuards = a.closed or ofService.closed, ofService.unreadGuards
        }
      %%}
