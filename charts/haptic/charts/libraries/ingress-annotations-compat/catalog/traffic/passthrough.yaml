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
  annotation-backend-010-passthrough:
    template: |
      {%%-
        if not options.passthrough {
          return
        }
        serverOpts["mode"] = "tcp"
        for list, test := range map[string]string{"allowlist": "unless", "denylist": "if"} {
          if networks := toStringSlice(s[list + "-source-range"]); networks {
            add("body", "acl " + list + " always_false")
            add("body", "acl not-" + list + " always_false")
            for network in networks {
              acl := list
              if hasPrefix(network, "!") {
                acl = "not-" + list
              }
              add("body", sprintf("acl %s src %s", acl, trimPrefix(network, "!")))
            }
            add("body", sprintf("tcp-request content reject %s %s !not-%s", test, list, list))
          }
        }
      -%%}

  # HAProxy ignores HTTP rules in a TCP backend.
  annotation-backend-zzz-passthrough:
    template: |
      {%- import "util-annotations" for Report -%}
      {%%-
        if not options.passthrough {
          return
        }
        const rejects = `^\s*http-request\s+(deny|reject|tarpit|silent-drop|auth|return)\b`
        lines := append(toStringSlice(serverOpts.body), toStringSlice(serverOpts.profile)...)
        if lines | filter(line => regex_search(line, rejects)) {
          origin := merge(a.sources["ssl-passthrough"], map[string]any{"security": true})
          problem := "an http-request rule of the backend cannot be enforced on encrypted traffic. Remove it"
          Report(a, origin, "InvalidAnnotationValue", problem, false)
          // The backend stays unused, but HAProxy would warn about its rules.
          serverOpts["body"], serverOpts["profile"] = []any{}, []any{}
        }
      -%%}

  # Prepares the route for the host's HTTP requests.
  annotation-policy-020-passthrough:
    template: |
      {%%-
        if s["ssl-passthrough"] {
          show render "annotation-passthrough-route" inherit_context
        }
      -%%}

  annotation-passthrough-route:
    template: |
      {%- import "util-annotations" for Derive, Invalid -%}
      {%- import "util-route-features" for AppliesTo -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-service-backend" for UseService -%}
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
        if a.closed or route.closed or route.backend == "service_unavailable" {
          return
        }
        if port := s["ssl-passthrough-http-port"]; port {
          route["backend"] = UseService(ingress.metadata.namespace, path.backend.service.name, port, nil).Name
        } else {
          Derive(a, "ssl-passthrough", "https-redirect", true)
        }
        route["passthrough"] = true
        show Filter("passthrough")
      -%%}

  # It comes last, so that it sees the steps of all hooks.
  ingress-route-zzz-passthrough:
    template: |
      {%%-
        if options.annotations.settings["ssl-passthrough"] and (route.passthrough or options.passesThrough) {
          _ = render "annotation-passthrough-host" inherit_context
        }
      -%%}

  annotation-passthrough-host:
    template: |
      {%- import "ingress-backend" for BackendFor -%}
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-annotations" for Networks, Report -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-access" for AllowStep, DenyStep -%}
      {%- import "util-route-backends" for RespondStep, Response -%}
      {%- import "util-route-features" for UserSettings -%}
      {%- import "util-route-filters" for GuardsOfStream -%}
      {%%-
        var a map[string]any = options.annotations
        // The backend enforces these two.
        allowed, denied := Networks(a, "allowlist-source-range"), Networks(a, "denylist-source-range")
        lists := []string{AllowStep(allowed), DenyStep(denied)}
        if lost := GuardsOfStream(route.policy) | reject(step => lists contains step); lost and not route.closed {
          // Steps do not record their hook, so this names the user's annotations that may have caused it.
          own := keys(UserSettings(a)) | filter(name => a.settings[name] and a.sources[name].key)
          likely := own | filter(name => a.sources[name].security or a.sources[name].guard)
          if likely {
            own = likely
          }
          problem := "the guard " + regexp(`\w+`).Find(lost[0])
          if own {
            problem += " of " + join(own | map(name => tostring(a.sources[name].key)), " or ")
          }
          problem += " cannot be enforced on encrypted traffic. Use allowlist-source-range or denylist-source-range"
          Report(a, a.sources["ssl-passthrough"], "InvalidAnnotationValue", problem + ", or remove passthrough", false)
        }

        // The host's shortest path provides the Service.
        backend, order := "", sprintf(" %04d", len(tostring(path.path)))
        inherited := merge(options, map[string]any{"passthrough": true})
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
        }
      -%%}

  # Passthrough must not take over a host whose root path another namespace serves. A backend that stands in
  # while a reload is pending may have no owner, and then counts as foreign.
  ssl-tcp-request-500-annotations:
    template: |
      {% import "util-optional-maps" for MapPath %}
      {% owner := "str(namespace/),concat(,txn.backend_name),map_str(" + MapPath("annotation-data") + ",-)" %}
      {% rootOwner := "var(txn.host),concat(/),map_beg(" + MapPath("path-prefix") + "),field(2,/)" %}
          tcp-request content set-var(txn.namespace) {{ owner }}
          acl foreign_root {{ rootOwner }},strcmp(txn.namespace),bool -m bool
          tcp-request content unset-var(txn.backend_name) if foreign_root
