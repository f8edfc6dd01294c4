# Publishes the hosts with TLS passthrough in ssl-passthrough.map, which the TCP frontend reads by SNI name.
templateSnippets:
  # Runs for each path of an Ingress with ssl-passthrough, after all hooks have added their steps.
  # Inherits: ingress, options, path, rank, route
  ingress-finish-500-passthrough:
    template: |
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        s := options.annotations.settings
        if not s["ssl-passthrough"] or s.canary {
          return
        }
        // A hook has removed the path or replaced its backend, which passed connections would ignore.
        isWithheld := (route.skip or route.backend != route.serviceBackend) and not options.annotations.closed
        if route.passthrough or options.passesThrough or isWithheld {
          _ = render "annotation-passthrough-host" inherit_context
        }
      -%%}

  # Offers the path's Service for its host and aliases. If a guard would be lost, it closes the route instead.
  # Inherits: ingress, options, path, rank, route
  annotation-passthrough-host:
    template: |
      {%- import "ingress-backend" for BackendFor -%}
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-host-tls-cells" for ProposePassthrough -%}
      {%- import "util-ingress-records" for IngressOptions -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%- import "util-route-records" for RouteView -%}
      {%%-
        annotations := options.annotations
        var tcpOptions IngressOptions = merge(options, IngressOptions{passthrough: true})
        if not route.closed {
          // The names that the checks expect.
          a, inherited := annotations, tcpOptions
          if lostGuards := strip(render_glob "passthrough-check-*" inherit_context); lostGuards != "" {
            problem := split(lostGuards, "\n")[0] + " cannot be enforced on encrypted traffic. " +
              "Remove passthrough, or remove that rule for this Ingress, which may need the operator"
            Report(annotations, annotations.sources["ssl-passthrough"], "InvalidAnnotationValue", problem, false)
          }
        }

        // The lowest rank wins, so the host's shortest path provides the Service.
        backend, pathRank := "", rank + sprintf(" %04d", len(tostring(path.path)))
        if not annotations.closed and not route.closed {
          backend = BackendFor(ingress, tcpOptions, path)
        }
        if backend == "" or tcpOptions.backendClosed {
          route.backend, route.closed = "service_unavailable", true
          route.policy = RespondStep(Response{Status: 503})
          // The connections that another path passes through could ask for this one, so the host is decrypted.
          backend, pathRank = "ssl-loopback", rank + " "
        } else {
          options.passesThrough = true
          MapEntry("annotation-data.map", "namespace/" + backend, ingress.metadata.namespace, rank)
        }
        hosts := append(toStringSlice(annotations.settings["host-alias"]), route.host)
        for host in hosts | reject(each => each == "" or IsReserved(ingress, each)) {
          MapEntry("ssl-passthrough.map", host, backend, pathRank)
          ProposePassthrough(ingress, host, pathRank, backend == "ssl-loopback")
        }
      -%%}

  # Passthrough must not take over a host whose root path another namespace serves. A backend that stands in
  # while a reload is pending may have no owner, and then counts as foreign.
  ssl-tcp-request-500-annotations:
    template: |
      {% import "util-optional-maps" for MapPath %}
      {% owner := "str(namespace/),concat(,txn.backend_name),map_str(" + MapPath("annotation-data") + ",-)" %}
      {% rootOwner := "concat(/),map_beg(" + MapPath("path-prefix") + "),field(2,/)" %}
      {% isForeign := rootOwner + ",strcmp(txn.namespace),bool -m bool" %}
          tcp-request content set-var(txn.namespace) {{ owner }}
          acl foreign_root var(txn.host),{{ isForeign }}
          acl haptic_foreign_wildcard var(txn.host),regsub(^[^.]+,),{{ isForeign }}
          acl haptic_own_name var(txn.host),map_str({{ pathResolver.GetPath("ssl-passthrough.map", "map") }}) -m found
          tcp-request content unset-var(txn.backend_name) if foreign_root || !haptic_own_name haptic_foreign_wildcard
