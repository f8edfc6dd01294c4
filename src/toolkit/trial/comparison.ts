/** Provides the actors of the `trial` state machine, and runs it beside a controller for the trial pod alone. */
import { createActor, fromPromise, matchesState, type StateValue, toPromise } from "xstate";
import { trialMachine, type TrialProgress, type TrialResult } from "../../../machines/trial/trial.ts";
import { ControllerError } from "../../common/errors.ts";
import { trialOf } from "../../common/trial.ts";
import { candidatesOf, type ControllerHandle } from "../../controller/index.ts";
import { CONFIG_KIND } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { Counts } from "./counts.ts";
import type { TrialPlan } from "./plan.ts";
import { describeCrash, describeWait, hasStopped, type TrialPod } from "./trial-pod.ts";
import { decide } from "./verdict.ts";

/** With one of these faults, the trial pod may miss a revocation that the others get. */
const FALLING_BEHIND = new Set([
  "WatchFailed",
  "ValidatorUnavailable",
  "ComponentFailed",
  "DeploymentsPaused",
  "PodLagging",
  "ApplyFailed",
]);
/** The same if the configuration has them. A tenant's object with such a fault is only quarantined. */
const NOT_RENDERING = /^(Config(Invalid|Held)|\w+Failed|RenderRefusedByHAProxy)$/;
/** For the kubelet to report a pod that it has killed at the end of its grace period. */
const REPORT_SECONDS = 10;

type Fault = ReturnType<ControllerHandle["faults"]>[number];

export interface ComparisonDeps {
  readonly plan: TrialPlan;
  readonly controller: ControllerHandle;
  readonly pod: TrialPod;
  readonly counts: Counts;
  readonly agentPort: number;
  /** Lists all pods with the release's labels. */
  readonly listPods: () => Promise<readonly KubeObject[]>;
  readonly onResult: (result: TrialResult) => void;
  readonly say: (line: string) => void;
  readonly stop: AbortSignal;
}

const isRejection = ({ object, reason }: Fault): boolean =>
  object.startsWith(CONFIG_KIND) && NOT_RENDERING.test(reason);
const describeFault = ({ reason, object, message }: Fault): string => `${reason}: ${object}: ${message}`;

function findFault(controller: ControllerHandle): Fault | undefined {
  const faults = controller.faults();
  return faults.find(isRejection) ?? faults.find(({ reason }) => FALLING_BEHIND.has(reason));
}

/** A configuration is also reported as invalid if a step of its check could not run. The controller then repeats that. */
function isRetrying(controller: ControllerHandle): boolean {
  const state = controller.states()["controller"] as StateValue;
  return ["configuration.untried", "configuration.trying"].some((each) => matchesState(each, state));
}

const failWith = (fault: Fault): ControllerError =>
  new ControllerError(`The new release cannot keep a pod up to date. ${describeFault(fault)}`);

async function readPods({ listPods, pod, agentPort }: ComparisonDeps) {
  const pods = await listPods();
  const object = pods.find((each) => trialOf(each) === pod.name);
  const installed = pods.filter((each) => trialOf(each) === undefined);
  const [own] = candidatesOf(object === undefined ? [] : [object], agentPort);
  return { object, own, others: candidatesOf(installed, agentPort) };
}

async function join(deps: ComparisonDeps, signal: AbortSignal): Promise<string | undefined> {
  const { controller, pod, counts } = deps;
  const { object, own, others } = await readPods(deps);
  const fault = findFault(controller);
  if (fault !== undefined && isRejection(fault) && !isRetrying(controller)) throw failWith(fault);
  // A pod without traffic misses nothing, so other faults have until the start limit to clear.
  if (fault !== undefined && object === undefined) return describeFault(fault);
  if (!controller.ready()) return "the controller has not loaded the new configuration";
  // The pod gets no traffic unless there is something to compare it with.
  await counts.readOthers(others);
  signal.throwIfAborted();
  await pod.create();
  if (object === undefined) return "it does not exist yet";
  if (hasStopped(object)) throw new ControllerError(describeCrash(object) ?? "The trial pod has stopped.");
  if (own?.isReady !== true) {
    // The agent must hear from the trial, although it has no counts before HAProxy runs.
    if (own !== undefined) await Promise.allSettled([counts.readTrialPod(own)]);
    return fault === undefined ? describeWait(object) : describeFault(fault);
  }
  await counts.readTrialPod(own);
  counts.startCounting();
  deps.say(`Pod ${pod.name} serves the new release. Comparing its answers for ${deps.plan.durationSeconds} s.`);
  return undefined;
}

async function compare(deps: ComparisonDeps, progress: TrialProgress): Promise<TrialResult | undefined> {
  const { controller, counts, plan } = deps;
  const { object, own, others } = await readPods(deps);
  const crash = object && describeCrash(object);
  if (crash !== undefined) return { result: "Withdrawn", message: crash };
  const fault = findFault(controller);
  if (fault !== undefined) throw failWith(fault);
  if (own?.isReady !== true) throw new ControllerError("The trial pod is no longer ready.");
  await Promise.all([counts.readTrialPod(own), counts.readOthers(others)]);
  return decide(counts.sides, progress, plan.minRequests);
}

/** Resolves once the trial pod has stopped. `onResult` is called before it drains. */
export async function runComparison(deps: ComparisonDeps): Promise<void> {
  const { plan, pod, stop, onResult } = deps;
  let lastObstacle: string | undefined;
  const machine = trialMachine.provide({
    actors: {
      join: fromPromise(async ({ signal }) => {
        const obstacle = await join(deps, signal);
        if (obstacle !== undefined && obstacle !== lastObstacle) deps.say(`Waiting for the trial pod: ${obstacle}`);
        lastObstacle = obstacle;
        return obstacle;
      }),
      compare: fromPromise(({ input }) => compare(deps, input)),
      removePod: fromPromise(() => pod.remove()),
    },
    actions: { recordResult: (_, result) => onResult(result) },
  });
  const leaveLimitMs = (plan.gracePeriodSeconds + REPORT_SECONDS) * 1_000;
  const actor = createActor(machine, { input: { durationMs: plan.durationSeconds * 1_000, leaveLimitMs } }).start();
  const sendStop = (): void => actor.send({ type: "TRIAL.STOPPED" });
  if (stop.aborted) sendStop();
  else stop.addEventListener("abort", sendStop);
  await toPromise(actor);
}
