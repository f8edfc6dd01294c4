/** The sections of the annotation reference. */
import type { Annotation } from "./annotation-coverage.ts";

/**
 * The sections in page order. An annotation belongs to the first one whose pattern matches the HAPTIC setting that it
 * maps to, or its own name if it maps to none.
 */
const FEATURES: readonly (readonly [title: string, pattern: RegExp])[] = [
  ["Hosts and paths", /^(path-type|host-|use-regex|route-acl|http-header-match|tcp-service-port)/],
  ["Rewrites", /^(path-rewrite|prefix-rewrite|rewrite-|preserve-trailing|response-(cookie|location)-)/],
  ["Redirects and fixed responses", /^(?!auth-).*redirect|^(fixed|mock)-response/],
  ["Error pages", /^(default-backend|custom-errors)/],
  ["Canaries and mirrors", /^(canary|blue-green|mirror)/],
  ["Headers", /-set-header$|^(response-headers|set-host|x-forwarded|forwardfor|request-id|backend-connection)/],
  ["CORS", /^cors-/],
  ["TLS to clients", /^(hsts|tls-|cert-signer|ssl-(?!options-backend|fingerprint))/],
  ["Client certificates", /^(auth-tls-|client-ca|ssl-fingerprint)/],
  ["Address lists", /^(allowlist|denylist|src-ip|satisfy)/],
  ["Basic authentication", /^auth-(type|secret|realm)/],
  ["External authentication", /^(auth-|oauth|enable-global-auth)/],
  ["API keys and tokens", /^(api-key|jwt|hmac)-|consumer-groups/],
  ["Request checks and the WAF", /^(allowed-methods|require-|max-request|request-schema|waf)|modsecurity|owasp/],
  ["Rate and bandwidth limits", /rate-limit|limit-rate|bandwidth/],
  ["Timeouts and retries", /timeout|^retr(y|ies)|next-upstream/],
  ["Session affinity", /^(affinity|session-cookie)/],
  ["Load balancing", /balance|hash-by|weight|maxconn|maxqueue|fullconn|abort-on|standalone|slots|scaling|naming/],
  ["Health checks", /^(check|health-check|agent-check)/],
  ["Protocols and TLS to pods", /^(backend-|websocket|proxy-ssl|proxy-http|fastcgi|ssl-options)|proxy-protocol/],
  ["Caching, compression and buffering", /^(cache|compress)-|buffer|temp-file/],
  ["Logging and tracing", /log$|^request-capture|opentelemetry|opentracing/],
  ["Snippets", /^config-|snippet/],
  ["Other", /^/],
];

/** The features that have annotations, each with its annotations in their declared order. */
export function groupByFeature(annotations: readonly Annotation[]): (readonly [string, readonly Annotation[]])[] {
  const groups = Map.groupBy(annotations, ({ name, setting = name }) =>
    FEATURES.find(([, pattern]) => pattern.test(setting)),
  );
  return FEATURES.filter((feature) => groups.has(feature)).map((feature) => [feature[0], groups.get(feature)!]);
}
