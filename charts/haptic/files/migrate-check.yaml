# `haptic migrate-check` renders this over the bundled libraries; the chart does not install it.
# The report is migration.json, corrected by the Events of the same render. Types: src/toolkit/migration/check/types.ts.
dialects: [haptic-annotations, nginx-ingress, haproxytech, haproxy-ingress]
subject: {apiVersion: networking.k8s.io/v1, kind: Ingress, resource: ingresses}
references:
  - {apiVersion: v1, kind: Service, resource: services}
  - {apiVersion: v1, kind: ConfigMap, resource: configmaps}
  - {apiVersion: v1, kind: Secret, resource: secrets, fieldSelector: type!=helm.sh/release.v1}
  - {apiVersion: apps/v1, kind: Deployment, resource: deployments}
  - {apiVersion: apps/v1, kind: DaemonSet, resource: daemonsets}
  - {apiVersion: networking.k8s.io/v1, kind: IngressClass, resource: ingressclasses, clusterScoped: true}
# Files beside this one, merged into `spec`. They render first, with extraContext.migration.translate and without routes.
include:
  - migrate-controller/profiles.yaml
  - migrate-controller/workloads.yaml
  - migrate-controller/controller.yaml
  - migrate-controller/configmap.yaml
  - migrate-controller/flags.yaml
  - migrate-controller/service.yaml
  - migrate-haproxy/classes.yaml
  - migrate-haproxy/keys.yaml
  - migrate-haproxy/settings.yaml
  - migrate-haproxy/pages.yaml
  - migrate-haproxy/scope.yaml
  - migrate-nginx/keys.yaml
  - migrate-nginx/settings.yaml
  - migrate-nginx/classes.yaml
  - migrate-nginx/annotations.yaml
  - migrate-nginx/service-upstream.yaml
  - migrate-remarks.yaml
  - migrate-requests.yaml
events:
  # A name may have a ${VARIABLE} that Flux would substitute.
  missingReference: '(?<kind>Secret|ConfigMap|Service|Middleware|ServersTransport|TLSOption|TraefikService) "?(?:(?<namespace>[-\w]+)/)?(?<name>(?:[-.@\w]|\$\{[^{}]*\})+)"? (does not exist|(of rootCAs )?is missing or)'
  optIn: '("?(?<item>[-\w]+/[-\w*]+)"? in )?extraContext\.(?<path>(annotations|nginxIngress)\.allow\w+|externalName\.enabled|sharedServices|traefik\.allowCrossNamespace)'
  # Like an Event with the severity `error`, these close a route.
  blockingReasons:
    [InvalidBackend, InvalidRoutePolicy, MiddlewareUnavailable, ServiceNotFound, ServicePortNotFound, UnknownEntryPoint,
     UnsupportedService]
  # These say nothing about the migration.
  ignoredReasons:
    [IngressClassNotFound, CertificateExpiring, CertificateExpired, CertificateHostMismatch, AnnotationUnused,
     CAExpiring, CAExpired, IntermediateExpiring, IntermediateExpired, RevocationListExpiring, RevocationListExpired,
     RevocationListMissing, CASuperseded]
  # The old controller treats the value alike.
  sharedReasons: [AnnotationValueSkipped, ConstantHashKey]
  # Requests go to another route, which may lack this one's access rules.
  reroutingReasons: [InvalidHost, InvalidPath, LiteralPath, RouteConflict]

notChecked:
  knownAnnotations:
    # The libraries read these, or know that the old controller did not either.
    - '^(.*\.)?(haproxy-haptic\.org|haproxy-ingress\.github\.io)/|^haproxy\.(org|com)/|^kubernetes\.io/ingress\.class$'
    # Tools that deploy objects.
    - '^(.*\.)?(helm\.sh|argoproj\.io|fluxcd\.io|k14s\.io|cattle\.io|pulumi\.com|skaffold\.dev|werf\.io|spinnaker\.io)/'
    - '^(kubectl|config|app|internal\.config)\.kubernetes\.io/|^config\.k8s\.io/|^checksum/|(^|/)(description|change-cause)$'
    # Certificates, DNS, monitoring and start pages, whose tools keep working.
    - '^(.*\.)?(cert-manager\.io|certmanager\.k8s\.io|stakater\.com|home-operations\.com)/|^external-dns\.|^kubernetes\.io/tls-acme$'
    - '^(prometheus\.io|gethomepage\.dev|hajimari\.io|a8r\.io|gatus\.io|ad\.datadoghq\.com)/'
  # On a Service, these describe its own load balancer, which no route uses.
  ofLoadBalancers: '^service\.(beta\.|alpha\.)?kubernetes\.io/|metallb|cilium|kube-vip|^load-balancer\.|^cloud\.google\.com/neg'
  # For the name without its prefix, with dashes between its words.
  guardNames: 'auth(?!ors?(-|$))|(allow|deny|white|black|block)-?(list|ed)|source-?range|cidr|jwt|oidc|sso\b|api-?key|waf|modsec|firewall|rate-?limit|mtls|client-?cert|password|access-?(control|rule)|(^|access-|security-)polic(y|ies)$|middleware|snippet|plugin'

