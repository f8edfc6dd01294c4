/** Generates routes with a guard of a dialect that is off and a guard of HAPTIC, and says what the manual promises for each. */
import { BlockList, isIP } from "node:net";
import { whole } from "../../support/random.ts";
import { certificates, gateway, listener, rule } from "../gateway/objects.ts";
import { validating } from "../gateway/port-objects.ts";
import { ingress } from "../harness/index.ts";
import { apiKey, on, policy, routeTarget, target } from "../policies/fixtures.ts";
import { annotated, httpRoute } from "../routes/site.ts";
import { traefikAnnotations } from "../traefik/objects.ts";
import { haproxyIngress, haproxytech, native, nginx } from "./fixtures.ts";

/** Stands for a generated list of networks. */
const LIST = "LIST";
const shared = (annotations) =>
  Object.fromEntries(Object.entries(annotations).map(([name, value]) => [`ingress.kubernetes.io/${name}`, value]));
const inEach = (dialects, annotations) => dialects.map((dialect) => dialect(annotations));
const HAPROXY_INGRESS = [haproxyIngress, shared];
const ALL = [nginx, haproxytech, ...HAPROXY_INGRESS];

/** By kind. Nothing excuses the last two. */
const LEFTOVERS = {
  authentication: [
    ...inEach(ALL, { "auth-secret": "users" }),
    ...inEach([nginx, ...HAPROXY_INGRESS], { "auth-url": "http://auth.test" }),
    ...inEach([nginx, ...HAPROXY_INGRESS], { "auth-tls-secret": "clients" }),
    haproxyIngress({ oauth: "oauth2_proxy" }),
    haproxytech({ "client-ca": "default/clients" }),
    nginx({ "enable-global-auth": true }),
  ],
  allow: [
    ...inEach([nginx, ...HAPROXY_INGRESS], { "allowlist-source-range": LIST }),
    ...inEach([nginx, ...HAPROXY_INGRESS], { "whitelist-source-range": LIST }),
    haproxytech({ "allow-list": LIST }),
    haproxytech({ whitelist: LIST }),
  ],
  deny: [
    ...inEach([nginx, ...HAPROXY_INGRESS], { "denylist-source-range": "192.0.2.0/24" }),
    haproxytech({ "deny-list": "192.0.2.0/24" }),
    haproxytech({ blacklist: "192.0.2.0/24" }),
  ],
  waf: [nginx({ "enable-modsecurity": true }), haproxyIngress({ waf: "modsecurity" })],
  snippet: [
    nginx({ "server-snippet": "location /admin { deny all; }" }),
    nginx({ "configuration-snippet": "auth_request /check;" }),
    haproxytech({ "backend-config-snippet": "http-request deny if { path_beg /admin }" }),
    haproxyIngress({ "config-backend": "http-request auth" }),
  ],
  router: [
    traefikAnnotations({ "router.middlewares": "default-auth@kubernetescrd" }),
    traefikAnnotations({ "router.entrypoints": "internal" }),
    traefikAnnotations({ "router.tls.options": "default-mtls@kubernetescrd" }),
  ],
};

const NETWORKS = ["10.0.0.0/8", "10.0.0.0/9", "10.128.0.0/9", "10.1.0.0/16", "10.1.2.3", "2001:db8::/32"];
/** One address in each part into which these networks split the address space. */
const PROBES = ["10.2.0.1", "10.200.0.1", "10.1.0.1", "10.1.2.3", "2001:db8::1"];

function admits(networks, address) {
  const family = `ipv${isIP(address)}`;
  const contains = (network) => {
    const [first, length = "32"] = network.replace("!", "").split("/");
    const range = new BlockList();
    range.addSubnet(first, Number(length), `ipv${isIP(first)}`);
    return range.check(address, family);
  };
  const matching = networks.filter(contains);
  return matching.length > 0 && !matching.some((each) => each.startsWith("!"));
}

/** Where HAPTIC's guard is. The host of an HTTPRoute is its Gateway. */
const PLACES = {
  Ingress: ["none", "route", "host"],
  HTTPRoute: ["none", "route", "host", "route policy", "host policy", "listener"],
};

