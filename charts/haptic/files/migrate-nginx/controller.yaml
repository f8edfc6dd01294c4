# Finds ingress-nginx in the input and writes migration-values.json. Its type is Translation in src/migration/check/types.ts.
watchedResources:
  deployments: {apiVersion: apps/v1, resources: deployments, indexBy: [metadata.namespace, metadata.name]}
  daemonSets: {apiVersion: apps/v1, resources: daemonsets, indexBy: [metadata.namespace, metadata.name]}

templateSnippets:
  util-nginx-controller:
    template: |
      {%%
        const Context = "controller.config.templatingSettings.extraContext."

        // The flags of an ingress-nginx container, or nil for any other container.
        var flagsOf = func(namespace string, container any) map[string]string {
          words := append(toStringSlice(container.command), toStringSlice(container.args)...)
          line := join(words, " ")
          isController := line contains "nginx-ingress-controller" or tostring(container.image) contains "ingress-nginx/controller"
          if not isController {
            return nil
          }
          variables := map[string]string{"POD_NAMESPACE": namespace}
          for _, variable := range container.env {
            if variable.value {
              variables[tostring(variable.name)] = tostring(variable.value)
            }
          }
          flags, last := map[string]string{"ingress-class": "nginx"}, ""
          for _, word := range words {
            for name, value := range variables {
              word = replace(word, "$(" + name + ")", value)
            }
            if hasPrefix(word, "-") {
              parts := regexp(`=`).Split(regexp(`^-+`).ReplaceAll(word, ""), 2)
              flags[parts[0]], last = append(parts, "true")[1], parts[0]
            } else if last != "" {
              flags[last], last = word, ""
            }
          }
          return flags
        }

        // The workloads that serve the selected classes, each with kind, object, image and flags.
        var Controllers = func() []map[string]any {
          found, classes := []map[string]any{}, toStringSlice(extraContext.migration.classes)
          add := func(kind string, object any) {
            for _, container := range toSlice(dig(object, "spec", "template", "spec", "containers")) {
              flags := flagsOf(object.metadata.namespace, container)
              servesClassless := classes contains "" and flags["watch-ingress-without-class"] == "true"
              if flags and (not classes or classes contains flags["ingress-class"] or servesClassless) {
                found = append(found, map[string]any{"kind": kind, "object": object, "image": container.image, "flags": flags})
              }
            }
          }
          for _, object := range resources.deployments.List() {
            add("Deployment", object)
          }
          for _, object := range resources.daemonSets.List() {
            add("DaemonSet", object)
          }
          return found
        }

        var ConfigMapNamed = func(reference string) any {
          id := split(reference, "/")
          if len(id) != 2 {
            return nil
          }
          return resources.configMaps.GetSingle(id[0], id[1])
        }

        // Without a workload, ConfigMaps are recognized by their label and by the names that the Helm chart gives them.
        var LabeledConfigMaps = func() map[string][]string {
          found := map[string][]string{}
          for _, object := range resources.configMaps.List() {
            name, flag := tostring(object.metadata.name), "configmap"
            label := object | dig_string("", "metadata", "labels", "app.kubernetes.io/name")
            if label != "ingress-nginx" and name != "ingress-nginx-controller" or not object.data or hasSuffix(name, "-headers") {
              continue
            }
            for protocol in []string{"tcp", "udp"} {
              if regex_search(name, `(^|-)` + protocol + `(-services)?$`) {
                flag = protocol + "-services-configmap"
              }
            }
            found[flag] = append(found[flag], object.metadata.namespace + "/" + name)
          }
          return found
        }
      %%}

