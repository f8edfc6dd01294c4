/**
 * Tracks a waiting worker together with agents and controllers that lack the feature `worker_record`, during an upgrade
 * or a rollback. They know the worker only from the leader's memory, and from an attachment of the plan's snapshot.
 */
import {
  attachmentOf,
  decodeView,
  encodePlan,
  encodeView,
  type Pause,
  type RenderPlan,
} from "../../engine/plan/index.ts";
import type { KnownWorker } from "./in-place.ts";

/** The attachment for the stored plan of a worker that waits for a reload, from which another leader can continue. */
export function storedWorker(known: readonly KnownWorker[], workerOps: string, plan: RenderPlan): Buffer | undefined {
  const worker = known.find(({ id, view }) => view.base.id === plan.id && (workerOps === "" || id === workerOps));
  return worker && encodeView(workerOps, worker.view);
}

/** Up to this estimated size before compression, a plan adds about a millisecond to an apply. */
const SMALL_PLAN_BYTES = 1024 * 1024;
const BYTES_PER_BACKEND = 400;

/**
 * The blob to send with an apply whose reload may be deferred, so that no change of leader can separate the two. A
 * large plan is left to the later upload, because every change would cost its whole size.
 */
export async function blobForApply(
  plan: RenderPlan,
  [worker]: readonly KnownWorker[],
  pause: Pause,
): Promise<Buffer | undefined> {
  if (worker === undefined) return undefined;
  let bytes = plan.backends.size * BYTES_PER_BACKEND;
  for (const [path] of plan.maps.entries()) bytes += plan.files.get(path)?.size ?? 0;
  return bytes > SMALL_PLAN_BYTES ? undefined : encodePlan(plan, pause, undefined, encodeView(worker.id, worker.view));
}

/** Reads the view that is attached to the blob. Empty if that is damaged or outdated. */
export function restoredWorkers(blob: Buffer, workerOps: string, plan: RenderPlan): KnownWorker[] {
  try {
    const attachment = attachmentOf(blob);
    const view = attachment && decodeView(attachment, workerOps, plan);
    return view === undefined ? [] : [{ id: workerOps, view }];
  } catch {
    // The caller then assumes the worker's state, and keeps new routes closed until the reload.
    return [];
  }
}
