import { rolloutMonitorMachine, rolloutMonitorReads } from "../../machines/controller/leader/rolloutMonitor.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";

const pods = (isBehind: boolean, enforced: string, lagging: string[] = []) => ({
  isBehind: () => isBehind,
  read: () => ({ enforced, lagging }),
});
const probeEnded = anyOf("done probe", "failed probe", "after probeTimeout");

modelTests({
  machine: rolloutMonitorMachine,
  input: pods(true, "p1", ["edge/b"]),
  variants: { lagging: {}, behind: { input: pods(true, "p1") }, converged: { input: pods(false, "") } },
  key: ({ announced }) => JSON.stringify(announced),
  events: [
    ...rolloutMonitorReads.map((type) => ({ type })),
    done("probe"),
    failed("probe"),
    { type: "xstate.after.interval.rolloutMonitor.rollingOut" },
    { type: "xstate.after.slowInterval.rolloutMonitor.lagging" },
    { type: "xstate.after.probeTimeout.rolloutMonitor.probing" },
  ],
  invariants: {
    "it rests exactly when no pod is behind": exactlyWhen("in converged", ({ after }) => !after.context.isBehind()),
    "a probe announces a change, and only a change": exactlyWhen("emits ROLLOUT.CHANGED", [
      probeEnded,
      "from probing",
      ({ before }) => before.context.announced.enforced !== before.context.read().enforced,
    ]),
    "further deployments neither cancel nor postpone a probe": whenever(
      [anyOf(...rolloutMonitorReads.map((type) => `on ${type}`)), not("from converged")],
      [not("stops probe"), not("waits")],
    ),
  },
  scenarios: {
    "a pod that does not respond for 5 s during a rollout is reported as lagging, and polled less often": [
      [199, "rollingOut"],
      [1, "probing", "starts probe"],
      [4_999, "probing"],
      [1, "lagging", "stops probe", "emits ROLLOUT.CHANGED enforced=p1 lagging=[edge/b]"],
      [999, "lagging"],
      [1, "probing", "starts probe"],
      [done("probe"), "lagging"],
    ],
  },
});
