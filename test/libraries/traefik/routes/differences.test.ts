/** A restriction that HAPTIC cannot enforce as Traefik does is never lost silently. */
import { test as plainTest } from "uvu";
import * as assert from "uvu/assert";
import { assertRoutes, ingress, trafficSuite } from "../../harness/index.ts";
import { withTraefik } from "../differential.ts";
import { sites } from "../middlewares/sites.ts";
import { ingressRoute, middleware, traefikObject } from "../objects.ts";
import { eventsOf, site, startPods, when } from "./fixtures.ts";

const pods = await startPods("web", "b/web");
const restricted = [
  sites({
    burst: { rateLimit: { average: 1000 } },
    redis: { rateLimit: { average: 10, burst: 10, redis: {} } },
    response: { buffering: { maxResponseBodyBytes: 1 } },
  }),
  traefikObject("TLSOption", "strict", { sniStrict: true }),
  site("strict", "web", { tls: { options: { name: "strict" } } }),
  traefikObject("TLSOption", "default", { maxVersion: "VersionTLS12" }),
  ingressRoute("hostless", [when("HostRegexp('^hostless')")]),
];
const REFUSALS = { burst: 503, redis: 503, response: 503, strict: 421, hostless: 421 };

for (const acceptedDifferences of [[], ["burst", "hostlessTLS", "maxResponseBodyBytes", "redis", "sniStrict"]]) {
  const isAccepted = acceptedDifferences.length > 0;
  trafficSuite(
    isAccepted ? "accepted differences" : "unenforceable restrictions",
    (version) => withTraefik({ version, settings: { acceptedDifferences } }).put(pods, restricted),
    (test) =>
      test(isAccepted ? "their routes serve" : "their routes refuse, and say why", async ({ proxy, rendered }) => {
        for (const [name, status] of Object.entries(REFUSALS)) {
          await assertRoutes(proxy, { [`${name}.test/`]: isAccepted ? "web" : status }, true);
          assert.is(eventsOf(rendered, `default/${name}`).includes("acceptedDifferences"), !isAccepted, name);
        }
      }),
  );
}

const office = middleware("office", { ipAllowList: { sourceRange: ["10.0.0.0/8"] } });
const guarded = (match, priority, name = "office") =>
  when(match, "web", { priority, middlewares: [{ namespace: "default", name }] });

plainTest("an Event names each route that avoids a guard which would outrank it in Traefik", async () => {
  const below = (name, host, more, spec) =>
    ingressRoute(`b/${name}`, [when(`Host('${host}') && PathPrefix('/${name}')`, "web", more)], spec);
  const guards = [
    guarded("Host('shop.test')", 100),
    guarded("HostRegexp('^wide') && PathPrefix('/admin')", 100),
    guarded("Host('deep.test') && PathPrefix('/admin')", 100),
    guarded("Host('closed.test')", 100, "absent"),
    when("Host('open.test')", "web", { priority: 100 }),
  ];
  const { events } = await withTraefik({ settings: { allowCrossNamespace: true } })
    .put(
      pods,
      office,
      ingressRoute("guards", guards, { tls: {} }),
      below("longer", "shop.test"),
      below("closed", "closed.test"),
      ingress("b/classless", { "shop.test/classless": "web" }),
      site("b/wide"),
      site("b/shop"),
      site("b/deep"),
      site("wide-own"),
      below("higher", "shop.test", { priority: 101 }),
      below("plain", "shop.test", {}, { entryPoints: ["web"] }),
      below("aside", "wide.test"),
      below("open", "open.test"),
      ingressRoute("b/same", [guarded("Host('wide-same.test')")]),
    )
    .render();
  const reported = events.flatMap((event) => /^GuardedRuleBypassed \w+ (\S+):/.exec(event)?.[1] ?? []);
  assert.equal(reported.sort(), ["b/classless", "b/closed", "b/longer", "b/wide"]);
});

plainTest(
  "copying a wildcard's own Middleware is still a takeover, but sharing its entry point's is none",
  async () => {
    const entryPoint = { middlewares: ["default-edge@kubernetescrd"] };
    const libraries = withTraefik({
      settings: { allowCrossNamespace: true, entryPoints: { web: entryPoint, websecure: entryPoint } },
      extraContext: { denyTakeovers: true },
    }).put(
      pods,
      office,
      middleware("edge", { ipAllowList: { sourceRange: ["10.0.0.0/7"] } }),
      ingressRoute("wild", [guarded("Host('*.own.test')"), when("Host('*.shared.test')")]),
    );
    await libraries.render();
    const [copy] = await libraries.review(ingressRoute("b/copy", [guarded("Host('a.own.test')")]));
    const [heir] = await libraries.review(site("b/a.shared"));
    assert.equal([copy.result, heir.result], ["denied", "allowed"]);
  },
);

plainTest.run();
