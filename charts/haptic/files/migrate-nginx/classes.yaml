# Decides which classes ingress-nginx served, and which of their annotations it read. The snippet sees the variables of
# ../migrate-controller/controller.yaml.
templateSnippets:
  util-nginx-classes:
    template: |
      {%- import "util-ingress-class" for ClassOf -%}
      {%- import "util-nginx-scope" for NginxPrefix -%}
      {%%
        // A workload serves a class that its flags name, and one whose IngressClass has its controller. Several often
        // keep the default for one of the two, so this counts both.
        var fit = func(workload map[string]any, class string) int {
          flags, count := to_str_map(workload.flags), 0
          if class == flags["ingress-class"] or class == "" and flags["watch-ingress-without-class"] == "true" {
            count++
          }
          for _, each := range resources.ingressClasses.List() {
            isDefault := dig_string(each, "", "metadata", "annotations", "ingressclass.kubernetes.io/is-default-class") == "true"
            isOwn := each.spec.controller == coalesce(flags["controller-class"], "k8s.io/ingress-nginx")
            if isOwn and (each.metadata.name == class or class == "" and isDefault) {
              return count + 2
            }
          }
          return count
        }

        var FitsBest = func(workload map[string]any, all []map[string]any, class string) bool {
          return fit(workload, class) > 0 and len(all | filter(other => fit(other, class) > fit(workload, class))) == 0
        }

        // The IngressClass or the workload decides. Without them, the class's name and annotations must leave no doubt,
        // because the annotations of other controllers will be ignored.
        var IsServedByNginx = func(class string, flags map[string]string, ingresses []any) bool {
          owner := resources.ingressClasses.GetSingle(class) | dig_string("", "spec", "controller")
          if owner != "" and owner not contains "haptic" {
            return owner == flags["controller-class"] or owner contains "nginx" and not hasPrefix(owner, "nginx.org/")
          }
          if class != "" and class == flags["ingress-class"] or class == "" and flags["watch-ingress-without-class"] == "true" {
            return true
          }
          prefixes := map[string]bool{}
          for ingress in ingresses | filter(each => ClassOf(each) == class) {
            for key in keys(ingress.metadata.annotations) {
              prefixes[key[:index(key, "/") + 1]] = true
            }
          }
          if class == "nginx" {
            return prefixes[NginxPrefix] or not prefixes["nginx.org/"] and not prefixes["nginx.com/"]
          }
          rivals := keys(prefixes) | reject(each => each == NginxPrefix or each == "ingress.kubernetes.io/") |
            filter(each => regex_search(each, `^haproxy(\.|-ingress)|` + extraContext.migration.foreignPattern))
          return not rivals and (class contains "nginx" or prefixes[NginxPrefix] and not regex_search(class, `haproxy|haptic|traefik`))
        }
      %%}

  migration-step-050-nginx-scope:
    template: |
      {%- import "util-old-controller" for ConfigMapNamed, Context, Nginx -%}
      {%- import "util-nginx-scope" for NginxPrefix -%}
      {%%-
        if dialect != Nginx {
          return
        }
        if controller {
          // Both controllers serve the existing IngressClass.
          values["ingressClass.create"], values["ingressClass.classless"] = false, "ignore"
          values["ingressClass.controller"] = profile.controller
          values["gatewayClass.controllerName"] = "haproxy-haptic.org/controller"
        }
        prefix := regexp(`^$`).ReplaceAll(flags["annotations-prefix"], trimSuffix(NginxPrefix, "/"))
        for ingress in ingresses {
          annotations := to_str_map(dig(ingress, "metadata", "annotations"))
          if annotations[prefix + "/canary-by-header"] + annotations[prefix + "/canary-by-cookie"] != "" {
            values[Context + "nginxIngress.stickyCanaries"] = true
          }
          for rule in toSlice(ingress.spec.rules) {
            if toSlice(rule.http.paths) | filter(each => regex_search(tostring(each.path), `[^/]/$`)) {
              values[Context + "nginxIngress.trailingSlashRedirect"] = true
            }
          }
        }
        values[Context + "nginxIngress.healthCheckPath"] = "/healthz"
        configMap := ConfigMapNamed(flags["configmap"])
        allowed := toLower(strip(configMap | dig_string("", "data", "allow-snippet-annotations")))
        // The default is false since 1.9. Snippets may hold guards, so they stay on if the version is unknown.
        isKnown := not isNil(configMap) or flags["configmap"] == ""
        isOffByDefault := isKnown and regex_search(tostring(controller.image), `controller[-\w]*:v1\.(9|[1-9]\d)\.`)
        if allowed == "false" or allowed == "" and isOffByDefault {
          values[Context + "nginxIngress.snippetAnnotations"] = false
        }
        if controller and flags["enable-ssl-passthrough"] != "true" {
          values[Context + "nginxIngress.sslPassthrough"] = false
        }
      -%%}
