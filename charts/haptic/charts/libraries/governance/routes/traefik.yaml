# Describes Traefik's own kinds of route to the rules.
templateSnippets:
  routes-892-governance-traefik:
    requires: [traefikIngressRoutes]
    incremental:
      source: traefikIngressRoutes
      group: routes
      consumes: [route-inputs]
      effects: &effects [publishValue, recordEvent, registerFile]
    template: &routes |
      {%- import "util-governance-effects" -%}
      {%- import "util-governance-hosts" for JudgeHosts, ListedHosts, ReportMissingTLS -%}
      {%- import "util-governance-judge" for HasRouteRules, JudgeSettings -%}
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
        read := ReadIngressRoute(item)
        view, option := read.View, OptionOfRoute(read.Object, read.EntryPoints)
        JudgeHosts(item, ListedHosts(view))
        protocols := read.EntryPoints | map(name => ProtocolOf(name))
        for each in read.Rules {
          for host in unique(each.Matches | map(match => match.Host)) {
            a := ReadLayers("ingressroute", view, HostLayer(view.metadata.namespace, host))
            judged := RouteOf(item, WithTLSOption(a, view, option))
            judged.location = each.Field + ": "
            judged.isPlainOnly, judged.isTLSOnly = protocols not contains "https", protocols not contains "http"
            for service in toSlice(each.Spec.services) {
              AddLayer(judged, ReadService(view, tostring(service.name)).settings)
            }
            var rule, listener any = merge(each.Spec, map[string]any{"entryPoints": read.EntryPoints}), nil
            _ = render_glob "governance-layers-*" inherit_context
            JudgeSettings(judged)
            if not (judged.isTLSOnly or judged.awaitsMiddleware or HasSetting(judged, "https-redirect")) {
              ReportMissingTLS(item, "spec.tls must be set, unless the route only redirects to HTTPS.")
            }
          }
        }
      -%%}

  routes-893-governance-containous:
    requires: [containousIngressRoutes]
    incremental: {source: containousIngressRoutes, group: routes, consumes: [route-inputs], effects: *effects}
    template: *routes

  routes-894-governance-traefik-tcp:
    requires: [traefikIngressRouteTCPs]
    incremental: {source: traefikIngressRouteTCPs, group: routes, consumes: [route-inputs], effects: *effects}
    template: &streams |
      {%- import "util-governance-effects" -%}
      {%- import "util-governance-hosts" for JudgeHosts, ListedHosts, ReportMissingTLS -%}
      {%- import "util-governance-judge" for HasRouteRules, JudgeSettings -%}
      {%- import "util-read-annotations" for ReadLayers -%}
      {%- import "util-traefik-lookup" for LookUp -%}
      {%- import "util-traefik-read-tcp" for ReadStreamRoute, StreamRoute -%}
      {%%-
        if not HasRouteRules(item) {
          return
        }
        read := ReadStreamRoute(item)
        JudgeHosts(item, ListedHosts(read.View))
        for rule in read.Rules {
          judged, tls := RouteOf(item, ReadLayers("ingressroutetcp", read.View)), read.Object.spec.tls
          judged.location, judged.isStream, judged.isTLSOnly = rule.Field + ": ", true, not isNil(tls)
          AddLayer(judged, map[string]any{"ssl-passthrough": tls.passthrough})
          for reference in toSlice(rule.Spec.middlewares) {
            found, problem := LookUp(item, "MiddlewareTCPs", reference)
            list := fallback(dig(found, "spec", "ipAllowList"), dig(found, "spec", "ipWhiteList"))
            AddLayer(judged, map[string]any{"allowlist-source-range": dig(list, "sourceRange")})
            judged.isIdle = judged.isIdle or problem != ""
          }
          JudgeSettings(judged)
          if not judged.isTLSOnly {
            ReportMissingTLS(item, "spec.tls must be set.")
          }
        }
      -%%}

  routes-895-governance-containous-tcp:
    requires: [containousIngressRouteTCPs]
    incremental: {source: containousIngressRouteTCPs, group: routes, consumes: [route-inputs], effects: *effects}
    template: *streams
