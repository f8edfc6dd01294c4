// runner: tier full
/** A guarded rule never leaves its paths to an open rule unnoticed, however it spells its host. */
import * as assert from "uvu/assert";
import { assertRoutes, explainedSuite, ingress, service } from "../../harness/index.ts";
import { check } from "../../migration/controller.ts";
import { withTraefik } from "../differential.ts";
import { ingressRoute, middleware, traefikClass } from "../objects.ts";
import { asTraefik, eventsOf, startPods, traefikIngress, when } from "./fixtures.ts";

const pods = await startPods("web", "api", "b/web");
const office = middleware("office", { ipAllowList: { sourceRange: ["192.0.2.0/24"] } });
const guarded = (id, match, priority) =>
  ingressRoute(id, [when(match, "web", { priority, middlewares: [{ name: "office" }] })]);

/** D stands for a case's domain. Each matcher has the names that it matches in Traefik 3.8. */
const NAMES = ["D", "a.D", "a.b.D", "a.b.c.D"];
const READABLE = {
  "Host('**.D')": ["a.D", "a.b.D", "a.b.c.D"],
  'Host("**.B.D.")': ["a.b.D"],
  "Host('*.D')": ["a.D"],
  "Host('**.D') && !Host('**.c.D')": ["a.D", "a.b.D"],
  "(Host('D') || Host('**.c.D'))": ["D", "a.b.c.D"],
};
const UNREADABLE = [
  ...["***.D", "a.*.D", "**D", "*D", "**.*.D", "**", "?.D", "{name}.D", ".D", "-a.D", "ä.D", "::1", "[::1]"].map(
    (host) => `Host('${host}')`,
  ),
  "HostGlob('**.D')",
  "HostRegexp('(?<=a).D')",
  "Host('**.D', 'D')",
  "Host(**.D)",
  "Host('**.D') && Cookie('a')",
];

const rulesFor = (hosts) => hosts.map((host) => when(`Host('${host}')`));
const pathsFor = (hosts) => Object.fromEntries(hosts.map((host) => [`${host}/`, "web"]));
/** With `isRanked`, HAPTIC compares its priority with that of the guarded rule. */
const OPEN = {
  route: { isRanked: true, create: (id, hosts) => ingressRoute(id, rulesFor(hosts)) },
  ingress: { isRanked: true, create: (id, hosts) => traefikIngress(id, pathsFor(hosts)) },
  classless: { create: (id, hosts) => ingress(id, pathsFor(hosts)) },
  foreign: { create: (id, hosts) => ingressRoute(`b/${id}`, rulesFor(hosts)) },
};

const combine = (matchers, priorities) =>
  matchers
    .flatMap((matcher) =>
      Object.keys(OPEN).flatMap((open) => priorities.map((priority) => ({ matcher, open, priority }))),
    )
    .map(({ matcher, open, priority }, index) => {
      const inDomain = (text) => text.replaceAll(/D\b/g, `d${index}.test`);
      const guard = guarded(`guard-${index}`, `${inDomain(matcher)} && PathPrefix('/admin')`, priority);
      const neighbor = OPEN[open].create(`open-${index}`, NAMES.map(inDomain));
      return { title: `${matcher} at ${priority} beside ${open}`, matcher, open, priority, inDomain, guard, neighbor };
    });
const objectsOf = (cases) => cases.flatMap(({ guard, neighbor }) => [guard, neighbor]);

const readable = combine(Object.keys(READABLE), [1000, 1]);
const ranks = ingressRoute("ranks", [
  when("Host('**.ranks.test')"),
  when("Host('*.ranks.test')", "api"),
  when("Host('a.b.ranks.test')", "api"),
]);

explainedSuite(
  "wide hosts",
  (version) =>
    withTraefik({ version, extraContext: asTraefik }).put(pods, office, traefikClass, ranks, objectsOf(readable)),
  (test) => {
    test("a guard applies to the names that it matches, or the open route gets an Event", async ({
      proxy,
      rendered,
    }) => {
      for (const { title, matcher, open, priority, inDomain, neighbor } of readable) {
        const { kind, metadata } = neighbor;
        const events = eventsOf(rendered, `${kind} ${metadata.namespace}/${metadata.name}`);
        for (const name of NAMES) {
          const { status } = await proxy.request({ host: inDomain(name), path: "/admin" });
          const expected = priority === 1000 && READABLE[matcher].includes(name) ? 403 : 200;
          const isReported = expected === 403 && events.includes(`protects requests for "${inDomain(name)}/"`);
          if (OPEN[open].isRanked) assert.is(status, expected, `${title}: ${name}`);
          else if (expected === 403) assert.ok(status === 403 || isReported, `${title}: ${name}`);
        }
        if (OPEN[open].isRanked || priority === 1) assert.not.match(events, "GuardedRuleBypassed", title);
      }
    });

    test("** ranks below * and below the names that it covers", ({ proxy }) =>
      assertRoutes(proxy, {
        "a.ranks.test/": "api",
        "a.b.ranks.test/": "api",
        "b.b.ranks.test/": "web",
        "ranks.test/": 404,
      }));

    test("migrate-check fails each guarded rule that cannot be read, unless it can match nothing", async () => {
      const cases = combine(UNREADABLE, [0]);
      const harmless = [
        guarded("port", "Host('port.test') || Host('port.test:8443')"),
        guarded("variable", "Host('admin.${DOMAIN}')"),
        ingressRoute("unguarded", [when("Host('a.*.test')")]),
      ];
      const report = await check([
        service("web"),
        service("b/web"),
        office,
        traefikClass,
        ...objectsOf(cases),
        harmless,
      ]);
      const verdictOf = ({ metadata }) => report.objects.find(({ name }) => name === metadata.name).verdict;
      for (const { title, guard } of cases) assert.match(verdictOf(guard), /^(exposed|blocked)$/, title);
      assert.equal(harmless.map(verdictOf), ["lost", "lost", "lost"]);
    });
  },
);
