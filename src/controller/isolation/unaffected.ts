/**
 * Finds the quarantined objects that a change of their related objects cannot have fixed, because it leaves the output
 * as it was. This takes only renders, so a new leader's endpoints do not wait for `haproxy -c`.
 */
import { canonicalJson } from "../../engine/plan/index.ts";
import type { OverlayEntry, StoreSnapshot } from "../../engine/stores/types.ts";
import type { Rejection } from "./attribution.ts";
import { findObject } from "./inputs.ts";
import type { Attempt } from "./quarantine.ts";
import type { RetryScope } from "./retry.ts";

/** Each comparison takes two renders. Objects whose related objects changed alike share one. */
const MAX_COMPARISONS = 8;

/** The objects that have changed since the attempt, as they were then. */
const listOutdated = ({ rejection: { input, related }, seen }: Attempt, observed: StoreSnapshot): OverlayEntry[] =>
  [...input.fallback, ...related]
    .map(({ alias, id }, index) => ({ alias, id, stored: true, object: seen[index] }))
    .filter((entry) => entry.object !== findObject(observed, [entry]));

export async function findUnaffected(
  attempts: readonly Attempt[],
  { catalog, quarantine, trials, observed }: RetryScope,
): Promise<Rejection[]> {
  const renderPlanId = async (snapshot: StoreSnapshot): Promise<string | undefined> => {
    // With the tracker, a route that waits for its policies would be closed in both renders, and hide a fix.
    const { result, isolated } = (await trials.render(snapshot.withTracker(undefined))).outcome;
    return isolated.length === 0 ? result?.plan.id : undefined;
  };
  const candidates = attempts.flatMap((attempt) => {
    const { rejection } = attempt;
    const outdated = listOutdated(attempt, observed);
    const isEdited = outdated.some((entry) => catalog.key(entry) === rejection.input.key);
    // An on-demand store cannot supply the content of an earlier revision.
    const lacksContent = outdated.some(({ alias }) => observed.alias(alias)?.loader !== undefined);
    const hasOutput = rejection.reason !== "TemplateFailed" && rejection.reason !== "RenderFailed";
    return outdated.length > 0 && hasOutput && !isEdited && !lacksContent ? { rejection, outdated } : [];
  });
  const groups = Map.groupBy(candidates, ({ outdated }) => canonicalJson(outdated));
  const unaffected: Rejection[] = [];
  for (const group of groups.values().take(MAX_COMPARISONS)) {
    const rejections = group.map(({ rejection }) => rejection);
    const snapshot = quarantine.apply(observed, rejections);
    const current = await renderPlanId(snapshot);
    const earlier = await renderPlanId(snapshot.overlay(group[0]!.outdated));
    if (current !== undefined && current === earlier) unaffected.push(...rejections);
  }
  return unaffected;
}
