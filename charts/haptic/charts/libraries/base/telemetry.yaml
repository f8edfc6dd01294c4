# Sends request records to the telemetry sidecar, as the structured data (log-format-sd) of syslog messages.
templatingSettings:
  extraContext:
    # Sends a record of each HTTP request to `haptic telemetry`, on this UDP port of 127.0.0.1.
    telemetry: {enabled: false, port: 5558}

templateSnippets:
  util-structured-data:
    template: |
      {%%
        const directive = `(?m)^[ \t]*log-format-sd[ \t]+`
        // Whether the user's templates set structured data themselves.
        var HasOwnData = len(ownLines("log-format-sd")) > 0
        // Only a log profile, which needs HAProxy 3.2, gives one log target its own structured data.
        var UsesProfile = HasOwnData and extraContext.telemetry.enabled and capabilities.supports_log_profiles

        // The arguments of the last log-format-sd in the text, or "".
        var LastData = func(text string) string {
          data := ""
          for found in regexp(directive + "(.*)").FindAllSubmatch(text, -1) {
            data = found[1]
          }
          return data
        }

        // Adds the item that counts aborted responses, and prints nothing, to each log-format-sd in the text.
        var WithOutcomes = func(text string) string {
          if not HasOwnData or UsesProfile {
            return text
          }
          item := `"` + strip(render "outcomes-log-item") + `"`
          return regexp(directive).ReplaceAll(text, "${0}" + item)
        }

        // src/sidecars/telemetry/record.ts reads it. Client input comes last, where it cannot shift another field.
        // Older sidecars skip what follows the backend's name.
        var Record = func() string {
          // The code with which the pod has reset an HTTP/2 stream, and 1 for gRPC.
          const reset = "%{-M}[bs.rst_code,concat(+,txn.grpc)]"
          backend := "%[var(txn.backend_name)]|%ts" + reset + "|%Td|%[var(txn.haptic_body)]"
          backend += strip(render_glob "telemetry-relay-*")
          fields := "%[var(txn.route_id)] " + backend + " %[var(txn.reason)] %ST %Ta %U %B"
          counter, trace := strip(render "outcomes-log-item"), strip(render "telemetry-trace-fields")
          return sprintf(`"%shaptic1 %s %s"`, counter, fields, trace)
        }
      %%}

  # The record is the structured data of a syslog message. The access log's raw format omits that part, so each has
  # its own fields. The user's own structured data precedes this snippet, which repeats it.
  telemetry-log:
    template: |
      {% import "util-structured-data" for HasOwnData, LastData, Record, UsesProfile %}
      {% if extraContext.telemetry.enabled %}
          {% port := extraContext.telemetry.port %}
          {% if not isdigit(tostring(port)) or toint(port) < 1 or toint(port) > 65535 %}
          {% fail("extraContext.telemetry.port is " + toJSON(port) + ". Use a whole number from 1 to 65535.") %}
          {% end %}
          {% if UsesProfile %}
          log 127.0.0.1:{{ port }} len 1024 format rfc5424 profile haptic-telemetry local0 debug
          {% else %}
          log 127.0.0.1:{{ port }} len 1024 format rfc5424 local0 debug
          log-format-sd {{ Record() }}
          {% end %}
          {% if not extraContext.accessLog.enabled %}
          option dontlognull
          log-format "-"
          {% end %}
      {% else if extraContext.accessLog.enabled %}
          {%%
            own := ""
            if HasOwnData {
              own = LastData(on_own_lines(render_glob "defaults-settings-*") + "\n" + render "access-log-target")
            }
            // A replacement of access-log-http may have set it just above.
            isUnknown := HasOwnData and own == "" and replacedSnippets contains "access-log-http"
          %%}
          {% if not isUnknown %}
          log-format-sd "{{ strip(render "outcomes-log-item") }}"{{ own }}
          {% end %}
      {% end %}

  global-top-010-telemetry-profile:
    template: |
      {% import "util-structured-data" for Record, UsesProfile %}
      {% if UsesProfile %}
      log-profile haptic-telemetry
          on any format "-" sd {{ Record() }}
      {% end %}

  # A route without an access log still has metrics: only the sidecar's log target accepts the level debug.
  frontend-filters-010-telemetry:
    template: |
      {% if extraContext.telemetry.enabled %}
          http-request set-log-level debug if { var(txn.route_flags) -m sub ,silent, }
      {% end %}
