# The access log: one JSON object on stdout for each request or TCP connection. Each log-fields-* snippet adds fields.
templateSnippets:
  # The last condition of a rule that answers. It is always true, and names the cause in the access log. HAProxy reaches
  # it only if the other conditions hold, so requests that pass pay nothing. docs/guides/access-log.md lists the names.
  util-reason:
    template: |
      {%%
        var Reason = func(name string) string {
          return "{ str(" + name + "),set-var(txn.reason) -m found }"
        }
      %%}

  # A thread drops its line if another one holds stdout for too long. A ring with one writer avoids that, but takes more
  # CPU, and HAProxy stops forwarding it when a worker begins to stop, which loses that worker's remaining lines.
  access-log-target:
    template: |
      {# The length fits the longest request, so that no JSON object is cut off. #}
          log stdout len 65535 format raw local0 info
          option dontlognull

  access-log-http:
    template: |
      {% if extraContext.accessLog.enabled %}
      {% fields := on_own_lines(render_glob "log-fields-*") %}
      {{ render "access-log-target" }}
          # Snippets: log-fields-*
          log-format "%{+json}o {{ fields | strip() | replace("\n", " ") }}" # haptic:no-guard
      {% end %}
      {{ render "telemetry-log" }}

  access-log-tcp:
    template: |
      {% if extraContext.accessLog.enabled %}
      {{ render "access-log-target" }}
          {% connection := "%(time)t %(client_ip)ci %(frontend)f %(backend)b %(server)s" %}
          log-format "%{+json}o {{ connection }} %(bytes)B %(total_ms)Tt %(termination)ts"
      {% end %}

  # The query string is left out: it often carries credentials.
  log-fields-100-request:
    template: |
      {%%
        // %HV would say HTTP/0.9 for a URL above 1 kB.
        protocol := "%(protocol)[capture.req.ver]"
        if not capabilities.supports_captured_version {
          protocol = "%(protocol)[var(txn.haptic_protocol)]"
        }
      %%}
      %(time)tr %(client_ip)ci %(method)HM %(host)[var(txn.host)] %(path)HPO {{ protocol }} %(status)ST %(bytes)B

  # A log format cannot read request headers. Routes send txn.request_id to pods as $request_id.
  frontend-extra-010-access-log:
    template: |
      {% if extraContext.accessLog.enabled %}
          {# Before 3.4, a UUID would reveal the state of HAProxy's random generator. #}
          .if version_atleast(3.4)
          {% withoutDashes := `regsub('-(....)-(....)-(....)-','\\1\\2\\3')` %}
          http-request set-var(txn.logged_id) "uuid,{{ withoutDashes }},set-var(txn.request_id)"
          .else
          http-request set-var(txn.logged_id) uuid,sha1,bytes(0,16),hex,lower,set-var(txn.request_id)
          .endif
          http-request set-var(txn.user_agent) req.fhdr(user-agent,1),bytes(0,512)
          {% if not capabilities.supports_captured_version %}
          http-request set-var-fmt(txn.haptic_protocol) HTTP/%[req.ver]
          {% end %}
      {% end %}

  # If the pod gets an X-Request-ID, the log has the same one.
  frontend-filters-990-access-log:
    template: |
      {% if extraContext.accessLog.enabled %}
          http-request set-var(txn.logged_id,ifnotempty) req.fhdr(x-request-id),bytes(0,128)
      {% end %}

  # A field of the same name in accessLog.fields replaces one of these.
  log-fields-150-details:
    template: |
      {%%
        // No rule runs for a request that HAProxy cannot read, and set-var fails. user_agent tests that for detail.
        detail := "[var(txn.detail)]"
        if isNil(extraContext.accessLog.fields["user_agent"]) {
          const cause = "non_ascii_url_or_other_unreadable_request"
          detail = "[str(),concat(,txn.haptic_read),length,iif(," + cause + "),concat(,txn.detail)]"
        }
        items := map[string]string{
          "detail": detail,
          "request_id": "[var(txn.logged_id)]",
          "server_ip": "si",
          "server_port": "sp",
          "user_agent": "[bool(1),set-var(txn.haptic_read),iif(,-),concat(,txn.user_agent)]",
        }
        for _, name := range []string{"request_id", "server_ip", "server_port", "user_agent", "detail"} {
          if isNil(extraContext.accessLog.fields[name]) {
            show "%(" + name + ")" + items[name] + "\n"
          }
        }
      %%}

  log-fields-200-routing:
    template: |
      %(frontend)f %(route)[var(txn.route_id)] %(backend)b %(server)s

  log-fields-300-timing:
    template: |
      %(connect_ms)Tc %(response_ms)Tr %(total_ms)Ta %(retries)rc %(termination)ts %(reason)[var(txn.reason)]
