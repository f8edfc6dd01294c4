/** Ingresses of every dialect, with the objects that they refer to. */
import { ingress, issue, secret, service } from "../../../libraries/harness/objects.ts";

const prefixed = (prefix: string) => (settings: Record<string, string>) =>
  Object.fromEntries(Object.entries(settings).map(([name, value]) => [prefix + name, value]));
export const native = prefixed("haproxy-haptic.org/");
export const nginx = prefixed("nginx.ingress.kubernetes.io/");
const haproxytech = prefixed("haproxy.org/");
const haproxyIngress = prefixed("haproxy-ingress.github.io/");

const users = (name: string, immutable: boolean) => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name, namespace: "default" },
  immutable,
  data: { auth: btoa(`ann:{SHA}${"A".repeat(27)}=\n`) },
});

const tls = (host: string) => ({ tls: [{ hosts: [host], secretName: "tls" }] });

export const CONVERTIBLE = [
  ingress("plain", { "plain.test/": "web", "=plain.test/health": "api", "other.test/": "web" }),
  ingress(
    "shop",
    { "shop.test/": "web" },
    tls("shop.test"),
    nginx({ "proxy-read-timeout": "120", affinity: "cookie", "limit-rps": "1", "force-ssl-redirect": "true" }),
  ),
  ingress(
    "shop-api",
    { "~shop.test/api(/|$)(.*)": "api" },
    {},
    nginx({
      "rewrite-target": "/$2",
      "whitelist-source-range": "10.0.0.0/8",
      "backend-protocol": "HTTPS",
      "force-ssl-redirect": "true",
    }),
  ),
  ingress("prefixes", { "~prefixes.test/app": "web", "prefixes.test/app/x": "api" }, {}, nginx({ "app-root": "/app" })),
  ingress(
    "portal",
    { "portal.test/": "web" },
    {},
    nginx({
      "auth-url": "http://api.default.svc.cluster.local/check",
      "auth-signin": "https://login.test/start",
      "auth-snippet": "proxy_set_header X-Forwarded-Host $http_host;",
      "enable-cors": "true",
    }),
  ),
  ingress("framed", { "framed.test/": "web" }, {}, nginx({ "configuration-snippet": 'more_set_headers "X-A: 1";' })),
  ingress("frozen", { "frozen.test/": "web" }, {}, native({ "auth-secret": "frozen-users" })),
  ingress("mutable", { "mutable.test/": "web" }, {}, nginx({ "auth-type": "basic", "auth-secret": "users" })),
  ingress(
    "filters",
    { "filters.test/v1": "api" },
    {},
    native({
      "cors-enable": "true",
      "cors-allow-origin": "https://app.test",
      "prefix-rewrite": "/internal",
      "set-host": "api.internal",
      "request-set-header": "X-Team: blue",
      "host-alias": "alias.test",
      "apex-www-redirect": "true",
    }),
  ),
  ingress(
    "six",
    { "six.test/": "web" },
    {},
    native({ "cors-enable": "true", "cors-allow-origin": "http://[::1]:3000" }),
  ),
  ingress(
    "tech",
    { "tech.test/": "web" },
    {},
    haproxytech({ "deny-list": "192.0.2.0/24", "load-balance": "leastconn" }),
  ),
  ingress("other", { "jcm.test/": "web" }, {}, haproxyIngress({ "timeout-server": "9s", "limit-connections": "3" })),
  ingress("main", { "canary.test/": "web" }),
  ingress(
    "canary",
    { "canary.test/": "api" },
    {},
    native({ canary: "true", "canary-weight": "20", "canary-by-header": "X-Canary", "canary-by-cookie": "beta" }),
  ),
  ingress("beside-canary", { "canary.test/admin": "web" }, {}, native({ "allowlist-source-range": "10.0.0.0/8" })),
  ingress("wild", { "*.wild.test/any": "api" }),
  ingress("tame", { "tame.wild.test/": "web" }, tls("tame.wild.test")),
  ingress("team/site", { "team.test/": "web" }, tls("team.test")),
];

export async function references() {
  return [
    ...["web", "api", "team/web"].map((id) => service(id)),
    secret("tls", await issue(["shop.test", "tame.wild.test"])),
    secret("team/tls", await issue(["team.test"])),
    users("users", false),
    users("frozen-users", true),
  ];
}

export const asList = (items: readonly object[]): string => JSON.stringify({ apiVersion: "v1", kind: "List", items });
