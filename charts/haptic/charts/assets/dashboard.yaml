# Panels of the Grafana dashboard, three per row. Queries are keyed by legend. RELEASE becomes the selector of the release's pods.
# A request that takes an internal hop passes further frontends and backends, which the queries leave out.
- title: Responses
  unit: reqps
  queries:
    "{{code}}": sum by (code) (rate(haproxy_frontend_http_responses_total{RELEASE, proxy!~"status|annotation-subrequests|route-(checks|mirror)|error-page(s|-reply)|body-limit|cache-(lookup|direct|fetch)|gateway-relay-.*"}[$__rate_interval]))
- title: Connections, share of the limit
  unit: percentunit
  queries:
    "{{pod}}, old workers": max by (pod) (haptic_agent_old_workers_connections{RELEASE}) / max by (pod) (haproxy_frontend_limit_sessions{RELEASE,proxy!~"status|annotation-subrequests|route-(checks|mirror)|error-page(s|-reply)|body-limit|cache-(lookup|direct|fetch|origin)|gateway-(closed|relay-.*)|haptic-decrypt"})
    "{{pod}}": sum by (pod) (haproxy_frontend_current_sessions{RELEASE,proxy!~"status|annotation-subrequests|route-(checks|mirror)|error-page(s|-reply)|body-limit|cache-(lookup|direct|fetch|origin)|gateway-(closed|relay-.*)|haptic-decrypt"} or -haproxy_backend_current_sessions{RELEASE,proxy=~"ssl-loopback|gateway-(https|terminate)-[0-9]+|haptic-optional-proxy-[0-9]+-(keep|add)"}) / max by (pod) (haproxy_frontend_limit_sessions{RELEASE,proxy!~"status|annotation-subrequests|route-(checks|mirror)|error-page(s|-reply)|body-limit|cache-(lookup|direct|fetch|origin)|gateway-(closed|relay-.*)|haptic-decrypt"})
# The relay for subjectAltNames, whose name has no dot, stays: the backend behind it counts no HTTP responses.
- title: Backends with the most 5xx responses
  unit: reqps
  queries:
    "{{proxy}}": topk(10, sum by (proxy) (rate(haproxy_backend_http_responses_total{RELEASE, code="5xx", proxy!~"annotation_response|error_page(s|_reply)|body_limit|cache(_shards)?|rate_limiter|gateway-relay-.*[.].*"}[$__rate_interval])) > 0)
- title: HAProxy pods
  unit: short
  queries:
    discovered: max(haptic_haproxy_fleet_size{RELEASE})
    up to date: max(haptic_haproxy_fleet_converged{RELEASE})
- title: Time from a change to all pods
  unit: s
  queries:
    p50: histogram_quantile(0.5, sum by (le) (rate(haptic_reconciliation_duration_seconds_bucket{RELEASE}[$__rate_interval])))
    p99: histogram_quantile(0.99, sum by (le) (rate(haptic_reconciliation_duration_seconds_bucket{RELEASE}[$__rate_interval])))
- title: Applies by mode
  unit: ops
  queries:
    "{{mode}}": sum by (mode) (rate(haptic_agent_apply_total{RELEASE}[$__rate_interval]))
- title: Errors
  unit: ops
  queries:
    reconciliation: sum(rate(haptic_reconciliation_errors_total{RELEASE}[$__rate_interval]))
    deployment: sum(rate(haptic_deployment_errors_total{RELEASE}[$__rate_interval]))
    publishing: sum(rate(haptic_publish_errors_total{RELEASE}[$__rate_interval]))
- title: Objects with errors or warnings
  unit: short
  queries:
    objects: max(haptic_rejected_watched_inputs{RELEASE})
- title: Watched objects
  unit: short
  queries:
    "{{type}}": max by (type) (haptic_resource_count{RELEASE})
- title: Leader
  unit: short
  queries:
    "{{pod}}": haptic_leader_election_is_leader{RELEASE}
- title: Old HAProxy workers
  unit: short
  queries:
    "{{pod}}": haptic_agent_old_workers{RELEASE}
- title: Memory of controllers and agents
  unit: bytes
  queries:
    "{{pod}}": process_resident_memory_bytes{RELEASE}
