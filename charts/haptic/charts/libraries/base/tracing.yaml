# Distributed tracing: passes W3C trace context to pods, and gives the telemetry sidecar the data for spans.
templatingSettings:
  extraContext:
    tracing:
      enabled: false
      # The percentage of new traces that are sampled. A client's trace keeps its own decision.
      sampleRate: 100
      # With an endpoint, the telemetry sidecar exports spans. The Helm chart passes these to it.
      otlp: {endpoint: "", serviceName: haptic, clusterName: ""}

templateSnippets:
  features-010-check-tracing:
    template: |
      {%%
        tracing := extraContext.tracing
        if tracing.enabled {
          if not regex_search(tostring(tracing.sampleRate), `^(100|\d\d?(\.\d\d?)?)$`) {
            fail("extraContext.tracing.sampleRate is " + toJSON(tracing.sampleRate) + ". Use 0 to 100, such as 0.25.")
          }
          if tracing.otlp.endpoint and not regex_search(tostring(tracing.otlp.endpoint), `^https?://[^\s/@]+(/\S*)?$`) {
            fail("extraContext.tracing.otlp.endpoint is invalid. Use a URL such as http://collector:4318.")
          }
          if tracing.otlp.endpoint and not extraContext.telemetry.enabled {
            fail("extraContext.tracing.otlp.endpoint needs the sidecar. Set the Helm value haproxy.telemetry.enabled.")
          }
        }
      %%}

  # Some features send a request through the same HAProxy a second time, which is called a hop. Only that second pass
  # knows the pod. It reports "ADDRESS|PORT|STATUS|TERMINATION_STATE" in a response header, which the first pass keeps
  # in txn.pod_report.
  util-tracing:
    template: |
      {%%
        var ExportsSpans = func() bool {
          return extraContext.tracing.enabled and extraContext.tracing.otlp.endpoint
        }

        // The server of a hop has no IP address.
        var ReadPodReport = func() string {
          return "http-response set-var(txn.pod_report) res.fhdr(x-haptic-pod) unless { bc_dst -m found }\n" +
            "    http-response del-header x-haptic-pod"
        }

        // For the frontend of a hop, before its other response rules.
        var ReportPod = func(header string) string {
          if not ExportsSpans() {
            return ""
          }
          return join([]string{
            ReadPodReport(),
            "http-after-response set-var-fmt(txn.pod_report,ifnotset) %si|%sp|%[server_status]|%[txn.sess_term_state]",
            "http-after-response set-header " + header + " %[var(txn.pod_report)]",
          }, "\n    ")
        }
      %%}

  # Continues a valid W3C traceparent, or starts a trace. Sets txn.trace_id, txn.trace_flags, txn.span_id,
  # txn.client_span_id and, for a continued trace, txn.parent_span_id.
  frontend-extra-020-tracing:
    template: |
      {% import "util-tracing" for ReadPodReport %}
      {% if extraContext.tracing.enabled %}
          {% ids := "-(?!0{32})[0-9a-f]{32}-(?!0{16})[0-9a-f]{16}-[0-9a-f]{2}" %}
          {% isValid := sprintf("{ req.fhdr(traceparent) -m reg '^(00%s|(?!00|ff)[0-9a-f]{2}%s(-.*)?)$' }", ids, ids) %}
          {% isSingle := "{ req.fhdr_cnt(traceparent) eq 1 }" %}
          {% threshold := toint(tofloat(extraContext.tracing.sampleRate) * 100 + 0.5) %}
          acl continues_trace var(txn.parent_span_id) -m found
          http-request set-var(txn.parent_span_id) req.fhdr(traceparent),field(3,-) if {{ isSingle }} {{ isValid }}
          http-request set-var(txn.trace_id) req.fhdr(traceparent),field(2,-) if continues_trace
          # Only the flags "sampled" and "random" are defined.
          {% flags := "0%[req.fhdr(traceparent),field(4,-),hex2i,and(3)]" %}
          http-request set-var-fmt(txn.trace_flags) {{ flags }} if continues_trace
          http-request set-var(txn.trace_random) uuid,sha2(256),hex,lower
          http-request set-var(txn.span_id) var(txn.trace_random),bytes(32,16)
          http-request set-var(txn.client_span_id) var(txn.trace_random),bytes(48,16)
          http-request set-var(txn.trace_id) var(txn.trace_random),bytes(0,32) unless continues_trace
          http-request set-var(txn.trace_flags) str(01) if !continues_trace { rand(10000) lt {{ threshold }} }
          http-request set-var(txn.trace_flags,ifnotset) str(00)
          http-request del-header tracestate unless continues_trace
          {% value := "00-%[var(txn.trace_id)]-%[var(txn.client_span_id)]-%[var(txn.trace_flags)]" %}
          {% if extraContext.tracing.otlp.endpoint %}
          http-request set-header traceparent {{ value }}
          {{ ReadPodReport() }}
          {% else %}
          # No span is exported, so the client's span stays the parent.
          http-request set-header traceparent {{ value }} unless continues_trace
          {% end %}
      {% end %}

  log-fields-160-tracing:
    template: |
      {% if extraContext.tracing.enabled and isNil(extraContext.accessLog.fields["trace_id"]) %}
      %(trace_id)[var(txn.trace_id)]
      {% end %}

  # The end of a telemetry record. src/sidecars/telemetry/trace-fields.ts reads it.
  telemetry-trace-fields:
    template: |
      {%- import "util-tracing" for ExportsSpans -%}
      {%%-
        if ExportsSpans() {
          for _, name := range []string{"trace_flags", "trace_id", "parent_span_id", "span_id", "client_span_id"} {
            show "%[var(txn." + name + ")] "
          }
          show "%[request_date(ms)] %TR %si %sp %[var(txn.scheme)] %HM %[var(txn.host),word(1,' '),bytes(0,253)]"
          show " end=%ts %[server_status] %[var(txn.pod_report)]"
        } else {
          show "-"
        }
      -%%}
