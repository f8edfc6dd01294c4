import { features } from "../features/features.ts";
import { immutable } from "../policies/fixtures.ts";

// This row describes a request, and has no setting.
export const rows = features.filter(({ name }) => name !== "dot segments");

/**
 * An edit for each row of the feature table: a replacement in the JSON of its forms, which loosens it if it is a guard,
 * and the protection that `haptic diff --requests` must report. The default is `kept`.
 */
export const edits = {
  "HTTPS redirect": ["true", "false", "lost"],
  "HTTPS redirect by scheme": ['"https"', '"http"', "lost"],
  "SNI name": ["true", "false", "lost"],
  "deny list": ["192.0.0/10", "192.0.0/11", "lost"],
  "body size": ["1k", "2k", "lost"],
  methods: ["POST", "PATCH", "lost"],
  "required headers": ["X-Tenant", "Accept", "lost"],
  "content types": ["application/json", "text/plain", "lost"],
  "client certificate": ["CN=ann", "CN=a", "unverified"],
  "concurrent requests": [":1", ":9", "lost"],
  "rate limit": [":2", ":9", "lost"],
  "rate limit by header": ["192.0.2.1", "192.0.2.0/24", "lost"],
  "allow list": ["/9", "/8", "lost"],
  "basic authentication": ['"users"', '"more-users"', "unverified"],
  "basic authentication with one key per user": ["user-map", "larger-map", "unverified"],
  "API key": ['"keys"', '"more-keys"', "unverified"],
  "API key in the query, or an allowed address": ["/9", "/8", "lost"],
  JWT: [/"(jwt-)?audience":"shop",/, "", "lost"],
  "JWT with groups": ["staff", "guests", "lost"],
  "JWT with a JWKS URL and scopes": ["30s", "90s", "lost"],
  "JWT of a named provider": ["shop.test", "other.test", "lost"],
  "sign-in": ["staff", "guests", "lost"],
  "external authentication": [/(?<=["/])auth(?=[".])/, "web", "unverified"],
  "external authentication of the path as sent": ["/check", "/ping", "unverified"],
  "external authentication with the body": [/16384|"16k"/, "8192", "unverified"],
  "external authentication over gRPC": ["grpc-auth", "web", "unverified"],
  "rate limit by consumer": ["1d", "1h", "lost"],
  redirect: ["new.test", "newer.test"],
  "redirect to another host": ["/v2", "/v3"],
  "fixed response": ['"{}"', '"[]"'],
  CORS: ["https://app.test", "*", "lost"],
  HSTS: ["600", "60", "lost"],
  "response header": ["DENY", "SAMEORIGIN"],
  "request header": ["shop", "cart"],
  "added request header": ["edge", "core"],
  "added response header": ["X-Success b", "X-Success c"],
  "header removal": ["X-Debug", "X-Other", "unverified"],
  host: ["shop", "cart"],
  "path rewrite": ["/new", "/newer"],
  "prefix rewrite": ["/base", "/other", "lost"],
  "response rewrites": ["/app/", "/other/"],
  "X-Forwarded-For": ["update", "ignore"],
  "request ID": ["X-Trace", "X-Other"],
  "log capture": [":4", ":8"],
  "client address from a header": ["X-Real-Client", "X-Other", "unverified"],
  "error pages": ["404", "500"],
  "default backend": ["web", "errors"],
  mirror: [/(?<=["/])mirror(?=[".])/, "canary"],
  canary: ["X-Canary", "X-Other"],
  "host alias": ["alias.", "other."],
  balancing: ["X-Shard", "X-Other"],
  "consistent hash": ["shard", "other"],
  affinity: ["60", "90"],
  "session persistence": ['"session"', '"other"'],
  "timeouts and retry of a rule": ["40s", "50s"],
  retry: [":2", ":3"],
  compression: ["deflate", "gzip"],
  "Connection header": ["close", "keep-alive"],
  "backend tuning": ["13s", "23s"],
};

/** The Secrets that the edits name. */
export const secrets = [
  immutable("more-users", { auth: "ann:{PLAIN}one\nbob:{PLAIN}two" }),
  immutable("larger-map", { ann: "{PLAIN}one", bob: "{PLAIN}two" }),
  immutable("more-keys", { keys: "key:acme\nsecond:other" }),
];

export function edited(row) {
  const [pattern, replacement] = edits[row.name];
  const edit = (value) => value && JSON.parse(JSON.stringify(value).replace(pattern, replacement));
  const forms = Object.fromEntries(["annotations", "policy", "filter", "rule"].map((form) => [form, edit(row[form])]));
  return { ...row, ...forms, objects: (host) => edit(row.objects?.(host)) };
}
