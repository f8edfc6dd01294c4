# Which annotations of an Ingress count. `haptic migrate-check` suggests values under which an annotation that had no
# effect in ingress-nginx has none here.
templatingSettings:
  extraContext:
    nginxIngress:
      # These classes ignore names that ingress-nginx lacks, and the annotations of the HAProxy controllers. While the
      # traefik library is off, they ignore its Middlewares too.
      strictClasses: []
      # For Ingresses of `classes`: --annotations-prefix, --enable-ssl-passthrough and allow-snippet-annotations.
      annotationsPrefix: nginx.ingress.kubernetes.io
      sslPassthrough: true
      snippetAnnotations: true

templateSnippets:
  util-nginx-scope:
    template: |
      {%- import "util-nginx-records" for ScopeSettings -%}
      {%%
        const NginxPrefix = "nginx.ingress.kubernetes.io/"

        // The key with the standard prefix, or "" if the settings turn the annotation off. Other keys are unchanged.
        var StandardKey = func(settings ScopeSettings, class string, key string) string {
          if toStringSlice(settings.classes) not contains class {
            return key
          }
          name := trimPrefix(key, tostring(settings.annotationsPrefix) + "/")
          hasConfiguredPrefix := name != key
          switch {
          case not hasConfiguredPrefix and not hasPrefix(key, NginxPrefix):
            return key
          case not hasConfiguredPrefix:
            return ""
          case name == "ssl-passthrough" and not settings.sslPassthrough:
            return ""
          case hasSuffix(name, "-snippet") and not settings.snippetAnnotations:
            return ""
          }
          return NginxPrefix + name
        }
      %%}

  util-nginx-read-as:
    template: |
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-nginx-records" for ScopeSettings -%}
      {%- import "util-nginx-scope" for NginxPrefix, StandardKey -%}
      {%%
        // The library has these, but ingress-nginx does not.
        const extensions = `^(hsts.*|custom-(request|response)-headers|session-cookie-hash|use-proxy-protocol)$`

        // The key as which an annotation of an Ingress or of its Service is read, or "" if it is ignored.
        var ReadAs = func(settings ScopeSettings, class string, key string, isService bool) string {
          key = StandardKey(settings, class, key)
          if key == "" or toStringSlice(settings.strictClasses) not contains class {
            return key
          }
          if name := trimPrefix(key, NginxPrefix); name != key {
            known := extraContext.annotationDialects["nginx-ingress"].annotations
            isUnknown := isNil(known[name]) and keys(known) not contains name
            if isService or isUnknown or regex_search(name, extensions) {
              return ""
            }
          } else if regex_search(tostring(AnnotationEntry(key, nil).library), `^(nginx-ingress|haproxy|traefik)`) {
            return ""
          }
          return key
        }
      %%}

  # Renames or ignores the annotations of an Ingress and its Services. Warns if an ignored one looks like a guard.
  # Inherits: keyContext
  annotation-read-as-700-nginx:
    template: |
      {%- import "util-annotation-class" for ClassName -%}
      {%- import "util-annotation-contexts" for KeyContext -%}
      {%- import "util-annotation-entries" for AnnotationEntry -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-nginx-read-as" for ReadAs -%}
      {%%-
        annotations, readAs := keyContext.annotations, keyContext.readAs
        isService := annotations.isService == true
        isOtherKind := annotations.kind and annotations.kind != "ingress"
        if isOtherKind or (isService and isNil(annotations.ingress)) {
          return
        }
        class := ClassName(annotations.ingress | fallback(annotations.object))
        for key in keys(keyContext.values) {
          readAs[key] = ReadAs(extraContext.nginxIngress, class, key, isService)
          if readAs[key] == "" and not isService and AnnotationEntry(key, keyContext.values).security {
            problem := "it protects nothing, as with ingress-nginx. Remove it, or run haptic migrate-check for advice"
            Report(annotations, map[string]any{"key": key}, "AnnotationUnused", problem, true)
          }
        }
      -%%}
