// runner: own process
// runner: limit 900 s
/**
 * No size lets the paths of a rejected object fall to another route.
 *
 * It requires that an object above its work budget closes its paths, and that the work of each closed form in
 * `large-objects.ts` grows in proportion to its size. Add a shape there when a snippet with `runsWhenRejected` loops
 * over a new field. The full tier takes all shapes and the largest objects.
 */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { AcceptedInputs } from "../../../src/controller/isolation/accepted-inputs.ts";
import { servingOf } from "../../../src/controller/isolation/isolator.ts";
import { createCatalog } from "../../../src/controller/isolation/policy.ts";
import { toRecord } from "../../../src/controller/isolation/records.ts";
import { closedFormOf } from "../../../src/engine/stores/index.ts";
import { Budget } from "../../../src/engine/templating/runtime/budget.ts";
import { Runtime } from "../../../src/engine/templating/runtime/runtime.ts";
import { isFullTier, sampled } from "../../support/tier.ts";
import { native } from "../annotations/fixtures.ts";
import { podPort, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { assertRoutes, ingress, reasons, service, startBackend, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { traefikCrds } from "../traefik/objects.ts";
import { hostsOf, SHAPES, withPaths } from "./large-objects.ts";

const { signal } = new AbortController();
const web = workload(await startBackend("web"));

const slowTest = isFullTier ? test : () => {};

const stepsByRun = new Map<Budget, number>();
Budget.prototype.charge = new Proxy(Reflect.get(Budget.prototype, "charge"), {
  apply(charge, budget, [units]) {
    stepsByRun.set(budget, (stepsByRun.get(budget) ?? 0) + units);
    charge.call(budget, units);
  },
});
// A run that outlasts its time slice starts again. How far it got depends on the machine, so that does not count.
Runtime.prototype.interrupt = new Proxy(Reflect.get(Runtime.prototype, "interrupt"), {
  apply(interrupt, runtime) {
    try {
      interrupt.call(runtime);
    } catch (error) {
      stepsByRun.delete(runtime);
      throw error;
    }
  },
});

async function countSteps(work: () => Promise<unknown>): Promise<number> {
  stepsByRun.clear();
  await work();
  return stepsByRun.values().reduce((sum, steps) => sum + steps, 0);
}

const librariesFor = ({ libraries = [], extraContext = {} }) =>
  withGatewayClass({ libraries, extraContext, ...(libraries.includes("traefik") && { crds: traefikCrds }) }).put(web);

function isolationOf(libraries): AcceptedInputs {
  const { spec, ...renderer } = libraries.renderer();
  const check = async () => ({ passed: true, message: "" });
  return new AcceptedInputs({ ...renderer, catalog: createCatalog(spec), check });
}

const quarantineOf = (inputs: AcceptedInputs): string[] =>
  inputs.quarantine.list().map(({ input }) => `${input.object.metadata.name}: ${servingOf(input)}`);

/** Renders as a controller does, requires this quarantine, and calls `use` with an HAProxy that serves the result. */
async function withProxy(libraries, quarantine: string[], use): Promise<void> {
  const inputs = isolationOf(libraries);
  await inputs.render(signal);
  assert.equal(quarantineOf(inputs), quarantine, inputs.quarantine.list()[0]?.message);
  const rendered = await libraries
    .put(inputs.quarantine.list().map(({ input }) => closedFormOf(input.object)))
    .render();
  const proxy = await serve(rendered);
  try {
    await use(proxy, rendered);
  } finally {
    await proxy.close();
  }
}

const WITH_CERTIFICATES = [
  ["an Ingress with one certificate for many hosts", 1000],
  ["an Ingress with a TLS entry for each host", 1000],
  ["an Ingress with a Secret for each host", 700],
] as const;

for (const [name, count] of sampled(WITH_CERTIFICATES, 3)) {
  test(`${name} serves ${count} of them with its allow list`, async () => {
    const [admin, ...secrets] = await SHAPES[name].make(count);
    admin.metadata.annotations = native({ "allowlist-source-range": "10.0.0.0/8" });
    const libraries = librariesFor({}).put(admin, secrets, ingress("open", { "h699.big.test/": "web" }));
    await withProxy(libraries, [], (proxy) =>
      assertRoutes(proxy, { "h699.big.test/": "web", "h699.big.test/admin": 403, "h0.big.test/admin": 403 }, true),
    );
  });
}

test("an Ingress with more paths than its budget allows closes them all, and no others", async () => {
  const count = isFullTier ? 45_000 : 8500;
  const libraries = librariesFor({}).put(withPaths(count), ingress("open", { "shop.test/": "web" }));
  await withProxy(libraries, ["big: closed form"], (proxy) =>
    assertRoutes(proxy, { "shop.test/p0": 503, [`shop.test/p${count - 1}/x`]: 503, [`shop.test/p${count}`]: "web" }),
  );
});

slowTest("an Ingress with more hosts than its budget allows closes them, and keeps its certificate", async () => {
  const objects = await SHAPES["an Ingress with many hosts below its wildcard certificate"].make(4000);
  const libraries = librariesFor({}).put(objects, ingress("open", { "h3999.big.test/": "web" }));
  await withProxy(libraries, ["big: closed form"], async (proxy) => {
    const { status, certificate } = await proxy.request({ host: "h3999.big.test", path: "/admin", tls: true });
    assert.equal([status, certificate], [503, "*.big.test"]);
    await assertRoutes(proxy, { "h3999.big.test/": "web" });
  });
});

for (const count of [158, 700]) {
  slowTest(`a rejected Ingress closes ${count} hosts with as many Secrets that are each for all of them`, async () => {
    const [big, ...secrets] = await SHAPES["an Ingress with a Secret for each host"].make(count);
    for (const entry of big.spec.tls) delete entry.hosts;
    const libraries = librariesFor({}).put(closedFormOf(big), secrets, ingress("open", { "h1.big.test/": "web" }));
    const proxy = await serve(await libraries.render());
    await assertRoutes(proxy, { "h1.big.test/admin": 503, "h1.big.test/": "web" }).finally(() => proxy.close());
  });
}

slowTest("a rejected Ingress closes its paths on a long list of aliases", async () => {
  const big = withPaths(60, native({ "host-alias": hostsOf(400).join(",") }));
  const libraries = librariesFor({}).put(big, ingress("open", { "h399.big.test/": "web" }));
  await withProxy(libraries, ["big: closed form"], (proxy) =>
    assertRoutes(proxy, { "shop.test/p59": 503, "h399.big.test/p59": 503, "h399.big.test/": "web" }),
  );
});

slowTest("an older Ingress stays served beside a rejected one with many expressions on its host", async () => {
  const older = ingress("older", { "~shop.test/.*": "web" }, {}, native({ "path-type": "regex" }));
  const objects = SHAPES["an Ingress with many expressions"].make(12_000);
  await withProxy(librariesFor({}).put(older, objects), ["big: closed form"], (proxy) =>
    assertRoutes(proxy, { "shop.test/p1199/a": 503, "shop.test/other": "web" }),
  );
});

for (const [name, path] of [
  ["an HTTPRoute on many listeners", "/p127"],
  ...(isFullTier ? [["a GRPCRoute on many listeners", "/s127/Call"]] : []),
]) {
  test(`${name} closes its matches on each of them`, async () => {
    const listeners = isFullTier ? 64 : 14;
    const open = route("open", [rule("/", "web")], { hostnames: hostsOf(16), parentRefs: [{ name: "wide" }] });
    const libraries = librariesFor({}).put(SHAPES[name].make(128 * listeners), open);
    await withProxy(libraries, ["big: closed form"], async (proxy, rendered) => {
      const port = podPort(rendered, 80 + listeners - 1, "wide");
      const outcomeOf = async (each) => (await proxy.request({ host: "h15.big.test", port, path: each })).outcome;
      assert.equal([await outcomeOf(path), await outcomeOf("/other")], [503, "web"]);
    });
  });
}

slowTest(
  "aliases that multiply to more paths than fit are reported, and the Ingress's own host stays closed",
  async () => {
    const big = withPaths(60, native({ "host-alias": hostsOf(1000).join(",") }));
    const libraries = librariesFor({}).put(big, ingress("open", { "shop.test/": "web" }));
    await withProxy(libraries, ["big: closed form"], async (proxy, rendered) => {
      await assertRoutes(proxy, { "shop.test/p59": 503, "h999.big.test/p49": 503 });
      assert.equal(reasons(rendered, "Ingress default/big"), ["PartlyClosed"]);
    });
  },
);

test("an edit that exceeds the budget leaves the earlier revision, and costs nothing until an input changes", async () => {
  const libraries = librariesFor({}).put(withPaths(1));
  const inputs = isolationOf(libraries);
  await inputs.render(signal);
  libraries.put(withPaths(8500));
  const once = await countSteps(() => inputs.render(signal));
  assert.equal(quarantineOf(inputs), ["big: last accepted revision"]);

  libraries.put(service("other"), ingress("other", { "other.test/": "other" }));
  const later = await countSteps(async () => {
    await inputs.render(signal);
    await inputs.retry(false, signal);
    await inputs.retry(true, signal);
  });
  assert.ok(later < once / 10, `${later} steps after ${once}`);

  libraries.put(withPaths(2));
  await inputs.retry(false, signal);
  assert.equal(quarantineOf(inputs), []);
});

test("an object that an earlier release left out is closed after the upgrade", async () => {
  const libraries = librariesFor({}).put(withPaths(8500));
  const before = isolationOf(libraries);
  await before.render(signal);
  const after = isolationOf(libraries);
  after.restore(before.quarantine.attempts().map((attempt) => Object.assign(toRecord(attempt), { isClosed: false })));
  await after.render(signal);
  assert.equal(quarantineOf(after), ["big: closed form"]);
});

/** Large enough for the work that grows with the square of the size to show. */
const SMALL = 128;

for (const [name, shape] of sampled(Object.entries(SHAPES), 7)) {
  test(`the closed form of ${name} takes work in proportion to its size`, async () => {
    const measure = async (count: number): Promise<number> => {
      const [big, ...others] = await shape.make(count);
      const libraries = librariesFor(shape).put(others);
      await libraries.render();
      return countSteps(() => libraries.put(closedFormOf(big)).render());
    };
    const small = await measure(SMALL);
    const large = await measure(4 * SMALL);
    // Loop iterations are charged in blocks.
    assert.ok(large < 4.6 * small + 1000, `${small} steps, and ${large} at four times the size`);
  });
}

test.run();
