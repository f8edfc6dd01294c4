# Panels that need the telemetry sidecar. dashboard.yaml describes the format.
- title: Busiest routes
  unit: reqps
  queries:
    "{{route_namespace}}/{{route_name}}": topk(10, sum by (route_namespace, route_name) (rate(haptic_route_requests_total{RELEASE, route_name!=""}[$__rate_interval])))
- title: Routes with the highest share of 5xx
  unit: percentunit
  queries:
    "{{route_namespace}}/{{route_name}}": topk(10, sum by (route_namespace, route_name) (rate(haptic_route_requests_total{RELEASE, route_name!="", code="5xx"}[$__rate_interval])) / sum by (route_namespace, route_name) (rate(haptic_route_requests_total{RELEASE}[$__rate_interval])) > 0)
- title: Routes with the most unanswered or incomplete requests
  unit: reqps
  queries:
    "{{route_namespace}}/{{route_name}} unanswered": topk(5, sum by (route_namespace, route_name) (rate(haptic_route_requests_total{RELEASE, route_name!="", code="other"}[$__rate_interval])))
    "{{route_namespace}}/{{route_name}} ended by the {{side}}": topk(5, sum by (route_namespace, route_name, side) (rate(haptic_route_incomplete_responses_total{RELEASE, route_name!=""}[$__rate_interval])))
- title: Slowest routes, p99
  unit: s
  queries:
    "{{route_namespace}}/{{route_name}}": topk(10, histogram_quantile(0.99, sum by (route_namespace, route_name, le) (rate(haptic_route_latency_seconds_bucket{RELEASE, route_name!=""}[$__rate_interval]))) >= 0)
- title: Rejections by reason
  unit: reqps
  queries:
    "{{route_namespace}}/{{route_name}} {{reason}}": topk(10, sum by (route_namespace, route_name, reason) (rate(haptic_route_rejections_total{RELEASE}[$__rate_interval])))
- title: Routes that send the most data
  unit: Bps
  queries:
    "{{route_namespace}}/{{route_name}}": topk(10, sum by (route_namespace, route_name) (rate(haptic_route_response_size_bytes_sum{RELEASE, route_name!=""}[$__rate_interval])))
- title: Requests missing from route metrics
  unit: reqps
  queries:
    "{{reason}}": sum by (reason) (rate(haptic_telemetry_dropped_records_total{RELEASE}[$__rate_interval]))
