import { controllerMachine } from "../../machines/controller/controller.ts";
import { EMPTY_PLAN_STATE } from "../../machines/controller/plans/state.ts";
import { fact } from "./harness/facts.ts";
import { anyOf, done, exactlyWhen, failed, modelTests, not, whenever } from "./harness.ts";

const restarted = (state: string) => ({ type: `xstate.after.componentRestart.controller.${state}.failed` });
const pod = { id: "a", namespace: "d", name: "a", address: "a:5555", version: "3.4.7" };
const rejected = (dependsOnInputs: boolean) => ({
  type: "xstate.done.actor.trial",
  output: { kind: "rejected", reason: "HAProxyValidationFailed", message: "[ALERT] no", dependsOnInputs },
});
const accepted = {
  type: "xstate.done.actor.trial",
  output: { kind: "accepted", planId: "p", watches: ["w1"], driftIntervalMs: 5_000 },
};
const loaded = { type: "CONFIG.LOADED", version: "v2", generation: 2 };
const began = { type: "TERM.BEGAN", epoch: 4 };
const LEADER = ["planStore", "coordinator", "renderGate", "scheduler", "deployer", "driftMonitor", "termFeatures"];
const startsLeader = LEADER.map((id) => `starts ${id}`);
/** The steps that lead to each state in which the active configuration can be rebuilt. */
const untilRebuild = {
  accepted: [accepted],
  rejected: [rejected(false)],
  stale: [rejected(true), "RESOURCES.CHANGED"],
  untried: [failed("trial")],
};
/** A scenario in which the component crashes, and only its region restarts. */
const restarts = (id: string, region: string, running: string, ...starts: string[]) => [
  [failed(id), `${region}.failed`, `does reportCrash component=${id}`],
  [999, `${region}.failed`],
  [1, `${region}.${running}`, ...(starts.length > 0 ? starts : [`starts ${id}`])],
];
const input = {
  backoffMs: (attempt: number) => attempt,
  contestMs: (times: number) => times,
  jitter: (ms: number) => ms,
  planStorePorts: { listPods: () => [] },
  planState: () => EMPTY_PLAN_STATE,
};
const key = ({
  generation,
  iteration,
  watches,
  rejectionDependsOnInputs,
  pods,
  podsSettled,
}: Record<string, unknown>) => ({
  generation,
  iteration,
  watches,
  rejectionDependsOnInputs,
  pods: (pods as unknown[]).length,
  podsSettled,
});
const skip = ({ context }: { context: unknown }): boolean => (context as { iteration: number }).iteration > 1;

