# Serves Traefik's objects and annotations. These settings stand for Traefik's static configuration.
templatingSettings:
  extraContext:
    traefik:
      # `port` is http, https, or a port of the pods with a `protocol`. `middlewares` run before those of each route,
      # and are NAMESPACE-NAME@kubernetescrd.
      entryPoints:
        web: {port: http}
        websecure: {port: https}
      # Selects IngressRoutes, as in Traefik.
      ingressClass: ""
      # Lets Traefik's kinds refer to objects in other namespaces.
      allowCrossNamespace: false
      # The syntax of the rules that name none: v2 or v3.
      defaultRuleSyntax: v3
      # The NAMESPACE/NAME of the Middleware that stands for NAME@file, by that NAME.
      fileMiddlewares: {}
      # Plugins that are skipped. Any other plugin closes its routes.
      ignoredPlugins: []
      # Restrictions that may go unenforced, instead of closing routes or refusing clients.
      acceptedDifferences: []
      # The namespace whose TLSStore and TLSOption named "default" apply to all routes.
      tlsNamespace: ""
      # Accepts any certificate from the HTTPS backends that have no ServersTransport.
      insecureSkipVerify: false
      # Matches the prefixes of Traefik's Ingresses by segments instead of characters.
      strictPrefixMatching: false
    settingRules:
      traefik.fileMiddlewares: {open: true}
      traefik.entryPoints: {open: true}
      traefik.entryPoints.*: {fields: {port: "", protocol: "", middlewares: [], asDefault: false, redirectTo: ""}}

templateSnippets:
  # Rejects invalid settings. routes/own-ports.yaml checks the port numbers.
  features-020-check-traefik:
    template: |
      {%%
        invalid := func(name string, value any, expected string) {
          fail("extraContext.traefik." + name + " is " + toJSON(value) + ". Use " + expected + ".")
        }
        settings := extraContext.traefik
        for name, entryPoint := range settings.entryPoints {
          // null removes a default entry point.
          if isNil(entryPoint) {
            continue
          }
          if not regex_search(tostring(entryPoint.port), `^(https?|[1-9]\d*)$`) {
            invalid("entryPoints." + name + ".port", entryPoint.port, "http, https or the number of a further port")
          } else if entryPoint.protocol and not isdigit(tostring(entryPoint.port)) {
            invalid("entryPoints." + name + ".port", entryPoint.port, "a number, or remove the protocol")
          } else if entryPoint.protocol == "tcp" and entryPoint.middlewares {
            invalid("entryPoints." + name + ".protocol", entryPoint.protocol, "http or https with middlewares")
          }
          if _, isList := entryPoint.middlewares.([]any); not isList and not isNil(entryPoint.middlewares) {
            invalid("entryPoints." + name + ".middlewares", entryPoint.middlewares, "a list")
          }
        }
        if settings.defaultRuleSyntax != "v2" and settings.defaultRuleSyntax != "v3" {
          invalid("defaultRuleSyntax", settings.defaultRuleSyntax, "v2 or v3")
        }
        for name, key := range settings.fileMiddlewares {
          if name contains "@" or not regex_search(tostring(key), `^[-a-z\d]+/[-.a-z\d]+$`) {
            invalid("fileMiddlewares." + name, key, "a name without @file, and the NAMESPACE/NAME of a Middleware")
          }
        }
        if settings.allowCrossNamespace != true and settings.allowCrossNamespace != false {
          invalid("allowCrossNamespace", settings.allowCrossNamespace, "true or false")
        }
        if _, isList := settings.ignoredPlugins.([]any); not isList {
          invalid("ignoredPlugins", settings.ignoredPlugins, "a list of plugin names")
        }
        known := []string{"burst", "hostlessTLS", "maxResponseBodyBytes", "redis", "sniStrict"}
        accepted, isList := settings.acceptedDifferences.([]any)
        if not isList or accepted | reject(each => known contains each) {
          invalid("acceptedDifferences", settings.acceptedDifferences, "a list with some of " + join(known, ", "))
        }
      %%}

  # Reads acceptedDifferences.
  util-traefik-differences:
    template: |
      {%%
        var IsAccepted = func(difference string) bool {
          return extraContext.traefik.acceptedDifferences contains difference
        }

        // Continues the fix in an Event.
        var OrAccept = func(difference string) string {
          return ", or list " + difference + " in extraContext.traefik.acceptedDifferences"
        }
      %%}