files:
  migration-values.json:
    template: |
      {%- import "util-ingress-class" for ClassOf, IsSelected -%}
      {%- import "util-migration" for Finding, ID, Unread -%}
      {%- import "util-nginx-classes" for IsServedByNginx -%}
      {%- import "util-nginx-controller" for ConfigMapNamed, Context, Controllers, LabeledConfigMaps -%}
      {%- import "util-nginx-ingress" for IsNginxIngress -%}
      {%%-
        if not extraContext.migration.translate {
          return
        }
        values, subjects, notes := map[string]any{}, map[string]any{}, []string{}
        record := func(kind string, object any, finding map[string]any) {
          id := ID(kind, object)
          findings := append(toSlice(subjects[id].findings), finding)
          subjects[id] = map[string]any{"kind": kind, "namespace": object.metadata.namespace, "name": object.metadata.name, "findings": findings}
        }
        // `sets` has Helm values by their path. Without an object, the setting is a default and gets no finding.
        translated := func(kind string, object any, key string, sets map[string]any, note string, security bool) {
          for path, value := range sets {
            values[path] = value
          }
          if object {
            finding := Finding(ID(kind, object), key, "same", note, security)
            if note != "" {
              finding["status"] = "different"
            }
            finding["helmValues"] = keys(sets)
            record(kind, object, finding)
          }
        }
        skipped := func(kind string, object any, key string, status string, message string, security bool) {
          record(kind, object, Unread(ID(kind, object), key, status, message, security))
        }

        ingresses := resources.ingresses.List() | filter(ingress => IsSelected(ingress))
        classes := ingresses | filter(ingress => IsNginxIngress(ingress)) | map(ingress => ClassOf(ingress))

        controllers, flags := Controllers(), map[string]string{}
        var controller map[string]any
        ambiguous := "The input has several ingress-nginx controllers, so none was translated. Select one with --class, or pass its files alone."
        if len(unique(controllers | map(each => toJSON(each.flags)))) > 1 {
          for each in controllers {
            skipped(each.kind, each.object, "controller", "lost", ambiguous, true)
          }
        } else if controllers {
          controller = controllers[0]
          flags = to_str_map(controller.flags)
        } else {
          for flag, references := range LabeledConfigMaps() {
            if len(references) == 1 {
              flags[flag] = references[0]
              continue
            }
            for reference in references {
              skipped("ConfigMap", ConfigMapNamed(reference), "controller", "lost", ambiguous, true)
            }
          }
        }

        candidates := toStringSlice(ingresses | map(ingress => ClassOf(ingress)))
        if controller {
          candidates = append(candidates, flags["ingress-class"])
        }
        strict := unique(candidates) | filter(class => IsServedByNginx(class, flags, toSlice(ingresses)))
        for class in unique(toStringSlice(classes)) | reject(each => strict contains each) {
          notes = append(notes, "The class " + toJSON(class) + " may not be that of ingress-nginx, so the annotations of other controllers apply. Its IngressClass and Deployment decide.")
        }

        if classes or strict or flags {
          if not controllers {
            notes = append(notes, "The Deployment of ingress-nginx is not in the input, so the values lack its flags and its IngressClass. They assume the standard annotation prefix and --enable-ssl-passthrough.")
          }
          if not controllers and flags["configmap"] == "" {
            notes = append(notes, "The ConfigMap of ingress-nginx is not in the input, so the values assume its defaults.")
          }
          values["controller.templateLibraries.nginxIngress.enabled"] = true
          for setting, fields := range extraContext.migrationCoverage["nginx-ingress"].controllerDefaults {
            for name, value := range fields {
              values[Context + setting + "." + name] = value
            }
          }
          served := append(toStringSlice(classes), strict...)
          if controller {
            served = append(served, flags["ingress-class"])
          }
          if flags["watch-ingress-without-class"] == "true" {
            served = append(served, "")
          }
          values[Context + "nginxIngress.classes"] = unique(append([]string{"nginx"}, served...))
          values[Context + "nginxIngress.strictClasses"] = strict
          _ = render_glob "migration-nginx-*" inherit_context
        }
        show toJSON(map[string]any{"values": values, "subjects": keys(subjects) | map(id => subjects[id]), "notes": notes})
      -%%}
