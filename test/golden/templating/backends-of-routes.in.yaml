# Macros from an imported file, loops over watched-like data, option snippets in their caller's context, both white-space rules.
template: |
  {% import "lib" for BackendName, Servers %}
  {#- every route has a backend #}
  frontend http
    bind *:8080
  {%- for _, route := range routes %}
    use_backend {{ BackendName(route) }} if { req.hdr(host) -i {{ route.spec.host | fallback("*") }} }
  {%- end %}

  {% for _, route := range routes -%}
  {% var opts = map[string]any{"count": 0} -%}
  backend {{ BackendName(route) }}
    mode http
    {{- render_glob "option-*" inherit_context }}
    # {{ opts.count }} options
  {{ Servers(route | dig("spec", "endpoints") | toSlice()) }}
  {% else %}
  # no routes
  {% end %}
snippets:
  lib: |
    {% macro BackendName(route any) string %}{{ join_key("_", dig(route, "metadata", "namespace"), dig(route, "metadata", "name")) }}{% end %}
    {% macro Servers(endpoints []any) string -%}
    {% for i, endpoint := range endpoints -%}
    {%- if endpoint.ready | fallback(true) %}
      server s{{ i + 1 }} {{ endpoint.address }}:{{ endpoint.port | fallback(80) }} check
    {%- end -%}
    {% end -%}
    {% end %}
  option-timeout: |
    {%- var timeout = route | dig("metadata", "annotations", "example.org/timeout") | fallback("") | tostring() -%}
    {%- if timeout != "" %}
      timeout server {{ timeout }}
    {%- opts.count++ -%}
    {%- end -%}
  option-balance: |
    {#- The left marker keeps the newline after the tag. #}
    {%- if route.spec.balance %}
      balance {{ route.spec.balance }}
    {%- opts["count"] = toint(opts.count) + 1 -%}
    {%- end -%}
data:
  routes:
    - metadata: { namespace: default, name: web, annotations: { "example.org/timeout": 5s } }
      spec:
        host: web.example
        balance: leastconn
        endpoints:
          - { address: 10.0.0.1, port: 8080 }
          - { address: 10.0.0.2, ready: false }
          - { address: 10.0.0.3 }
    - metadata: { namespace: default, name: bare }
