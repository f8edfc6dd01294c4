# `haptic migrate-check` renders this over the bundled libraries; the chart does not install it.
# The report is migration.json, corrected by the Events of the same render. Types: src/cli/migrate/types.ts.
dialects: [haptic-annotations, nginx-ingress, haproxytech, haproxy-ingress]
subject: {apiVersion: networking.k8s.io/v1, kind: Ingress, resource: ingresses}
references:
  - {apiVersion: v1, kind: Service, resource: services}
  - {apiVersion: v1, kind: ConfigMap, resource: configmaps}
  - {apiVersion: v1, kind: Secret, resource: secrets, fieldSelector: type!=helm.sh/release.v1}
events:
  missingReference: '(?<kind>Secret|ConfigMap|Service) "?(?:(?<namespace>[-\w]+)/)?(?<name>[-.\w]+)"? does not exist'
  blocked: 'return 503\.$'
  optIn: 'extraContext\.(annotations\.allow\w+|externalName\.enabled)'
  # These say nothing about the migration.
  ignoredReasons: [IngressClassNotFound, CertificateExpiring, CertificateExpired]
  # Requests go to another route, which may lack this one's access rules.
  reroutingReasons: [InvalidHost, InvalidPath, LiteralPath, RouteConflict]

spec:
  templatingSettings:
    extraContext:
      migration:
        # Annotations that the old controller applies to every Ingress of a host, and whether they protect it.
        hostWide:
          nginx.ingress.kubernetes.io/auth-tls-secret: true
          nginx.ingress.kubernetes.io/auth-tls-match-cn: true
          nginx.ingress.kubernetes.io/server-snippet: true
          nginx.ingress.kubernetes.io/server-alias: false
          nginx.ingress.kubernetes.io/use-regex: false
          haproxy-ingress.github.io/auth-tls-secret: true
          haproxy-ingress.github.io/server-alias: false
          haproxy-ingress.github.io/server-alias-regex: false
        # Annotations of controllers that have no library.
        foreignPattern: '^(.*ingress\.kubernetes\.io|.*nginx\.(org|com)|konghq\.com|projectcontour\.io|k8s\.apisix\.apache\.org)/|^kubernetes\.io/ingress\.allow-http$'
        foreignSecurityPattern: snippet|middleware|plugin|policies|cidrs|^block-|allow-http|limit-(r|conn)|rate-limit|app-protect
        # The app.kubernetes.io/name label of the old controllers' ConfigMaps.
        controllers: [ingress-nginx, haproxy-ingress, kubernetes-ingress]

  templateSnippets:
    util-ingress-class:
      template: |
        {%%
          var ClassOf = func(ingress any) string {
            if ingress.spec.ingressClassName {
              return tostring(ingress.spec.ingressClassName)
            }
            return ingress | dig_string("", "metadata", "annotations", "kubernetes.io/ingress.class")
          }

          var IsOurs = func(ingress any) bool {
            return not extraContext.migration.classes or toStringSlice(extraContext.migration.classes) contains ClassOf(ingress)
          }
        %%}

    util-migration:
      template: |
        {%%
          var ID = func(kind string, object any) string {
            return kind + " " + object.metadata.namespace + "/" + object.metadata.name
          }

          var Finding = func(object string, key string, status string, message string, security bool) map[string]any {
            return map[string]any{"object": object, "key": key, "status": status, "message": message, "security": security}
          }

          // A finding for something that HAPTIC never reads, and so cannot fail closed on.
          var Unread = func(object string, key string, status string, message string, security bool) map[string]any {
            finding := Finding(object, key, status, message, security)
            if security {
              finding["status"], finding["impact"] = "lost", "exposed"
            }
            return finding
          }

          var LooksProtective = func(key string, value string) bool {
            name := toLower(key[index(key, "/") + 1:])
            if value == "" or value == tostring(hasSuffix(name, "allow-http")) or name == "allow-snippet-annotations" {
              return false
            }
            return regex_search(name, extraContext.annotations.securityPattern + "|" + extraContext.migration.foreignSecurityPattern)
          }

          // What migrationCoverage declares. An Event overrides it if the value is invalid, unsupported or unknown.
          var declared = func(id string, key string, value string) map[string]any {
            prefix := key[:index(key, "/") + 1]
            name := key[len(prefix):]
            for library, dialect := range extraContext.migrationCoverage {
              own := dialect.annotations[name]
              isShared := toSlice(dialect.detect.sharedPrefixes) contains prefix and not isNil(own)
              if toSlice(dialect.detect.annotationPrefixes) not contains prefix and not isShared {
                continue
              }
              entry := merge(extraContext.annotationSettings[dig_string(own, name, "setting")], own)
              if hasPrefix(id, "Service ") and not entry.service and not dialect.readsServices {
                return nil
              }
              if toSlice(extraContext.annotations.ignore) contains key {
                return Finding(id, key, "lost", "It is listed in extraContext.annotations.ignore.", false)
              }
              finding := Finding(id, key, "same", "", entry.security == true or isNil(own) and LooksProtective(key, value))
              if entry.status == "different" {
                finding["status"], finding["message"] = "different", entry.note
              }
              finding["library"] = library
              return finding
            }
            if regex_search(key, extraContext.migration.foreignPattern) {
              return Unread(id, key, "lost", "No library reads this prefix. Use an equivalent haproxy-haptic.org/ annotation.", LooksProtective(key, value))
            }
            return nil
          }

          var AnnotationFindings = func(kind string, object any) []any {
            findings := []any{}
            for key, value := range to_str_map(dig(object, "metadata", "annotations")) {
              if finding := declared(ID(kind, object), key, value); finding {
                findings = append(findings, finding)
              }
            }
            return findings
          }
        %%}

  files:
    migration.json:
      template: |
        {%- import "util-ingress-class" for ClassOf, IsOurs -%}
        {%- import "util-migration" -%}
        {%%-
          ingresses := resources.ingresses.List() | filter(ingress => IsOurs(ingress))
          annotation := func(ingress any, key string) string {
            return ingress | dig_string("", "metadata", "annotations", key)
          }

          owners := map[string]string{}
          for _, ingress := range ingresses {
            for key in keys(extraContext.migration.hostWide) {
              if value := annotation(ingress, key); value != "" and value != "false" {
                for _, rule := range ingress.spec.rules {
                  owners[tostring(rule.host) + " " + key] = ID("Ingress", ingress)
                }
              }
            }
          }

          pathFindings := func(ingress any, rule any) []any {
            id, findings := ID("Ingress", ingress), []any{}
            // A canary inherits from its main Ingress.
            if annotation(ingress, "nginx.ingress.kubernetes.io/canary") == "true" {
              return findings
            }
            for key, protects := range extraContext.migration.hostWide {
              if owner := owners[tostring(rule.host) + " " + key]; owner != "" and annotation(ingress, key) == "" {
                message := owner + " sets this for the whole host " + toJSON(tostring(rule.host)) + ". HAPTIC applies annotations per Ingress. Add it here too."
                findings = append(findings, Unread(id, key, "different", message, protects == true))
              }
            }
            for _, path := range rule.http.paths {
              isPlain := regex_search(tostring(path.path), `^[-./\w]*\w$`) and annotation(ingress, "nginx.ingress.kubernetes.io/use-regex") != "true"
              if path.pathType == "ImplementationSpecific" and isPlain {
                message := "ImplementationSpecific matches whole segments: " + path.path + " does not match " + path.path + "x."
                findings = append(findings, Finding(id, "pathType", "different", message, false))
              }
            }
            return findings
          }

          subjects := []any{}
          add := func(kind string, object any, fields map[string]any) {
            subjects = append(subjects, merge(map[string]any{"kind": kind, "namespace": object.metadata.namespace, "name": object.metadata.name}, fields))
          }

          for _, ingress := range ingresses {
            findings := AnnotationFindings("Ingress", ingress)
            services := []string{ingress | dig_string("", "spec", "defaultBackend", "service", "name")}
            for _, rule := range ingress.spec.rules {
              findings = append(findings, pathFindings(ingress, rule)...)
              for _, path := range rule.http.paths {
                services = append(services, path | dig_string("", "backend", "service", "name"))
              }
            }
            for name in unique(services) {
              findings = append(findings, AnnotationFindings("Service", resources.services.GetSingle(ingress.metadata.namespace, name))...)
            }
            add("Ingress", ingress, map[string]any{"class": ClassOf(ingress), "findings": findings})
          }

          for _, configMap := range resources.configMaps.List() {
            controller := configMap | dig_string("", "metadata", "labels", "app.kubernetes.io/name")
            if configMap.data and toStringSlice(extraContext.migration.controllers) contains controller {
              findings := []any{}
              for key, value := range to_str_map(configMap.data) {
                message := "HAPTIC does not read this ConfigMap. Move the setting to Helm values or annotations."
                findings = append(findings, Unread(ID("ConfigMap", configMap), key, "unverified", message, LooksProtective(key, value)))
              }
              add("ConfigMap", configMap, map[string]any{"findings": findings})
            }
          }
          show toJSON(subjects)
        -%%}
