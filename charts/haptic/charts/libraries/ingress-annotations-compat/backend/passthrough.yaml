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

  annotation-policy-020-passthrough:
    template: |
      {%- import "ingress-backend" for BackendFor -%}
      {%- import "ingress-reservations" for IsReserved -%}
      {%- import "util-annotations" for Derive, Invalid -%}
      {%- import "util-publish" for MapEntry -%}
      {%- import "util-route-filters" for Filter -%}
      {%- import "util-service-backend" for UseService -%}
      {%%-
        if not s["ssl-passthrough"] {
          return
        }
        const authentication = `(auth|auth-tls|jwt|api-key)-secret|auth-url|oauth`
        const inspection = `allowed-methods|require-.*|fixed-response|waf.*|rate-limit-(r.*|connections)`
        for setting in keys(s) {
          if s[setting] and regex_search(setting, "^(" + authentication + "|" + inspection + ")$") {
            Invalid(a, setting, "it cannot be enforced on encrypted traffic. Remove it or ssl-passthrough")
          }
        }
        if route.host == "" {
          Invalid(a, "ssl-passthrough", "every rule needs a host")
        }
        if a.closed or route.closed or route.backend == "service_unavailable" {
          return
        }
        // The host's shortest path provides the Service.
        backend := BackendFor(ingress, merge(options, map[string]any{"passthrough": true}), path)
        for host in append(toStringSlice(s["host-alias"]), route.host) | reject(each => IsReserved(ingress, each)) {
          MapEntry("ssl-passthrough.map", host, backend, rank + sprintf(" %04d", len(path.path)))
        }
        MapEntry("annotation-data.map", "namespace/" + backend, ingress.metadata.namespace, rank)
        if port := s["ssl-passthrough-http-port"]; port {
          route["backend"] = UseService(ingress.metadata.namespace, path.backend.service.name, port, nil).Name
        } else {
          Derive(a, "ssl-passthrough", "https-redirect", true)
        }
        show Filter("passthrough")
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