modelTests({
  machine: controllerMachine,
  input,
  key,
  skip,
  variants: {
    configuration: {
      events: [
        loaded,
        { type: "HTTP.OFFERED" },
        { type: "RESOURCES.CHANGED", watch: "w1", alias: "things", count: 1, revision: 2 },
        accepted,
        rejected(true),
        rejected(false),
        failed("trial"),
        { type: "ITERATION.OUTDATED" },
        done("rebuild", accepted.output),
        done("rebuild", rejected(false).output),
        failed("rebuild"),
        { type: "xstate.after.retrial.controller.configuration.stale" },
        { type: "xstate.after.trialRetry.controller.configuration.untried" },
        failed("reconciler"),
        restarted("serving"),
      ],
    },
    term: {
      events: [
        began,
        { type: "TERM.ENDED", epoch: 4, reason: "lost" },
        { type: "PODS.CHANGED", pods: [pod] },
        { type: "PODS.SETTLED" },
        ...LEADER.map((id) => failed(id)),
        restarted("term"),
        failed("warmer"),
        { type: "xstate.after.componentRestart.controller.term.following.failed" },
      ],
    },
    process: {
      events: [
        ...["processFeatures", "configLoader", "discovery", "leaderElection"].map((id) => failed(id)),
        ...["features", "configLoading", "discovering", "leadership"].map(restarted),
        { type: "CONTROLLER.STOPPING" },
        done("leaderElection"),
      ],
    },
  },
  invariants: {
    "only an accepted configuration is installed": exactlyWhen(
      "does activateIteration",
      anyOf("done trial kind=accepted", "done rebuild kind=accepted"),
    ),
    "the newest configuration is loaded again after a rebuild": exactlyWhen(
      "does reloadConfig",
      anyOf("done rebuild", "failed rebuild"),
    ),
    "an installed configuration gets a new reconciler": whenever("does activateIteration", [
      "starts reconciler watches=[w1]",
      "emits ITERATION.ACCEPTED",
      "in configuration.accepted",
    ]),
    "a rejected configuration leaves the active one alone": whenever(
      anyOf("done trial kind=rejected", "failed trial"),
      ["emits ITERATION.REJECTED", not("stops reconciler")],
    ),
    "a follower never deploys": whenever(
      anyOf("on TERM.ENDED", "in term.following"),
      ({ after }) => after.children.deployer === undefined,
    ),
    "a term replaces the warmer with the leader's components": whenever(
      ["on TERM.BEGAN", "from term.following.warming"],
      ["stops warmer", "starts coordinator", "starts renderGate", "starts scheduler", "starts deployer"],
    ),
    "the published maps are consulted once for each term": exactlyWhen("does consultPublishedMaps", [
      "on TERM.BEGAN",
      "from term.following",
    ]),
    "the plan store starts before the components that read it": whenever(
      "starts scheduler",
      ({ effects }) => effects.find(([verb]) => verb === "starts")[1] === "planStore",
    ),
    "a crash is reported and a restart is scheduled": whenever("failed", [
      "does reportCrash",
      anyOf("waits", "does reloadConfig"),
    ]),
    "a crashed component restarts": whenever(anyOf("after componentRestart", "after trialRetry"), "starts"),
  },
  scenarios: {
    ...Object.fromEntries(
      LEADER.map((id) => [
        `a crash of ${id} restarts the leader's components within the term`,
        [began, ...restarts(id, "term", "leading", ...startsLeader)],
      ]),
    ),
    "a crashed component of the process restarts alone": [
      ...restarts("processFeatures", "features", "running"),
      ...restarts("configLoader", "configLoading", "running"),
      ...restarts("discovery", "discovering", "running"),
      ...restarts("leaderElection", "leadership", "running"),
      ...restarts("warmer", "term.following", "warming"),
    ],
    "a crashed reconciler restarts after a second, or with the next configuration": [
      loaded,
      accepted,
      ...restarts("reconciler", "serving", "iteration"),
      failed("reconciler"),
      loaded,
      [
        accepted,
        "serving.iteration",
        "does activateIteration",
        "emits ITERATION.ACCEPTED",
        "starts reconciler iteration=2",
      ],
    ],
    "a term starts with the pods that were found before it, and ends in standby": [
      { type: "PODS.CHANGED", pods: [pod] },
      "PODS.SETTLED",
      [
        began,
        "term.leading",
        "does consultPublishedMaps",
        "starts coordinator iterationReady=false podsSettled=true",
        fact("starts", "deployer", { admitted: [pod] }).join(" "),
        ...startsLeader.filter((effect) => !/coordinator|deployer/.test(effect)),
      ],
      ["TERM.ENDED", "term.following.warming", "starts warmer"],
    ],
    "a configuration that was rejected for its HTTP content is validated again when new content is offered": [
      loaded,
      [rejected(true), "configuration.rejected", "emits ITERATION.REJECTED"],
      ["HTTP.OFFERED", "configuration.stale"],
      [2_000, "configuration.trying", "starts trial"],
      rejected(false),
      ["HTTP.OFFERED", "configuration.rejected"],
    ],
    "a test that could not run is repeated after five seconds": [
      loaded,
      [failed("trial"), "configuration.untried", "does reportCrash", "emits ITERATION.REJECTED"],
      [5_000, "configuration.trying", "starts trial"],
    ],
    ...Object.fromEntries(
      Object.entries(untilRebuild).map(([state, steps]) => [
        `changed APIs rebuild the active configuration while the newest one is ${state}`,
        [
          loaded,
          ...steps,
          ["ITERATION.OUTDATED", "configuration.rebuilding", "starts rebuild"],
          [done("rebuild", rejected(false).output), "configuration.accepted", "does reloadConfig"],
          "ITERATION.OUTDATED",
          [failed("rebuild"), "configuration.accepted", "does reportCrash", "does reloadConfig"],
        ],
      ]),
    ),
    "a controller whose election has crashed stops at once": [
      failed("leaderElection"),
      ["CONTROLLER.STOPPING", "leadership.stopped", "emits CONTROLLER.STOPPED"],
    ],
    "a configuration that was rejected because of watched objects is validated again when they change": [
      [loaded, "configuration.trying", "starts trial version=v2"],
      rejected(true),
      ["RESOURCES.CHANGED", "configuration.stale"],
      [2_000, "configuration.trying", "starts trial version=v2"],
      rejected(false),
      ["RESOURCES.CHANGED", "configuration.rejected"],
    ],
    "a controller that is shutting down stops only after it has released the leader election Lease": [
      ["CONTROLLER.STOPPING", "leadership.running"],
      [done("leaderElection"), "leadership.stopped", "emits CONTROLLER.STOPPED"],
    ],
  },
});
