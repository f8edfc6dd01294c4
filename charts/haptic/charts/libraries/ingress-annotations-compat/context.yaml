# Helpers for the hooks that read annotations. ingress/records.yaml describes the records Annotations and Origin.
templateSnippets:
  # Reports problems with annotations, and changes their settings.
  util-annotations:
    template: |
      {%- import "util-address-lists" for AddressList -%}
      {%- import "util-annotation-records" for Annotations, Origin -%}
      {%- import "util-route-owner" for OwnerID -%}
      {%- import "util-route-records" for RouteView -%}
      {%- import rules "util-route-rules" -%}
      {%%
        // Records the problem as an Event, and closes the routes if the annotation is a security setting.
        // Admission denies the object, unless the problem is tolerated or inherited.
        var Report = func(annotations Annotations, origin Origin, reason string, problem string, tolerated bool) {
          object, message := annotations.object, origin.key + ": " + problem + "."
          if origin.layer {
            message = origin.layer + ": " + message
          }
          if renderMode == "admission" and not tolerated and not annotations.isService and not origin.layer {
            fail(sprint(object.kind, " ", object.metadata.namespace, "/", object.metadata.name, ": ", message))
          }
          // A rejected object may have thousands of problems, and needs only its claims.
          if not renderSubject.rejected {
            annotations.reported = append(annotations.reported, tostring(origin.setting))
          }
          if not origin.security {
            recordEvent(object, reason, message + " It is ignored.")
            return
          }
          annotations.closed = true
          if reason == "AnnotationReferenceUnresolved" {
            annotations.unresolved = map[string]any{"reason": reason, "message": abbreviate(message, 1024)}
          }
          recordEvent(object, reason, message + " Its routes return 503.", "error")
        }

        // Reports the setting's annotation, and removes the setting.
        var Invalid = func(annotations Annotations, setting string, problem string) {
          Report(annotations, annotations.sources[setting], "InvalidAnnotationValue", problem, false)
          delete(annotations.settings, setting)
        }

        // Reports a missing or unusable object. Admission tolerates this, because that object may be applied next.
        var Unresolved = func(annotations Annotations, setting string, problem string) {
          Report(annotations, annotations.sources[setting], "AnnotationReferenceUnresolved", problem, true)
        }

        // Sets a setting on behalf of another, whose annotation then gets its Events.
        var Derive = func(annotations Annotations, from string, setting string, value any) {
          if isNil(annotations.settings[setting]) {
            annotations.settings[setting] = value
            annotations.sources[setting] = annotations.sources[from]
          }
        }

        // HAProxy rules find the flag in txn.route_flags.
        var Flag = func(route RouteView, flag string) {
          route.flags = append(toStringSlice(route.flags), flag)
        }

        var Rule = rules.Rule

        // Computes a value once for all paths of the object.
        var Once = func(annotations Annotations, name string, compute func() string) string {
          if isNil(annotations.cache[name]) {
            annotations.cache[name] = compute()
          }
          return annotations.cache[name]
        }

        // The id of the setting's address list, or "". All routes share the list of a cluster default.
        var Networks = func(annotations Annotations, setting string) string {
          if not annotations.settings[setting] {
            return ""
          }
          layer := annotations.sources[setting].layer
          name := setting + " " + layer
          if layer != "extraContext.routeDefaults" {
            name += " " + OwnerID(annotations.kind, annotations.object)
          }
          register := func() string { return AddressList(name, toStringSlice(annotations.settings[setting])) }
          return Once(annotations, setting, register)
        }
      %%}

  util-annotation-class:
    template: |
      {%- import "util-ingress-records" for IngressObject -%}
      {%%
        // The class from the spec, or else from the deprecated annotation, or "".
        var ClassName = func(ingress IngressObject) string {
          if ingress.spec.ingressClassName {
            return ingress.spec.ingressClassName
          }
          return ingress | dig_string("", "metadata", "annotations", "kubernetes.io/ingress.class")
        }
      %%}
