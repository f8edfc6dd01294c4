/** Tests how the controller detects and reports reloads that an agent started on its own. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import type { AgentState, ApplyResult, OwnReload } from "../../../../src/agent/api.ts";
import type { AgentPort } from "../../../../src/controller/agent-port.ts";
import { PlanCache } from "../../../../src/controller/plans/plan-cache.ts";
import { PodSessions } from "../../../../src/controller/deploy/pod-sessions.ts";
import { agentReasons } from "../../../../src/controller/plans/reload-reasons.ts";
import { FaultReporter } from "../../../../src/controller/faults/fault-reporter.ts";
import { FaultRegistry } from "../../../../src/adapters/observe/index.ts";
import { FakeAgent } from "../../../simulation/world.ts";
import type { ApplyRecord } from "../../../../src/controller/plans/apply-record.ts";

const POD = { id: "p", namespace: "n", name: "pod", address: "127.0.0.1:1", version: "" };
const reload = (at: string, ok = true): OwnReload => ({
  at,
  plan_id: "plan",
  reason: "the worker was read back: map maps/host.map: an entry is absent",
  ok,
});
const TOLD =
  /^the agent is restoring the worker's state: the worker was read back: map maps\/host.map: an entry is absent; to avoid it: /;

interface Site {
  readonly sessions: PodSessions;
  readonly records: ApplyRecord[];
  own: OwnReload | undefined;
}

function site(): Site {
  const fake = new FakeAgent().port();
  const made: { own: OwnReload | undefined; records: ApplyRecord[] } = { own: undefined, records: [] };
  const port: AgentPort = {
    ...fake,
    state: async (options, signal): Promise<AgentState> => ({
      ...(await fake.state(options, signal)),
      ...(made.own !== undefined && { own_reload: made.own }),
    }),
  };
  const sessions = new PodSessions({
    connect: () => port,
    plans: new PlanCache(),
    epoch: () => 1,
    seq: () => 1,
    now: () => 0,
    onApply: (record) => made.records.push(record),
    pause: () => Promise.resolve(),
  });
  sessions.follow([POD]);
  return Object.assign(made, { sessions });
}

const look = (on: Site): Promise<unknown> => on.sessions.readState("p", true, new AbortController().signal);

test("an agent-initiated reload is reported once, with its reason", async () => {
  const on = site();
  await look(on);
  on.own = reload("2026-01-01T00:00:00.000Z");
  await look(on);
  await look(on);
  assert.is(on.records.length, 1);
  const [{ pod, planId, mode, ok, isOwn, reasons }] = on.records as [ApplyRecord];
  assert.equal([pod, planId, mode, ok, isOwn, reasons.length], ["p", "plan", "reload", true, true, 1]);
  assert.match(reasons[0]!, TOLD);
  on.own = reload("2026-01-01T00:01:00.000Z", false);
  await look(on);
  assert.equal([on.records[1]?.mode, on.records[1]?.ok], ["rejected", false]);
});

test("reloads from before the controller started are not reported", async () => {
  const on = site();
  on.own = reload("2026-01-01T00:00:00.000Z");
  await look(on);
  assert.equal(on.records, []);
});

test("an HAProxy reload that a pod's agent starts by itself emits a Kubernetes Event with the reason for the reload", () => {
  const book = new FaultReporter({
    faults: new FaultRegistry(
      () => new Date(0),
      () => {},
    ),
    subject: () => ({ apiVersion: "v1", kind: "Config", namespace: "n", name: "c", uid: "u" }),
    configName: "Config n/c",
    observedGeneration: () => undefined,
    isWatched: () => true,
  });
  const record = { pod: "p", planId: "1", mode: "reload", reasons: ["why"], tookMs: 0, message: "", isOwn: true };
  book.noteApply({ ...record, ok: true });
  assert.equal([book.counters.reloads, book.counters.applies], [1, 0]);
  assert.is(book.eventQueue.next()?.message, "HAProxy is reloaded: why");
});

test("if a pod reloads because HAProxy refused a Runtime API command, the reported reload reason names that command", () => {
  const reasons = (result: Partial<ApplyResult>): string =>
    agentReasons({ op_results: [], ...result } as ApplyResult, [], undefined)
      .map(({ rule, text }) => `${rule}: ${text}`)
      .join();
  assert.is(reasons({}), "");
  const refused = { kind: "map_add", ok: false, output: "no" } as const;
  assert.match(reasons({ op_results: [refused] }), /^operation-refused: .*map_add.*no$/);
  assert.match(reasons({ failure: "ENOSPC" }), /^operation-failed: .*ENOSPC$/);
  assert.match(reasons({ reload_owed: "the worker was read back" }), /^worker-other: .*the worker was read back$/);
});

test.run();
