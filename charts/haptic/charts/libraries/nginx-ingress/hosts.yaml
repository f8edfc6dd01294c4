# ingress-nginx merges the Ingresses of a host into one server block, so some settings reach all of them. Here they
# reach the Ingresses of this dialect in the same namespace.
templatingSettings:
  extraContext:
    verifyClientsAfterHandshake: true
    nginxIngress:
      # Passes on request headers that have an underscore in their name.
      underscoresInHeaders: false

templateSnippets:
  # Publishes what an Ingress sets for its whole hosts, in the cell nginx-hosts under "NAMESPACE HOST FEATURE". The
  # oldest Ingress wins. Each feature has its own key, so an edit reruns the other Ingresses only if it concerns them.
  route-inputs-700-nginx-hosts:
    requires: [ingresses, ingressClasses]
    incremental:
      source: ingresses
      group: route-inputs
      effects: [publishValue]
      runsWhenRejected: true
    template: |
      {%- import "ingress-certificates" for HasTLS -%}
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-ingress-records" for ServerSnippet -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-nginx-header-snippets" for OnlyEditsHeaders -%}
      {%- import "util-nginx-ingress" for IsNginxIngress, NginxAnnotations, NginxPrefix -%}
      {%- import "util-nginx-records" for HostAnnotations -%}
      {%- import "util-nginx-root" for PublishRoot -%}
      {%%-
        if not IsNginxIngress(item) or not IsOurs(item) {
          return
        }
        own := NginxAnnotations(item, "canary|use-regex|rewrite-target|app-root|server-alias|ssl-ciphers")
        isOn := func(name string) bool { return regex_search(own[NginxPrefix + name], `^(?i)(true|on|1)$`) }
        if isOn("canary") {
          return
        }
        clientAuth := NginxAnnotations(item, "auth-tls-(secret|verify-client|match-cn|error-page|pass-cert.*)")
        hasClientAuth := clientAuth contains NginxPrefix + "auth-tls-secret"
        if renderSubject.rejected {
          // Its values could get the other Ingresses rejected too. An empty access rule closes their routes.
          clientAuth = map[string]string{NginxPrefix + "auth-tls-secret": ""}
        }

        serverSnippet := NginxAnnotations(item, "server-snippet")[NginxPrefix + "server-snippet"]
        affectsAccess := serverSnippet != "" and not OnlyEditsHeaders(serverSnippet)
        source, target := "Ingress " + item.metadata.name, own[NginxPrefix + "rewrite-target"]
        for _, rule := range item.spec.rules {
          publish := func(feature string, value any) {
            key := join_key(" ", item.metadata.namespace, rule.host, feature)
            shared.PublishRanked("nginx-hosts", key, AgeRank(item), value)
          }
          PublishRoot(item, rule)
          if HasTLS(item, tostring(rule.host)) {
            publish("tls", true)
          }
          rewritesPaths := target != "" and toSlice(rule.http.paths) | filter(path => path.path != target)
          if isOn("use-regex") or rewritesPaths {
            publish("expressions", true)
          }
          if serverSnippet != "" {
            publish("server-snippet", ServerSnippet{owner: item.metadata.name, text: serverSnippet})
          }
          // Also for a younger snippet, which applies without a review once the oldest is deleted.
          if affectsAccess {
            publish("access-snippet", true)
          }
          if hasClientAuth {
            publish("client-auth", HostAnnotations{source: source, values: merge(clientAuth, nil)})
          }
          for name in []string{"app-root", "server-alias", "ssl-ciphers"} {
            if text := own[NginxPrefix + name]; text != "" and not renderSubject.rejected {
              publish(name, HostAnnotations{source: source, values: map[string]any{NginxPrefix + name: text}})
            }
          }
        }
      -%%}

  # Sets the options isNginx, usesExpressions and hostHasTLS, and adds what the host's other Ingresses provide to
  # options.annotations.
  # Inherits: host, ingress, options
  ingress-host-600-nginx:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-nginx-host-inheritance" for InheritFromHost -%}
      {%- import "util-nginx-ingress" for IsNginxIngress -%}
      {%%-
        if isNil(options.isNginx) {
          options.isNginx = IsNginxIngress(ingress)
        }
        if options.isNginx {
          InheritFromHost(ingress, options, host)
        }
      -%%}

  util-nginx-host-inheritance:
    template: |
      {%- import "util-annotation-records" for Annotations -%}
      {%- import "util-ingress-records" for IngressObject, IngressOptions -%}
      {%- import "util-nginx-alias-settings" for InheritAliases -%}
      {%- import "util-nginx-ingress" for NginxPrefix -%}
      {%- import "util-nginx-records" for HostAnnotations -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-route-layers" for HostLayer, Layer -%}
      {%%
        // Reads the annotations of the Ingress again, on top of the inherited ones and the host's defaults.
        var readWithInherited = func(
          ingress IngressObject, own Annotations, host string, inherited map[string]HostAnnotations,
        ) Annotations {
          namespace, modeKey := ingress.metadata.namespace, NginxPrefix + "auth-tls-verify-client"
          layers := []Layer{}
          for _, provided := range inherited {
            values := map[string]string{}
            for key, text := range to_str_map(provided.values) {
              // The host's mode must not weaken an Ingress that has a CA of its own.
              if not (key == modeKey and own.settings["auth-tls-secret"]) {
                values[key] = text
              }
            }
            layers = append(layers, Layer{provided.source, namespace, values})
          }
          if _, found := shared.Select("route-inputs", "host-layers", namespace + " " + host); found {
            layers = append(layers, HostLayer(namespace, host))
          }
          var annotations Annotations = ReadLayers("ingress", ingress, layers...)
          s := annotations.settings
          mode := toLower(inherited | dig_string("on", "client-auth", "values", modeKey))
          if inherited["client-auth"] and []string{"off", "optional", "optional_no_ca"} not contains mode {
            s["auth-tls-verify-client"] = "required"
          }
          if aliases := tostring(inherited["server-alias"].values[NginxPrefix + "server-alias"]); aliases != "" {
            InheritAliases(annotations, aliases)
          }
          return annotations
        }

        var InheritFromHost = func(ingress IngressObject, options IngressOptions, host string) {
          selectFeature := func(name string) any {
            key := join_key(" ", ingress.metadata.namespace, host, name)
            value, _ := shared.Select("route-inputs", "nginx-hosts", key)
            return value
          }
          options.usesExpressions = selectFeature("expressions")
          options.hostHasTLS = selectFeature("tls")
          inherited := map[string]HostAnnotations{}
          for name in []string{"client-auth", "app-root", "server-alias"} {
            var provided HostAnnotations = selectFeature(name)
            if provided and provided.source != "Ingress " + ingress.metadata.name {
              inherited[name] = provided
            }
          }
          // The hook that turns paths into expressions runs only for an Ingress with annotations.
          if inherited or (options.usesExpressions and not options.annotations) {
            options.annotations = readWithInherited(ingress, options.annotations, host, inherited)
          }
        }
      %%}

  # The Ingress that provides the certificate also applies the ciphers that another has set for the host.
  # Inherits: ingress, options, tls
  ingress-tls-400-nginx-ciphers:
    template: |
      {%- import "util-nginx-ingress" for IsNginxIngress, NginxPrefix -%}
      {%%-
        if options.ownAnnotations.settings["ssl-ciphers"] or not IsNginxIngress(ingress) {
          return
        }
        key := join_key(" ", ingress.metadata.namespace, tls.host, "ssl-ciphers")
        provided, _ := shared.Select("route-inputs", "nginx-hosts", key)
        ciphers := tostring(provided.values[NginxPrefix + "ssl-ciphers"])
        if regex_search(ciphers, "^(?:" + extraContext.annotationTypes.ciphers.pattern + ")$") {
          tls["options"] = strip(tostring(tls.options) + " ciphers " + regexp(`, *`).ReplaceAll(ciphers, ":"))
        }
      -%%}
