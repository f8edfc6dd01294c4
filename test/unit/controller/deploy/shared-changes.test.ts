import { test } from "uvu";
import * as assert from "uvu/assert";
import { deltaDelivery, podStateOf } from "../../../../src/controller/deploy/apply-request.ts";
import { loadedFiles } from "../../../../src/controller/deploy/inventory.ts";
import { SharedChanges, SharedSnapshot } from "../../../../src/controller/deploy/shared-changes.ts";
import { decodeChain, diffPlans } from "../../../../src/engine/plan/index.ts";
import { FakeAgent } from "../../../simulation/world.ts";
import { ALL_OPS, OPTIONS, plan, server } from "../../engine/plan/worlds.ts";

const MAP = "maps/host.map";
const planFor = (address: string) =>
  plan({ backends: { web: { servers: [server(address, address)] } }, maps: { [MAP]: `a.test ${address}\n` } });
const [first, second, third] = ["10.0.0.1", "10.0.0.2", "10.0.0.3"].map(planFor);
const withMaps = (...maps: string[]) => ({ ...OPTIONS, loaded: loadedFiles({ generation: 1, maps }) });

test("pods share a difference unless their plan, their version or a file that it depends on differs", () => {
  const shared = new SharedChanges();
  let computed = 0;
  const check = (baseline, options) => {
    const diff = shared.get(second, baseline, options, (own) => (computed++, diffPlans(second, baseline, own)));
    assert.equal(diff, diffPlans(second, baseline, options));
    return computed;
  };
  for (let pod = 0; pod < 30; pod++) assert.is(check(first, withMaps(MAP, `maps/other-${pod}.map`)), 1);
  assert.is(check(first, withMaps()), 2);
  assert.is(check(third, withMaps(MAP)), 3);
  assert.is(check(first, { ...withMaps(MAP), haproxyVersion: "3.0.1" }), 4);
  assert.is(check(first, OPTIONS), 5);
  assert.is(check(first, withMaps(MAP)), 5);
});

test("the requests to pods with one plan have the very same operations", async () => {
  const state = podStateOf(await new FakeAgent().port().state({}));
  const pod = () => ({ ...state, applied: first.id, workerOps: first.id, agentOps: [...ALL_OPS], ...withMaps(MAP) });
  const [one, other] = [1, 2].map(() =>
    deltaDelivery(second, first, { ...pod(), agentOps: [...ALL_OPS] }, state.token),
  );
  assert.is(one.verdict, "runtime");
  assert.is(one.manifest.ops[0], other.manifest.ops[0]);
});

test("a plan is serialized once for all pods", async () => {
  const pause = async () => {};
  const snapshot = new SharedSnapshot(pause);
  const [one, other, next] = await Promise.all([first, first, second].map((plan) => snapshot.of(plan)));
  assert.is(one, other);
  assert.is((await decodeChain(first.id, [one], pause)).id, first.id);
  assert.is((await decodeChain(second.id, [next], pause)).id, second.id);
});

test.run();
