/** Varied routes of several teams. Their pods, auth services and mirrors are the servers of a test. */
import { randomBytes } from "node:crypto";
import { certificates, gateway, listener, route, rule } from "../../libraries/gateway/objects.ts";
import { endpointSlice, ingress, issue, secret, service } from "../../libraries/harness/index.ts";

const TEAMS = 6;
export const API_KEY = `key-${randomBytes(12).toString("hex")}`;
export const PASSWORD = `password-${randomBytes(12).toString("hex")}`;
export const identity = await issue(["*.apps.test"]);

const prefixed = (prefix) => (settings) =>
  Object.fromEntries(Object.entries(settings).map(([name, value]) => [`${prefix}/${name}`, value]));
export const native = prefixed("haproxy-haptic.org");
const nginx = prefixed("nginx.ingress.kubernetes.io");

/** By kind of route, its annotations. `gateway` and `split` are HTTPRoutes. */
const listKinds = (team) => ({
  plain: {},
  office: native({ "allowlist-source-range": "10.0.0.0/8" }),
  slow: native({ "timeout-server": "300s" }),
  cors: native({ "cors-enable": "true", "cors-allow-origin": "https://app.test" }),
  keys: native({ "api-key-secret": "keys" }),
  login: native({ "auth-type": "basic", "auth-secret": "users" }),
  asking: native({ "auth-url": `http://auth.${team}.svc.cluster.local/check` }),
  mirrored: native({ "mirror-target": `http://mirror.${team}.svc.cluster.local$request_uri` }),
  upload: native({ "max-request-body-size": "100m", "prefix-rewrite": "/files" }),
  banning: native({ "client-lists": "partners" }),
  internal: {},
  tls: native({ "https-redirect": "true" }),
  nginxguard: nginx({ "whitelist-source-range": "10.0.0.0/8" }),
  gateway: {},
  split: {},
});
const KINDS = Object.keys(listKinds(""));

function toObject({ kind, host, team, name }) {
  const id = `${team}/${name}`;
  const parent = { parentRefs: [{ name: "public", namespace: "infra" }], hostnames: [host] };
  const shares = [80, 20].map((weight, index) => ({ name: index ? "canary" : "web", port: 80, weight }));
  if (kind === "gateway") return route(id, [rule("/", "web")], parent);
  if (kind === "split") return route(id, [{ backendRefs: shares }], parent);
  const tls = kind === "tls" && { tls: [{ hosts: [host], secretName: "tls" }] };
  // Backend settings belong to the Service, so a route with its own needs a Service of its own.
  const backend = kind === "slow" ? "reports" : "web";
  return ingress(id, { [`${host}/`]: backend }, { ingressClassName: "haptic", ...tls }, listKinds(team)[kind]);
}

export function listRoutes(length) {
  return Array.from({ length }, (_, index) => {
    const kind = KINDS[index % KINDS.length];
    const name = `${kind}-${index}`;
    const entry = { kind, name, host: `${name}.apps.test`, team: `team-${Math.floor(index / KINDS.length) % TEAMS}` };
    return { ...entry, route: `${entry.host}/`, object: toObject(entry) };
  });
}

export const namespace = (name) => ({ apiVersion: "v1", kind: "Namespace", metadata: { name } });
export const opaque = (team, name, stringData) => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: { name, namespace: team },
  stringData,
});

/** `servers` has the `address` and `port` of `pod`, `auth` and `mirror`. */
export function listSurroundings(servers) {
  const withPod = (id, { address, port }) => [
    service(id),
    endpointSlice(id, { ports: [{ name: "http", port }], endpoints: [{ addresses: [address] }] }),
  ];
  const everywhere = { allowedRoutes: { namespaces: { from: "All" } } };
  const teams = Array.from({ length: TEAMS }, (_, index) => `team-${index}`).flatMap((team) => [
    namespace(team),
    ...["web", "canary", "reports"].flatMap((name) => withPod(`${team}/${name}`, servers.pod)),
    ...["auth", "mirror"].flatMap((name) => withPod(`${team}/${name}`, servers[name])),
    secret(`${team}/tls`, identity),
    opaque(team, "keys", { keys: API_KEY }),
    opaque(team, "users", { auth: `ann:{PLAIN}${PASSWORD}` }),
  ]);
  return [
    ...teams,
    namespace("infra"),
    secret("infra/tls", identity),
    gateway("infra/public", [
      listener("http", "HTTP", 80, everywhere),
      listener("https", "HTTPS", 443, { tls: certificates("tls"), ...everywhere }),
    ]),
  ];
}
