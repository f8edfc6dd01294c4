/** Two pods with different configurations each get the smallest update that brings them to the newest one. */
import { join } from "node:path";
import * as assert from "uvu/assert";
import type { AgentState } from "../../../src/agent/api.ts";
import { requestAgent } from "../../../src/agent/index.ts";
import { eventually } from "../../support/poll.ts";
import { served } from "../harness/hosts.ts";
import { HOST, NAME, OTHER_HOST } from "../harness/site.ts";
import type { Stage } from "./stage.ts";

/** The pod that is always reachable. */
const PROMPT = 0;
/** The pod whose agent is down for a while. */
const LATE = 1;
const PODS = { apiVersion: "v1", resource: "pods", namespace: "default" } as const;

export async function differentBaselines(stage: Stage): Promise<string[]> {
  const { cluster, site } = stage;
  const late = cluster.pods[LATE]!;
  const uids = await Promise.all(
    cluster.pods.map(async ({ pod }) => (await cluster.client.get(PODS, pod.spec.name)).metadata.uid ?? ""),
  );
  let from = 0;
  /** The modes of each pod's applies since the last call, excluding no-ops. */
  const work = (): string[] => {
    const lines = cluster.lines.slice(from).filter((line) => line.includes('"msg":"Applied"'));
    from = cluster.lines.length;
    return uids.map((uid) =>
      lines
        .filter((line) => line.includes(`"pod":"${uid}`))
        .map((line) => /"mode":"(\w+)"/.exec(line)?.[1] ?? "")
        .filter((mode) => mode !== "noop")
        .join(" "),
    );
  };
  /**
   * Waits until the agent has no pending reload, its running plan is the last known good one, and the controller has
   * received that result and so has logged it.
   */
  const podSettled = (pod: number): Promise<unknown> =>
    eventually(`pod ${pod} has it all`, async () => {
      const socket = join(cluster.pods[pod]!.pod.baseDir, ".haptic/agent.sock");
      const state = (await requestAgent(socket, "GET", "/state")) as AgentState;
      const { applied_plan_id: applied, running_plan_id: running, lkg_plan_id: lastGood } = state;
      const views = await cluster.variable<readonly { id: string; running: string }[]>("pods");
      const isKnown = views.some((view) => view.id.startsWith(uids[pod]!) && view.running === applied);
      const isLoaded = applied !== "" && applied === running && applied === lastGood;
      return isLoaded && isKnown && state.reload_pending_at === undefined;
    });
  const mark = await stage.edit();
  await stage.loaded(mark);
  await cluster.settled();
  await podSettled(LATE);
  const before = await stage.reloads();
  const reloads = async (): Promise<number[]> => (await stage.reloads()).map((count, pod) => count - before[pod]!);

  // An edit and its revert cost the reachable pod two reloads, and the pod that missed both none.
  let by = "";
  await late.withoutAgent(async () => {
    await stage.loaded(await stage.edit(), [PROMPT]);
    by = await site.moveOther();
    await served(cluster, OTHER_HOST, { by, pods: [PROMPT] });
    await stage.loaded(await stage.edit(mark), [PROMPT]);
    await podSettled(PROMPT);
    assert.equal(await reloads(), [2, 0]);
    work();
  });
  await served(cluster, OTHER_HOST, { by, pods: [LATE] });
  await cluster.settled();
  const undone = work();
  // The first pod gets nothing, and the second only the moved endpoint.
  assert.equal(undone, ["", "runtime"]);
  assert.equal(await reloads(), [2, 0], "what was undone meanwhile is no reload");

  // Changes that take a reload and runtime operations on the first pod take a single reload on the second.
  await podSettled(LATE);
  let host = "";
  await late.withoutAgent(async () => {
    await stage.loaded(await stage.edit(), [PROMPT]);
    host = await site.newHostAtRuntime();
    await served(cluster, host, { tls: true, pods: [PROMPT] });
    await podSettled(PROMPT);
    assert.equal(await reloads(), [3, 0]);
    work();
  });
  await served(cluster, host, { tls: true, pods: [LATE] });
  await cluster.settled();
  const caughtUp = work();
  // The first pod gets nothing, and the second gets everything in one reload.
  assert.equal(caughtUp, ["", "reload"]);
  assert.equal(await reloads(), [3, 1]);

  // From now on, both pods get the same updates.
  const [added] = await cluster.newEndpoints(NAME, 1);
  await cluster.setEndpoints(NAME, [...cluster.endpointsOf(NAME), added!]);
  await served(cluster, HOST, { by: added!.pod });
  await cluster.settled();
  assert.equal(work(), ["runtime", "runtime"]);
  assert.equal(await reloads(), [3, 1]);
  assert.equal(await cluster.faults(), []);
  return [
    "different baselines: a pod that missed an edit, a moved endpoint and the edit's undoing took 1 runtime apply and no reload where the other had 2 reloads",
    "different baselines: a pod that missed an edit and a new host took both by 1 reload where the other had 1 reload and operations",
  ];
}
