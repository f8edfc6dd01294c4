# Recording rules that give route metrics the names and labels of ingress-nginx.
# nginx_ingress_controller_KEY is recorded from haptic_route_VALUE.
series:
  requests: requests_total
  request_duration_seconds_bucket: request_duration_seconds_bucket
  request_duration_seconds_sum: request_duration_seconds_sum
  request_duration_seconds_count: request_duration_seconds_count
  response_duration_seconds_sum: latency_seconds_sum
  response_duration_seconds_count: latency_seconds_count
# The arguments of label_replace, in order.
labels:
  - [controller_namespace, $1, namespace, (.*)]
  - [controller_pod, $1, pod, (.*)]
  - [namespace, $1, route_namespace, (.*)]
  - [exported_namespace, $1, route_namespace, (.*)]
  - [ingress, $1, route_name, (.*)]
  - [service, $1, backend_service, (.*)]
  - [exported_service, $1, backend_service, (.*)]
  - [canary, $1, backend_service, (.+-canary)]
  - [status, "${1}00", code, (.)xx]
  - [status, "499", code, other]
# Each pod keeps its own series, because a sum of counters would hide their resets from rate().
keep: controller_namespace, controller_pod, namespace, exported_namespace, ingress, service, exported_service, canary, status, le
