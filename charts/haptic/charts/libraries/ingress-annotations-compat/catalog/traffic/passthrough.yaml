templatingSettings:
  extraContext:
    routeFeatures:
      passthrough:
        title: TLS passthrough
        doc: Forwards TLS connections without decrypting them.
        kinds: [Ingress]
        inherited: false
    annotationSettings:
      ssl-passthrough:
        feature: passthrough
        type: bool
        security: true
        doc: Sends the host's TLS connections to the Service undecrypted. HTTP is redirected.
      ssl-passthrough-http-port:
        feature: passthrough
        type: token
        doc: Service port that serves HTTP for a passthrough host.

templateSnippets:
  # Inherits: add, options, s
  annotation-backend-010-passthrough:
    template: |
      {%- import "util-source-acl" for SourceACL -%}
      {%%-
        if not options.passthrough {
          return
        }
        for list, test := range map[string]string{"allowlist": "unless", "denylist": "if"} {
          if networks := toStringSlice(s[list + "-source-range"]); networks {
            add("body", "acl " + list + " always_false")
            add("body", "acl not-" + list + " always_false")
            for network in networks {
              acl := list
              if hasPrefix(network, "!") {
                acl = "not-" + list
              }
              add("body", SourceACL(acl, trimPrefix(network, "!")))
            }
            add("body", sprintf("tcp-request content reject %s %s !not-%s", test, list, list))
          }
        }
      -%%}

  # Prepares the route for the host's HTTP requests.
  # Inherits: a, ingress, options, path, route, s
  annotation-policy-020-passthrough:
    template: |
      {%%-
        if s["ssl-passthrough"] {
          show render "annotation-passthrough-route" inherit_context
        }
      -%%}

  # Inherits: a, ingress, options, path, route, s
  annotation-passthrough-route:
    template: |
      {%- import "util-annotations" for Derive, Invalid -%}
      {%- import "util-detours" for Detour, UseDetour -%}
      {%- import "util-route-features" for AppliesTo -%}
      {%- import "util-route-filters" for Filter -%}
      {%%-
        for setting in keys(s) | filter(name => s[name]) {
          entry := coalesce(extraContext.annotationSettings[setting], a.sources[setting])
          if entry.guard and not AppliesTo(entry, "TLSRoute") {
            Invalid(a, setting, "it cannot be enforced on encrypted traffic. Remove it or ssl-passthrough")
          }
        }
        if route.host == "" {
          Invalid(a, "ssl-passthrough", "every rule needs a host")
        }
        if a.closed or route.closed or route.backend == "service_unavailable" or route.backend != route.serviceBackend {
          return
        }
        if port := s["ssl-passthrough-http-port"]; port {
          backend := UseDetour(Detour{a, options, path}, ingress.metadata.namespace, path.backend.service.name, port)
          route["backend"], route["serviceBackend"] = backend, backend
        } else {
          Derive(a, "ssl-passthrough", "https-redirect", true)
        }
        route["passthrough"] = true
        show Filter("passthrough")
      -%%}

  # Inherits: ingress, options, path, rank, route
  ingress-finish-500-passthrough:
    template: |
      {%%-
        s := options.annotations.settings
        if not s["ssl-passthrough"] or s.canary {
          return
        }
        isWithheld := (route.skip or route.backend != route.serviceBackend) and not options.annotations.closed
        if route.passthrough or options.passesThrough or isWithheld {
          _ = render "annotation-passthrough-host" inherit_context
        }
      -%%}

  # Each passthrough-check-* snippet sees the finished `route`, and prints a line for each guard that needs HTTP.
  # Inherits: a, route
  passthrough-check-100-steps:
    template: |
      {%- import "util-annotations" for Networks -%}
      {%- import "util-route-access" for AllowStep, DenyStep -%}
      {%- import "util-route-features" for UserSettings -%}
      {%- import "util-route-filters" for GuardsOfStream -%}
      {%%-
        // The backend enforces these two.
        allowed, denied := Networks(a, "allowlist-source-range"), Networks(a, "denylist-source-range")
        lists := []string{AllowStep(allowed), DenyStep(denied)}
        if lost := GuardsOfStream(route.policy) | reject(step => lists contains step); lost {
          // Steps do not record their hook, so this names the user's annotations that may have caused it.
          own := keys(UserSettings(a)) | filter(name => a.settings[name] and a.sources[name].key)
          likely := own | filter(name => a.sources[name].security or a.sources[name].guard)
          if likely {
            own = likely
          }
          problem := "the access check " + regexp(`\w+`).Find(lost[0])
          if own {
            problem += " of " + join(own | map(name => tostring(a.sources[name].key)), " or ")
          }
          show problem, "\n"
        }
      -%%}

  # Inherits: route
  passthrough-check-200-route:
    template: |
      {%%-
        if route.skip or route.backend != route.serviceBackend {
          show "a snippet's decision to remove a path or replace its backend\n"
        }
        // A hook sets a flag for a rule of the HTTP frontends.
        const harmless = `^(https-redirect|hsts|silent|nginx|nginx-snippet|nginx-underscores)$`
        for flag in toStringSlice(route.flags) | reject(each => regex_search(each, harmless)) {
          show "the rule for the route flag ", flag, "\n"
        }
      -%%}

  # Inherits: ingress, inherited, path
  passthrough-check-300-backend:
    template: |
      {%- import "ingress-backend" for BackendOptions -%}
      {%- import "util-backend-guards" for BackendRules, Guards, HTTPGuards -%}
      {%%-
        if HTTPGuards(BackendRules(BackendOptions(ingress, inherited, path))) {
          show "an http-request rule of the backend\n"
        }
        // An operator who guards TCP backends too has decided what applies to them.
        if Guards(render_glob "backend-profile-*") and not Guards(render_glob "tcp-backend-profile-*") {
          show "a rule in a backend-profile-* snippet\n"
        }
      -%%}

  # Inherits: ingress, options, path, rank, route
  annotation-passthrough-host:
    template: |
      {%- import "ingress-backend" for BackendFor -%}
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-annotations" for Report -%}
      {%- import "util-host-tls-cells" for ProposePassthrough -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%%-
        var a map[string]any = options.annotations
        inherited := merge(options, map[string]any{"passthrough": true})
        if not route.closed {
          if lost := strip(render_glob "passthrough-check-*" inherit_context); lost != "" {
            problem := split(lost, "\n")[0] + " cannot be enforced on encrypted traffic. " +
              "Remove passthrough, or remove that rule for this Ingress, which may need the operator"
            Report(a, a.sources["ssl-passthrough"], "InvalidAnnotationValue", problem, false)
          }
        }

        // The host's shortest path provides the Service.
        backend, order := "", sprintf(" %04d", len(tostring(path.path)))
        if not a.closed and not route.closed {
          backend = BackendFor(ingress, inherited, path)
        }
        if backend == "" or inherited.backendClosed {
          route["backend"], route["closed"] = "service_unavailable", true
          route["policy"] = RespondStep(Response{Status: 503})
          // The connections that another path passes through could ask for this one, so the host is decrypted.
          backend, order = "ssl-loopback", " "
        } else {
          options["passesThrough"] = true
          MapEntry("annotation-data.map", "namespace/" + backend, ingress.metadata.namespace, rank)
        }
        hosts := append(toStringSlice(a.settings["host-alias"]), route.host)
        for host in hosts | reject(each => each == "" or IsReserved(ingress, each)) {
          MapEntry("ssl-passthrough.map", host, backend, rank + order)
          ProposePassthrough(ingress, host, rank + order, backend == "ssl-loopback")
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
