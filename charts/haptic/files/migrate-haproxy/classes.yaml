# Decides which classes the two HAProxy controllers served. Both call theirs "haproxy" by default.
templateSnippets:
  util-haproxy-classes:
    template: |
      {%- import "util-ingress-class" for ClassOf -%}
      {%- import "util-old-controller" for LabeledConfigMaps, Nginx -%}
      {%%
        var HaproxyDialects = func() []string {
          return keys(extraContext.migration.controllers) | reject(each => each == Nginx)
        }

        // The spec.controller of a class, or "" if the input lacks the class or it already names HAPTIC.
        var ControllerOf = func(class string) string {
          for _, object := range resources.ingressClasses.List() {
            isDefault := dig_string(object, "", "metadata", "annotations", "ingressclass.kubernetes.io/is-default-class") == "true"
            owner := object | dig_string("", "spec", "controller")
            if (object.metadata.name == class or class == "" and isDefault) and owner not contains "haptic" {
              return owner
            }
          }
          return ""
        }

        // The spec.controller that a workload serves.
        var ControllerName = func(workload map[string]any) string {
          suffix := tostring(workload.flags["controller-class"])
          if workload.dialect == "haproxytech" {
            suffix = tostring(workload.flags["ingress-class"])
          }
          return trimSuffix(extraContext.migration.controllers[tostring(workload.dialect)].controller + "/" + suffix, "/")
        }

        var ServesClass = func(workload map[string]any, class string) bool {
          own := tostring(workload.flags["ingress-class"])
          servesClassless := class == "" and workload.flags["watch-ingress-without-class"] == "true"
          return class == own or servesClassless or ControllerOf(class) == ControllerName(workload)
        }

        // The library of the HAProxy controller that served a class, or "". The IngressClass decides, then the
        // workloads, and then the annotations or the installed controller if they leave no doubt.
        var HaproxyDialectOf = func(class string, workloads []map[string]any, ingresses []any) string {
          dialects, profiles := HaproxyDialects(), extraContext.migration.controllers
          if owner := ControllerOf(class); owner != "" {
            named := dialects | filter(each => hasPrefix(owner + "/", profiles[each].controller + "/"))
            if named or class != "" {
              return append(named, "")[0]
            }
          }
          if serving := workloads | filter(each => ServesClass(each, class)); serving {
            return append(dialects | filter(each => each == serving[0].dialect), "")[0]
          }
          annotations := toJSON(ingresses | filter(each => ClassOf(each) == class) | map(each => each.metadata.annotations))
          if class contains "nginx" or annotations contains `"nginx.` {
            return ""
          }
          candidates := dialects | filter(func(dialect string) bool {
            prefixes := toStringSlice(extraContext.annotationDialects[dialect].detect.annotationPrefixes)
            return len(prefixes | filter(each => annotations contains `"` + each)) > 0
          })
          isOnlyClass := len(unique(ingresses | map(each => ClassOf(each)))) == 1 and not extraContext.migration.classes
          if not candidates and (class == "" or class contains "haproxy" or isOnlyClass) {
            candidates = dialects |
              filter(dialect => len(LabeledConfigMaps(profiles[dialect])) + len(workloads | filter(each => each.dialect == dialect)) > 0)
          }
          if len(candidates) != 1 {
            return ""
          }
          return candidates[0]
        }
      %%}

  # Both controllers serve the existing IngressClass.
  migration-step-060-haproxy-classes:
    template: |
      {%- import "util-haproxy-classes" for ControllerName, ControllerOf -%}
      {%- import "util-old-controller" for ConfigMapNamed, Context, Nginx -%}
      {%%-
        if dialect == Nginx {
          return
        }
        names := unique(served | map(class => ControllerOf(class)) | filter(name => hasPrefix(name, profile.controller)))
        if controller and not names {
          names = []string{ControllerName(controller)}
        }
        if len(names) == 1 {
          values["ingressClass.create"], values["ingressClass.controller"] = false, names[0]
          values["gatewayClass.controllerName"], values["ingressClass.classless"] = "haproxy-haptic.org/controller", "ignore"
          if served contains "" or controller and flags["ingress-class"] == "" {
            values["ingressClass.classless"] = "serve"
          }
        }
        if patterns := ConfigMapNamed(flags["patternfiles-configmap"]); patterns {
          sets := map[string]any{Context + "haproxytech.patternFiles": to_str_map(patterns.data)}
          translated("ConfigMap", patterns, "data", sets, "The files are copied, so later edits of this ConfigMap have no effect.", true)
        }
      -%%}
