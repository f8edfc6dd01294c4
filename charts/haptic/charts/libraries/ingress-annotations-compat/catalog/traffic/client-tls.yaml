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
  util-publish-tls-settings:
    template: |
      {%- import "util-annotation-contexts" for IngressContext -%}
      {%- import "util-aws-lc" for HostCiphersProblem -%}
      {%- import "util-tls-wildcards" for HasTLSSettings, IsForWildcard, OwnHandshakeOptions -%}
      {%%
        var PublishTLSSettings = func(context IngressContext) {
          s, ingress, rank := context.settings, context.ingress, context.rank
          if not HasTLSSettings(s) {
            return
          }
          if capabilities.uses_aws_lc and (s["ssl-ciphers"] or s["ssl-ciphersuites"]) and renderMode == "admission" {
            fail(sprint("Ingress ", ingress.metadata.namespace, "/", ingress.metadata.name, ": ", HostCiphersProblem))
          }
          hosts := toSlice(ingress.spec.rules) | map(rule => tostring(rule.host))
          shared.Publish("tls-settings", ingress.metadata.namespace + "/" + ingress.metadata.name, true)
          for host in hosts {
            shared.Publish("tls-settings", ingress.metadata.namespace + " " + host, true)
            shared.PublishRanked("tls-settings-ages", host, rank, rank)
            for name, value := range OwnHandshakeOptions(s) {
              if value and not s.canary {
                shared.PublishRanked("tls-options", join_key(" ", ingress.metadata.namespace, host, name), rank, value)
              }
            }
          }
          listed := toSlice(ingress.spec.tls) | flat_map(entry => toStringSlice(entry.hosts))
          wildcards := append(hosts, listed...) | filter(each => hasPrefix(each, "*"))
          for host in wildcards | filter(each => IsForWildcard(ingress, s, each)) {
            // An Ingress that serves nothing sets the defaults of the hosts below its wildcard.
            if ingress.spec.rules or ingress.spec.defaultBackend {
              shared.Publish("tls-settings", host, true)
            }
            if s["auth-tls-secret"] {
              shared.Publish("wildcards-with-ca", ingress.metadata.namespace + " " + host, true)
            }
          }
        }
      %%}
