# Connection limits and buffer sizes. The Helm chart derives maxconn from the memory limit and buffers.size.
templateSnippets:
  util-buffers:
    template: |
      {%%
        // HAProxy reserves at most half of a buffer.
        var cookieRoom = func() int {
          buffers := extraContext.buffers
          return min(toint(buffers.cookies), toint(buffers.size) - 2 * toint(buffers.reserve))
        }

        var BufferSize = func() int {
          return toint(extraContext.buffers.size) + cookieRoom()
        }

        var BufferReserve = func() int {
          return toint(extraContext.buffers.reserve) + cookieRoom()
        }
      %%}

  util-connection-limits:
    template: |
      {%%
        const StatusLimit, CheckLimit, MirrorLimit = 100, 256, 256

        var SubrequestLimit = func() int {
          return max(64, toint(extraContext.maxconn) / 2)
        }
      %%}

  # A client-frontends-* snippet prints names of frontends. A client-relays-* snippet prints names of backends that pass
  # connections from one client frontend to another, which would count twice.
  util-client-connections:
    template: |
      {%%
        var ConnectionLimit = func() int {
          return toint(extraContext.maxconn) + toint(extraContext.spareConnections)
        }

        var namesIn = func(text string) []string {
          // A replaced snippet may have renamed its frontend, so all count in the table.
          if glob_match(replacedSnippets, "frontends-*") {
            return nil
          }
          return regexp(`\S+`).FindAll(text, -1)
        }

        var ClientFrontends = func() []string {
          return namesIn(on_own_lines(render_glob "client-frontends-*"))
        }

        // Samples whose sum is the number of clients of those frontends.
        var ClientCounts = func() []string {
          counts := ClientFrontends() | map(name => "fe_conn(" + name + ")")
          for name in namesIn(on_own_lines(render_glob "client-relays-*")) {
            counts = append(counts, "be_conn(" + name + "),neg")
          }
          return counts
        }
      %%}

  # Before users' snippets, so that a line of theirs wins.
  global-settings-000-threads:
    template: |
      {% if toint(extraContext.threads) > 0 %}
          nbthread {{ toint(extraContext.threads) }}
      {% end %}

  # HAProxy derives its global limit from the open files. They cover the sum of all other limits, so that full frontends
  # cannot block the probes or an internal hop. Unlike a global maxconn, this also works where the system allows fewer.
  # Each internal-hops-* snippet prints how many further connections a client's connection can need.
  global-settings-200-limits:
    template: |
      {% import "util-buffers" for BufferReserve, BufferSize %}
      {% import "util-client-connections" for ConnectionLimit %}
      {% import "util-connection-limits" %}
      {%%
        connections := 1
        for hops in regexp(`\d+`).FindAll(on_own_lines(render_glob "internal-hops-*"), -1) {
          connections += toint(hops)
        }
        internal := StatusLimit + CheckLimit + MirrorLimit + SubrequestLimit()
        const listenersAndChecks = 20000
      %%}
          fd-hard-limit {{ 2 * (ConnectionLimit() * connections + internal) + listenersAndChecks }}
          no strict-limits
          tune.bufsize {{ BufferSize() }}
          tune.maxrewrite {{ BufferReserve() }}
          tune.http.maxhdr {{ toint(extraContext.buffers.headers) }}
          # Each thread keeps 32 free buffers, as it does at the default size.
          tune.memory.hot-size {{ 32 * BufferSize() }}
          .if version_atleast(3.2)
          # A plain request should pass all rules without being rescheduled.
          tune.max-rules-at-once 200
          .endif
          .if version_atleast(3.4)
          tune.bufsize.small 4096
          .endif

  # HAProxy copies the whole buffer of each request that it may retry.
  defaults-settings-410-small-buffers:
    template: |
      {# Larger requests still get a regular buffer. Early 3.4 releases lose the request's end in this copy. #}
          .if version_atleast(3.4.7)
          option use-small-buffers l7-retries
          .endif

  # All client frontends share a limit. The sum is taken only while the process has that many connections of any kind.
  # Frontends that ClientFrontends lacks count in a table, whose lock every request takes. Connections from a relay have
  # no source address yet.
  frontend-client-limit:
    template: |
      {% import "util-client-connections" for ClientCounts, ClientFrontends, ConnectionLimit %}
      {% import "util-stick-counters" for StickCounter %}
      {%%
        track := sprintf("tcp-request connection track-sc%d", StickCounter(4))
        frontends, counts := ClientFrontends(), ClientCounts()
        const setSum, isSumming = "tcp-request connection set-var(sess.clients)", "{ var(sess.clients) -m found }"
        isCounted := "{ src -m found }"
        if frontends {
          isCounted += " !{ fe_name " + join(frontends, " ") + " }"
        }
        isBusy := sprintf("{ act_conn gt %d } { src -m found }", ConnectionLimit())
      %%}
          {# A single full frontend stops accepting instead, and its clients wait. #}
          # All client frontends share one connection limit. Snippets: client-frontends-*
          {{ track }} int(0) table client_connections if {{ isCounted }} # haptic:no-guard
          {{ setSum }} int(0),table_conn_cur(client_connections) if {{ isBusy }} # haptic:no-guard
          {% for count in counts %}
          {{ setSum }} {{ count }},add(sess.clients) if {{ isSumming }} # haptic:no-guard
          {% end %}
          tcp-request connection reject if { var(sess.clients) -m int gt {{ ConnectionLimit() }} }

  backends-110-client-connections:
    template: |

      backend client_connections from haptic-base
          stick-table type integer size 10 expire 1h store conn_cur

  # A hanging Service must leave connections for the others.
  backend-profile-200-share:
    template: |
      {% import "util-reason" for Reason %}
      {% if share := toint(extraContext.budgets.backendShare); share < 100 %}
      {% exceeded := sprintf("{ be_conn gt %d }", toint(extraContext.maxconn) * share / 100) %}
      http-request deny deny_status 503 if {{ exceeded }} {{ Reason("backend_share") }}
      {% end %}

  tcp-backend-profile-200-share:
    template: |
      {% if share := toint(extraContext.budgets.backendShare); share < 100 %}
      tcp-request content reject if { be_conn gt {{ toint(extraContext.maxconn) * share / 100 }} }
      {% end %}
