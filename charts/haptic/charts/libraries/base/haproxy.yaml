# The outline of haproxy.cfg. Other files and libraries fill it through the patterns of render_glob.
haproxyConfig:
  template: |
    {% import "util-client-connections" for ConnectionLimit %}
    {%%
      // These stages run for their effects. Each may read what the earlier ones published.
      _ = render_glob "route-inputs-*"
      _ = render_glob "routes-*"
      _ = render_glob "features-*"
      _ = render_glob "status-patches-*"
    -%%}
    # Rendered by HAPTIC. Manual changes are overwritten.
    # Contents
    #   PART 1  Global settings, defaults and shared tables
    #   PART 2  Frontends: status, those for clients (http, https, gateway-*), then internal ones
    #   PART 3  Profiles: the defaults sections of the backends
    #   PART 4  Backends
    #
    # Routes are not in this file. Each is an entry in maps/ with a backend and steps, such as an allow list or a
    # rewrite. A client frontend has four stages: 1. Find the route, 2. Run the steps, 3. Choose the backend,
    # 4. Return the response. "haptic explain URL" traces a request through them.
    #
    # To add your own lines, add an entry to templateSnippets whose name matches a "Snippets:" comment. Snippets appear
    # there in name order, among the bundled ones. Most rules belong in one like frontend-filters-300-NAME.
    # Comments that start with "haptic:" tell the controller which changes can wait for a reload.

    # ==== PART 1: Global settings ====
    global
        # Snippets: global-settings-*
    {{- on_own_lines(render_glob "global-settings-*") }}
    defaults haptic-base
        mode http
        # Snippets: defaults-settings-*
    {{- on_own_lines(render_glob "defaults-settings-*") }}
    defaults haptic-tcp from haptic-base
        mode tcp
        maxconn {{ ConnectionLimit() }}
    {{ render "access-log-tcp" }}

    defaults haptic-frontend from haptic-base
        maxconn {{ ConnectionLimit() }}
        # A reload closes an idle connection only after its next response, so no HTTP/1.1 request is lost.
        option idle-close-on-response
    {{ render "frontend-error-files" }}
    {{ render "access-log-http" }}

    {{ render "hop-defaults" }}
    # Sections without "from" inherit the last defaults section.
    defaults haptic-implicit from haptic-base
    {# The profiles stay here if a user's global-top-* or frontends-* snippet depends on that. #}
    {{ planRegistry.ProfileGroup(map[string]any{
      "before": render "profiles-heading",
      "common": []string{"mode http", "balance roundrobin", "retry-on conn-failure empty-response", "http-reuse safe"},
      "purpose": "Not preloaded: for the backends that name it",
      "after": "defaults haptic-implicit-after-profiles from haptic-base",
    }) }}
    # Snippets: global-top-*
    {{ render_glob "global-top-*" }}
    # ==== PART 2: Frontends ====
    # Snippets: frontends-*
    {{ render_glob "frontends-*" }}
    {{ planRegistry.MoveProfileGroup() }}

    # ==== PART 4: Backends ====
    # Snippets: backends-*; default-backend-* replaces default_backend, and backend-directives-* adds to an Ingress's.
    {{ render_glob "backends-*" }}

templateSnippets:
  # These declare the groups, so that the maps render without any routing library.
  route-inputs-000-group:
    incremental: {bindingsTemplate: "{}", group: route-inputs, effects: [publishValue]}
    template: '{{- "" -}}'

  routes-000-group:
    incremental: {bindingsTemplate: "{}", group: routes, effects: [publishValue]}
    template: '{{- "" -}}'

  # Functions publish the data that many routes share in this group.
  route-data-000-group:
    incremental: {mode: function, group: route-data, effects: [publishValue]}
    template: '{{- "" -}}'

  global-settings-100-process:
    template: |
      {# Paths are relative to haproxy.cfg, so the text is the same on every pod. #}
          default-path config
          {% socket := pathResolver.GetBaseDir() + "/haproxy-worker.sock" %}
          stats socket "${HAPTIC_WORKER_SOCKET-{{ socket }}}" mode 600 level admin
          hard-stop-after {{ extraContext.hardStopAfter }}
          mworker-max-reloads {{ extraContext.maxReloads }}

  # HAProxy 3.5 would move into an empty folder, where it reaches neither its internal sockets nor its state files.
  global-settings-101-no-chroot:
    template: |2
          .if version_atleast(3.5)
          chroot /
          .endif

  # An .if around a section would keep the checks from skipping unchanged certificates.
  global-top-050-http-hardening:
    template: |
      {% if capabilities.supports_http_hardening %}

      # Routes decide about header names with underscores, also for clients with public addresses.
      http-hardening untrusted
          delete-underscore-in-header-name off
          delete-underscore-in-trailer-name off
      {% end %}

  defaults-settings-300-timeouts:
    template: |
      {% for name, value := range extraContext.timeouts %}
          timeout {{ toKebab(name) }} {{ value }}
      {% end %}

  defaults-settings-400-retries:
    template: |
      {# Every retry goes to another server. #}
          retries 3
          option redispatch 1