/** Each leftover on the route and on its host, with each place of a guard. Two of three guards have the leftover's kind. */
export function generateCases(random) {
  const pick = (items) => items[whole(random, items.length)];
  const someNetworks = () => [...new Set([pick(NETWORKS), pick(NETWORKS), pick(NETWORKS)].slice(whole(random, 3)))];
  const cases = [];
  for (const [kind, leftovers] of Object.entries(LEFTOVERS)) {
    for (const written of leftovers) {
      for (const api of kind === "router" ? ["Ingress"] : Object.keys(PLACES)) {
        for (const [at, place] of ["route", "host"].flatMap((each) => PLACES[api].map((other) => [each, other]))) {
          const [[key, value]] = Object.entries(written);
          const hasException = key.startsWith("haproxy-ingress") && random() < 0.5;
          const networks = [...someNetworks(), ...(hasException ? ["!10.1.2.3"] : [])];
          const kinds = ["authentication", "allow", "deny"];
          const guardKind = kinds.includes(kind) && random() < 2 / 3 ? kind : pick(kinds);
          const guard = { kind: place === "listener" ? "authentication" : guardKind, place, networks: someNetworks() };
          const leftover = { kind, at, networks, annotations: { [key]: value === LIST ? networks.join(",") : value } };
          cases.push({ name: `case-${cases.length}`, api, leftover, guard });
        }
      }
    }
  }
  return cases;
}

/** `defaults` is the allow list in routeDefaults, if any. An annotation overrides it, and a policy adds to it. */
export function isExcused({ leftover, guard }, defaults) {
  const hasKind = guard.place !== "none" && guard.kind === leftover.kind;
  if (leftover.kind !== "allow") return hasKind;
  if (hasKind && (guard.place.startsWith("route") || leftover.at === "host")) return true;
  const inherited = hasKind ? [guard.networks] : [];
  if (defaults && !(hasKind && guard.place === "host")) inherited.push(defaults);
  const admitted = PROBES.filter((address) => inherited.every((networks) => admits(networks, address)));
  return inherited.length > 0 && admitted.every((address) => admits(leftover.networks, address));
}

/** The routes that 0.8.0 served, and that are now closed on purpose. */
export const isPrice = ({ leftover: { kind, annotations } }) =>
  ["allow", "snippet", "router"].includes(kind) && !Object.keys(annotations)[0].endsWith("middlewares");

export function objectsOf({ name, api, leftover, guard }) {
  const [annotation, fields] = {
    authentication: [{ "api-key-secret": "keys" }, apiKey("keys")],
    allow: [{ "allowlist-source-range": guard.networks.join(",") }, { sourceAddress: { allow: guard.networks } }],
    deny: [{ "denylist-source-range": "198.51.100.0/24" }, { sourceAddress: { deny: ["198.51.100.0/24"] } }],
  }[guard.kind];
  const annotationsAt = (place) => ({
    ...(leftover.at === place && leftover.annotations),
    ...(guard.place === place && native(annotation)),
  });
  const host = `${name}.test`;
  if (api === "Ingress") {
    const defaults = { ...native({ "host-defaults": true }), ...annotationsAt("host") };
    return [
      ingress(name, { [`${host}/`]: "web" }, {}, annotationsAt("route")),
      ingress(`${name}-host`, { [`${host}/defaults`]: "web" }, {}, defaults),
    ];
  }
  const edge =
    guard.place === "listener"
      ? gateway(
          name,
          [listener("web", "HTTPS", 80, { tls: certificates("default-certificate") })],
          validating("ca", 80),
        )
      : gateway(name, [listener("web", "HTTP", 80)]);
  const route = annotated(httpRoute(name, host, [rule("/", "web")]), annotationsAt("route"));
  const targets = { "route policy": routeTarget(name), "host policy": target(name) }[guard.place];
  return [
    annotated(edge, annotationsAt("host")),
    { ...route, spec: { ...route.spec, ...on(name, name) } },
    ...(targets ? [policy(name, { ...targets, ...fields })] : []),
  ];
}
