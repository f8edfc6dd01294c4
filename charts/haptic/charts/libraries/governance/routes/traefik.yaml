# Describes Traefik's own kinds of route to the rules.
templateSnippets:
  # Checks each rule of an IngressRoute once for each of its hosts, because hosts can have defaults.
  routes-892-governance-traefik:
    requires: [traefikIngressRoutes]
    incremental:
      source: traefikIngressRoutes
      group: routes
      consumes: [route-inputs]
      effects: &effects [publishValue, recordEvent, registerFile]
    template: &routes |
      {%- import "util-governance-hosts" for CheckHosts, ListedHosts, ReportMissingTLS -%}
      {%- import "util-governance-check-settings" for CheckSettings, HasRouteRules -%}
      {%- import "util-governance-route" for AddLayer, DescribeRoute, GovernedRoute, LacksTLS -%}
      {%- import "util-read-annotations" for ReadLayers, ReadService -%}
      {%- import "util-route-layers" for HostLayer -%}
      {%- import "util-traefik-ingress-view" for IsSelected -%}
      {%- import "util-traefik-own-ports" for ProtocolOf -%}
      {%- import "util-traefik-read" for IngressRoute, ReadIngressRoute -%}
      {%- import "util-traefik-tls-options" for OptionOfRoute, WithTLSOption -%}
      {%%-
        if not HasRouteRules(item) or not IsSelected(item) {
          return
        }
        parsed := ReadIngressRoute(item)
        view, option := parsed.View, OptionOfRoute(parsed.Object, parsed.EntryPoints)
        CheckHosts(item, ListedHosts(view))
        protocols := parsed.EntryPoints | map(name => ProtocolOf(name))
        for rule in parsed.Rules {
          for host in unique(rule.Matches | map(match => match.Host)) {
            annotations := ReadLayers("ingressroute", view, HostLayer(view.metadata.namespace, host))
            governed := DescribeRoute(item, WithTLSOption(annotations, view, option))
            governed.location = rule.Field + ": "
            governed.isPlainOnly, governed.isTLSOnly = protocols not contains "https", protocols not contains "http"
            for service in toSlice(rule.Spec.services) {
              AddLayer(governed, ReadService(view, tostring(service.name)).settings)
            }
            governed.rule, governed.entryPoints = rule.Spec, parsed.EntryPoints
            CheckSettings(governed)
            if LacksTLS(governed) {
              ReportMissingTLS(item, "spec.tls must be set, unless the route only redirects to HTTPS.")
            }
          }
        }
      -%%}

  routes-893-governance-containous:
    requires: [containousIngressRoutes]
    incremental: {source: containousIngressRoutes, group: routes, consumes: [route-inputs], effects: *effects}
    template: *routes

  # Checks each rule of an IngressRouteTCP, whose only guards are the allow lists of its MiddlewareTCPs.
  routes-894-governance-traefik-tcp:
    requires: [traefikIngressRouteTCPs]
    incremental: {source: traefikIngressRouteTCPs, group: routes, consumes: [route-inputs], effects: *effects}
    template: &streams |
      {%- import "util-governance-hosts" for CheckHosts, ListedHosts, ReportMissingTLS -%}
      {%- import "util-governance-check-settings" for CheckSettings, HasRouteRules -%}
      {%- import "util-governance-route" for AddLayer, DescribeRoute, GovernedRoute -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-traefik-lookup" for LookUp -%}
      {%- import "util-traefik-read-tcp" for ReadStreamRoute, StreamRoute -%}
      {%%-
        if not HasRouteRules(item) {
          return
        }
        parsed := ReadStreamRoute(item)
        CheckHosts(item, ListedHosts(parsed.View))
        for rule in parsed.Rules {
          governed := DescribeRoute(item, ReadLayers("ingressroutetcp", parsed.View))
          tls := parsed.Object.spec.tls
          governed.location, governed.isStream, governed.isTLSOnly = rule.Field + ": ", true, not isNil(tls)
          AddLayer(governed, map[string]any{"ssl-passthrough": tls.passthrough})
          for reference in toSlice(rule.Spec.middlewares) {
            found, problem := LookUp(item, "MiddlewareTCPs", reference)
            list := fallback(dig(found, "spec", "ipAllowList"), dig(found, "spec", "ipWhiteList"))
            AddLayer(governed, map[string]any{"allowlist-source-range": dig(list, "sourceRange")})
            governed.isIdle = governed.isIdle or problem != ""
          }
          CheckSettings(governed)
          if not governed.isTLSOnly {
            ReportMissingTLS(item, "spec.tls must be set.")
          }
        }
      -%%}

  routes-895-governance-containous-tcp:
    requires: [containousIngressRouteTCPs]
    incremental: {source: containousIngressRouteTCPs, group: routes, consumes: [route-inputs], effects: *effects}
    template: *streams
