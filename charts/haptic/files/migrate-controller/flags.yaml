# Translates the flags of the old controller and its TCP services. The snippets see the variables of controller.yaml.
templateSnippets:
  migration-step-200-flags:
    template: |
      {%- import "util-old-controller" for ConfigMapNamed, Context, Nginx -%}
      {%%-
        if not controller {
          return
        }
        set := func(flag string, sets map[string]any, note string, security bool) {
          translated(controller.kind, controller.object, "--" + dig_string(controller, flag, "flagNames", flag), sets, note, security)
        }
        skip := func(flag string, status string, message string, security bool) {
          skipped(controller.kind, controller.object, "--" + dig_string(controller, flag, "flagNames", flag), status, message, security)
        }
        for flag, value := range flags {
          id := split(value, "/")
          if value == "" or flag == "ingress-class" or regex_search(flag, profile.harmlessFlags) {
            continue
          }
          if hasSuffix(flag, "configmap") {
            if isNil(ConfigMapNamed(value)) {
              skip(flag, "unverified", "ConfigMap " + value + " is not in the input, so its settings are not translated.", false)
            }
          } else if flag == "controller-class" and dialect != Nginx {
            set(flag, map[string]any{"ingressClass.controller": values["ingressClass.controller"]}, "", false)
          } else if flag == "controller-class" {
            set(flag, map[string]any{"ingressClass.controller": value}, "", false)
          } else if flag == "watch-ingress-without-class" {
            if value == "true" {
              set(flag, map[string]any{"ingressClass.classless": "serve"}, "", false)
            }
          } else if flag == "watch-namespace" {
            set(flag, map[string]any{"controller.watchNamespaces": split(value, ",")}, "The release's namespace is watched too.", true)
          } else if flag == "watch-namespace-selector" {
            skip(flag, "lost", "All namespaces would be served. List them in controller.watchNamespaces.", true)
          } else if flag == "annotations-prefix" and dialect != Nginx {
            detect := extraContext.annotationDialects[dialect].detect
            known := append(toStringSlice(detect.annotationPrefixes), toStringSlice(detect.sharedPrefixes)...)
            if unknown := split(value, ",") | reject(each => known contains strip(each) + "/"); unknown {
              skip(flag, "lost", "No library reads " + join(unknown, ", ") + ". Rename those annotations to " + known[0] + ".", true)
            }
          } else if flag == "annotations-prefix" {
            if value != "nginx.ingress.kubernetes.io" {
              set(flag, map[string]any{Context + "nginxIngress.annotationsPrefix": value}, "", true)
            }
          } else if flag == "health-check-path" and dialect == Nginx {
            set(flag, map[string]any{Context + "nginxIngress.healthCheckPath": value}, "", false)
          } else if flag == "default-ssl-certificate" and len(id) == 2 {
            secret := map[string]any{"namespace": id[0], "name": id[1]}
            set(flag, map[string]any{"defaultCertificate.create": false, Context + "defaultCertificate": secret}, "", false)
          } else if flag == "default-backend-service" and len(id) == 2 {
            port := 80
            if ports := toSlice(dig(resources.services.GetSingle(id[0], id[1]), "spec", "ports")); ports {
              port = toint(ports[0].port)
            }
            backend := map[string]any{"service": map[string]any{"name": id[1], "port": map[string]any{"number": port}}}
            class := flags["ingress-class"]
            if dialect != Nginx and served not contains class {
              class = served[0]
            }
            spec := map[string]any{"defaultBackend": backend}
            if class != "" {
              spec["ingressClassName"] = class
            }
            ingress := map[string]any{
              "apiVersion": "networking.k8s.io/v1", "kind": "Ingress",
              "metadata": map[string]any{"name": "haptic-default-backend", "namespace": id[0]},
              "spec": spec,
            }
            sets := map[string]any{"extraObjects": append(toSlice(values.extraObjects), ingress), Context + "annotations.defaultBackendService": value}
            set(flag, sets, "Keep the Service " + value + " when you uninstall " + profile.name + ".", false)
          } else if isOff := value == "false" and regex_search(flag, `^(en|dis)able-`); not isOff {
            leaveUnread(controller.kind, controller.object, "--" + dig_string(controller, flag, "flagNames", flag))
          }
        }
      -%%}

  # The listeners bind ports of the HAProxy pods, and the chart's Service publishes them, so they share the HTTP address.
  migration-step-300-tcp-services:
    template: |
      {%- import "util-old-controller" for ConfigMapNamed, Context, Nginx -%}
      {%- import "util-old-services" for ServicesOf -%}
      {%%-
        udp := ConfigMapNamed(flags["udp-services-configmap"])
        for port in keys(to_str_map(udp.data)) {
          skipped("ConfigMap", udp, port, "lost", "HAProxy does not forward UDP. Give this Service a load balancer of its own.", false)
        }

        tcp := ConfigMapNamed(flags["tcp-services-configmap"])
        services := to_str_map(tcp.data)
        taken, publishedPorts := map[int]bool{}, []any{}
        if own := ServicesOf(profile, controller, flags); own {
          publishedPorts = toSlice(own[0].spec.ports)
        }
        proxyVersions := map[string]string{"PROXY": "v2", "PROXY-V1": "v1", "PROXY-V2": "v2"}
        if dialect == Nginx {
          proxyVersions = map[string]string{"PROXY": "v1"}
        }
        for port, target := range services {
          // NAMESPACE/SERVICE:PORT[:PROXY[:PROXY]]. The first option is for clients, and the second for pods.
          parts := regexp(`[/:]`).Split(strip(target) + "::", -1)
          if not regex_search(port, `^[1-9]\d{0,4}$`) or toint(port) > 65535 or not regex_search(strip(target), `^[-a-z\d]+/[-a-z\d]+:[-a-z\d]+(:[-\w]*){0,2}$`) {
            skipped("ConfigMap", tcp, port, "lost", "The entry is invalid. Use PORT: NAMESPACE/SERVICE:PORT.", false)
            continue
          }
          expectsProxy, sentVersion := toUpper(parts[3]) == "PROXY", proxyVersions[toUpper(parts[4])]
          if parts[3] != "" and not expectsProxy or parts[4] != "" and sentVersion == "" {
            skipped("ConfigMap", tcp, port, "lost", "The options of this entry are not translated. For TLS, give a Gateway a TLS listener.", false)
            continue
          }
          if publishedPorts and not (publishedPorts | filter(each => tostring(each.port) == port)) {
            skipped("ConfigMap", tcp, port, "lost", "The Service of " + profile.name + " does not publish this port, so HAPTIC's does not either.", false)
            continue
          }
          namespace, service, servicePort := parts[0], parts[1], parts[2]
          for _, each := range toSlice(dig(resources.services.GetSingle(namespace, service), "spec", "ports")) {
            if each.name == servicePort {
              servicePort = tostring(each.port)
            }
          }
          if not isdigit(servicePort) {
            skipped("ConfigMap", tcp, port, "lost", "Service " + namespace + "/" + service + " with this named port is not in the input.", false)
            continue
          }
          // Listeners must be within gateway.podPorts.
          podPort := 20000 + toint(port) % 10000
          for taken[podPort] {
            podPort = 20000 + (podPort + 1) % 10000
          }
          taken[podPort] = true

          name := "tcp-" + port
          object := func(kind string, spec map[string]any) map[string]any {
            metadata := map[string]any{"name": "haptic-" + name, "namespace": namespace}
            return map[string]any{"apiVersion": "gateway.networking.k8s.io/v1", "kind": kind, "metadata": metadata, "spec": spec}
          }
          listener := map[string]any{"name": "tcp", "protocol": "TCP", "port": podPort}
          gateway := object("Gateway", map[string]any{"gatewayClassName": "haptic", "listeners": []any{listener}})
          rule := map[string]any{"backendRefs": []any{map[string]any{"name": service, "port": toint(servicePort)}}}
          route := object("TCPRoute", map[string]any{"parentRefs": []any{map[string]any{"name": "haptic-" + name}}, "rules": []any{rule}})
          published := map[string]any{"name": name, "port": toint(port), "targetPort": podPort}
          note := "It becomes a TCPRoute, which needs the Gateway API CRDs. Gateways then get no Services of their own."
          sets := map[string]any{
            "extraObjects": append(toSlice(values.extraObjects), gateway, route),
            "haproxy.service.extraPorts": append(toSlice(values["haproxy.service.extraPorts"]), published),
            Context + "gateway.service.enabled": false,
          }
          if values[Context + "proxyProtocol.enabled"] {
            note += " The port expects a PROXY header, like the HTTP ports."
          } else if key := Context + "gateway.proxyProtocolPorts"; expectsProxy {
            sets[key] = append(toSlice(values[key]), podPort)
          }
          if sentVersion != "" {
            ref := map[string]any{"group": "gateway.networking.k8s.io", "kind": "TCPRoute", "name": "haptic-" + name}
            backend := map[string]any{"tcp": map[string]any{"proxyProtocol": sentVersion}}
            policy := object("HAProxyRoutePolicy", map[string]any{"targetRefs": []any{ref}, "backend": backend})
            policy["apiVersion"] = "haproxy-haptic.org/v1alpha1"
            sets["extraObjects"] = append(toSlice(sets.extraObjects), policy)
          }
          translated("ConfigMap", tcp, port, sets, note, false)
        }
      -%%}
