# The hooks that serve an Ingress with Traefik's class or annotations as Traefik would.
# ingress-annotations.yaml reads its annotations, and ingress-paths.yaml publishes each path as a rule.
templateSnippets:
  # Publishes what Traefik's rules need to know of each Ingress: passthrough, certificate names and ages.
  route-inputs-820-traefik-ingresses:
    requires: [ingresses, ingressClasses]
    incremental:
      source: ingresses
      group: route-inputs
      effects: [publishValue, recordEvent, registerFile]
      runsWhenRejected: true
    template: |
      {%- import "util-ingress-class" for IsOurs -%}
      {%- import "util-names" for AgeRank -%}
      {%- import "util-traefik-ingresses" for IsTraefiks, ReadRouter -%}
      {%- import "util-traefik-tls-names" for PublishTLSNames -%}
      {%- import "util-traefik-tls-options" for PublishTLSInputs -%}
      {%%-
        if not IsOurs(item) {
          return
        }
        namespace, rank, annotations := item.metadata.namespace, AgeRank(item), item.metadata.annotations
        hosts := toSlice(item.spec.rules) | map(rule => tostring(rule.host))
        if keys(annotations) | filter(key => hasSuffix(key, "ssl-passthrough") and annotations[key] != "false") {
          for host in hosts | reject(each => each == "") {
            shared.PublishRanked("traefik-passthrough", host, rank, namespace)
          }
        }
        PublishTLSNames(item)
        if not IsTraefiks(item) {
          return
        }
        router := ReadRouter(item)
        for host in hosts | filter(each => router.EntryPoints) {
          shared.PublishRanked("traefik-ages", namespace + " " + host, rank, rank)
        }
        if router.Option.Settings {
          PublishTLSInputs(item, router.Option)
        }
      -%%}

  # Reads the annotations once, and adds the TLSOption. Unlike ingress-options-*, this runs for a rejected Ingress too.
  # Inherits: host, ingress, options
  ingress-host-700-traefik:
    template: |
      {%- import "util-ingress-records" -%}
      {%- import "util-traefik-ingresses" for IngressRouter, IsTraefiks, ReadRouter -%}
      {%- import "util-traefik-store-options" for ProposeWithStore -%}
      {%- import "util-traefik-tls-options" for WithTLSOption -%}
      {%%-
        if isNil(options.isTraefik) {
          options.isTraefik = IsTraefiks(ingress)
          if options.isTraefik {
            options.traefikRouter = ReadRouter(ingress)
          }
        }
        if router, found := options.traefikRouter.(IngressRouter); found and router.Option {
          for context in []string{"ownAnnotations", "annotations"} {
            options[context] = WithTLSOption(options[context], ingress, router.Option)
          }
          if router.Option.Settings {
            ProposeWithStore(ingress, options, host)
          }
        }
      -%%}

  # Skips a path without an entry point. A rejected Ingress runs no later hook, so its path is published here.
  # Inherits: ingress, options, path, rank, route
  ingress-claim-zzzz-traefik:
    template: |
      {%- import "util-ingress-records" -%}
      {%- import "util-traefik-ingress-paths" for PublishPath -%}
      {%- import "util-traefik-ingresses" for IngressRouter -%}
      {%%-
        if router, found := options.traefikRouter.(IngressRouter); found {
          route.skip = route.skip or not router.EntryPoints
          if renderSubject.rejected {
            PublishPath(ingress, path, route, rank, router)
          }
        }
      -%%}

  # Closes the route if need be, or adds the steps of its Service and the flags of its TLSOption and ports.
  # Inherits: ingress, options, route
  ingress-route-900-traefik:
    template: |
      {%- import "util-acme" for IsChallengePath -%}
      {%- import "util-ingress-records" -%}
      {%- import "util-route-records" -%}
      {%- import "util-traefik-closed-hosts" for ClosedBy -%}
      {%- import "util-traefik-entry-points" for PortsOf -%}
      {%- import "util-traefik-fields" for CloseRoute, ReportClosed -%}
      {%- import "util-traefik-ingresses" for IngressRouter -%}
      {%- import "util-traefik-own-ports" for PortFlags -%}
      {%- import "util-traefik-tls-flags" for TLSFlags -%}
      {%%-
        router, _ := options.traefikRouter.(IngressRouter)
        if cause := ClosedBy(ingress.metadata.namespace, route.host); cause != "" {
          const format = "The IngressRoute %s has a rule for %q that cannot be read. Correct it"
          ReportClosed(ingress, "InvalidRule", sprintf(format, cause, route.host))
          router.IsClosed = true
        }
        if router.IsClosed and not IsChallengePath(route.path) {
          CloseRoute(route)
        } else if not route.closed {
          route.policy += options.traefikSteps
          flags := TLSFlags(ingress, router.Option, route.host, router.EntryPoints)
          route.flags = append(toStringSlice(route.flags), flags...)
        }
        // Passthrough exists only on the public port, and refuses a route with flags.
        portFlags := PortFlags(PortsOf(router.EntryPoints))
        if portFlags contains "private" or portFlags and not route.passthrough {
          route.flags = append(toStringSlice(route.flags), portFlags...)
        }
      -%%}

  # The last hook, because it publishes the route.
  # Inherits: ingress, options, path, rank, route
  ingress-finish-zzzz-traefik:
    template: |
      {%- import "util-ingress-records" -%}
      {%- import "util-traefik-ingress-paths" for PublishPath -%}
      {%- import "util-traefik-ingresses" for IngressRouter -%}
      {%%-
        if router, found := options.traefikRouter.(IngressRouter); found {
          PublishPath(ingress, path, route, rank, router)
        }
      -%%}
