// runner: tier ci
// runner: needs haproxy
// runner: own process
/** Tests the isolation of objects that break the configuration, with the real renderer and a real `haproxy -c`. */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { dataplaneOf, assembleAndCheck, toTemplateSources, watchSpecs } from "../../../../src/engine/config/index.ts";
import { findBase } from "../../../../src/controller/fast-lane/takeover.ts";
import { AcceptedInputs } from "../../../../src/controller/isolation/accepted-inputs.ts";
import { renderFirst } from "../../../../src/controller/isolation/first-render.ts";
import { InputCatalog } from "../../../../src/controller/isolation/inputs.ts";
import { toRecord } from "../../../../src/controller/isolation/records.ts";
import { createChecker, createSpawner } from "../../../../src/adapters/haproxy/index.ts";
import { createRenderService } from "../../../../src/engine/render/index.ts";
import { createStoreSet, ObjectStore } from "../../../../src/engine/stores/index.ts";
import { Budget } from "../../../../src/engine/templating/runtime/budget.ts";
import { MemoryFault } from "../../../../src/engine/templating/runtime/faults.ts";
import { missingHaproxy, testHaproxy } from "../../../support/parts.ts";
import { needing } from "../../../support/skip.ts";
import { route, spec } from "./config.ts";
import { isInconclusive } from "../../../../src/controller/faults/inconclusive.ts";

const test = needing(base, missingHaproxy("3.4"));
const { signal } = new AbortController();
const spawner = createSpawner();
const checker = createChecker({ binary: testHaproxy("3.4")!, spawner });
test.after(async () => {
  await checker.close();
  await spawner.close();
});

function cluster(routes: number, policy = {}) {
  const stores = new Map(
    watchSpecs(spec).map((watch) => [watch.alias, new ObjectStore(watch, watch.target.apiVersion)]),
  );
  const set = createStoreSet([...stores]);
  const verdicts = new Map();
  const ages = new Map();
  const check = async (plan) => {
    if (world.isCheckBroken) throw new Error("HAProxy did not start");
    if (!verdicts.has(plan.id)) {
      world.checks += 1;
      const { accepted, message } = await checker.check(plan.files.values(), signal);
      verdicts.set(plan.id, { passed: accepted, message });
    }
    return verdicts.get(plan.id);
  };
  const world = {
    checks: 0,
    isCheckBroken: false,
    inputs: undefined as unknown as AcceptedInputs,
    put(name, data = {}) {
      if (!ages.has(name)) ages.set(name, new Date(ages.size * 1_000).toISOString());
      const object = route(name, data);
      stores
        .get("routes")!
        .upsert({ ...object, metadata: { ...object.metadata, uid: name, creationTimestamp: ages.get(name) } });
    },
    putSlice: (name, endpoints) =>
      stores.get("slices")!.upsert({
        apiVersion: "discovery.k8s.io/v1",
        kind: "EndpointSlice",
        metadata: { name: `${name}-1`, namespace: "default" },
        endpoints,
      }),
    remove: (name) => stores.get("routes")!.remove(route(name)),
    async load(edit = (text: string) => text, wasRejected = false, stored = {}) {
      const config = {
        kind: "HAProxyTemplateConfig",
        metadata: { name: "test" },
        spec: JSON.parse(edit(JSON.stringify(spec))),
      };
      const { assembled } = assembleAndCheck(config, []);
      const { service, problems } = createRenderService({
        spec: assembled.spec,
        sources: toTemplateSources(assembled),
        dataplane: dataplaneOf(spec),
      });
      assert.equal(problems, []);
      const inputs = new AcceptedInputs({
        service,
        check,
        catalog: new InputCatalog(new Map([...stores.keys()].map((alias) => [alias, alias])), policy),
        observe: () => ({
          snapshot: set.snapshot(),
          haproxyPods: undefined,
          capabilities: {},
          renderMode: "reconcile",
        }),
      });
      const outcome = await renderFirst({ inputs, previous: world.inputs, wasRejected, check, ...stored }, signal);
      if ("plan" in outcome) Object.assign(world, { inputs, service });
      return outcome;
    },
    /** Renders, isolates and retries objects as the controller does after a change. Returns the valid haproxy.cfg. */
    async settle(sweep = false) {
      await world.inputs.render(signal);
      assert.is((await world.inputs.isolate(signal))?.message, undefined);
      await world.inputs.retry(sweep, signal);
      const { plan } = (await world.inputs.render(signal)).result!;
      assert.is((await check(plan)).passed, true);
      world.inputs.notePassed(world.inputs.attempted.snapshot);
      return Buffer.concat(plan.files.get("haproxy.cfg")!.blocks.map(({ bytes }) => bytes)).toString();
    },
    rejected: () =>
      world.inputs.quarantine
        .list()
        .map(({ input, reason }) => `${input.object.metadata.name} ${reason}`)
        .sort(),
  };
  for (let index = 0; index < routes; index++) world.put(`r${index}`);
  return world;
}

