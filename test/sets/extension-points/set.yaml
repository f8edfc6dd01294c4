# Dozens of globbed extension points that share the names of the loop they are called in. A library gives most of them,
# and the configuration overrides one.
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateConfig
metadata: {name: extension-points, namespace: edge}
spec:
  podSelector: {matchLabels: {app: haproxy}}
  libraryRefs: [{name: directives, revision: d1}, {name: features, revision: f3}]
  watchedResources:
    apps: {apiVersion: example.org/v1, resources: apps, indexBy: [metadata.namespace, metadata.name]}
  templatingSettings:
    extraContext:
      peers: [{name: one, address: "127.0.0.1:10001"}, {name: two, address: "127.0.0.2:10001"}]
      features: [status, cache, mirror, rate-limits]
      errorPages: {"503": "sorry.http", "504": ""}
  haproxyConfig:
    template: |
      {%- import "util-annotations" for Ann, Flag -%}
      {%- import "util-features" for Has -%}
      global
          maxconn 1000
          {{ render_glob "global-*" }}
      {{ on_own_lines(render_glob "resolvers-*") }}
      {{ on_own_lines(render_glob "peers-*") }}
      {{ on_own_lines(render_glob "caches-*") }}
      {{ on_own_lines(render_glob "userlists-*") }}
      {{ on_own_lines(render_glob "errors-*") }}
      defaults base
          mode http
          timeout connect 1s
          timeout client 1s
          timeout server 1s
          {{ render_glob "defaults-*" default "# no defaults besides" }}
      {% if Has("status") != "" %}
      frontend status from base
          bind 127.92.2.1:18404
          {{ render_glob "status-*" }}
      {% end %}
      frontend in from base
          bind 127.92.2.1:18080
          {{ render_glob "frontend-top-*" }}
          {{ render_glob "frontend-variables-*" }}
          {{ render_glob "frontend-acl-*" }}
          {{ render_glob "frontend-tables-*" }}
          {{ render_glob "frontend-filters-*" }}
          {{ render_glob "frontend-redirects-*" }}
          {{ render_glob "frontend-rule-*" }}
          {{ render_glob "frontend-response-*" }}
          {{ render_glob "frontend-log-*" }}
          {{ render_glob "frontend-routing-*" }}
          {{ render_glob "frontend-bottom-*" }}
      {{ on_own_lines(render_glob "tcp-frontends-*") }}
      {% for _, app := range resources.apps.List() %}
      {% name := app.metadata.namespace + "." + app.metadata.name %}
      {% serverOpts := map[string]any{"flags": []any{}, "port": 80} %}
      {% guard := map[string]bool{} %}
      {{ render_glob "backend-guard-*" inherit_context -}}
      {% if guard.skip %}
      {% continue %}
      {% end %}
      backend {{ name }} from base
          {{ render_glob "backend-top-*" inherit_context }}
          {{ render_glob "backend-tables-*" inherit_context }}
          {{ render_glob "backend-access-*" inherit_context }}
          {{ render_glob "backend-directives-*" inherit_context }}
          {{ render_glob "backend-checks-*" inherit_context }}
          {{ render_glob "backend-response-*" inherit_context }}
          {{ render_glob "server-options-*" inherit_context }}
          server app 127.0.0.1:{{ serverOpts["port"] }}{% for _, flag := range serverOpts["flags"] | toSlice() %} {{ flag }}{% end %}
          {{ render_glob "backend-servers-*" inherit_context }}
          {{ render_glob "backend-bottom-*" inherit_context }}
      {% end %}
      {{ on_own_lines(render_glob "backends-shared-*") }}
      {{ render "trailer" default "" }}
  maps:
    hosts.map:
      ordered: false
      template: |
        {{ render_glob "map-hosts-*" }}
    limits.map:
      template: |
        {{ render_glob "map-limits-*" }}
  files:
    sorry.http:
      template: |
        HTTP/1.0 503 Service Unavailable
        Content-Type: text/plain

        {{ render_glob "page-sorry-*" default "Sorry." }}
    report.json:
      template: |
        {%- var report = map[string]any{} -%}
        {{- render_glob "report-*" inherit_context -}}
        {{ report | toJSON() }}
  templateSnippets:
    # overrides the library's
    backend-directives-300-retries:
      template: |
        {% if Ann(app, "retries") != "" %}
        retries {{ min(toint(Ann(app, "retries")), 5) }}
        {% end %}
    frontend-rule-500-own:
      template: |
        http-request deny if { path_beg /internal }
