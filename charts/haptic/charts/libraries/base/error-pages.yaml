# The pages of the errors that HAProxy answers itself, and the backends for requests without a usable route.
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
      {{- ErrorPage("503 Service Unavailable", "The service is unavailable.") -}}
  504.http:
    template: |
      {%- import "util-error-page" for ErrorPage -%}
      {{- ErrorPage("504 Gateway Timeout", "The service did not respond in time.") -}}

templateSnippets:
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

  util-error-pages:
    template: |
      {%%
        var ErrorStatuses = []int{400, 401, 403, 404, 405, 408, 413, 421, 429, 500, 502, 503, 504}
      %%}

  # Denies matching requests. A refusal-pages-* snippet can respond first with a page of its own.
  util-refuse:
    template: |
      {% macro Refuse(refusalStatus int, cond string) %}
      {% rule := "http-request" %}
      {{ render_glob "refusal-pages-*" inherit_context }}
          {{ rule }} deny deny_status {{ refusalStatus }} if {{ cond -}}
      {% end %}

  # An errorfile is the same for all clients, but a gRPC client must get no body. So the body comes from a map, under a
  # key that gRPC calls miss. A page that cannot be split this way stays an errorfile.
  defaults-settings-500-error-pages:
    template: |
      {%- import "util-error-page" for ErrorPage -%}
      {%- import "util-escape" for Quote, QuoteFormat -%}
      {%- import "util-register-map" for RegisterMap -%}
      {%%-
        pages := map[int]string{
          400: render "file:400.http",
          401: ErrorPage("401 Unauthorized", "The request needs valid credentials."),
          403: render "file:403.http",
          404: render "file:404.http",
          405: ErrorPage("405 Method Not Allowed", "This method is not allowed."),
          408: render "file:408.http",
          413: ErrorPage("413 Content Too Large", "The request body is too large."),
          421: ErrorPage("421 Misdirected Request", "The request needs a new connection."),
          429: ErrorPage("429 Too Many Requests", "Try again later."),
          500: render "file:500.http",
          502: render "file:502.http",
          503: render "file:503.http",
          504: render "file:504.http",
        }
        // A user's file replaces these pages.
        pages[401] = render "file:default-401.http" default pages[401]
        pages[405] = render "file:default-405.http" default pages[405]
        pages[413] = render "file:default-413.http" default pages[413]
        pages[421] = render "file:default-421.http" default pages[421]
        pages[429] = render "file:default-429.http" default pages[429]
        bodies := ""
        lookUp := "concat(,txn.grpc),map_str(" + pathResolver.GetPath("error-pages.map", "map") + "),b64dec"
        // HAProxy cuts a line of this map at 16 KiB, even with larger buffers.
        limit := min(12000, toint(extraContext.buffers.size) * 2 / 3)
        for status, page := range pages {
          // The status, the headers and the body.
          parts := regexp(`(?s)^\s*HTTP/1\.[01] (\d+)[^\n]*\n(.*?)\r?\n\r?\n(.+)$`).FindSubmatch(page)
          text := ""
          if parts and toint(parts[1]) == status and len(page) <= limit {
            text = parts[3]
          }
          // HAProxy 3.0 percent-encodes the control characters of a format's values.
          if not capabilities.supports_line_feeds_in_formats {
            text = strip(text)
            if regexp(`[\x00-\x1f\x7f]`).Match(text) {
              text = ""
            }
          }
          if text == "" {
            name := regexp(`^4(01|05|13|21|29)`).ReplaceAll(status + ".http", "default-${0}")
            show sprintf("    errorfile %d %s\n", status, pathResolver.GetPath(name, "file"))
            continue
          }
          contentType, headers := "text/html", ""
          for header in regexp(`(?m)^([-\w]+):[ \t]*(.+?)\r?$`).FindAllSubmatch(parts[2], -1) {
            if toLower(header[1]) == "content-type" {
              contentType = header[2]
            } else if toLower(header[1]) != "content-length" {
              headers += " hdr " + header[1] + " " + QuoteFormat(header[2])
            }
          }
          bodies += status + " " + base64(text) + "\n"
          body := sprintf("%%[str(%d),%s]", status, lookUp)
          show "    http-error status ", status, " content-type ", Quote(contentType), " lf-string ", body, headers
          show "\n"
        }
        _ = RegisterMap("error-pages.map", bodies, false)
      -%%}

  # HAProxy answers malformed and late requests before it can evaluate a format, so these must be files.
  # It then closes the connection, but sends the file as it is.
  frontend-error-files:
    template: |
      {%%
        for status, page := range map[int]string{400: render "file:400.http", 408: render "file:408.http"} {
          head := regexp(`(?s)^.*?\n\r?\n`).Find(page)
          if not regexp(`(?im)^connection:`).Match(head) {
            page = regexp(`^\s*HTTP/[^\n]*\n`).ReplaceAll(page, "${0}Connection: close\n")
          }
          page = trimSuffix(page, "\n") + "\n"
          show sprintf("    errorfile %d %s\n", status, fileRegistry.Register("file", status + "-close.http", page))
        }
      %%}

  frontend-filters-999-grpc-status:
    template: |
      {# route-errors.lua has the statuses. #}
          acl empty_body res.hdr_val(content-length) eq 0
          acl has_grpc_status res.fhdr(grpc-status) -m found
          http-after-response lua.route_grpc_status if grpc { status ge 300 } empty_body !has_grpc_status

  backends-100-errors:
    template: |
      {% custom := render_glob "default-backend-*" %}
      {% if strip(custom) != "" %}
      {{ custom }}
      {% else %}
      backend default_backend from haptic-base
          http-request set-var(txn.reason,ifnotset) str(no_route)
          http-request return status 404 default-errorfiles
      {% end %}
      backend internal_error from haptic-base
          http-request set-var(txn.reason,ifnotset) str(invalid_backend)
          http-request return status 500 default-errorfiles
      backend service_unavailable from haptic-base
          http-request set-var(txn.reason,ifnotset) str(invalid_backend)
          http-request return status 503 default-errorfiles
