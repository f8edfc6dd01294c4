/** `timeHasPassed` in simulated time, with the real render service and without drift checks. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { dataplaneOf, toTemplateSources } from "../../src/engine/config/index.ts";
import { createRenderService } from "../../src/engine/render/index.ts";
import { startReplicas } from "./replicas.ts";
import { makeWorld } from "./world.ts";

const TEMPLATE = `global
{% for _, thing := range resources.things.List() %}{% if timeHasPassed(tostring(thing.spec.value)) %}
  setenv {{ thing.metadata.name }} passed
{% end %}{% end %}`;

/** Gives one object to each of these seconds after the start, which is 20 s into a minute. */
async function begin(seconds: readonly number[]) {
  const world = makeWorld(1);
  const ports = world.ports.bind(world);
  const { wallClock } = ports({});
  const start = wallClock();
  const compile = (assembled) =>
    createRenderService({
      spec: assembled.spec,
      dataplane: dataplaneOf(assembled.spec),
      sources: toTemplateSources(assembled),
      wallClock,
      pause: async () => {},
    });
  world.ports = (own) => ports({ compile, ...own });
  world.setConfig(TEMPLATE, "24h");
  world.addPod("one");
  for (const second of seconds) world.setObject(`at${second}`, new Date(start + second * 1000).toISOString());
  const replicas = await startReplicas(world, 2);
  await replicas.advance(3_000);
  const plans = new Set(replicas.accepted.map(({ plan }) => plan));
  assert.is(plans.size, 1, world.lines.join("\n"));
  /** The seconds at which the pod got a new plan. */
  const changes: number[] = [];
  const look = () => {
    const { plan } = replicas.accepted.at(-1)!;
    if (!plans.has(plan)) changes.push(Math.floor((wallClock() - start) / 1000));
    plans.add(plan);
  };
  return { replicas, changes, advance: (ms: number) => replicas.advance(ms, look) };
}

test("a time that a template waits for is deployed on the minute, also by the next leader", async () => {
  const { replicas, changes, advance } = await begin([40, 100]);
  await advance(45_000);
  replicas.leaders()[0]!.kill();
  await advance(70_000);
  assert.equal(changes, [40, 100]);
  await replicas.close();
});

test("a time that passes without a leader is deployed by the next one", async () => {
  const { replicas, changes, advance } = await begin([10]);
  replicas.leaders()[0]!.kill();
  await advance(45_000);
  assert.is(changes.length, 1);
  await replicas.close();
});

test("a timestamp for every second causes one render in ten seconds", async () => {
  const { replicas, changes, advance } = await begin(Array.from({ length: 26 }, (_, index) => 5 + index));
  await advance(45_000);
  assert.equal(changes, [10, 20, 30]);
  await replicas.close();
});

test.run();
