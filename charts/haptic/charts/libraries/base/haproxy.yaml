haproxyConfig:
  template: |
    {%%
      // These stages run for their effects. Each may read what the earlier ones published.
      _ = render_glob "route-inputs-*"
      _ = render_glob "routes-*"
      _ = render_glob "features-*"
      _ = render_glob "status-patches-*"
    -%%}
    # Rendered by HAPTIC. Manual changes are overwritten.
    global
    {{- on_own_lines(render_glob "global-settings-*") }}
    defaults haptic-base
        mode http
    {{- on_own_lines(render_glob "defaults-settings-*") }}
    defaults haptic-tcp from haptic-base
        mode tcp
        maxconn {{ extraContext.maxconn }}
    {{ render "access-log-tcp" }}

    defaults haptic-frontend from haptic-base
        maxconn {{ extraContext.maxconn }}
        # A reload closes an idle connection only after its next response, so no HTTP/1.1 request is lost.
        option idle-close-on-response
    {{ render "frontend-error-files" }}
    {{ render "access-log-http" }}

    {{ planRegistry.ProfileGroup() }}
    # Sections without "from" inherit the last defaults section.
    defaults haptic-implicit from haptic-base

    {{ render_glob "global-top-*" }}

    {{ render_glob "frontends-*" }}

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
