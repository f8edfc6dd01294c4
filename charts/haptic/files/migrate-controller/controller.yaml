# Chooses the old controller and writes migration-values.json. Its type is Translation in src/toolkit/migration/check/types.ts.
# The migration-step-* snippets see the variables that this template declares.
files:
  migration-values.json:
    template: |
      {%- import "util-haproxy-classes" for HaproxyDialectOf, HaproxyDialects, ServesClass -%}
      {%- import "util-ingress-class" for ClassOf, IsSelected -%}
      {%- import "util-migration" for Finding, ID, Unread -%}
      {%- import "util-nginx-classes" for FitsBest, IsServedByNginx -%}
      {%- import "util-nginx-ingress" for IsNginxIngress -%}
      {%- import "util-old-controller" for ConfigMapNamed, Context, LabeledConfigMaps, Nginx, Workloads -%}
      {%%-
        if not extraContext.migration.translate {
          return
        }
        values, subjects, notes := map[string]any{}, map[string]any{}, []string{}
        pods := []any{}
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
        // Such a finding fails the check until it is accepted.
        leaveUnread := func(kind string, object any, key string) {
          finding := Finding(ID(kind, object), key, "unverified", "This setting is not translated.", false)
          record(kind, object, merge(finding, map[string]any{"unread": true}))
        }
        ambiguous := "The input has several controllers, so this one was not translated. Select one with --class, or pass its files alone."

        // Traefik ignores the annotations of other controllers, so they do not show who serves its classes.
        ingresses := resources.ingresses.List() | filter(ingress => IsSelected(ingress)) |
          reject(ingress => toSlice(extraContext.migration.traefik.classes) contains ClassOf(ingress))
        ingressClasses := unique(toStringSlice(ingresses | map(ingress => ClassOf(ingress))))
        workloads := Workloads()

        // The classes of each controller.
        classesOf := map[string][]string{}
        for class in ingressClasses {
          owner := HaproxyDialectOf(class, workloads, toSlice(ingresses))
          classesOf[owner] = append(classesOf[owner], class)
        }
        nginxIngresses := ingresses | filter(ingress => IsNginxIngress(ingress) and classesOf[""] contains ClassOf(ingress))
        classesOf[Nginx] = unique(toStringSlice(nginxIngresses | map(ingress => ClassOf(ingress))))

        workloadsOf := func(dialect string) []map[string]any {
          own, selected := workloads | filter(each => each.dialect == dialect), toStringSlice(extraContext.migration.classes)
          if dialect != Nginx {
            return own | filter(each => len(own) == 1 or len(classesOf[dialect] | filter(class => ServesClass(each, class))) > 0)
          }
          return own | filter(each => not selected or len(selected | filter(class => FitsBest(each, own, class))) > 0)
        }

        // Returns the workload, if the input has it, and its flags.
        locate := func(dialect string, isChosen bool) (map[string]any, map[string]string) {
          controllers, flags := workloadsOf(dialect), map[string]string{}
          if isChosen and len(unique(controllers | map(each => toJSON(each.flags)))) == 1 {
            return controllers[0], to_str_map(controllers[0].flags)
          }
          for each in controllers {
            skipped(each.kind, each.object, "controller", "lost", ambiguous, true)
          }
          if controllers {
            return nil, flags
          }
          for flag, references := range LabeledConfigMaps(extraContext.migration.controllers[dialect]) {
            if isChosen and len(references) == 1 {
              flags[flag] = references[0]
              continue
            }
            for reference in references {
              skipped("ConfigMap", ConfigMapNamed(reference), "controller", "lost", ambiguous, true)
            }
          }
          return nil, flags
        }

        // A release has one Service and one set of defaults, so only one controller's settings are translated.
        haproxies := HaproxyDialects() | filter(each => len(classesOf[each]) > 0)
        dialect := Nginx
        if haproxies and not (classesOf[""] | filter(class => classesOf[Nginx] contains class or IsServedByNginx(class, nil, toSlice(ingresses)))) {
          dialect = haproxies[0]
        }
        for other in haproxies | reject(each => each == dialect) {
          _, _ = locate(other, false)
        }
        if dialect != Nginx and classesOf[""] {
          _, _ = locate(Nginx, false)
        }
        profile := extraContext.migration.controllers[dialect]
        controller, flags := locate(dialect, true)

        if labels := dig(controller.object, "spec", "template", "metadata", "labels"); labels {
          pods = append(pods, map[string]any{"namespace": controller.object.metadata.namespace, "labels": labels})
        }

        enable := func(library string, classes []string) {
          settings := tostring(extraContext.migration.controllers[library].settings)
          values["controller.templateLibraries." + settings + ".enabled"] = true
          values[Context + settings + ".classes"] = unique(classes)
          for setting, fields := range extraContext.annotationDialects[library].controllerDefaults {
            for name, value := range fields {
              values[Context + setting + "." + name] = value
            }
          }
        }
        for library in haproxies {
          enable(library, classesOf[library])
        }

        served := classesOf[dialect]
        if flags["watch-ingress-without-class"] == "true" and dialect == Nginx {
          served = append(served, "")
        }
        isFound := dialect != Nginx
        if dialect == Nginx {
          candidates := classesOf[""]
          if controller {
            candidates = append(candidates, flags["ingress-class"])
          }
          strict := unique(candidates) | filter(class => IsServedByNginx(class, flags, toSlice(ingresses)))
          for class in classesOf[Nginx] | reject(each => strict contains each) {
            notes = append(notes, "The class " + toJSON(class) + " may not be that of ingress-nginx, so the annotations of other controllers apply. Its IngressClass and Deployment decide.")
          }
          isFound = len(served) + len(strict) + len(flags) > 0
          if isFound {
            classes := append(append([]string{"nginx"}, classesOf[Nginx]...), strict...)
            if controller {
              classes = append(classes, flags["ingress-class"])
            }
            enable(Nginx, append(classes, served...))
            values[Context + "nginxIngress.strictClasses"] = strict
          }
        }

        if isFound {
          if not workloadsOf(dialect) {
            note := "The Deployment of " + profile.name + " is not in the input, so the values lack its flags"
            if dialect == Nginx {
              note += " and its IngressClass. They assume the standard annotation prefix and --enable-ssl-passthrough"
            }
            notes = append(notes, note + ".")
            if flags["configmap"] == "" {
              notes = append(notes, "The ConfigMap of " + profile.name + " is not in the input, so the values assume its defaults.")
            }
          }
          _ = render_glob "migration-step-*" inherit_context
        }

        // src/toolkit/migration/check/traefik translates all of Traefik's settings apart from its Service.
        if traefik := extraContext.migration.traefik; traefik.controller and isFound {
          message := "The input has several controllers, so Traefik's Service was not copied. Select one with --class."
          skipped(traefik.controller.kind, traefik.controller.object, "controller", "lost", message, true)
        } else if traefik.controller {
          profile, controller, flags = traefik.profile, traefik.controller, to_str_map(traefik.flags)
          _ = render "migration-step-250-service" inherit_context
        }

        // A library stays off if only the classes of another HAProxy controller have its annotations. HAProxy Ingress
        // can be told to read any prefix, so only its flags rule that out.
        unknown := ingresses | filter(func(each any) bool {
          hasKnownPrefixes := dialect == "haproxy-ingress" and controller and not flags["annotations-prefix"]
          return classesOf[""] contains ClassOf(each) or classesOf["haproxy-ingress"] contains ClassOf(each) and not hasKnownPrefixes
        })
        annotations := toJSON(unknown | map(each => each.metadata.annotations))
        if unknown {
          annotations += toJSON(resources.services.List() | map(each => each.metadata.annotations))
        }
        unused := keys(extraContext.migration.controllers) | filter(func(library string) bool {
          prefixes := toStringSlice(extraContext.annotationDialects[library].detect.annotationPrefixes)
          isUsed := library == dialect or haproxies contains library or len(prefixes | filter(each => annotations contains `"` + each)) > 0
          return len(haproxies) > 0 and not isUsed
        })
        show toJSON(map[string]any{
          "values": values, "subjects": keys(subjects) | map(id => subjects[id]), "notes": notes, "unusedDialects": unused,
          "pods": pods,
        })
      -%%}
