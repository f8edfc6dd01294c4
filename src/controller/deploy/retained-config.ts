/**
 * Restores the last accepted configuration on pods that have none: from memory, or after a restart from the published
 * HAProxyCfg.
 */
import { fromPromise } from "xstate";
import type { RetainedConfigEmitted } from "../../../machines/controller/events.ts";
import { retainedConfigMachine, retainedConfigReads } from "../../../machines/controller/leader/retainedConfig.ts";
import { dataplaneOf } from "../../engine/config/index.ts";
import { ControllerError } from "../../common/errors.ts";
import { TRIAL_LABEL } from "../../common/trial.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import { readPublished } from "../../adapters/publish/index.ts";
import { candidatesOf } from "../watch/pod-candidates.ts";
import { onBus } from "../actors/component.ts";
import { component } from "../actors/feature.ts";
import type { Feature } from "../actors/feature.ts";
import { describeRejection } from "./apply-error.ts";
import { fullDelivery, isConfigured, podStateOf } from "./apply-request.ts";
import type { ControllerPorts } from "../ports.ts";
import type { Bus } from "../actors/bus.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import type { FaultRegistry } from "../../adapters/observe/index.ts";
import type { FaultReporter } from "../faults/fault-reporter.ts";
import type { ConfigSource } from "../config/source.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import type { PlanCache } from "../plans/plan-cache.ts";
import type { PlanState } from "../../../machines/controller/plans/state.ts";
import type { PlanChecker } from "../validate/plan-checker.ts";
import type { Term } from "../leader/term.ts";
import type { PodSessions } from "./pod-sessions.ts";

interface RetainedConfigDeps {
  readonly ports: ControllerPorts;
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly faults: FaultRegistry;
  readonly faultReporter: FaultReporter;
  readonly source: ConfigSource;
  readonly iterations: IterationManager;
  readonly plans: PlanCache;
  readonly planState: () => PlanState;
  readonly planChecker: PlanChecker;
  readonly term: Term;
  readonly sessions: PodSessions;
}

/**
 * Builds a plan from the files of the published HAProxyCfg. It has no description of its backends, so the first regular
 * deployment after it reloads HAProxy.
 */
async function loadPublished({ ports, planChecker }: RetainedConfigDeps, signal: AbortSignal): Promise<RenderPlan> {
  const plan = await readPublished(ports.kube, ports.namespace, ports.configName, signal);
  if (plan === undefined) throw new ControllerError("no configuration has been accepted and published yet");
  const { passed, message } = await planChecker.checkPlan(plan, signal);
  if (!passed) throw new ControllerError(`HAProxy rejects the published configuration: ${message}`);
  return plan;
}

async function listAgents({ ports, source, iterations }: RetainedConfigDeps): Promise<readonly string[]> {
  const spec = source.config?.spec;
  const labels = Object.entries(spec?.podSelector?.matchLabels ?? {}).map(([key, value]) => `${key}=${value}`);
  let candidates = iterations.candidates();
  if (candidates === undefined && spec !== undefined && labels.length > 0) {
    const pods = { apiVersion: "v1", resource: "pods", namespace: ports.namespace };
    const { items } = await ports.kube.list(pods, { labelSelector: [...labels, `!${TRIAL_LABEL}`].join(",") });
    candidates = candidatesOf(items, ports.agentPort ?? dataplaneOf(spec).port);
  }
  return candidates?.map(({ address }) => address) ?? [];
}

/**
 * Sends the retained configuration to an empty pod. Returns false if the pod has a configuration or is not up yet. The
 * agent rejects the request if a regular deployment comes first.
 */
async function restorePod(
  { ports, term, sessions }: RetainedConfigDeps,
  address: string,
  load: () => Promise<RenderPlan>,
  signal: AbortSignal,
): Promise<boolean> {
  const agent = ports.connect(address);
  try {
    const state = await agent.state({ verify: false, plan: false }, signal).catch(() => undefined);
    const pod = state && podStateOf(state);
    if (pod === undefined || isConfigured(pod) || pod.haproxyVersion === "") return false;
    const plan = await load();
    const { manifest, parts } = fullDelivery(plan, pod, { leader_epoch: term.epoch, render_seq: 0 }, [], true);
    sessions.noteEpochUsed();
    const response = await agent.apply(manifest, parts, signal);
    if (response.kind !== "result") return false;
    if (response.result.ok) return true;
    throw new ControllerError(`pod at ${address}: ${describeRejection(response.result, [...plan.files.values()])}`);
  } finally {
    await agent.close();
  }
}

function report({ faultReporter }: RetainedConfigDeps, { state, message }: Omit<RetainedConfigEmitted, "type">): void {
  const active =
    "new pods get the last accepted configuration until the failing watch or the error in the Validated condition is fixed";
  faultReporter.term.warnOnConfig("retained", "RetainedConfigActive", state === "active" ? active : undefined);
  faultReporter.term.warnOnConfig(
    "retainedError",
    "RetainedConfigUnavailable",
    state === "unavailable" ? `new pods cannot be configured: ${message}` : undefined,
  );
}

export function retainedConfigFeature(deps: RetainedConfigDeps): Feature {
  const { bus, actors, faultReporter, iterations, plans, planState } = deps;
  let published: RenderPlan | undefined;
  bus.subscribe("retained", ["RETAINED.CHANGED"], (event) => report(deps, event));
  bus.subscribe("retained", ["TERM.ENDED"], () => {
    // Forget the loaded plan, because the next leader may publish newer ones.
    published = undefined;
  });
  const restore = async (signal: AbortSignal): Promise<number> => {
    let loading: Promise<RenderPlan> | undefined;
    const load = async (): Promise<RenderPlan> =>
      plans.get(planState().validated?.planId ?? "") ?? (published ??= await (loading ??= loadPublished(deps, signal)));
    const addresses = await listAgents(deps);
    const results = await Promise.allSettled(addresses.map((address) => restorePod(deps, address, load, signal)));
    for (const result of results) if (result.status === "rejected") throw result.reason;
    return results.filter((result) => result.status === "fulfilled" && result.value).length;
  };
  const isNeeded = (): boolean => {
    const { config, render, rejection } = faultReporter.conditionState;
    if (iterations.serving === undefined) return config?.status === "False" || faultReporter.hasFailingWatch;
    return render !== "" || rejection !== "" || deps.faults.count("deferred") > 0;
  };
  const machine = retainedConfigMachine.provide({ actors: { restore: fromPromise(({ signal }) => restore(signal)) } });
  return { components: [component("term", onBus(machine, retainedConfigReads, bus, actors), () => ({ isNeeded }))] };
}
