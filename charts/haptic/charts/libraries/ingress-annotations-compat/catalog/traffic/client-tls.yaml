# TLS towards clients: HSTS, and the ciphers and HTTP versions of a host. All Ingresses of a host share its handshake,
# so those settings are published here, and handshakes.yaml applies them.
templatingSettings:
  extraContext:
    routeFeatures:
      client-tls:
        title: TLS to clients
        doc: Sets HSTS and the TLS parameters of a host.
        kinds: [Ingress, HTTPRoute, GRPCRoute]
    annotationSettings:
      ssl-ciphers:
        feature: client-tls
        type: ciphers
        security: true
        kinds: [Ingress]
        doc: Ciphers that clients may use up to TLS 1.2, for the hosts of this Ingress. A list of only TLS 1.3
          suites requires TLS 1.3 with one of them.
      ssl-ciphersuites:
        feature: client-tls
        type: ciphers
        security: true
        kinds: [Ingress]
        doc: TLS 1.3 cipher suites that clients may use, for the hosts of this Ingress.
      tls-alpn:
        feature: client-tls
        type: alpn
        kinds: [Ingress]
        doc: HTTP versions offered in the TLS handshake, for the hosts of this Ingress.
      hsts:
        feature: client-tls
        type: bool
        field: hsts
        fieldValue: true
        doc: Tells browsers to use only HTTPS, by sending Strict-Transport-Security over HTTPS.
        defaultDoc: "`hsts.enabled`, or `true` beside another HSTS annotation"
      hsts-max-age:
        feature: client-tls
        type: number
        defaults: {hsts: true}
        field: hsts.maxAgeSeconds
        doc: Seconds for which browsers remember to use only HTTPS.
        defaultDoc: "`hsts.maxAge`"
      hsts-include-subdomains:
        feature: client-tls
        type: bool
        defaults: {hsts: true}
        field: hsts.includeSubdomains
        doc: Extends HSTS to all subdomains of the host.
        defaultDoc: "`hsts.includeSubdomains`"
      hsts-preload:
        feature: client-tls
        type: bool
        defaults: {hsts: true}
        field: hsts.preload
        doc: Adds `preload` to the HSTS header, which browsers' built-in HSTS lists require.
        defaultDoc: "`hsts.preload`"

_policySchema:
  hsts: {description: Sends Strict-Transport-Security on HTTPS listeners.}
  hsts.maxAgeSeconds: {description: The default is extraContext.hsts.maxAge., minimum: 0}

templateSnippets:
  util-hsts-setting:
    template: |
      {%- import "util-annotation-contexts" for RouteContext -%}
      {%- import "util-annotations" for Flag -%}
      {%- import "util-escape" for MapValue -%}
      {%- import "util-publish" for MapEntry -%}
      {%%
        // Replaces the operator's Strict-Transport-Security header for the route. With `hsts: false`, it gets none.
        var ApplyHSTS = func(context RouteContext) {
          s := context.settings
          Flag(context.route, "hsts")
          if not s.hsts {
            return
          }
          value := "max-age=" + dig_string(s, extraContext.hsts.maxAge, "hsts-max-age")
          if s["hsts-include-subdomains"] | fallback(extraContext.hsts.includeSubdomains) {
            value += "; includeSubDomains"
          }
          if s["hsts-preload"] | fallback(extraContext.hsts.preload) {
            value += "; preload"
          }
          MapEntry("hsts.map", context.route.id, MapValue(value), context.rank)
        }
      %%}

  util-publish-tls-settings:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%- import "util-aws-lc" for HostCiphersProblem -%}
      {%- import "util-tls-wildcards" for HasTLSSettings, IsForWildcard, OwnHandshakeOptions -%}
      {%%
        // For each option of a host, the namespace's oldest Ingress wins.
        var publishHost = func(context IngressContext, host string) {
          key, rank := context.ingress.metadata.namespace + " " + host, context.rank
          shared.Publish("tls-settings", key, true)
          shared.PublishRanked("tls-settings-ages", host, rank, rank)
          for name, value := range OwnHandshakeOptions(context.settings) {
            if value and not context.settings.canary {
              shared.PublishRanked("tls-options", key + " " + name, rank, value)
            }
          }
        }

        var publishWildcard = func(context IngressContext, wildcard string) {
          ingress := context.ingress
          // An Ingress that serves nothing sets the defaults of the hosts below its wildcard.
          if ingress.spec.rules or ingress.spec.defaultBackend {
            shared.Publish("tls-settings", wildcard, true)
          }
          if context.settings["auth-tls-secret"] {
            shared.Publish("wildcards-with-ca", ingress.metadata.namespace + " " + wildcard, true)
          }
        }

        // Tells the other Ingresses which hosts have TLS settings from this one.
        var PublishTLSSettings = func(context IngressContext) {
          s, ingress := context.settings, context.ingress
          if not HasTLSSettings(s) {
            return
          }
          id := ingress.metadata.namespace + "/" + ingress.metadata.name
          setsCiphers := s["ssl-ciphers"] or s["ssl-ciphersuites"]
          if capabilities.uses_aws_lc and setsCiphers and renderMode == "admission" {
            fail("Ingress " + id + ": " + HostCiphersProblem)
          }
          shared.Publish("tls-settings", id, true)
          ruleHosts := ingress.spec.rules | map(rule => tostring(rule.host))
          for host in ruleHosts {
            publishHost(context, host)
          }
          tlsHosts := ingress.spec.tls | flat_map(entry => toStringSlice(entry.hosts))
          for host in append(ruleHosts, tlsHosts...) {
            if hasPrefix(host, "*") and IsForWildcard(ingress, s, host) {
              publishWildcard(context, host)
            }
          }
        }
      %%}
