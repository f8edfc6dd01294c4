/** Good and broken versions of an application, each released in a namespace of its own with the guide's manifests. */
import { readFileSync } from "node:fs";
import { get } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { parseAllDocuments } from "yaml";
import { backendRef, filter, podPort, rule } from "../gateway/objects.ts";
import { service, startBackend, workload } from "../harness/index.ts";
import { httpRoute } from "../routes/site.ts";

/** The YAML documents of a page. */
export const documentsOf = (url: URL) =>
  [...readFileSync(url, "utf8").matchAll(/^```yaml\n(.*?)^```$/gms)].flatMap(([, text]) =>
    parseAllDocuments(text).map((document) => document.toJS()),
  );
const guide = documentsOf(new URL("../../../docs/guides/canary-analysis.md", import.meta.url));
export const ofKind = (kind: string) => guide.filter((each) => each.kind === kind);

/** Longer than the guide's limit. */
const SLOW_MS = 1500;
const never = new Promise(() => {});
/** Ends a request on the client's side, by its path. */
const leavers = new Map<string, () => void>();
const openEvents = (response) => (response.setHeader("content-type", "text/event-stream").write("a"), sleep(SLOW_MS));

/** What a version does with every second request. */
const BEHAVIOR = {
  good: () => {},
  events: (response) => openEvents(response),
  "left-events": (response, leave) => openEvents(response).then(() => (leave(), never)),
  errors: (response) => (response.statusCode = 500),
  hangs: (_, leave) => (leave(), never),
  cuts: (response) => (response.write("a", () => setTimeout(() => response.destroy(), 100)), never),
  slow: () => sleep(SLOW_MS),
};
export const VERSIONS = Object.keys(BEHAVIOR);
export const APIS = ["ingress", "httproute"];

const turns = new Map<string, number>();
let onArrival = () => {};
const stable = await startBackend("shop", { handle: () => onArrival() });
export const canary = await startBackend("shop-canary", {
  handle({ url, headers }, response) {
    const [namespace] = headers.host.split(".");
    if (!namespace.startsWith("mirror")) onArrival();
    turns.set(namespace, (turns.get(namespace) ?? 0) + 1);
    if (turns.get(namespace) % 2 === 1) return BEHAVIOR[namespace.replace(/^\w+-/, "")](response, leavers.get(url));
  },
});

/** A copy of a manifest in the namespace, for the host NAMESPACE.test, with these replacements. */
function place(manifest, namespace: string, edit = (text: string) => text, name = "shop", annotations = {}) {
  const { spec, ...rest } = JSON.parse(edit(JSON.stringify(manifest).replace("shop.example.com", `${namespace}.test`)));
  return { ...rest, spec, metadata: { ...service(`${namespace}/${name}`).metadata, annotations } };
}

const [[ingress], [route], [rollout]] = ["Ingress", "HTTPRoute", "Rollout"].map(ofKind);
const prefix = rollout.spec.strategy.canary.trafficRouting.nginx.annotationPrefix;
/** The routes in the middle of a release. Both tools give a canary Ingress these annotations. */
const ROUTES = {
  ingress: (namespace) => [
    place(ingress, namespace),
    place(ingress, namespace, (text) => text.replace('{"name":"shop","port"', '{"name":"shop-canary","port"'), "next", {
      [`${prefix}/canary`]: "true",
      [`${prefix}/canary-weight`]: "70",
    }),
  ],
  httproute: (namespace) =>
    place(route, namespace, (text) =>
      text.replace('"weight":0', '"weight":230').replace('"name":"edge"', '"name":"edge","namespace":"default"'),
    ),
  mirror: (namespace) => {
    const filters = [filter("RequestMirror", { backendRef: backendRef("shop-canary") })];
    return httpRoute(`${namespace}/shop`, `${namespace}.test`, [rule("/", "shop", { filters })]);
  },
};

/** Each is named API-VERSION. */
export const NAMESPACES = [
  ...APIS.flatMap((api) => VERSIONS.map((version) => `${api}-${version}`)),
  "mirror-good",
  "mirror-errors",
];
const ingressClass = {
  apiVersion: "networking.k8s.io/v1",
  kind: "IngressClass",
  metadata: { name: "haptic", uid: "ingress-class" },
  spec: { controller: "haproxy-haptic.org/ingress" },
};
export const releases = NAMESPACES.flatMap((namespace) => [
  [stable, canary].map((pod) => workload({ ...pod, name: `${namespace}/${pod.name}` })),
  ROUTES[namespace.split("-")[0]](namespace),
])
  .flat(2)
  .concat(ingressClass);

let serial = 0;
function visit({ proxies, rendered }, namespace: string): Promise<void> {
  const path = `/${++serial}`;
  const port = namespace.startsWith("ingress") ? 8080 : podPort(rendered);
  const { address } = proxies[Math.floor(serial / NAMESPACES.length) % 2];
  const request = get({ host: address, port, path, agent: false, headers: { host: `${namespace}.test` } });
  leavers.set(path, () => request.socket.resetAndDestroy());
  request.on("error", () => {}).on("response", (response) => response.on("error", () => {}).resume());
  return new Promise((resolve) => request.on("close", resolve));
}

/** Sends each release this many requests, side by side. Each starts once a pod has the last, so that none queue. */
export async function sendTraffic(fleet, count: number): Promise<void> {
  const visits: Promise<void>[] = [];
  for (let i = 0; i < count; i++) {
    for (const namespace of NAMESPACES) {
      const ended = visit(fleet, namespace);
      visits.push(ended);
      await Promise.race([ended, new Promise((resolve) => (onArrival = resolve))]);
    }
  }
  await Promise.all(visits);
}
