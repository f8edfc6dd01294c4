/** Finds a base for a new leader's fast lane: inputs that render to the structure of the plan that the pods have. */
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { OverlayEntry, StoreSnapshot } from "../../engine/stores/types.ts";
import type { Iteration } from "../config/iteration.ts";
import { entriesOf } from "../isolation/inputs.ts";
import type { PlanWithInputs } from "../isolation/recent-renders.ts";
import { structuralDistance } from "../plans/structure.ts";

const MAX_TRIALS = 64;

/** The changes that the render at `index` may lack, the likeliest first. */
function* listChanges(
  { catalog, quarantine }: Iteration["inputs"],
  renders: readonly PlanWithInputs[],
  index: number,
): Generator<OverlayEntry[]> {
  const snapshots = renders.map(({ context }) => context.snapshot);
  const between = (from?: StoreSnapshot, to?: StoreSnapshot): OverlayEntry[][] =>
    to === undefined ? [] : catalog.changes(to, from).map(({ fallback }) => entriesOf(to, fallback));
  // A standby renders objects that only the leader has quarantined.
  yield* between(snapshots[index], quarantine.apply(snapshots[index]!));
  for (let step = 1; step < snapshots.length; step++) {
    yield* between(snapshots[index + step - 1], snapshots[index + step]);
    yield* between(snapshots[index - step + 1], snapshots[index - step]);
  }
}

/**
 * Replicas coalesce changes differently, so `deployed` may lie between the renders of this one. The nearest render then
 * takes each change that brings it closer.
 */
export async function findBase(
  deployed: RenderPlan,
  { inputs, service }: Pick<Iteration, "inputs" | "service">,
  signal: AbortSignal,
): Promise<PlanWithInputs | undefined> {
  const renders = inputs.recentRenders.list;
  const distances = renders.map(({ plan }) => structuralDistance(plan, deployed));
  let distance = Math.min(...distances);
  const index = distances.lastIndexOf(distance);
  const nearest = renders[index];
  if (nearest === undefined || distance === 0) return nearest;
  let { context } = nearest;
  for (const entries of listChanges(inputs, renders, index).take(MAX_TRIALS).toArray()) {
    const trial = { ...context, snapshot: context.snapshot.overlay(entries) };
    const { result, isolated } = (await service.begin(trial, signal)).outcome;
    if (result === undefined || isolated.length > 0) continue;
    const remaining = structuralDistance(result.plan, deployed);
    if (remaining === 0) return { plan: result.plan, context: trial };
    // Keep a change without an effect too, because a later one may need it, as a route needs its Service.
    if (remaining > distance) continue;
    context = trial;
    distance = remaining;
  }
  return undefined;
}