---
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateLibrary
metadata: {name: directives, namespace: edge}
spec:
  revision: d1
  templateSnippets:
    util-annotations:
      template: |
        {% macro Ann(app any, name string) string %}{{ app | dig("metadata", "annotations", "example.org/" + name) }}{% end macro %}
        {% macro Flag(app any, name string) string -%}
          {%- switch toLower(Ann(app, name)) -%}
          {%- case "true", "yes", "on", "1" -%}
            yes
          {%- end switch -%}
        {%- end macro %}
    global-100-tune:
      template: |
        tune.bufsize 16384
    global-200-ssl:
      template: |
        ssl-default-bind-options ssl-min-ver TLSv1.2
    frontend-top-100-id:
      template: |
        unique-id-format %{+X}o\ %ci:%cp
    frontend-acl-100-health:
      template: |
        acl is-health path /healthz
    frontend-acl-200-api:
      template: |
        acl is-api path_beg /api/
    frontend-rule-100-health:
      template: |
        http-request return status 200 if is-health
    frontend-rule-200-hosts:
      template: |
        {% import "util-annotations" for Flag %}
        {% for _, app := range resources.apps.List() %}
        {% if Flag(app, "disabled") != "" %}
        {% continue %}
        {% end %}
        {% for _, host := range app | dig("spec", "hosts") | toSlice() | toStringSlice() | sort_strings() %}
        use_backend {{ app.metadata.namespace }}.{{ app.metadata.name }} if { req.hdr(host),host_only -i {{ host }} }
        {% end %}
        {% end %}
    backend-guard-100-disabled:
      template: |
        {%- import "util-annotations" for Flag -%}
        {%- if Flag(app, "disabled") != "" %}{% guard.skip = true %}{% end -%}
    backend-guard-200-port:
      template: |
        {%- if port := app | dig("spec", "port"); not isNil(port) -%}
        {%- serverOpts["port"] = port -%}
        {%- end -%}
    backend-top-100-comment:
      template: |
        # {{ app.metadata.name | title() }}: {{ app | dig("spec", "hosts") | toSlice() | len() }} hosts
    backend-directives-100-balance:
      template: |
        {% balance := Ann(app, "balance") %}
        {% if balance != "" %}
        balance {{ balance }}
        {% if hasPrefix(balance, "hash ") %}
        hash-type consistent
        {% end %}
        {% end %}
    backend-directives-200-timeouts:
      template: |
        {% for _, which := range []string{"connect", "queue", "server", "tunnel"} %}
        {% value := Ann(app, "timeout-" + which) %}
        {% if regex_search(value, `^[0-9]+(us|ms|s|m|h|d)?$`) %}
        timeout {{ which }} {{ value }}
        {% else if value != "" %}
        # timeout-{{ which }} is no duration: {{ value | toJSON() }}
        {% end %}
        {% end %}
    backend-directives-300-retries:
      template: |
        # the library's text, which the configuration overrides
    backend-directives-400-headers:
      template: |
        {% for _, line := range split(Ann(app, "request-headers"), "\n") %}
        {% parts := splitN(line, ":", 2) %}
        {% if len(parts) == 2 and regex_search(parts[0], `^[A-Za-z][-A-Za-z0-9]*$`) %}
        http-request set-header {{ parts[0] }} "{{ parts[1] | trimSpace() | replace("\"", "") }}"
        {% end %}
        {% end %}
    backend-directives-500-rewrite:
      template: |
        {% if target := Ann(app, "rewrite"); target != "" %}
        http-request set-path {{ target }}%[path]
        {% end %}
    backend-directives-600-cors:
      template: |
        {%- import "util-annotations" for Flag -%}
        {% if Flag(app, "cors") != "" %}
        http-response set-header Access-Control-Allow-Origin "*"
        {% end %}
    server-options-100-check:
      template: |
        {%- if not (Ann(app, "check") == "false") %}{% serverOpts["flags"] = append(serverOpts["flags"], "check") %}{% end -%}
    server-options-200-weight:
      template: |
        {%- if weight := Ann(app, "weight"); isdigit(weight) and toint(weight) <= 256 -%}
        {%- serverOpts["flags"] = append(serverOpts["flags"], "weight " + weight) -%}
        {%- end -%}
    server-options-300-proxy:
      template: |
        {%- if version := Ann(app, "proxy-protocol"); version == "v2" or version == "v1" -%}
        {%- serverOpts["flags"] = append(serverOpts["flags"], "send-proxy" + map[string]string{"v1": "", "v2": "-v2"}[version]) -%}
        {%- end -%}
