/** The steps of the `coordinator` machine's `catchingUp` state, which keep a new leader from deploying older inputs. */
import type { Handover } from "../../../machines/controller/leader/coordinator.ts";
import { unlessAborted } from "../../common/concurrency.ts";
import { ControllerError } from "../../common/errors.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { Iteration } from "../config/iteration.ts";
import type { IterationManager } from "../config/iteration-manager.ts";
import type { FaultReporter } from "../faults/fault-reporter.ts";
import type { HttpSources } from "../fetch/sources.ts";
import { restoreContent } from "../fetch/stored-content.ts";
import type { AddressListStore } from "../fetch/address-list-store.ts";
import type { Term } from "../leader/term.ts";
import type { QuarantineStore } from "../isolation/quarantine-store.ts";
import type { ReadPodPositions } from "../watch/lagging-watches.ts";
import { findOutdated } from "../watch/watch-record.ts";

/** The timeout for reading the previous leader's record. It is short, because all endpoint updates wait for it. */
const RESTORE_MS = 2_000;
/** The same for the address lists, which can have megabytes. */
const LISTS_MS = 10_000;
/** The same for the pods' plan. A pod that does not respond takes half of it. */
const DEPLOYED_PLAN_MS = 4_000;

export interface CatchUpDeps {
  readonly pause: () => Promise<void>;
  readonly term: Term;
  readonly iterations: IterationManager;
  readonly quarantineStore: QuarantineStore;
  readonly addressListStore: AddressListStore;
  readonly readDeployedPlan: (signal: AbortSignal) => Promise<RenderPlan | undefined>;
  readonly readPodPositions: (signal: AbortSignal) => ReturnType<ReadPodPositions>;
  readonly http: HttpSources;
  readonly faultReporter: FaultReporter;
}

export function requireServing({ serving }: IterationManager): Iteration {
  if (serving === undefined) throw new ControllerError("no configuration is active");
  return serving;
}

/**
 * Loads the objects that the previous leader rejected, with the earlier revisions that it served instead. This replica
 * lacks such a revision if it started after the object broke. The same goes for the keys or addresses of a source
 * that is down.
 */
export async function restore(deps: CatchUpDeps, signal: AbortSignal): Promise<Handover> {
  const withTimeout = (ms: number): AbortSignal => AbortSignal.any([signal, AbortSignal.timeout(ms)]);
  const stored = await deps.quarantineStore.read(withTimeout(RESTORE_MS));
  restoreContent(deps.http, stored.keySets ?? []);
  const { serving } = deps.iterations;
  await deps.addressListStore.restore(deps.http, serving?.config.assembled.spec, withTimeout(LISTS_MS));
  await serving?.inputs.takeOver(stored.records, () => deps.readDeployedPlan(withTimeout(DEPLOYED_PLAN_MS)), signal);
  // Another configuration may have become active meanwhile.
  if (deps.iterations.serving !== serving) deps.iterations.serving?.inputs.restore(stored.records);
  const unreadable = [...(stored.unreadable ?? []), ...(serving?.http.store.lists.dispensableObjects ?? [])];
  return { stale: stored.watches?.stale ?? {}, unreadable };
}

/** Returns and reports the stale or lagging aliases of which the pods may have newer objects. */
export async function compareWatches(
  { term, iterations, pause, faultReporter, readPodPositions }: CatchUpDeps,
  handover: Handover | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const serving = requireServing(iterations);
  const hasPredecessor = term.epoch > 1;
  const readPositions = (): ReturnType<ReadPodPositions> => readPodPositions(signal);
  const findStaleAndOlder = async (): Promise<string[]> => {
    const outdated = await findOutdated(serving, handover, pause);
    const asNew = await serving.findAsNewAsPods(outdated, readPositions);
    return outdated.filter((alias) => !asNew.includes(alias));
  };
  // Both start in one turn, so that each watch is either stale for the first, or compared by the second.
  const checks = [findStaleAndOlder(), hasPredecessor ? serving.findLagging(term, readPositions) : Promise.resolve([])];
  const aliases = (await unlessAborted(Promise.all(checks), signal)).flat();
  signal.throwIfAborted();
  const message = `the new leader cannot watch ${aliases.join(", ")}, and the pods may have newer objects. No change is deployed until it can`;
  faultReporter.term.warnOnConfig("deferred", "DeploymentsPaused", aliases.length > 0 ? message : undefined);
  return aliases;
}

/**
 * Waits for the policies of unconfirmed edits, which the previous leader may already serve. Only a render finds these
 * edits. A failed read makes its watch stale, so the result is that of another `compareWatches`.
 */
export async function confirmEdits(
  deps: CatchUpDeps,
  handover: Handover | undefined,
  signal: AbortSignal,
): Promise<readonly string[]> {
  const serving = requireServing(deps.iterations);
  await serving.render(signal);
  if (serving.changes.isEmpty) return [];
  await unlessAborted(serving.changes.awaitReads(), signal);
  return compareWatches(deps, handover, signal);
}