for (const [what, data, reason, most] of [
  ["a bad line in its snippet", { line: "balanse leastconn" }, "HAProxyValidationFailed", 3],
  ["a failing snippet", { fail: "yes" }, "TemplateFailed", 1],
  ["a failing root template", { owner: "sales" }, "RenderFailed", 1],
  ["a bad line in the root template", { rule: "nonsense" }, "HAProxyValidationFailed", Math.ceil(Math.log2(1_000)) + 3],
] as const) {
  test(`among 1,000 new routes, one with ${what} is found and rejected within ${most} haproxy -c runs`, async () => {
    const world = cluster(1_000);
    world.put("r371", data);
    assert.ok("plan" in (await world.load()));
    assert.equal(world.rejected(), [`r371 ${reason}`]);
    assert.ok(world.checks <= most, `${world.checks} checks`);
  });

  test(`a route edited to have ${what} keeps its last valid version until it is fixed or deleted`, async () => {
    const world = cluster(5);
    world.put("r2", { line: "retries 7" });
    await world.load();
    world.put("r2", data);
    world.put("late");
    assert.match(await world.settle(), /backend late[^]*retries 7/);
    assert.equal(world.rejected(), [`r2 ${reason}`]);
    world.checks = 0;
    world.put("later");
    assert.match(await world.settle(), "backend later");
    assert.is(world.checks, 1, "an unrelated change costs no extra check");
    world.put("r2", { line: "retries 8" });
    assert.match(await world.settle(), "retries 8");
    world.put("r2", data);
    assert.match(await world.settle(), "retries 8");
    world.remove("r2");
    assert.not.match(await world.settle(), "backend r2");
    assert.equal(world.rejected(), []);
  });
}

test("invalid objects created together are each rejected with their own error, and valid ones are served", async () => {
  const world = cluster(20);
  await world.load();
  const bad = {
    a: { line: "retrys" },
    b: { line: "balanse" },
    c: { owner: "x" },
    d: { rule: "third" },
    e: { fail: "y" },
  };
  for (const [name, data] of Object.entries(bad)) {
    world.put(name, data);
    world.put(`${name}-good`);
  }
  assert.is((await world.settle()).match(/backend .-good/g)?.length, 5);
  assert.equal(
    world.rejected().map((entry) => entry[0]),
    Object.keys(bad),
  );
  const { message } = world.inputs.quarantine.get("routes default/a")!;
  assert.match(message, "'retrys'");
  assert.not.match(message, "'balanse'");
});

test("of two conflicting routes, the newer is rejected until the older is deleted", async () => {
  const world = cluster(5);
  world.put("z-older", { host: "same" });
  world.put("a-newer", { host: "same" });
  await world.load();
  assert.equal(world.rejected(), ["a-newer HAProxyValidationFailed"]);
  world.remove("z-older");
  assert.match(await world.settle(), "backend same");
  assert.equal(world.rejected(), []);
});

test("a deleted route's backend stays in haproxy.cfg as long as a use_backend rule of a second route names that backend", async () => {
  const world = cluster(5);
  world.put("user", { rule: "use_backend r1 if TRUE" });
  await world.load();
  world.remove("r1");
  assert.match(await world.settle(), "\nbackend r1");
  world.put("user");
  assert.not.match(await world.settle(true), "backend r1");
});

test("at startup, only the invalid route is quarantined, even if the templates require one specific valid route to exist", async () => {
  const world = cluster(9);
  world.put("r2", { owner: "sales" });
  await world.load((text) =>
    text.replace(
      "defaults",
      String.raw`{% if len(resources.routes.Fetch(\"r7\")) == 0 %}{{ fail(\"required\") }}{% end %}defaults`,
    ),
  );
  assert.equal(world.rejected(), ["r2 RenderFailed"]);
});

test("if a template error breaks every route, the templates are rejected instead of the routes being quarantined", async () => {
  const breakBackends = (text: string) => text.replace("backend {{", "bakend {{");
  const breakSnippet = (text: string) => text.replace("!=", "==");
  for (const edit of [breakBackends, breakSnippet, (text: string) => text.replace("mode http", "mod http")]) {
    assert.ok("reason" in (await cluster(6).load(edit)), "at a cold start");
    assert.ok("reason" in (await cluster(1).load(edit, true)), "after a restart");
    const world = cluster(1);
    await world.load();
    assert.ok("reason" in (await world.load(edit)), "as a change");
  }
});

