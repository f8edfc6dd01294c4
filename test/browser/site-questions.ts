/** Searches of newcomers, each with the pages or sections that answer it. The answers are model-labelled. */
type Answers = Readonly<Record<string, readonly string[]>>;

const trouble = (anchor: string): string => `guides/troubleshooting#${anchor}`;

/** Paraphrased from questions to other ingress controllers, without a look at this manual. Do not reword them. */
export const QUESTIONS: Answers = {
  "websocket disconnects after 60 seconds": ["recipes/websockets"],
  "uploading a big file fails": ["recipes/upload-limit", trouble("413-request-entity-too-large")],
  "get the visitor's real IP behind Cloudflare": ["guides/cloudflare"],
  "AKS shows the load balancer IP instead of the client IP": ["guides/load-balancers"],
  "how do I whitelist IP addresses": ["recipes/allow-list"],
  ERR_TOO_MANY_REDIRECTS: [trouble("too-many-redirects")],
  "redirect example.com to www": ["recipes/redirect"],
  "force http to https": ["recipes/ingress-tls", "recipes/gateway-tls", "guides/ingress#redirect-all-hosts-to-https"],
  "rewrite the path before it reaches my app": ["recipes/rewrite"],
  "does it support sticky sessions": ["recipes/sticky-sessions", "guides/session-persistence"],
  "how to expose a gRPC service": ["recipes/grpc"],
  "enable CORS with credentials": ["recipes/cors", "reference/annotations#cors"],
  "SSL passthrough": ["recipes/tls-passthrough"],
  "expose a TCP port": ["recipes/tcp", "guides/route-a-tcp-port"],
  "customize the error pages": ["recipes/error-pages"],
  "random 502 errors under load": [trouble("502-bad-gateway")],
  "use one wildcard cert in all namespaces": ["recipes/wildcard-certificate"],
  "is the rate limit shared between replicas": ["recipes/rate-limit", "guides/shared-rate-limits"],
  "ingress always returns 404": [trouble("404-not-found")],
  "my ingress doesn't get an address": [trouble("the-ingress-has-no-address")],
  "add my own haproxy config lines to an ingress": [
    "guides/annotations#allow-raw-haproxy-configuration",
    "reference/annotations#snippets",
  ],
  "GKE uses its default ingress controller instead of this one": [
    "guides/load-balancers#google-gke",
    "reference/ingress#classes",
  ],
  "two routes with the same host and path, which one wins": [
    trouble("the-wrong-application-answers"),
    "reference/ingress#routing",
    "reference/gateway-api#matching",
  ],
  "turn on proxy protocol": ["guides/load-balancers#enable-the-proxy-protocol", "guides/ingress#client-addresses"],
  "TLS secret is ignored, wrong certificate served": [
    trouble("the-certificate-is-wrong-or-not-trusted"),
    "reference/ingress#tls",
  ],
  "which prometheus metrics are there": ["reference/metrics", "guides/monitoring"],
  "autoscaling the proxy pods": [
    "guides/production#autoscaling",
    "reference/helm-chart#autoscaling",
    "reference/helm-values#haproxy",
  ],
  "can I run it as a DaemonSet": [
    "recipes/bare-metal",
    "reference/helm-chart#ports-of-the-nodes",
    "reference/helm-values#haproxy",
  ],
  "upstream timed out, how to increase the timeout": ["recipes/timeouts", trouble("504-gateway-timeout")],
  "is there a dashboard": ["guides/live-page", "guides/monitoring"],
};

export const KEYWORDS: Answers = {
  "413 request entity too large": [trouble("413-request-entity-too-large")],
  "aws nlb": ["guides/load-balancers"],
  "502 bad gateway": [trouble("502-bad-gateway")],
  "wildcard certificate": ["recipes/wildcard-certificate"],
  "ip whitelist": ["recipes/allow-list"],
  "service outside the cluster": ["recipes/external-service"],
  // A typo, a half-typed word, and names.
  websokcet: ["recipes/websockets"],
  "wildcard certifica": ["recipes/wildcard-certificate"],
  "max-request-body-size": ["recipes/upload-limit", "reference/annotations"],
  HAPTIC_E_KUBE_EXPIRED: ["reference/errors"],
  HAPTIC_E_KUBE_TIMEOUT: ["reference/errors"],
  haptic_config_validation_total: ["reference/metrics"],
  "haproxy.podDisruptionBudget.maxUnavailable": ["reference/helm-values"],
  "--always-run-tests": ["reference/cli-flags"],
};
