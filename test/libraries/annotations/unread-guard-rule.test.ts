// runner: tier ci
/** Guards of dialects that are off, beside HAPTIC's own guards: the render, the last release and preflight. */
import * as assert from "uvu/assert";
import { createAuthority } from "../../../src/adapters/pki/index.ts";
import { findUnreadGuards } from "../../../src/cli/preflight/unread-guards.ts";
import { loadObjects, withPosition } from "../../../src/toolkit/input/loading.ts";
import { importFrom } from "../../support/last-release.ts";
import { generator, sampleOf } from "../../support/random.ts";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { caBundle, podPort } from "../gateway/objects.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { immutable } from "../policies/fixtures.ts";
import { defaultCertificate, withEdge } from "../routes/site.ts";
import { generateCases, isExcused, isPrice, objectsOf } from "./unread-guard-cases.ts";

const released = await importFrom("0.8.0", "test/libraries/routes/site.ts");
const authority = await createAuthority("clients", new Date());
const client = await authority.issue(["client"], "client");
const common = [
  workload(await startBackend("web")),
  immutable("keys", { keys: "key-1:ann" }),
  caBundle("ca", authority.certificate),
  defaultCertificate,
];
const random = generator(testSeed(1));

/** The names of the cases that do not answer 503. HAPTIC's own guard may still refuse the request. */
async function listServed(cases, { proxy, rendered }) {
  const served = [];
  for (const { name, api, guard } of cases) {
    const { outcome } = await proxy.request({
      host: `${name}.test`,
      port: api === "Ingress" ? undefined : podPort(rendered, 80, name),
      tls: guard.place === "listener" && { cert: client.certificate, key: client.key },
    });
    assert.ok(["web", 401, 403, 503].includes(outcome), `${name}: ${outcome}`);
    if (outcome !== 503) served.push(name);
  }
  return served;
}

/** Preflight gets neither Secrets nor ConfigMaps. */
function askPreflight(objects, extraContext) {
  const config = {
    apiVersion: "haproxy-haptic.org/v1alpha1",
    kind: "HAProxyTemplateConfig",
    metadata: { name: "haptic", namespace: "default" },
    spec: { podSelector: { matchLabels: { app: "haproxy" } }, templatingSettings: { extraContext } },
  };
  const files = { objects: [withPosition(config, { file: "release", line: 1 })], problems: [], notes: [] };
  return findUnreadGuards(loadObjects(files, "the release", { bundled: ["default"] }), objects);
}

for (const defaults of [undefined, ["10.1.0.0/16", "10.128.0.0/9"]]) {
  const all = generateCases(random).filter(({ leftover }) => !defaults || leftover.kind === "allow");
  const cases = sampleOf(random, all, isFullTier ? Infinity : 80);
  const objects = cases.flatMap(objectsOf);
  const extraContext = defaults ? { routeDefaults: { "allowlist-source-range": defaults.join(",") } } : {};
  const differing = (names, holds) => cases.filter((each) => names.includes(each.name) !== holds(each));
  const build = (version, release = { withEdge }) =>
    release.withEdge({ version, extraContext }).put(...common, ...objects);

  trafficSuite(`generated guards, ${defaults ? "with" : "without"} a default allow list`, build, (test) => {
    test("a route is served exactly if the rule excuses its guard", async (context) => {
      const served = await listServed(cases, context);
      assert.equal(
        differing(served, (each) => isExcused(each, defaults)),
        [],
      );
      assert.ok(served.length > cases.length / 5 && served.length < cases.length * 0.9);
    });

    test("a route that 0.8.0 served stays served, apart from the announced changes", async ({ rendered: today }) => {
      const rendered = await build(today.version, released).render();
      const proxy = await serve(rendered);
      const before = await listServed(cases, { proxy, rendered }).finally(() => proxy.close());
      const closed = cases.filter((each) => before.includes(each.name) && !isExcused(each, defaults));
      assert.ok(closed.length > 0);
      assert.equal(
        closed.filter((each) => !isPrice(each)),
        [],
      );
    });

    test("preflight names the closed routes", async () => {
      const found = await askPreflight(objects, extraContext);
      const names = found.objects.map((each) => each.split("/")[1]);
      assert.equal(
        differing(names, (each) => !isExcused(each, defaults)),
        [],
      );
      assert.ok(found.values.includes("controller.templateLibraries.nginxIngress.enabled=true"));
    });
  });
}
