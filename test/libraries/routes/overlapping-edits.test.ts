// runner: limit 900 s
/** One update adds, deletes and edits several overlapping rules. Throughout, each request gets its old or its new rule. */
import assert from "node:assert/strict";
import { generator, sampleOf, whole } from "../../support/random.ts";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { native } from "../annotations/fixtures.ts";
import { route, rule } from "../gateway/objects.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { httpRoute, podSuite } from "../lifecycle/pod.ts";
import { probeEachOperation } from "../lifecycle/stepwise.ts";
import { ingressRoute } from "../traefik/objects.ts";
import { when } from "../traefik/routes/fixtures.ts";

const UPDATES = Number(process.env["HAPTIC_CHANGES"] ?? (isFullTier ? 20 : 12));
const SERVICES = Array.from({ length: 12 }, (_, index) => `pod-${index}`);
const PATHS = ["/", "/api/x", "/api/admin", "/api/admin/users"];

const prefix = (value: string, more = {}) => ({ path: { type: "PathPrefix", value }, ...more });
const header = (name: string, value: string) => ({ headers: [{ name, value }] });
const GATEWAY_MATCHES = [
  ...["/", "/api", "/api/admin"].flatMap((path) => [
    prefix(path),
    prefix(path, header("x-team", "a")),
    prefix(path, header("x-team", "b")),
  ]),
  prefix("/", { method: "GET" }),
  prefix("/api", header("x-other", "a")),
  { path: { type: "Exact", value: "/api/admin" } },
  { path: { type: "Exact", value: "/api/admin/users" }, method: "GET" },
  { path: { type: "RegularExpression", value: ".*/users" } },
];

const useRegex = { "nginx.ingress.kubernetes.io/use-regex": "true" };
const INGRESS_RULES = [
  ...["/", "/api", "/api/admin", "/api/admin/users"].map((path) => ({ mark: "", path })),
  { mark: "=", path: "/api/admin" },
  ...["/(.*)", "/api/(.*)", "/api/admin(/|$)(.*)"].map((path) => ({ mark: "", path, annotations: useRegex })),
  { mark: "~", path: "/.*/.*/.*[a-z][a-z]*/users", annotations: native({ "path-type": "regex" }) },
];

const TRAEFIK_MATCHERS = [
  ...["/", "/api", "/api/admin"].map((path) => `PathPrefix('${path}')`),
  "Path('/api/admin')",
  "PathRegexp('users$')",
  "PathPrefix('/api') && Header('x-team', 'a')",
];

/** For each API, the rules that an update chooses from. Each makes its object from a name and a Service. */
const APIS = {
  HTTPRoute: {
    hosts: ["shop.gateway.test", "blog.gateway.test"],
    rules: [["shop.gateway.test"], ["*.gateway.test"], []].flatMap((hostnames) =>
      GATEWAY_MATCHES.map((match) => (name, service) => route(name, [rule(match, service)], { hostnames })),
    ),
  },
  Ingress: {
    hosts: ["shop.site.test", "blog.site.test"],
    rules: ["shop.site.test", "*.site.test", ""].flatMap((host) =>
      INGRESS_RULES.map(
        ({ mark, path, annotations }) =>
          (name, service) =>
            ingress(name, { [mark + host + path]: service }, {}, annotations),
      ),
    ),
  },
  IngressRoute: {
    hosts: ["shop.traefik.test"],
    rules: [undefined, 5, 500].flatMap((priority) =>
      TRAEFIK_MATCHERS.map(
        (matcher) => (name, service) =>
          ingressRoute(name, [when(`Host('shop.traefik.test') && ${matcher}`, service, { priority })]),
      ),
    ),
  },
};

/** One object with each of the Services. All versions have the same age. */
function versionsOf(make, name: string) {
  const { metadata } = make(name, SERVICES[0]);
  return SERVICES.map((service) => ({ ...make(name, service), metadata }));
}

const pods = await Promise.all(SERVICES.map(async (name) => workload(await startBackend(name))));
// These keep the backends loaded, so that no update needs a reload.
const others = SERVICES.flatMap((name) => [httpRoute(name, name), ingress(name, { [`${name}.test/`]: name })]);
// Only one wildcard hostname may change in an update: docs/concepts/reloads.md#overlapping-edits.
others.push(route("any-host", [rule(prefix("/other", { method: "PUT" }), SERVICES[0])]));

podSuite("updates of overlapping rules", { libraries: ["nginx-ingress", "traefik"] }, (test) => {
  for (const [kind, { hosts, rules }] of Object.entries(APIS)) {
    test(`each request gets its old or its new ${kind}`, async (pod) => {
      const random = generator(testSeed(1));
      const requests = hosts.flatMap((host) =>
        PATHS.flatMap((path) => [{}, { "x-team": "a", "x-other": "a" }].map((headers) => ({ host, path, headers }))),
      );
      const probe = () => Promise.all(requests.map(({ host, ...request }) => pod.outcome(host, request)));
      const strays = [];
      const objectsByRule = rules.map((make, index) => versionsOf(make, `rule-${index}`));
      let chosen = new Set();
      let objects = [];
      await pod.deploy(pods.flat(), others);
      for (let update = 0; update < UPDATES; update++) {
        const before = await probe();
        const during = [];
        for (const object of objects) pod.libraries.remove(object);
        const kept = [...chosen].filter(() => random() < 0.4);
        chosen = new Set([...kept, ...sampleOf(random, objectsByRule, whole(random, rules.length / 3))]);
        objects = [...chosen].map((versions) => sampleOf(random, versions, 1)[0]);
        await probeEachOperation(
          async () => assert.notEqual(await pod.deploy(objects), "reload", pod.reasons()),
          async (op) => void during.push({ op, outcomes: await probe() }),
        );
        const after = await probe();
        for (const [index, request] of requests.entries()) {
          const stray = during.find(({ outcomes }) => ![before[index], after[index]].includes(outcomes[index]));
          if (stray !== undefined) strays.push(JSON.stringify({ update, ...request, after: stray.op }));
        }
      }
      for (const object of objects) pod.libraries.remove(object);
      assert.deepEqual(strays, []);
    });
  }
});
