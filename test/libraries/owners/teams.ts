/** Random edits of the model's world, and the Kubernetes objects for it. */
import { whole } from "../../support/random.ts";
import { native } from "../annotations/fixtures.ts";
import { listener } from "../gateway/objects.ts";
import { handingOver, sharedGateway } from "../gateway/shared-objects.ts";
import { ingress, issue, startBackend, workload } from "../harness/index.ts";
import { caSecret, ecdsaSecret, rsaSecret, STRONG } from "./certificates.ts";
import { basics, guardedRoute, REJECTED, SHOP, TEAMS, wildcardListener } from "./objects.ts";
import { type CertificateKind, type Claim, type Ingress, WILDCARD, type World } from "./world.ts";

export const HOSTS = [SHOP, "wiki.corp.test"];
export const GATEWAYS = ["east", "west"];
const SECRETS = [...TEAMS.map((team) => `${team}-tls`), ...GATEWAYS.map((name) => `infra-${name}`)];
const KINDS: CertificateKind[] = ["ecdsa", "rsa", "expired", "brief"];
const SETTINGS = {
  ciphers: { "ssl-ciphers": STRONG },
  ca: { "auth-tls-secret": "ca" },
  passthrough: { "ssl-passthrough": "true" },
};

const secrets = new Map<string, object>();
for (const name of SECRETS) {
  const id = name.replace("-", "/");
  for (const [kind, days] of Object.entries({ ecdsa: 30, expired: -1, brief: 1 })) {
    secrets.set(`${name} ${kind}`, await ecdsaSecret(id, WILDCARD, days));
  }
  secrets.set(`${name} rsa`, rsaSecret(id, WILDCARD));
}

async function teamObjects(name: string): Promise<object[]> {
  const { certificate: cert, key } = await issue([`${name}-pod`]);
  const namespace = { apiVersion: "v1", kind: "Namespace", metadata: { name, labels: { team: name } } };
  return [namespace, caSecret(name), ...workload(await startBackend(`${name}/raw`, { tls: { cert, key } }))];
}

const constant = [
  ...basics.filter(({ metadata }) => metadata.name !== "tls"),
  ...(await Promise.all(TEAMS.map(teamObjects))).flat(),
];

export const createWorld = (): World => ({
  ingresses: [],
  routes: [],
  gateways: new Map(GATEWAYS.map((name) => [name, { created: 0, isRejected: false, evicts: undefined }])),
  secrets: new Map(SECRETS.map((name) => [name, "ecdsa"])),
  isLate: false,
});

