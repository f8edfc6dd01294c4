files:
  400.http:
    template: |
      {%- import "util-error-page" for ErrorPage -%}
      {{- ErrorPage("400 Bad Request", "The request is invalid.") -}}
  403.http:
    template: |
      {%- import "util-error-page" for ErrorPage -%}
      {{- ErrorPage("403 Forbidden", "Access is denied.") -}}
  404.http:
    template: |
      {%- import "util-error-page" for ErrorPage -%}
      {{- ErrorPage("404 Not Found", "No route matches this host and path.") -}}
  408.http:
    template: |
      {%- import "util-error-page" for ErrorPage -%}
      {{- ErrorPage("408 Request Timeout", "The request did not arrive in time.") -}}
  500.http:
    template: |
      {%- import "util-error-page" for ErrorPage -%}
      {{- ErrorPage("500 Internal Server Error", "The request could not be processed.") -}}
  502.http:
    template: |
      {%- import "util-error-page" for ErrorPage -%}
      {{- ErrorPage("502 Bad Gateway", "The service sent an invalid response.") -}}
  503.http:
    template: |
      {%- import "util-error-page" for ErrorPage -%}
      {{- ErrorPage("503 Service Unavailable", "No endpoint of the service is ready.") -}}
  504.http:
    template: |
      {%- import "util-error-page" for ErrorPage -%}
      {{- ErrorPage("504 Gateway Timeout", "The service did not respond in time.") -}}

templateSnippets:
  # Without Content-Length, every error page would close the client's connection.
  util-error-page:
    template: |
      {% macro ErrorPage(status string, text string) %}
      {% page := "<!doctype html><title>" + status + "</title><h1>" + status + "</h1><p>" + text + "</p>\n" %}
      HTTP/1.1 {{ status }}
      Content-Type: text/html; charset=utf-8
      Cache-Control: no-cache
      Content-Length: {{ len(page) }}

      {{ page -}}
      {% end %}

  # Denies matching requests. A refusal-pages-* snippet can respond first with a page of its own.
  util-refuse:
    template: |
      {% macro Refuse(refusalStatus int, cond string) %}
      {% rule := "http-request" %}
      {{ render_glob "refusal-pages-*" inherit_context }}
          {{ rule }} deny deny_status {{ refusalStatus }} if {{ cond -}}
      {% end %}

  defaults-settings-500-error-pages:
    template: |
      {% for status in []int{400, 403, 404, 408, 500, 502, 503, 504} %}
          errorfile {{ status }} {{ pathResolver.GetPath(tostring(status) + ".http", "file") }}
      {% end %}

  backends-100-errors:
    template: |
      {% custom := render_glob "default-backend-*" %}
      {% if strip(custom) != "" %}
      {{ custom }}
      {% else %}
      backend default_backend from haptic-base
          http-request return status 404 default-errorfiles
      {% end %}

      backend internal_error from haptic-base
          http-request return status 500 default-errorfiles

      backend service_unavailable from haptic-base
          http-request return status 503 default-errorfiles