---
# Features that are there for all, each as extensions of the points above.
apiVersion: haproxy-haptic.org/v1alpha1
kind: HAProxyTemplateLibrary
metadata: {name: features, namespace: edge}
spec:
  revision: f3
  templateSnippets:
    util-features:
      template: |
        {% macro Has(name string) string -%}
          {%- if extraContext.features | toSlice() contains name %}yes{% end -%}
        {%- end macro %}
    util-names:
      template: |
        {% import "util-annotations" for Flag %}
        {% macro Backend(app any) string %}{{ app.metadata.namespace }}.{{ app.metadata.name }}{% end macro %}
        {% macro Zone(app any) string %}{{ app | dig("metadata", "labels", "zone") | fallback("none") }}{% end macro %}
        {% macro Quoted(text string) string %}"{{ text | replace("\\", "\\\\") | replace("\"", "\\\"") }}"{% end macro %}
    util-shared:
      template: |
        {%- import "util-annotations" for Flag -%}
        {%- apps, made := shared.ComputeIfAbsent("enabled-apps", func() any {
          var enabled []any
          for _, app := range resources.apps.List() {
            if Flag(app, "disabled") == "" {
              enabled = append(enabled, app)
            }
          }
          return sort_by(enabled, []string{"metadata.namespace", "metadata.name"})
        }) -%}
        {%- byZone, _ := shared.ComputeIfAbsent("apps-by-zone", func() any {
          return group_by(apps, func(app any) any { return app | dig("metadata", "labels", "zone") | fallback("none") })
        }) -%}
        {%- if made -%}# {{ len(apps) }} apps in {{ len(keys(byZone)) }} zones{%- end -%}
    global-300-log:
      template: |
        log stdout format raw local0 info
    global-400-runtime:
      template: |
        {% import "util-features" for Has %}
        {% if Has("cache") != "" %}
        tune.http.maxhdr 128
        {% end %}
        set-dumpable
    resolvers-100-cluster:
      template: |
        {% if servers := extraContext | dig("nameservers") | toSlice(); len(servers) > 0 %}
        resolvers cluster
            {% for i, address := range servers %}
            nameserver dns{{ i + 1 }} {{ address }}:53
            {% end %}
        {% end %}
    peers-100-local:
      template: |
        {%- peers := extraContext.peers | toSlice() -%}
        {%- if len(peers) > 1 %}
        peers sync
            {% for _, peer := range sort_by(peers, []string{"name"}) %}
            peer {{ peer.name }} {{ peer.address }}
            {% end %}
        {% end %}
    caches-100-static:
      template: |
        {% import "util-features" for Has %}
        {% if Has("cache") != "" %}
        cache static
            total-max-size 16
            max-object-size 65536
            max-age 60
        {% end %}
    userlists-100-apps:
      template: |
        {% import "util-annotations" for Ann %}
        {% import "util-names" for Backend %}
        {{ on_own_lines(render "util-shared") }}
        {% for _, app := range shared.Get("enabled-apps") | toSlice() %}
        {% users := Ann(app, "users") | strip() %}
        {% if users != "" %}
        userlist {{ Backend(app) }}
            {% for _, entry := range split(users, ",") %}
            {% fields := splitN(strip(entry), ":", 2) %}
            {% if len(fields) == 2 and regex_search(fields[0], `^[a-z][a-z0-9]*$`) and regex_search(fields[1], `^\$5\$[./0-9A-Za-z$]+$`) %}
            user {{ fields[0] }} password {{ fields[1] }}
            {% else %}
            # entry {{ entry | strip() | toJSON() }} names no user with a SHA-256 hash
            {% end %}
            {% end %}
        {% end %}
        {% end %}
    errors-100-pages:
      template: |
        {% pages := extraContext.errorPages %}
        {% if len(pages) > 0 %}
        http-errors pages
            {% for code, file := range pages %}
            {% if file != "" %}
            errorfile {{ code }} {{ pathResolver.GetPath(tostring(file), "file") }}
            {% end %}
            {% end %}
        {% end %}
    defaults-100-options:
      template: |
        option httplog
        option dontlognull
        option redispatch 1
    defaults-200-retry:
      template: |
        retries 2
        retry-on conn-failure empty-response
    defaults-300-pages:
      template: |
        {% for code, file := range extraContext.errorPages %}
        {% if file != "" %}
        errorfiles pages {{ code }}
        {% end %}
        {% end %}
    status-100-monitor:
      template: |
        monitor-uri /ready
    status-200-stats:
      template: |
        stats enable
        stats uri /stats
        stats refresh 10s
    status-300-apps:
      template: |
        {% import "util-names" for Backend %}
        {% for _, app := range shared.Get("enabled-apps") | toSlice() %}
        acl down-{{ Backend(app) }} nbsrv({{ Backend(app) }}) lt 1
        {% end %}
    frontend-variables-100-host:
      template: |
        http-request set-var(txn.host) req.hdr(host),host_only,lower
        http-request set-var(txn.backend) var(txn.host),map_str({{ pathResolver.GetPath("hosts.map", "map") }})
    frontend-variables-200-request:
      template: |
        http-request set-var(txn.id) unique-id
    frontend-tables-100-rates:
      template: |
        {% import "util-features" for Has %}
        {% if Has("rate-limits") != "" %}
        http-request track-sc0 src table rates
        {% end %}
    frontend-filters-200-compression:
      template: |
        filter compression
        compression algo gzip
        compression type text/plain text/html application/json
    frontend-filters-100-cache:
      template: |
        {% import "util-features" for Has %}
        {% if Has("cache") != "" %}
        filter cache static
        http-request cache-use static if { path_beg /static/ }
        http-response cache-store static
        {% end %}
    frontend-redirects-100-slash:
      template: |
        http-request redirect code 301 location /index if { path_reg ^/index/+$ }
    frontend-redirects-200-apps:
      template: |
        {% import "util-annotations" for Ann %}
        {% for _, app := range shared.Get("enabled-apps") | toSlice() %}
        {% target := Ann(app, "root") %}
        {% if hasPrefix(target, "/") and not (target contains " ") %}
        {% for _, host := range app | dig("spec", "hosts") | toSlice() | toStringSlice() | sort_strings() | unique() %}
        http-request redirect code 302 location {{ target }} if { path / } { var(txn.host) -m str {{ host | toLower() }} }
        {% end %}
        {% end %}
        {% end %}
    frontend-rule-300-limits:
      template: |
        {% import "util-features" for Has %}
        {% if Has("rate-limits") != "" %}
        http-request deny deny_status 429 if { var(txn.host),map_str_int({{ pathResolver.GetPath("limits.map", "map") }},0) gt 0 } { sc_http_req_rate(0,rates),sub(txn.limit) gt 0 }
        {% end %}
    frontend-rule-050-limit:
      template: |
        http-request set-var(txn.limit) var(txn.host),map_str_int({{ pathResolver.GetPath("limits.map", "map") }},1000)
    frontend-response-100-security:
      template: |
        {% for _, header := range []any{[]any{"X-Content-Type-Options", "nosniff"}, []any{"Referrer-Policy", "same-origin"}} %}
        http-response set-header {{ header[0] }} {{ header[1] }}
        {% end %}
    frontend-response-200-id:
      template: |
        http-response set-header X-Request-Id %[var(txn.id)]
    frontend-log-100-format:
      template: |
        log global
    frontend-routing-100-map:
      template: |
        use_backend %[var(txn.backend)] if { var(txn.backend) -m found }
    frontend-routing-900-default:
      template: |
        default_backend nobody
    frontend-bottom-100-count:
      template: |
        # {{ len(shared.Get("enabled-apps") | toSlice()) }} apps are routed
    tcp-frontends-100-apps:
      template: |
        {% import "util-annotations" for Ann %}
        {% import "util-names" for Backend %}
        {%- var taken = map[string]any{} -%}
        {% for _, app := range shared.Get("enabled-apps") | toSlice() %}
        {% port := Ann(app, "tcp-port") %}
        {% if isdigit(port) and toint(port) > 20000 and toint(port) < 30000 %}
        {% if owner := taken[port]; not isNil(owner) %}
        {% recordEvent(app, "PortTaken", sprintf("port %s belongs to %s", port, owner)) %}
        {% continue %}
        {% end %}
        {% taken[port] = Backend(app) %}
        frontend tcp-{{ port }}
            mode tcp
            timeout client 1m
            bind 127.92.2.1:{{ port }}
            default_backend tcp-{{ Backend(app) }}
        backend tcp-{{ Backend(app) }}
            mode tcp
            timeout connect 1s
            timeout server 1m
            server app 127.0.0.1:{{ app | dig("spec", "port") | fallback(80) }}
        {% end %}
        {% end %}
    backend-guard-300-name:
      template: |
        {%- if not regex_search(name, `^[a-z0-9.-]+$`) %}{% guard.skip = true %}{% recordEvent(app, "BadName", "it cannot name a backend") %}{% end -%}
    backend-top-200-zone:
      template: |
        {% import "util-names" for Zone %}
        {% if Zone(app) != "none" %}
        # in zone {{ Zone(app) }}, with {{ len((shared.Get("apps-by-zone") | dig(Zone(app))) | toSlice()) - 1 }} others
        {% end %}
    backend-tables-100-sticky:
      template: |
        {%- import "util-annotations" for Flag -%}
        {% if Flag(app, "sticky") != "" %}
        stick-table type ip size 10k expire 30m{% if len(extraContext.peers | toSlice()) > 1 %} peers sync{% end %}

        stick on src
        {% end %}
    backend-access-100-users:
      template: |
        {% if Ann(app, "users") | strip() != "" %}
        http-request auth realm {{ name }} unless { http_auth({{ name }}) }
        {% end %}
    backend-access-200-sources:
      template: |
        {% sources := Ann(app, "allow") %}
        {% if sources != "" %}
        {% networks := map(split(sources, ","), func(each any) any { return strip(tostring(each)) }) %}
        {% isNetwork := func(each any) bool { return regex_search(tostring(each), `^[0-9]{1,3}([.][0-9]{1,3}){3}(/[0-9]{1,2})?$`) } %}
        {% if good := filter(networks, isNetwork); len(good) > 0 %}
        http-request deny unless { src {{ good | join(" ") }} }
        {% end %}
        {% for _, each := range reject(networks, isNetwork) %}
        # {{ each | toJSON() }} is no network
        {% end %}
        {% end %}
    backend-directives-050-mode:
      template: |
        {% switch Ann(app, "protocol") %}
        {% case "h2", "grpc" %}
        {% serverOpts["flags"] = append(serverOpts["flags"], "proto h2") %}
        {% case "tcp" %}
        # protocol tcp has a frontend of its own
        {% case "", "http" %}
        {% default %}
        # protocol {{ Ann(app, "protocol") | toJSON() }} is not known
        {% end %}
    backend-directives-700-path:
      template: |
        {% if prefix := Ann(app, "strip-prefix"); hasPrefix(prefix, "/") %}
        http-request set-path %[path,regsub(^{{ prefix | sanitize_regex() }},,)]
        {% end %}
    backend-checks-100-http:
      template: |
        {%- import "util-names" for Quoted -%}
        {% if path := Ann(app, "check-path"); hasPrefix(path, "/") %}
        option httpchk
        http-check send meth GET uri {{ Quoted(path) }} ver HTTP/1.1 hdr host {{ Quoted(name) }}
        http-check expect status {{ Ann(app, "check-status") | fallback("") | toint() | max(200) }}
        {% end %}
    backend-response-100-server:
      template: |
        http-response del-header Server
    backend-response-200-cookies:
      template: |
        {%- import "util-annotations" for Flag -%}
        {% if Flag(app, "secure-cookies") != "" %}
        http-response replace-header Set-Cookie (.*) \1;\ Secure;\ HttpOnly
        {% end %}
    backend-servers-100-spare:
      template: |
        {% if spare := Ann(app, "spare"); regex_search(spare, `^[0-9.]+:[0-9]+$`) %}
        server spare {{ spare }} backup
        {% end %}
    backend-bottom-100-end:
      template: |
        {% if not isNil(app | dig("spec", "note")) %}
        # {{ app | dig("spec", "note") | toJSON() }}
        {% end %}
    backends-shared-100-nobody:
      template: |
        backend nobody from base
            http-request return status 404 content-type text/plain string "nobody is here"
    backends-shared-200-rates:
      template: |
        {% import "util-features" for Has %}
        {% if Has("rate-limits") != "" %}
        backend rates
            stick-table type ip size 100k expire 1m store http_req_rate(10s)
        {% end %}
    map-hosts-100-apps:
      template: |
        {%- import "util-names" for Backend -%}
        {% for _, app := range shared.Get("enabled-apps") | toSlice() %}
        {% for _, host := range app | dig("spec", "hosts") | toSlice() | toStringSlice() | sort_strings() %}
        {% if first_seen("host", host) %}
        {{ host | toLower() }} {{ Backend(app) }}
        {% end %}
        {% end %}
        {% end %}
    map-limits-100-apps:
      template: |
        {%- import "util-annotations" for Ann -%}
        {%- var lines []any = []any{} -%}
        {% for _, app := range shared.Get("enabled-apps") | toSlice() %}
        {% limit := Ann(app, "limit") %}
        {% if isdigit(limit) %}
        {% for _, host := range app | dig("spec", "hosts") | toSlice() %}
        {% lines = append(lines, (host | tostring() | toLower()) + " " + limit) %}
        {% end %}
        {% end %}
        {% end %}
        {{- sort_strings(lines) | join("\n") }}
    page-sorry-100-text:
      template: |
        {% for _, zone := range keys(shared.Get("apps-by-zone")) | sort_strings() -%}
        zone {{ zone }} is away
        {% end %}
    report-100-apps:
      template: |
        {%- report["apps"] = len(shared.Get("enabled-apps") | toSlice()) -%}
    report-200-zones:
      template: |
        {%- var zones = map[string]any{} -%}
        {%- for zone, apps := range shared.Get("apps-by-zone") -%}
          {%- zones[tostring(zone)] = map(apps, func(app any) any { return app.metadata.name }) -%}
        {%- end -%}
        {%- report["zones"] = zones -%}
    trailer:
      template: |
        # the end
