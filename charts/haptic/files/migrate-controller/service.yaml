# Carries over how the old controller was published. The snippet sees the variables of controller.yaml.
templatingSettings:
  extraContext:
    migration:
      # Annotations and labels that belong to one Service: bookkeeping, and DNS names.
      serviceBookkeeping: '^(kubectl\.kubernetes\.io|(meta\.)?helm\.sh|app\.kubernetes\.io|argocd\.argoproj\.io|.*\.fluxcd\.io|field\.cattle\.io|external-dns\..*)/|^(app|chart|component|heritage|release)$|(neg-status|ip-allocated-from-pool)$|^networking\.gke\.io/(target-pool|backend-service)$'
      # Annotations that claim an address or a load balancer, which two Services cannot share.
      serviceIdentity: '(?i)(load-?balancer-?(ips?|ipv[46]|ip-addresses|name|id)|eip-allocations|private-ipv4-addresses|ipv6-addresses|pip-name|dns-label-name|/ips|/(name|ipv[46]))$'

templateSnippets:
  util-old-services:
    template: |
      {%%
        // The Service port that leads to the controller's http or https port, or nil. `usual` is its usual number.
        var PortOf = func(service any, name string, usual int) any {
          for port in toSlice(service.spec.ports) | filter(each => each.protocol != "UDP") {
            if port.name == name or toint(port.port) == usual {
              return port
            }
          }
          return nil
        }

        // The Services that publish the controller, the main one first.
        var ServicesOf = func(profile any, controller map[string]any, flags map[string]string) []any {
          ranked := map[string]any{}
          labels := to_str_map(dig(controller.object, "spec", "template", "metadata", "labels"))
          for _, service := range resources.services.List() {
            id, selector := service.metadata.namespace + "/" + service.metadata.name, to_str_map(dig(service, "spec", "selector"))
            isOwn := id == flags["publish-service"]
            if controller and labels {
              isLocal := service.metadata.namespace == controller.object.metadata.namespace
              isOwn = isOwn or isLocal and len(selector) > 0 and len(keys(selector) | reject(key => labels[key] == selector[key])) == 0
            } else if not controller or service.metadata.namespace == controller.object.metadata.namespace {
              label := service | dig_string("", "metadata", "labels", "app.kubernetes.io/name")
              isOwn = isOwn or label == profile.label or selector["app.kubernetes.io/name"] == profile.label or id contains tostring(profile.names)
            }
            if not isOwn or regex_search(id, `-(admission|metrics|stats|default-?backend)$`) {
              continue
            }
            isInternal := service.spec["type"] != "LoadBalancer" and service.spec["type"] != "NodePort"
            ranked[sprint(isInternal, id != flags["publish-service"], hasSuffix(id, "-internal"), " ", id)] = service
          }
          return keys(ranked) | map(key => ranked[key])
        }
      %%}

  migration-step-250-service:
    template: |
      {%- import "util-migration" for ID -%}
      {%- import "util-old-services" for ServicesOf -%}
      {%%-
        const Service = "haproxy.service."
        services, pod := ServicesOf(profile, controller, flags), dig(controller.object, "spec", "template", "spec")
        usesNodes := pod.hostNetwork == true or toJSON(pod.containers) contains `"hostPort"`
        if usesNodes {
          message := "The old controller holds these ports of its nodes. Set haproxy.hostPorts and the pods' placement when you switch."
          skipped(controller.kind, controller.object, "hostPort", "lost", message, false)
        }
        if not services {
          if usesNodes {
            translated(controller.kind, controller.object, "Service", map[string]any{Service + "type": "ClusterIP"}, "", true)
          } else {
            notes = append(notes, "The Service of " + profile.name + " is not in the input. Unless you set haproxy.service, HAPTIC gets a public load balancer.")
          }
          return
        }
        if not controller and len(unique(services | map(each => each.metadata.namespace + toJSON(each.spec.selector)))) > 1 {
          for service in services {
            skipped("Service", service, "controller", "lost", ambiguous, true)
          }
          return
        }
        // A second Service of Traefik is copied if it leads to an entry point that the first one lacks.
        targetsOf := func(service any) any {
          targets := to_str_map(profile.targets[ID("Service", service)])
          return keys(targets) | map(port => targets[port])
        }
        hasOwnPort := func(service any) bool {
          return len(targetsOf(service) | reject(target => targetsOf(services[0]) contains target)) > 0
        }
        second := services[1:] | filter(each => hasOwnPort(each))
        for position, service := range services {
          prefix := Service
          if position > 0 and second and ID("Service", service) == ID("Service", second[0]) {
            prefix += "internal."
          } else if position > 0 {
            if service.spec["type"] == "LoadBalancer" or service.spec["type"] == "NodePort" or hasOwnPort(service) {
              skipped("Service", service, "Service", "lost", "It is not copied. Describe it in haproxy.service.internal.", false)
            }
            continue
          }
          _ = render "migration-copy-service" inherit_context
        }
      -%%}

  # Also sees `service`, and the `prefix` of its Helm values.
  migration-copy-service:
    template: |
      {%%-
        spec, isSecond := service.spec, hasSuffix(prefix, "internal.")
        carry := func(key string, field string, value any, security bool) {
          translated("Service", service, key, map[string]any{prefix + field: value}, "", security)
        }
        kind := service | dig_string("ClusterIP", "spec", "type")
        if kind != "LoadBalancer" {
          carry("spec.type", "type", kind, true)
        }
        for field in split("loadBalancerClass loadBalancerSourceRanges externalTrafficPolicy ipFamilyPolicy ipFamilies", " ") {
          // Allow lists see a node's address unless the policy is Local.
          if value := dig(service, "spec", field); value and value != "Cluster" and value != "SingleStack" {
            carry("spec." + field, map[bool]string{true: "spec."}[isSecond] + field, value, not hasPrefix(field, "ip"))
          }
        }

        pinned, copied := map[string]string{}, map[string]map[string]any{"annotations": {}, "labels": {}}
        for field, own := range copied {
          for key, value := range to_str_map(dig(service, "metadata", field)) {
            if regex_search(key, extraContext.migration.serviceBookkeeping) {
              continue
            }
            if field == "annotations" and regex_search(key, extraContext.migration.serviceIdentity) {
              pinned[key] = value
            } else {
              own[key] = value
            }
          }
          // Each cloud has its own annotation for an internal load balancer, and some address pools select by label.
          if own {
            carry("metadata." + field, field, own, true)
          }
        }

        for field in []string{"loadBalancerIP", "externalIPs"} | filter(each => not not dig(service, "spec", each)) {
          pinned["spec." + field] = toJSON(dig(service, "spec", field))
        }
        settings := toLower(toJSON(copied["annotations"]))
        isRestricted := kind != "LoadBalancer" or spec.loadBalancerSourceRanges or
          regex_search(settings, `(internal|private)[^"]*":"(true|0\.0\.0\.0/0)"|":"(internal|private|intranet)"|(address-pool|source-ranges)":`)
        if isSecond {
          carry("Service", "enabled", true, false)
        }
        if isSecond and not isRestricted and not spec.loadBalancerClass {
          values[prefix + "type"], isRestricted = "ClusterIP", true
          message := "Nothing that can be copied keeps it private, so it becomes a ClusterIP. Give haproxy.service.internal a type and an address."
          skipped("Service", service, "spec.type", "lost", message, false)
        }
        for key, value := range pinned {
          message := "Two Services cannot share this, so it is not copied. Give HAPTIC its own in haproxy.service, or move it when you switch."
          isPrivate := regex_search(value, `(^|[", ])(10\.|172\.(1[6-9]|2\d|3[01])\.|192\.168\.|100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.|f[cd][\da-f]{2}:)`)
          if isPrivate and not isRestricted {
            message += " Nothing else keeps the new address private."
          }
          skipped("Service", service, key, "unverified", message, isPrivate and not isRestricted)
        }

        _ = render "migration-copy-ports" inherit_context
      -%%}

  # Also sees the variables of migration-copy-service. For Traefik, profile.targets has the pods' port behind each port.
  migration-copy-ports:
    template: |
      {%- import "util-migration" for ID -%}
      {%- import "util-old-controller" for ConfigMapNamed -%}
      {%- import "util-old-services" for PortOf -%}
      {%%-
        targets, isCopied, extraPorts := profile.targets[ID("Service", service)], map[string]bool{}, []any{}
        publish := func(key string, name string, port any, target any) {
          extraPorts = append(append([]any{}, extraPorts...), map[string]any{"name": name, "port": toint(port.port), "targetPort": target})
          carry(key, "extraPorts", extraPorts, false)
        }
        for name, usual := range map[string]int{"http": 80, "https": 443} {
          port, key := PortOf(service, dig_string(profile, name, "portNames", name), usual), "spec.ports." + name
          if not spec.ports {
            continue
          } else if isNil(port) {
            carry(key, name + ".enabled", false, true)
            continue
          }
          isCopied[tostring(port.port)] = true
          target := fallback(targets[tostring(port.port)], name)
          if name == "https" and (target == "http" or not targets and []string{"http", tostring(profile.httpPort)} contains tostring(port.targetPort)) {
            // The load balancer terminates TLS.
            carry(key, "https.enabled", false, false)
            publish(key, name, port, "http")
          } else {
            if toint(port.port) != usual {
              carry(key, name + ".port", toint(port.port), false)
            }
            if target != name {
              carry(key, name + ".targetPort", target, target != "offload")
            }
          }
          if not targets and not regex_search(tostring(port.targetPort), `^(|https?|80|443|8080|8443)$`) {
            leaveUnread("Service", service, key + ".targetPort")
          }
          if kind == "NodePort" and port.nodePort {
            message := "The node port is in use, so HAPTIC gets another. Set " + prefix + name + ".nodePort when you switch."
            skipped("Service", service, key + ".nodePort", "unverified", message, false)
          }
        }
        // Such a port reports on the old controller, and leads to no route.
        isOwnPort := func(port any) bool {
          names := []string{tostring(port.name), tostring(port.targetPort)}
          isAdmin := profile.adminPort and tostring(port.port) == profile.adminPort
          return isAdmin or names contains "traefik" or regex_search(names[0], `metrics|prometheus|stat|healthz|webhook`)
        }
        tcpServices := to_str_map(dig(ConfigMapNamed(flags["tcp-services-configmap"]), "data"))
        for port in toSlice(spec.ports) | reject(each => isCopied[tostring(each.port)] or each.protocol == "UDP") {
          name := tostring(fallback(port.name, port.port))
          hasUsualPort := toJSON([]any{values[prefix + "http.enabled"], values[prefix + "https.enabled"]}) != "[false,false]"
          if target := targets[tostring(port.port)]; target and hasUsualPort {
            publish("spec.ports." + name, name, port, target)
          } else if target {
            // The chart needs one of these two.
            sets := map[string]any{prefix + "http.enabled": true, prefix + "http.port": toint(port.port), prefix + "http.targetPort": target}
            translated("Service", service, "spec.ports." + name, sets, "", true)
          } else if tcpServices not contains tostring(port.port) and not isOwnPort(port) {
            leaveUnread("Service", service, "spec.ports." + name)
          }
        }
      -%%}
