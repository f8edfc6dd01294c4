# A rule can replace a response with only one buffer of text, and never one that HAProxy generated itself. So requests
# of a route with an error page Service take an internal hop. Its inner end discards a listed response from either
# source, and a filter at the outer end streams the page in its place. See route-errors.lua.
templateSnippets:
  # Routes that take the hop publish its rules, unless a library keeps them loaded with an error-hop-users-* snippet.
  util-error-hop-rules:
    template: |
      {%%
        // Place is the first argument of Rule in util-route-rules.
        type HopRule struct { Place, Line string }

        var ErrorHopRules = func() []HopRule {
          // An old worker may skip the hop. See last-requests.lua.
          const skipped = " if edits_response { stopping } { var(txn.reason) -m str error_pages } # haptic:no-guard"
          const plain = "status 500 content-type text/html lf-string %[var(txn.reply_body)]"
          return []HopRule{
            {"error-reply", "use_backend error_page_reply if { var(txn.error_page) -m found } # haptic:no-guard"},
            {"error-hop", "use_backend error_pages if { var(txn.error_statuses) -m found } # haptic:no-guard"},
            {"log", "%(upstream)[var(txn.upstream)]"},
            {"response", "http-response return " + plain + skipped},
            {"response", "http-after-response lua.haptic_page_status" + skipped},
          }
        }

        // Whether the rules are in haproxy.cfg even while no route needs them.
        var IsErrorHopPreloaded = func() bool {
          return strip(render_glob "error-hop-users-*") != ""
        }

        var PreloadedRules = func(place string) string {
          if not IsErrorHopPreloaded() {
            return ""
          }
          rules := ErrorHopRules() | filter(rule => rule.Place == place)
          return join(rules | map(rule => "    " + rule.Line + "\n"), "")
        }
      %%}

  internal-hops-350-error-pages:
    template: "1"

  # Its name sorts before the rule for other rejected requests.
  frontend-switching-000-error-pages:
    template: |
      {%- import "util-error-hop-rules" for PreloadedRules -%}
      {{- PreloadedRules("error-reply") }}{{ incremental_ranked_fragments("routes", "route-rules/error-reply") -}}

  frontend-switching-800-error-pages:
    template: |
      {%- import "util-error-hop-rules" for PreloadedRules -%}
      {{- PreloadedRules("error-hop") }}{{ incremental_ranked_fragments("routes", "route-rules/error-hop") -}}

  # X-Haptic-Outcome is "DISCARDED_STATUS|REASON|UPSTREAM".
  frontends-505-error-pages:
    template: |
      {% import "util-client-connections" for ConnectionLimit %}
      {% import "util-hop" for HopBackendLines, HopFrontendLines %}
      {% import "util-hop-defaults" for HopDefaults %}
      {% import "util-internal-socket" for InternalSocket %}
      {% import "util-tracing" for ReportPod %}
      {% outcome := "res.fhdr(x-haptic-outcome)" %}
      {% placeholder := "status 500 content-type text/html string - hdr www-authenticate %[var(txn.challenge)]" %}
      {% upstream := "%b/%s %si:%sp %[txn.sess_term_state]" %}

      # Sends a large page for a request that a step has rejected. An applet would end the stream before the filter has.
      backend error_page_reply from haptic-base
          filter lua.error_page
          http-reuse never
          http-response lua.route_reply_status
          server hop {{ InternalSocket("reply") }}
      frontend error-page-reply from haptic-base
          bind {{ InternalSocket("reply") }}
          option idle-close-on-response
          maxconn {{ ConnectionLimit() }}
          {% if rules := ReportPod("x-haptic-pod"); rules %}
          {{ rules }}
          {% end %}
          http-request return status 500 content-type text/html string -

      # Internal: a hop for routes that replace error responses. Snippets: hop-variables-*
      backend error_pages from {{ HopDefaults() }}
          filter lua.error_page
          {{ HopBackendLines() }}
          http-request set-header x-haptic-statuses %[var(txn.error_statuses)]
          # Snippets: error-hop-backend-*
      {{- on_own_lines(render_glob "error-hop-backend-*") }}
          http-response set-var(txn.error_status) {{ outcome }},field(1,|)
          http-response set-var(txn.reason,ifnotempty) {{ outcome }},field(2,|)
          http-response set-var(txn.upstream) {{ outcome }},field(3,|)
          http-response del-header x-haptic-outcome
          server hop {{ InternalSocket("errors") }} send-proxy-v2
      frontend error-pages from haptic-base
          bind {{ InternalSocket("errors") }} accept-proxy
          {{ HopFrontendLines() }}
          http-request set-var(txn.error_statuses) req.fhdr(x-haptic-statuses)
          http-request del-header x-haptic-statuses
          # Snippets: error-hop-frontend-*
      {{- on_own_lines(render_glob "error-hop-frontend-*") }}
          use_backend %[var(txn.backend_name)]
          default_backend haptic-worker-replaced
          acl listed status,concat(:,txn.error_statuses) -m reg '^(?<status>\d+):.*\k<status>'
          acl discarded var(txn.error_status) -m found
          http-response set-var(txn.error_status) status if { status ge 400 } listed
          http-response set-var(txn.challenge) res.fhdr(www-authenticate) if discarded
          http-response return {{ placeholder }} if discarded
          http-after-response set-var(txn.error_status) status if { status ge 400 } !discarded listed
          http-after-response set-header x-haptic-outcome "%[var(txn.error_status)]|%[var(txn.reason)]|{{ upstream }}"
