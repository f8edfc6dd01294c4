/** Decides whether a release needs a trial, runs it, and reports the result. */
import type { TrialResult } from "../../../machines/trial/trial.ts";
import type { ClientTls } from "../../agent/client.ts";
import { messageOf } from "../../common/errors.ts";
import { trialOf } from "../../common/trial.ts";
import { candidatesOf, connectAgents, type ControllerOptions, startController } from "../../controller/index.ts";
import { formatSelector } from "../../diagnosis/findings/index.ts";
import { dataplaneOf, type HAProxyTemplateConfig } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import { viewForTrial } from "./cluster-view.ts";
import { runComparison } from "./comparison.ts";
import { Counts } from "./counts.ts";
import { decideWithoutTrial, type History, noteResult, noteServing, skipped, untriable } from "./history.ts";
import type { TrialPlan } from "./plan.ts";
import { Records } from "./records.ts";
import { type JobPod, TrialPod } from "./trial-pod.ts";

export interface TrialOptions {
  readonly plan: TrialPlan;
  readonly config: HAProxyTemplateConfig;
  /** The new configuration and its libraries. */
  readonly release: readonly KubeObject[];
  readonly controller: Omit<ControllerOptions, "configName"> & { readonly agents: { readonly tls: ClientTls } };
  readonly jobPod: JobPod;
  /** The Job that an uninstall must remove. */
  readonly job: string | undefined;
  readonly say: (line: string) => void;
  readonly stop: AbortSignal;
}

async function listPods({ controller: { kube, namespace }, config }: TrialOptions): Promise<KubeObject[]> {
  const labelSelector = formatSelector(config.spec.podSelector?.matchLabels ?? {});
  return (await kube.list({ apiVersion: "v1", resource: "pods", namespace }, { labelSelector })).items;
}

async function hasReadyPod(options: TrialOptions): Promise<boolean> {
  const installed = (await listPods(options)).filter((pod) => trialOf(pod) === undefined);
  return candidatesOf(installed, dataplaneOf(options.config.spec).port).some(({ isReady }) => isReady);
}

/** Calls `onResult` once, as soon as the result is known. */
async function tryOnPod(options: TrialOptions, onResult: (result: TrialResult) => void): Promise<void> {
  const { plan, config, release, say, stop } = options;
  const { kube, namespace, agents } = options.controller;
  const pod = new TrialPod(kube, namespace, plan.pod, options.jobPod);
  const missing = await pod.findMissingSecret();
  if (missing !== undefined) {
    return onResult(untriable(`its pods need the Secret ${missing}, which does not exist yet`));
  }
  say("Loading the new release.");
  const controller = await startController({
    ...options.controller,
    kube: viewForTrial(kube, release, plan.snippets),
    configName: config.metadata.name,
    trialPod: pod.name,
  });
  const counts = new Counts(connectAgents(agents), plan.expect);
  const agentPort = dataplaneOf(config.spec).port;
  try {
    await runComparison({
      plan,
      controller,
      pod,
      counts,
      agentPort,
      listPods: () => listPods(options),
      onResult,
      say,
      stop,
    });
  } finally {
    await Promise.all([controller.close(), counts.close()]);
  }
}

/** A Job that is stopped never lets the upgrade go on. */
function mayUpgrade({ result }: TrialResult, { plan, stop }: TrialOptions): boolean {
  if (result === "Inconclusive") return plan.whenInconclusive === "Proceed" && !stop.aborted;
  return result !== "Withdrawn";
}

function withAdvice(outcome: TrialResult, options: TrialOptions): TrialResult {
  if (outcome.result !== "Inconclusive") return outcome;
  const advice = mayUpgrade(outcome, options)
    ? "The upgrade goes on, because trial.whenInconclusive is Proceed."
    : "To upgrade without a trial, set trial.enabled=false.";
  return { ...outcome, message: `${outcome.message}\n${advice}` };
}

/** Resolves with whether the upgrade may go on. A failed write does not change that, so that it blocks no repair. */
async function report(
  found: TrialResult,
  options: TrialOptions,
  records?: Records,
  history: History = {},
): Promise<boolean> {
  const { plan, jobPod, say } = options;
  const outcome = withAdvice(found, options);
  const isAllowed = mayUpgrade(outcome, options);
  say(`${outcome.result}: ${outcome.message}`);
  if (records === undefined) return isAllowed;
  const noted = noteResult(history, plan, outcome);
  const writes = [records.writeHistory(noted)];
  if (noted !== history) writes.push(records.writeEvent(outcome, jobPod.name));
  for (const write of await Promise.allSettled(writes)) {
    if (write.status === "rejected") say(`Failed to record the result: ${messageOf(write.reason)}`);
  }
  return isAllowed;
}

/** Resolves with whether the upgrade may go on. */
export async function runTrial(options: TrialOptions): Promise<boolean> {
  const { plan, config, controller, job, say } = options;
  const records = await Records.open({ ...controller, configName: config.metadata.name });
  if (records === undefined) return report(skipped("No release with trial.enabled is installed yet."), options);
  if (job !== undefined) {
    await records.adoptJob(job).catch((error: unknown) => say(`An uninstall will leave this Job: ${messageOf(error)}`));
  }
  const stored = await records.readHistory();
  if (!(await hasReadyPod(options))) {
    return report(skipped("The installed release has no ready HAProxy pod."), options, records, stored);
  }
  const history = noteServing(stored, records.installed);
  const decided = decideWithoutTrial(plan, records.installed, history);
  if (decided !== undefined) return report(decided, options, records, history);
  let reported = Promise.resolve(false);
  await tryOnPod(options, (result) => {
    reported = report(result, options, records, history);
  });
  return reported;
}