spec:
  templatingSettings:
    extraContext:
      templateWarnings:
        ingress-class: {unless: [IsOurs, IsSelected, ingressClassName]}
      migration:
        # Annotations that the old controller applies to every Ingress of a host.
        #   protects   an Ingress that no longer inherits it loses protection
        #   namespace  the library applies it to the other ingress-nginx Ingresses of the namespace
        #   paths      it changes how paths match, so it protects those of a guarded Ingress
        hostWide:
          nginx.ingress.kubernetes.io/auth-tls-secret: {protects: true, namespace: true}
          nginx.ingress.kubernetes.io/auth-tls-match-cn: {protects: true, namespace: true}
          nginx.ingress.kubernetes.io/server-snippet: {protects: true, namespace: true}
          nginx.ingress.kubernetes.io/server-alias: {namespace: true}
          nginx.ingress.kubernetes.io/app-root: {namespace: true}
          nginx.ingress.kubernetes.io/ssl-ciphers: {namespace: true}
          nginx.ingress.kubernetes.io/use-regex: {paths: true, namespace: true}
          nginx.ingress.kubernetes.io/rewrite-target: {paths: true, namespace: true}
          haproxy-ingress.github.io/auth-tls-secret: {protects: true}
          haproxy-ingress.github.io/http-response-421: {protects: false}
          haproxy-ingress.github.io/redirect-from: {protects: false}
          haproxy-ingress.github.io/server-alias: {protects: false}
          haproxy-ingress.github.io/server-alias-regex: {protects: false}
        # Annotations of controllers that have no library.
        foreignPattern: '^(.*ingress\.kubernetes\.io|.*nginx\.(org|com)|konghq\.com|projectcontour\.io|k8s\.apisix\.apache\.org)/|^kubernetes\.io/ingress\.allow-http$'
        foreignSecurityPattern: snippet|middleware|plugin|policies|cidrs|^block-|allow-http|limit-(r|conn)|rate-limit|app-protect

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

          var IsSelected = func(ingress any) bool {
            return not extraContext.migration.classes or toStringSlice(extraContext.migration.classes) contains ClassOf(ingress)
          }

          var IsOurs = func(ingress any) bool {
            return not extraContext.migration.translate and IsSelected(ingress)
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

          // What annotationDialects declares. An Event overrides it if the value is invalid, unsupported or unknown.
          var Declared = func(id string, key string, value string) map[string]any {
            prefix := key[:index(key, "/") + 1]
            name := key[len(prefix):]
            for library, dialect := range extraContext.annotationDialects {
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
        %%}

  files:
    migration.json:
      template: |
        {%- import "util-haproxy-scope" for BackendFindings, ForeignLibrary, IsLeftover, LeftoverFinding, PathFindings, StandardKey -%}
        {%- import "util-ingress-class" for ClassOf, IsOurs -%}
        {%- import "util-migration" -%}
        {%- import "util-migration-ignored" for AnnotationFinding -%}
        {%- import "util-migration-remarks" for RemarkApplies -%}
        {%- import "util-migration-service-upstream" for ClusterIPHosts, NoteFallbacks -%}
        {%- import "util-nginx-ingress" for IsNginxIngress, NginxPrefix -%}
        {%- import "util-nginx-read-as" for ReadAs -%}
        {%%-
          ingresses := resources.ingresses.List() | filter(ingress => IsOurs(ingress))

          // The keys as which the old controller and the checked values read an annotation, or "".
          readings := map[string][]string{}
          readAs := func(class string, key string, isService bool) []string {
            id := sprint(class, " ", key, " ", isService)
            if not readings[id] {
              old := extraContext.migration.old
              before := ReadAs(old, class, key, isService)
              isForeign := not hasPrefix(before, NginxPrefix) and regex_search(before, extraContext.migration.foreignPattern)
              if isForeign and toStringSlice(old.strictClasses) contains class or IsLeftover(class, key) {
                before = ""
              }
              readings[id] = []string{before, ReadAs(extraContext.nginxIngress, class, key, isService)}
            }
            return readings[id]
          }

          // The annotations that had an effect, by the ID of their Ingress.
          effective := map[string]map[string]string{}
          annotation := func(ingress any, key string) string {
            return effective[ID("Ingress", ingress)][key]
          }
          for ingress in ingresses {
            own, class := map[string]string{}, ClassOf(ingress)
            for key, value := range to_str_map(dig(ingress, "metadata", "annotations")) {
              own[StandardKey(class, readAs(class, key, false)[0])] = value
            }
            effective[ID("Ingress", ingress)] = own
          }

          annotationFindings := func(kind string, object any, class string) []any {
            findings, annotations := []any{}, to_str_map(dig(object, "metadata", "annotations"))
            for key, value := range annotations {
              read := readAs(class, key, kind == "Service")
              if IsLeftover(class, key) {
                findings = append(findings, LeftoverFinding(ID(kind, object), key, value))
              } else if finding := AnnotationFinding(ID(kind, object), key, value, read[0], read[1]); finding {
                if ForeignLibrary(class, key) != "" and finding.library {
                  finding["status"], finding["message"] = "different", "By default, the controller of this class ignores this. These values apply it."
                } else if read[0] != "" and finding.status == "different" and not RemarkApplies(tostring(finding.library), key, annotations) {
                  finding["status"], finding["message"] = "same", ""
                }
                findings = append(findings, finding)
              }
            }
            return findings
          }

          hasTLS := func(ingress any, host string) bool {
            wildcard := regexp(`^[^.]+`).ReplaceAll(host, "*")
            hosts := toSlice(ingress.spec.tls) | map(entry => toStringSlice(entry.hosts))
            return len(hosts | filter(names => not names or names contains host or names contains wildcard)) > 0
          }

          // The Ingresses that set something for a whole host, by "HOST KEY".
          owners := map[string][]any{}
          isSet := func(ingress any, key string) bool {
            return annotation(ingress, key) != "" and annotation(ingress, key) != "false"
          }
          for _, ingress := range ingresses | reject(each => isSet(each, NginxPrefix + "canary")) {
            for _, rule := range ingress.spec.rules {
              names := keys(extraContext.migration.hostWide) | filter(key => isSet(ingress, key))
              if IsNginxIngress(ingress) and hasTLS(ingress, tostring(rule.host)) {
                names = append(names, "spec.tls")
              }
              for key in names {
                owners[tostring(rule.host) + " " + key] = append(owners[tostring(rule.host) + " " + key], ingress)
              }
            }
          }

          hostFindings := func(ingress any, rule any, isGuarded bool) []any {
            findings, host := []any{}, tostring(rule.host)
            isInherited := func(key string) bool {
              local := owners[host + " " + key] | filter(each => each.metadata.namespace == ingress.metadata.namespace)
              return IsNginxIngress(ingress) and len(local) > 0
            }
            report := func(key string, advice string, protects bool) {
              others := owners[host + " " + key] | reject(each => ID("Ingress", each) == ID("Ingress", ingress))
              if others {
                message := ID("Ingress", others[0]) + " sets this for the whole host " + toJSON(host) + ". " + advice
                findings = append(findings, Unread(ID("Ingress", ingress), key, "different", message, protects))
              }
            }
            paths := toSlice(rule.http.paths) | filter(path => path.pathType != "Exact" and path.path != "/")
            keepsPaths := not paths or isInherited(NginxPrefix + "use-regex") or isInherited(NginxPrefix + "rewrite-target")
            for key, effect := range extraContext.migration.hostWide {
              if effect.paths {
                if not keepsPaths {
                  report(key, `HAPTIC makes paths expressions that ignore case only within its namespace. Add use-regex: "true" here.`, isGuarded)
                }
              } else if not effect.namespace and annotation(ingress, key) == "" {
                report(key, "HAPTIC applies annotations per Ingress. Add it here too.", effect.protects == true)
              } else if effect.namespace and not isInherited(key) {
                report(key, "HAPTIC applies it only to the ingress-nginx Ingresses of its namespace. Add it here too.", effect.protects == true)
              }
            }
            redirects := extraContext.sslRedirect.enabled and annotation(ingress, NginxPrefix + "ssl-redirect") != "false"
            isForced := isSet(ingress, NginxPrefix + "force-ssl-redirect") or tostring(extraContext.routeDefaults["https-redirect"]) == "true"
            if redirects and not isForced and not isInherited("spec.tls") and not hasTLS(ingress, host) {
              report("spec.tls", `HAPTIC redirects to HTTPS only within its namespace. Add force-ssl-redirect: "true" here.`, true)
            }
            return findings
          }

          subjects := []any{}
          add := func(kind string, object any, fields map[string]any) {
            subjects = append(subjects, merge(map[string]any{"kind": kind, "namespace": object.metadata.namespace, "name": object.metadata.name}, fields))
          }

          byBackend := BackendFindings(toSlice(ingresses), effective)
          clusterIPHosts := ClusterIPHosts(toSlice(ingresses))
          for _, ingress := range ingresses {
            findings := append(annotationFindings("Ingress", ingress, ClassOf(ingress)), byBackend[ID("Ingress", ingress)]...)
            NoteFallbacks(ingress, findings, clusterIPHosts)
            services := []string{ingress | dig_string("", "spec", "defaultBackend", "service", "name")}
            isGuarded := len(findings | filter(each => each.security == true)) > 0
            for _, rule := range ingress.spec.rules {
              // A canary inherits from its main Ingress.
              if not isSet(ingress, NginxPrefix + "canary") {
                findings = append(append(findings, hostFindings(ingress, rule, isGuarded)...), PathFindings(ingress, rule, isGuarded)...)
              }
              for _, path := range rule.http.paths {
                services = append(services, path | dig_string("", "backend", "service", "name"))
              }
            }
            for name in unique(services) {
              findings = append(findings, annotationFindings("Service", resources.services.GetSingle(ingress.metadata.namespace, name), ClassOf(ingress))...)
            }
            add("Ingress", ingress, map[string]any{"class": ClassOf(ingress), "findings": findings})
          }
          show toJSON(subjects)
        -%%}