test("an invalid route is served in its last valid version until a template change makes it valid", async () => {
  const world = cluster(5);
  await world.load();
  world.put("r1", { owner: "sales" });
  await world.settle();
  assert.ok("plan" in (await world.load((text) => text.replace("5s", "6s"))));
  assert.match(await world.settle(true), "backend r1");
  assert.equal(world.rejected(), ["r1 RenderFailed"]);
  await world.load((text) => text.replace(")[1]", ")[0]"));
  assert.match(await world.settle(true), "# sales");
});

test("if the templates fail on an updated EndpointSlice, its previous endpoints stay in haproxy.cfg, even after a template edit", async () => {
  const world = cluster(3);
  await world.load();
  for (const [name, address] of [
    ["r1", "127.0.0.8"],
    ["late", "127.0.0.9"],
  ]) {
    world.put(name);
    world.putSlice(name, [{ addresses: [address] }]);
    await world.settle();
    world.putSlice(name, []);
    await world.settle();
  }
  for (const port of ["9081", "9082"]) {
    await world.load((text) => text.replace("9080", port));
    assert.equal((await world.settle()).match(/(?<=server s ).*/g), [`127.0.0.9:${port}`, `127.0.0.8:${port}`]);
    assert.equal(world.rejected(), ["late-1 TemplateFailed", "r1-1 TemplateFailed"]);
  }
  assert.match(
    (await world.load((text) => text.replace("[0] }}", "[1] }}"))).message,
    "which is served now, would fail",
  );
  world.putSlice("r1", [{ addresses: ["127.0.0.7"] }]);
  assert.match(await world.settle(), "127.0.0.7");
  assert.equal(world.rejected(), ["late-1 TemplateFailed"]);
});

test("if most routes fail at first startup, the error lists them and says the configuration may be wrong", async () => {
  const world = cluster(4);
  for (const name of ["r0", "r1", "r2"]) world.put(name, { line: "nonsense" });
  const { message } = await world.load();
  assert.match(message, /ConfigMap default\/r0, .*r1, .*r2[^]*unknown keyword/);
  assert.is(isInconclusive(message), true);
  assert.is(isInconclusive((await world.load(undefined, true)).message), false);
});

test("if a backend's server lines use an invalid certificate, the EndpointSlice is quarantined instead of the route", async () => {
  const world = cluster(3);
  const certificate = String.raw` ssl verify none crt {{ fileRegistry.Register(\"cert\", \"c.pem\", \"garbage\") }}`;
  await world.load((text) =>
    text.replace(":9080", `:9080${certificate}`).replace('"source":"routes"', '$&,"effects":["registerFile"]'),
  );
  world.put("new", { line: "nonsense" });
  await world.settle();
  world.putSlice("new", [{ addresses: ["127.0.0.8"] }]);
  await world.settle();
  assert.equal(world.rejected(), ["new HAProxyValidationFailed"]);
  world.put("new");
  assert.match(await world.settle(), "backend new");
  assert.equal(world.rejected(), ["new-1 HAProxyValidationFailed"]);
});

test("after one valid and two invalid edits of a route in quick succession, haproxy.cfg contains the valid edit", async () => {
  const world = cluster(3);
  await world.load();
  for (const line of ["retries 7", "retrys", "balanse"]) {
    world.put("r1", { line });
    await world.inputs.render(signal);
  }
  assert.match(await world.settle(), "retries 7");
  assert.match(world.inputs.quarantine.get("routes default/r1")!.message, "'balanse'");
});

test("with failClosed set, a route that becomes invalid is removed from haproxy.cfg instead of keeping its last valid version", async () => {
  const world = cluster(5, { failClosed: new Set(["routes"]) });
  world.put("user", { rule: "use_backend r1 if TRUE" });
  await world.load();
  world.put("r2", { line: "nonsense" });
  assert.not.match(await world.settle(), "backend r2");
  world.remove("r1");
  assert.not.match(await world.settle(), "backend r1");
  assert.equal(world.rejected(), ["r2 HAProxyValidationFailed", "user HAProxyValidationFailed"]);
});

test("a quarantined route gets no backend if the fallback snippet marked runsWhenRejected also fails for that route", async () => {
  const world = cluster(3, { closable: new Set(["routes"]) });
  await world.load((text) => text.replace('"source":"routes"', '$&,"runsWhenRejected":true'));
  world.put("claims", { rule: "nonsense" });
  world.put("line", { line: "nonsense" });
  world.put("snippet", { fail: "yes" });
  assert.equal((await world.settle()).match(/^backend [^r].*/gm), ["backend claims"]);
});

