/** Validates a new configuration while the active one keeps serving. */
import type { TrialReply } from "../../../machines/controller/controller.ts";
import type { RejectionReason } from "../../../machines/controller/events.ts";
import { candidateVersions, resolveConfig } from "../../engine/config/index.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { CheckPlan } from "../../engine/render/index.ts";
import type { RenderService } from "../../engine/render/types.ts";
import type { TemplateProblem } from "../../engine/templating/types.ts";
import { type AcceptedContent, mentionsFetch } from "../fetch/accepted-content.ts";
import { mentionsAddressList, restoreContent } from "../fetch/stored-content.ts";
import { type FirstRender, type FirstRenderOptions, renderFirst } from "../isolation/first-render.ts";
import { Iteration } from "./iteration.ts";
import type { CompiledConfig, IterationDeps } from "./iteration.ts";
import type { EffectiveConfig, LoadedConfig } from "./source.ts";
import type { UnconfirmedChanges } from "../watch/unconfirmed-changes.ts";
import type { Acquired, WatchRequest } from "../watch/watch-pool.ts";
import { buildWatchRequests, waitForSync } from "../watch/watch-requests.ts";

type History = Pick<FirstRenderOptions, "previous" | "wasRejected"> & {
  readonly service: RenderService | undefined;
  readonly http: AcceptedContent | undefined;
  readonly changes: UnconfirmedChanges | undefined;
};

export interface Validation {
  readonly reply: TrialReply;
  /** Also kept after a rejection: a change of its watched objects may make the configuration valid. */
  readonly iteration: Iteration | undefined;
}

const rejected = (reason: RejectionReason, message: string, dependsOnInputs: boolean): TrialReply => ({
  kind: "rejected",
  reason,
  message,
  dependsOnInputs,
});

const describe = (problems: readonly TemplateProblem[]): string =>
  problems.length === 0 ? "the templates are invalid" : problems.map((problem) => problem.text).join("\n");

function listUninstalledPolicies(
  { assembled }: LoadedConfig,
  { resolution }: EffectiveConfig,
  namespace: string,
): WatchRequest[] {
  const { spec } = resolveConfig(assembled).assembled;
  return buildWatchRequests(spec, namespace).flatMap((request) => {
    const entry = assembled.spec.watchedResources?.[request.alias];
    if (entry?.attachesTo === undefined || !resolution.unavailable.includes(request.alias)) return [];
    return { ...request, otherVersions: candidateVersions(entry).slice(1) };
  });
}

/**
 * Resolves API versions, compiles, runs the tests, syncs the watches, renders and runs `haproxy -c`. Throws, with all
 * watches released, when a step could not run: the signal was aborted, a required resource is not served, or HAProxy
 * did not start.
 */
export async function validateConfig(
  loaded: LoadedConfig,
  deps: IterationDeps,
  history: History,
  signal: AbortSignal,
): Promise<Validation> {
  const object = `HAProxyTemplateConfig ${deps.namespace}/${deps.configName}`;
  const config = { ...loaded, ...(await deps.resolver.resolve(loaded.assembled, object, signal)) };
  const isStartup = history.previous === undefined;
  // Stops whichever of the tests and the first render has become pointless.
  const rest = new AbortController();
  const stepSignal = AbortSignal.any([signal, rest.signal]);
  const acquire = (): readonly Acquired[] =>
    deps.pool.acquire(buildWatchRequests(config.assembled.spec, deps.namespace));
  // At startup, objects are listed while the templates compile. Later, an invalid edit must not cause a list.
  const listing = isStartup ? acquire() : [];
  let compiled: CompiledConfig;
  let watches: readonly Acquired[];
  try {
    compiled = await deps.compile(config.assembled, stepSignal, isStartup);
    watches = compiled.service === undefined ? [] : acquire();
  } finally {
    for (const { watch } of listing) watch.release();
  }
  const { service, problems, typings, tests } = compiled;
  if (typings !== undefined) deps.onTypings(typings);
  if (service === undefined) {
    rest.abort();
    return { reply: rejected("ConfigInvalid", describe(problems), false), iteration: undefined };
  }
  if (history.service !== undefined) service.shareMemoryWith(history.service);
  const iteration = new Iteration(
    config,
    service,
    watches,
    deps,
    listUninstalledPolicies(loaded, config, deps.namespace),
  );
  const tryOnCluster = async (): Promise<TrialReply> => {
    // Wait only for new watches. A stale one of the active configuration keeps its objects, and must not hold back an
    // edit.
    const added = watches.filter(({ watch }) => history.changes?.tracks(watch.value) !== true);
    await waitForSync(added, object, stepSignal);
    iteration.changes.start(history.changes);
    const check = isStartup ? checkWithPreload(iteration, deps, tests) : iteration.check;
    return renderAndCheck(iteration, check, deps, history, stepSignal);
  };
  // The watches sync while the tests run. The render waits for them only if it would compete with an active
  // configuration for CPU and memory.
  const early = isStartup ? tryOnCluster() : undefined;
  const earlyEnded = Promise.allSettled([early]);
  const discard = async (): Promise<void> => {
    rest.abort();
    await earlyEnded;
    iteration.release();
  };
  try {
    const failure = await tests;
    if (failure === undefined) return { reply: await (early ?? tryOnCluster()), iteration };
    await discard();
    return { reply: rejected("TestsFailed", failure, false), iteration: undefined };
  } catch (error) {
    await discard();
    throw error;
  }
}

/** Like the iteration's own check. Once the validators and the tests have passed, empty pods load the plan meanwhile. */
function checkWithPreload(iteration: Iteration, deps: IterationDeps, tests: CompiledConfig["tests"]): CheckPlan {
  const preload = async (plan: RenderPlan, checkEnded: AbortSignal): Promise<void> => {
    const [outcome] = await Promise.allSettled([tests]);
    if (outcome.status === "fulfilled" && outcome.value === undefined) await deps.preload(plan, iteration, checkEnded);
  };
  return iteration.validators.before((plan, signal) => {
    const ended = new AbortController();
    void preload(plan, ended.signal);
    return deps.planChecker.checkPlan(plan, signal).finally(() => ended.abort());
  });
}

async function renderAndCheck(
  iteration: Iteration,
  check: CheckPlan,
  deps: IterationDeps,
  history: History,
  signal: AbortSignal,
): Promise<TrialReply> {
  await iteration.loadDeployedState(signal);
  if (history.http !== undefined) iteration.http.store.inherit(history.http.store);
  const { quarantineStore, addressListStore } = deps;
  const {
    validated,
    records = [],
    keySets = [],
  } = history.previous === undefined ? await quarantineStore.read(signal) : {};
  restoreContent(deps.http, keySets);
  const { spec } = iteration.config.assembled;
  if (history.previous === undefined) await addressListStore.restore(deps.http, spec, signal);
  // A rollback to 0.8.0 replaces the libraries before the controllers. Their lists use http.AddressList.
  if (mentionsAddressList(spec)) restoreContent(deps.http, [...iteration.http.store.lists.answers.values()].flat());
  const wasValidated = validated === quarantineStore.markOf(iteration.config.version);
  const render = (): Promise<FirstRender> =>
    renderFirst({ ...history, wasValidated, records, inputs: iteration.inputs, check }, signal);
  const outcome = await (mentionsFetch(spec) ? iteration.http.load(render, signal) : render());
  if ("reason" in outcome) return rejected(outcome.reason, outcome.message, true);
  const { plan } = outcome;
  deps.plans.put(plan);
  return { kind: "accepted", planId: plan.id, watches: iteration.watchIds, driftIntervalMs: iteration.driftIntervalMs };
}
