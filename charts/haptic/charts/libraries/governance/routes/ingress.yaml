# Describes Ingresses to the rules. By now, the annotations of every dialect have become settings of the catalog.
# Other sources run these hooks too, with an object that only resembles an Ingress.
templateSnippets:
  # Checks the listed hosts and aliases. They are claims even if no path is served for them.
  # Inherits: ingress, options
  ingress-options-900-governance:
    template: |
      {%- import "util-governance-hosts" for CheckHosts, ListedHosts -%}
      {%%-
        // The options are also read for another Ingress, whose certificate this one uses.
        isOwn := ingress.metadata.namespace == renderSubject.namespace and ingress.metadata.name == renderSubject.name
        if renderSubject.rejected or source != "ingresses" or not isOwn {
          return
        }
        s, hosts := options.annotations.settings, ListedHosts(ingress)
        if not hosts {
          hosts = []string{""}
        }
        for setting in []string{"host-alias", "redirect-from"} {
          hosts = append(hosts, toStringSlice(s[setting])...)
        }
        CheckHosts(ingress, hosts)
      -%%}

  # Checks the host and the TLS of each route, whichever annotation has added it.
  # Inherits: published
  ingress-announce-900-governance:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-governance-hosts" for CheckHostExpression, CheckHosts, ReportMissingTLS -%}
      {%- import "util-listed-certificates" for ListsHost -%}
      {%%-
        ingress, route := published.Ingress, published.Route
        if renderSubject.rejected or source != "ingresses" {
          return
        }
        if route.HostPattern == "" {
          CheckHosts(ingress, []string{route.Host})
        } else if first_seen("governance-expression") {
          CheckHostExpression(ingress)
        }
        // A name that only redirects has the default backend.
        needsTLS := route.Backend != "default_backend" and not IsChallengePath(route.Path)
        if not needsTLS or not first_seen("governance-tls", route.Host) or ListsHost(ingress, route.Host) {
          return
        }
        switch {
        case not ingress.spec.tls:
          ReportMissingTLS(ingress, "spec.tls must be set.")
        case route.Host == "":
          ReportMissingTLS(ingress, "A rule for any host needs an entry without hosts in spec.tls.")
        default:
          ReportMissingTLS(ingress, "spec.tls must cover the host " + toJSON(route.Host) + ".")
        }
      -%%}

  # Keeps the backend's settings for the next hook, because the annotations of a Service override those of the Ingress.
  # Inherits: options, s
  annotation-backend-990-governance:
    template: '{% if not options.isDetour %}{% options["governedBackend"] = s %}{% end %}'

  # Checks the settings of each path.
  # Inherits: ingress, options, path, route
  ingress-finish-950-governance:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-governance-check-settings" for CheckSettings, HasRouteRules -%}
      {%- import "util-governance-route" for DescribeRoute, GovernedRoute, HasSetting -%}
      {%- import "util-listed-certificates" for ListsHost -%}
      {%%-
        ofBackend := options.governedBackend
        options["governedBackend"] = nil
        // The paths of one host and Service have the same settings.
        isChecked := IsChallengePath(tostring(path.path)) or
          not first_seen("governance-path", route.host, path.backend.service.name, route.skip)
        if isChecked or source != "ingresses" or not HasRouteRules(ingress) {
          return
        }
        governed := DescribeRoute(ingress, options.annotations)
        s := merge(governed.layers[0], ofBackend)
        hasTLS := options.hostHasTLS or ListsHost(ingress, route.host)
        hasRedirect := route.flags contains "https-redirect" or tostring(route.policy) contains "https_redirect,"
        s["https-redirect"] = s["https-redirect"] or s["https-redirect-tls-hosts"] and hasTLS or hasRedirect
        s["server-snippet"] = s["server-snippet"] or options.nginxServer.text
        governed.layers = []map[string]any{s}
        // A canary has the guards of its main Ingress.
        governed.isIdle = not not route.skip
        governed.isStream = HasSetting(governed, "ssl-passthrough")
        CheckSettings(governed)
      -%%}