/** Changes the world without end, and yields a description after each change. */
export function* editWorld(world: World, random: () => number): Generator<string> {
  const pick = <T>(items: readonly T[]): T => items[whole(random, items.length)]!;
  const describe = (action: string, object: object) => `${action} ${JSON.stringify(object)}`;
  const { ingresses, routes, gateways } = world;
  const specOf = (host: string): Omit<Ingress, keyof Claim> => ({
    path: pick(["/", "/", "/docs"]),
    tls: pick([undefined, host, WILDCARD, WILDCARD]),
    setting: host === WILDCARD ? undefined : pick([undefined, undefined, "ciphers", "ca", "passthrough"]),
  });
  const actions = ["create", "create", "migrate", "rename", "delete", "route", "gateway", "repair", "secret"];
  actions.push("ingress", "ingress", "ingress", "certificate", "certificate");
  for (let created = 1; ; created++) {
    const list: Claim[] = pick([ingresses, routes]);
    const object = pick(list);
    const route = pick(routes);
    const gateway = pick([...GATEWAYS, "east"]);
    const claim = { team: pick(TEAMS), host: pick([...HOSTS, WILDCARD]), created };
    const action = pick(actions);
    if (action === "create" && list === routes && routes.length < 3) {
      routes.push({ ...claim, gateway, handsOver: false, lacksListener: random() < 0.1 });
      yield describe(action, routes.at(-1)!);
    } else if ((action === "create" || action === "ingress") && ingresses.length < 4) {
      ingresses.push({ ...claim, ...specOf(claim.host) });
      yield describe("create", ingresses.at(-1)!);
    } else if (action === "ingress") {
      const edited = pick(ingresses);
      const host = pick([edited.host, claim.host]);
      yield describe("edit", Object.assign(edited, { host }, specOf(host)));
    } else if (action === "certificate" && !world.isLate && [...world.secrets.values()].includes("brief")) {
      world.isLate = true;
      yield "the brief certificates expire";
    } else if (action === "certificate") {
      const name = `${claim.team}-tls`;
      world.secrets.set(name, pick([...KINDS, "rsa"]));
      yield describe(name, { kind: world.secrets.get(name) });
    } else if (action === "migrate" && ingresses.length > 0 && routes.length < 4) {
      const { team, host } = pick(ingresses);
      routes.push({ team, host, created, gateway, handsOver: true, lacksListener: false });
      yield describe(action, routes.at(-1)!);
    } else if ((action === "rename" || action === "delete") && object) {
      if (action === "rename") {
        list.push({ ...object, created });
        yield describe("copy", list.at(-1)!);
      }
      list.splice(list.indexOf(object), 1);
      yield describe("delete", object);
    } else if (action === "route" && route) {
      const change = pick([
        { gateway },
        { handsOver: !route.handsOver },
        { lacksListener: !route.lacksListener },
        { host: claim.host },
      ]);
      yield describe("edit", Object.assign(route, change));
    } else if (action === "gateway" && gateways.has(gateway)) {
      const change = pick([{ isRejected: true }, { evicts: route?.team }, { evicts: claim.team }, undefined]);
      if (change) Object.assign(gateways.get(gateway)!, change);
      else gateways.delete(gateway);
      yield describe(gateway, change ?? { deleted: true });
    } else if (action === "repair" || action === "gateway") {
      gateways.set(gateway, { created, ...gateways.get(gateway), isRejected: false, evicts: undefined });
      yield `repair ${gateway} at ${created}`;
    } else if (action === "secret") {
      const name = SECRETS.find((each) => !world.secrets.has(each)) ?? pick(SECRETS);
      if (!world.secrets.delete(name)) world.secrets.set(name, "ecdsa");
      yield describe(name, { exists: world.secrets.has(name) });
    }
  }
}

function createdAt(seconds: number, object) {
  const creationTimestamp = new Date(Date.UTC(2025, 0, 1, 0, 0, seconds)).toISOString().replace(".000", "");
  return { ...object, metadata: { ...object.metadata, creationTimestamp } };
}

const idOf = ({ team, created }: Claim): string => `${team}/v${String(created).padStart(4, "0")}`;

function ingressOf(each: Ingress): object {
  const { host, path, tls, setting } = each;
  const spec = tls ? { tls: [{ hosts: [tls], secretName: "tls" }] } : {};
  const rules = { [host + path]: setting === "passthrough" ? "raw" : "old" };
  return createdAt(each.created, ingress(idOf(each), rules, spec, native(setting ? SETTINGS[setting] : {})));
}

export const objectsOf = (world: World): object[] => [
  ...constant,
  ...[...world.secrets].map(([name, kind]) => secrets.get(`${name} ${kind}`)!),
  ...world.ingresses.map(ingressOf),
  ...world.routes.map((each) => {
    const parent = { name: each.gateway, namespace: "infra", ...(each.lacksListener && { sectionName: "typo" }) };
    const route = guardedRoute(idOf(each), each.host, [parent]);
    return createdAt(each.created, each.handsOver ? handingOver(route) : route);
  }),
  ...[...world.gateways].map(([name, { created, isRejected, evicts = "nobody" }]) => {
    const selector = { matchExpressions: [{ key: "team", operator: "NotIn", values: [evicts] }] };
    const allowed = { allowedRoutes: { namespaces: { from: "Selector", selector } } };
    const listeners = [listener("http", "HTTP", 80, allowed), wildcardListener(name, allowed)];
    return createdAt(created, sharedGateway(`infra/${name}`, [], { listeners, ...(isRejected && REJECTED) }));
  }),
];