test("a sweep releases a route whose snippet only ran out of memory, although its inputs are unchanged", async () => {
  const world = cluster(3);
  await world.load();
  const charge = Reflect.get(Budget.prototype, "charge");
  Budget.prototype.charge = () => {
    Budget.prototype.charge = charge;
    throw new MemoryFault("the template exceeded the memory limit");
  };
  try {
    world.put("late");
    await world.settle();
  } finally {
    Budget.prototype.charge = charge;
  }
  assert.equal(world.rejected(), ["late TemplateFailed"]);
  assert.match(await world.settle(true), "backend late");
  assert.equal(world.rejected(), []);
});

test("invalid routes keep their last valid version after a restart, and are revalidated only if edited", async () => {
  const world = cluster(4);
  for (const name of ["r0", "r1", "r2", "r3"]) world.put(name, { line: `retries 1${name[1]}` });
  await world.load();
  for (const name of ["r0", "r1", "r2"]) world.put(name, { line: "nonsense" });
  const served = await world.settle();
  const records = JSON.parse(JSON.stringify(world.inputs.quarantine.attempts().map(toRecord)));
  const restart = () => {
    world.inputs = undefined;
    return world.load(undefined, false, { records });
  };
  world.checks = 0;
  await restart();
  assert.equal([await world.settle(), world.checks], [served, 0]);
  world.put("r0", { line: "retries 20" });
  world.put("r1", { line: "other nonsense" });
  world.remove("r2");
  await restart();
  assert.equal((await world.settle()).match(/retries \d+/g), ["retries 20", "retries 11", "retries 13"]);
});

for (const [when, endpoint, isStored, isKept] of [
  ["a related change leaves its output alone", { addresses: ["127.0.0.8"], zone: "a" }, true, true],
  ["a related change alters its output", { addresses: ["127.0.0.9"] }, true, false],
  ["the previous leader has released it", { addresses: ["127.0.0.8"], zone: "a" }, false, false],
] as const) {
  test(`a new leader ${isKept ? "keeps" : "releases"} a quarantined route without a check if ${when}`, async () => {
    const world = cluster(3);
    world.putSlice("r1", [{ addresses: ["127.0.0.8"] }]);
    await world.load();
    world.put("r1", { line: "nonsense" });
    await world.settle();
    const records = isStored ? world.inputs.quarantine.attempts().map(toRecord) : [];
    world.putSlice("r1", [endpoint]);
    world.isCheckBroken = true;
    await world.inputs.takeOver(records, async () => undefined, signal);
    assert.equal(world.rejected(), isKept ? ["r1 HAProxyValidationFailed"] : []);
  });
}

for (const isFixDeployed of [false, true]) {
  const outcome = isFixDeployed
    ? "at once if the pods serve the fix"
    : "only after a retry if the pods do not serve the fix";
  test(`a new leader releases a repaired route ${outcome}`, async () => {
    const world = cluster(3);
    await world.load();
    world.put("r1", { line: "nonsense" });
    await world.settle();
    const records = world.inputs.quarantine.attempts().map(toRecord);
    world.put("r1", { line: "retries 20" });
    if (isFixDeployed) await world.settle();
    const { result } = await world.inputs.render(signal);
    await world.inputs.takeOver(records, async () => result.plan, signal);
    assert.equal(world.rejected(), isFixDeployed ? [] : ["r1 HAProxyValidationFailed"]);
    await world.inputs.retry(false, signal);
    assert.equal(world.rejected(), []);
  });
}

test("after a controller restart, previously validated templates are accepted even if three of four routes are invalid", async () => {
  const world = cluster(4);
  for (const name of ["r0", "r1", "r2"]) world.put(name, { line: "nonsense" });
  assert.ok("plan" in (await world.load(undefined, true, { wasValidated: true })));
  assert.is(world.rejected().length, 3);
});

test("no route is marked invalid when validation fails because HAProxy cannot start", async () => {
  const world = cluster(3);
  await world.load();
  world.put("new");
  world.isCheckBroken = true;
  assert.match(await world.inputs.isolate(signal).catch(String), "HAProxy did not start");
  assert.equal(world.rejected(), []);
});

test("a new leader finds the inputs of a plan that lies between two of its renders, but not of unseen objects", async () => {
  const leader = cluster(3);
  const standby = cluster(3);
  for (const world of [leader, standby]) {
    await world.load();
    world.put("added");
  }
  const deploy = async () => (await leader.inputs.render(signal)).result!.plan;
  standby.put("r1", { line: "balanse leastconn" });
  await standby.inputs.render(signal);
  const deployed = await deploy();
  assert.is((await findBase(deployed, standby, signal))?.plan.id, deployed.id);
  leader.put("unseen");
  assert.is(await findBase(await deploy(), standby, signal), undefined);
});

test.run();
