/** A debug server whose Routes view shows a render of the bundled libraries, and a small site for it. */
import { generateKeyPairSync } from "node:crypto";
import { LiveRoutes, type LiveRoutesOptions } from "../../src/diagnosis/routes/live-routes.ts";
import { type LiveFeed, LiveServer, startDebugServer } from "../../src/adapters/observe/index.ts";
import { backendRef, certificates, gateway, listener, route, rule } from "../libraries/gateway/objects.ts";
import { withGatewayClass } from "../libraries/gateway/objects.ts";
import { endpointSlice, ingress, issue, type Libraries, secret, service } from "../libraries/harness/index.ts";
import { testHaproxy } from "./parts.ts";

export const SECRET = "planted-5ecret-value";
const DAY_MS = 86_400_000;

export const annotated = (id: string, routes: Record<string, string>, settings: object, spec = {}) =>
  ingress(
    id,
    routes,
    spec,
    Object.fromEntries(Object.entries(settings).map(([name, value]) => [`haproxy-haptic.org/${name}`, value])),
  );

const opaque = (id: string, key: string, value: string) => ({
  apiVersion: "v1",
  kind: "Secret",
  metadata: service(id).metadata,
  data: { [key]: Buffer.from(value).toString("base64") },
});

export const pods = (name: string, ready: number, draining = 0) => [
  service(name),
  endpointSlice(name, {
    endpoints: Array.from({ length: ready + draining }, (_, i) => ({
      addresses: [`127.94.0.${i + 1}`],
      conditions: i < ready ? { ready: true } : { ready: false, serving: true, terminating: true },
    })),
  }),
];

export async function demoSite(): Promise<Libraries> {
  const tls = (name: string) => ({ tls: [{ hosts: [`${name}.example.com`], secretName: name }] });
  const certificate = async (name: string, age: number) => {
    const identity = await issue([`${name}.example.com`], new Date(Date.now() - age * DAY_MS));
    return secret(name, { ...identity, certificate: `${identity.certificate}\n${identity.ca}` });
  };
  const { publicKey } = generateKeyPairSync("rsa", { modulusLength: 2048 });
  const toCanary = { backendRefs: [backendRef("web", { weight: 9 }), backendRef("canary", { weight: 1 })] };
  return withGatewayClass().put(
    [pods("web", 3), pods("api", 2, 1), pods("canary", 1), pods("reports", 0)],
    [await certificate("shop", 0.5), await certificate("admin", 24.5), await certificate("store", 3.5)],
    opaque("users", "auth", `ann:{PLAIN}${SECRET}\nbob:$2y$04$${"a".repeat(53)}`),
    opaque("keys", "keys", SECRET),
    opaque("jwt", "pubkey.pem", String(publicKey.export({ type: "spki", format: "pem" }))),
    ingress("shop", { "shop.example.com/": "web", "=shop.example.com/health": "web" }, tls("shop")),
    ingress("cart", { "shop.example.com/cart": "cart" }),
    annotated("admin", { "admin.example.com/": "web" }, { "auth-secret": "users" }, tls("admin")),
    annotated("api", { "api.example.com/v1": "api" }, { "api-key-secret": "keys", "api-key-query": "key" }),
    annotated(
      "api-v2",
      { "api.example.com/v2": "api" },
      { "jwt-secret": "jwt", "jwt-algorithm": "RS256", "rate-limit-rps": "50" },
    ),
    annotated("reports", { "*.reports.example.com/": "reports" }, { "request-set-header": `X-Token: ${SECRET}` }),
    annotated("old", { "old.example.com/": "web" }, { "permanent-redirect": `https://shop.example.com/${SECRET}` }),
    gateway("edge", [listener("https", "HTTPS", 443, { tls: certificates("store") })]),
    route("store", [rule("/", "web", toCanary), rule({ headers: [{ name: "X-Preview", value: SECRET }] }, "canary")], {
      hostnames: ["store.example.com"],
    }),
  );
}

/** A route's id has slashes. In the last four minutes, the pods are slow and uploads are rejected. */
const demoMinutes = (name: string) =>
  Array.from({ length: 15 }, (_, minute) => {
    const good = 300 + ((minute * name.length * 7) % 120);
    const hasChanged = minute > 10;
    const rejected = hasChanged ? { "413 (body_size)": 60 } : {};
    if (name.includes("/")) {
      return {
        requests: good + 8 + 60 * Number(hasChanged),
        errors: 0,
        statuses: { "2xx or 3xx": good, 404: 8, ...rejected },
      };
    }
    const statuses = { "2xx": 2 * good, "3xx": 25, "4xx": 14 };
    return {
      requests: 2 * good + 39,
      errors: 0,
      statuses,
      averageMs: hasChanged ? 350 * (minute - 10) : 40 + minute,
      longestMs: 4_100,
    };
  });

const haproxyPod = (name: string) => ({
  name: `haptic/${name}`,
  haproxy: "3.4.7",
  applied: "",
  last: { mode: "runtime", ok: true, tookMs: 12, at: Date.now() },
});

const ALL_SUCCEED = { get: () => true };

export const healthyTraffic = (minutes: (name: string) => object[]) => ({
  backends: ALL_SUCCEED,
  routes: ALL_SUCCEED,
  failedServers: () => new Set(),
  warnedRoutes: new Map(),
  isComplete: true,
  minutes,
});

/**
 * Starts the server. The returned `show` renders the given libraries for the Routes view, or clears the view without
 * them.
 */
export async function startRoutesServer(options: Partial<LiveRoutesOptions> = {}) {
  let current;
  const counts = { builds: 0 };
  const status = {
    isLeader: true,
    pods: [haproxyPod("haproxy-1"), haproxyPod("haproxy-2")],
    faults: [] as object[],
    isSilent: () => false,
  };
  const routes = new LiveRoutes({
    current: () => current,
    status: () => status,
    haproxy: testHaproxy("3.4")!,
    ...options,
  });
  const server = await startDebugServer({
    port: 0,
    variables: {},
    health: () => ({}),
    ready: () => true,
    live: new LiveServer({ close() {} } as LiveFeed),
    routes,
  });
  const origin = `http://127.0.0.1:${server.port}`;
  const read = async (response: Response) => ({ code: response.status, ...(await response.json()) });
  return {
    origin,
    counts,
    status,
    async show(
      libraries: Libraries | undefined,
      faults: object[] = [],
      failing: { name: string }[] = [],
      observed = {},
    ) {
      const result = (await libraries?.render())?.result;
      status.faults = faults;
      for (const pod of status.pods) pod.applied = result?.plan.id ?? "";
      current = result && {
        plan: result.plan,
        state: "deployed",
        settings: {
          ports: { http: 8080, https: 8443 },
          publicPorts: { http: 80, https: 443 },
          defaultCertificate: { namespace: "default", name: "default-certificate" },
        },
        faults,
        failing: new Map(failing.map((backend) => [backend.name, backend])),
        traffic: healthyTraffic(demoMinutes),
        ...observed,
        inputs: result,
        snapshot: libraries.snapshot(),
        loadEffects: async () => (counts.builds++, result.effects),
      };
      return result;
    },
    get: (path: string) => fetch(`${origin}/live/api/${path}`).then(read),
    list: (query = "") => fetch(`${origin}/live/api/routes?${query}`).then(read),
    explain: (body: unknown, headers: object = {}) =>
      fetch(`${origin}/live/api/explain`, {
        method: "POST",
        headers: { origin, "content-type": "application/json", ...headers },
        body: JSON.stringify(typeof body === "string" ? { url: body } : body),
      }).then(read),
    close: () => server.close().then(() => routes.close()),
  };
}
