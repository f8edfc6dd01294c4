import { test } from "uvu";
import * as assert from "uvu/assert";
import { dataplaneOf, toTemplateSources } from "../../src/engine/config/index.ts";
import { createController } from "../../src/controller/compose.ts";
import { createRenderService } from "../../src/engine/render/index.ts";
import { makeWorld } from "./world.ts";

const variants = ["rendered", "deployed", "renderFailed", "deployFailed"].map(
  (phase) =>
    `"${phase}": map[string]any{"phase": "${phase}", "value": value${phase === "deployed" ? ', "address": "here"' : ""}}`,
);
const TEMPLATE = `global
{% for _, thing := range resources.things.List() %}{% value := tostring(dig(thing, "spec", "value")) %}
  maxconn {{ value }}{{ statusPatch(thing, map[string]any{${variants.join(", ")}}) }}
{% end %}`;

async function setUp() {
  const world = makeWorld(1);
  world.api.resources = async () => [{ kind: "Thing", resource: "things", namespaced: true }];
  world.setConfig(TEMPLATE);
  world.setObject("a", 1);
  const compile = (assembled) =>
    createRenderService({
      spec: assembled.spec,
      sources: toTemplateSources(assembled),
      dataplane: dataplaneOf(assembled.spec),
    });
  world.controller = createController(world.ports({ compile }));
  await world.advance(2_000);
  return { world, status: (name: string) => world.api.at("things", name).status };
}

test("a watched object's status shows whether the HAProxy configuration was rendered, was deployed or failed to deploy", async () => {
  const { world, status } = await setUp();
  assert.equal(status("a"), { phase: "rendered", value: "1" });
  const agent = world.addPod("one");
  await world.advance(2_000);
  assert.equal(status("a"), { phase: "deployed", value: "1", address: "here" });

  const { resourceVersion } = world.api.at("things", "a").metadata;
  world.setObject("b", 2);
  await world.advance(2_000);
  assert.is(status("b").phase, "deployed");
  assert.is(
    world.api.at("things", "a").metadata.resourceVersion,
    resourceVersion,
    "another object's change writes nothing",
  );

  agent.refuses = () => true;
  world.setObject("b", 3);
  await world.advance(2_000);
  assert.equal(status("a"), { phase: "deployFailed", value: "1", address: "here" });
  agent.refuses = () => false;
  world.setObject("b", 4);
  await world.advance(2_000);
  assert.is(status("a").phase, "deployed");

  const phases: string[] = [];
  const apply = world.api.apply.bind(world.api);
  world.api.apply = (target, body, options) => {
    phases.push(body.status?.phase);
    return apply(target, body, options);
  };
  world.controller.bus.publish({ type: "RENDER.FAILED", iteration: 1, message: "failed" });
  await world.advance(100);
  assert.equal(phases.filter(Boolean).slice(0, 2), ["renderFailed", "renderFailed"]);
  await world.close();
});

test("a watched object gets the status 'deployed' once one HAProxy pod has its change, and 'enforced' once all HAProxy pods do", async () => {
  const { world, status } = await setUp();
  world.setConfig(`global
{% for _, thing := range resources.things.List() %}
  maxconn {{ thing.spec.value }}
  {{- statusPatch(thing, map[string]any{
    "deployed": map[string]any{"phase": "deployed", "value": thing.spec.value},
    "enforced": map[string]any{"phase": "enforced", "address": "library"},
  }) }}
  {{- statusPatch(thing, map[string]any{"deployed": map[string]any{"address": "user"}}) }}
{% end %}`);
  const [, slow] = ["one", "two"].map((name) => world.addPod(name));
  await world.advance(2_000);
  assert.equal(status("a"), { phase: "enforced", value: 1, address: "user" });
  slow.silent = Infinity;
  world.setObject("a", 2);
  await world.advance(2_000);
  assert.equal(status("a"), { phase: "deployed", value: 2, address: "user" });
  slow.silent = 0;
  await world.advance(5_000);
  assert.is(status("a").phase, "enforced");
  await world.close();
});

test("status writes that never return do not delay deployments", async () => {
  const { world, status } = await setUp();
  const agent = world.addPod("one");
  await world.advance(2_000);
  const apply = world.api.apply.bind(world.api);
  world.api.apply = (target, ...rest) =>
    target.resource === "things" ? new Promise(() => {}) : apply(target, ...rest);
  for (let index = 0; index < 12; index++) {
    const before = agent.applied;
    world.setObject(`new-${index}`, index);
    await world.advance(200);
    assert.is.not(agent.applied, before);
    assert.is(status(`new-${index}`), undefined);
  }
  await world.close();
});

for (const [how, move] of [
  ["its spec", (thing) => ({ ...thing, spec: { ...thing.spec, class: "other" } })],
  ["an annotation", (thing) => ({ ...thing, metadata: { ...thing.metadata, annotations: { class: "other" } } })],
] as const) {
  test(`the status of an object moved to another controller via ${how} is not overwritten`, async () => {
    const { world, status } = await setUp();
    const isOurs = 'not dig(thing, "spec", "class") and not dig(thing, "metadata", "annotations", "class")';
    world.setConfig(TEMPLATE.replace("{{ statusPatch", `{% if ${isOurs} %}$&`).replace(/\n.*$/, "{% end %}$&"));
    world.addPod("one");
    await world.advance(2_000);
    // The first change starts the watch's debounce window, so the second is rendered only after the other write.
    world.setObject("b", 2);
    await world.advance(10);
    const moved = world.api.put("things", move(world.api.at("things", "a")));
    const metadata = { ...moved.metadata, managedFields: [] };
    world.api.put("things", { ...moved, metadata, status: { address: "there" } }, "status");
    await world.advance(5_000);
    assert.equal(status("a"), { address: "there" });
    await world.close();
  });
}

test("the controller backs off from writing an object's status when a second API client keeps overwriting that status", async () => {
  const { world } = await setUp();
  for (let round = 0; round < 100; round++) {
    world.setObject("a", 1);
    await world.advance(100);
  }
  const { applied } = world.controller.variables["writeBack"]().statusPatcher;
  assert.ok(applied > 2 && applied < 12, `${applied} writes`);
  await world.close();
});

test("a watch that lags behind a write is not trusted, also with resourceVersions above 2^53", async () => {
  const { world, status } = await setUp();
  world.api.version = 2n ** 60n;
  // From now on, watches miss the status writes.
  const apply = world.api.apply.bind(world.api);
  const outcomes: string[] = [];
  world.api.apply = async (target, ...rest) => {
    if (target.resource !== "things") return apply(target, ...rest);
    outcomes.push("sent");
    world.api.unserved.set("things", 500);
    const writing = apply(target, ...rest);
    world.api.unserved.delete("things");
    const written = await writing;
    outcomes.push("written");
    return written;
  };
  world.setObject("a", 2);
  await world.advance(2_000);
  assert.is(status("a").phase, "rendered");
  world.addPod("one");
  await world.advance(10_000);
  assert.is(status("a").phase, "deployed");
  assert.equal(outcomes, ["sent", "written", "sent", "written"]);
  await world.close();
});

test.run();
