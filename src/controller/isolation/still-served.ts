/**
 * A stored rejection is outdated once its object or a related one has changed, because the previous leader may have
 * deployed that change as a fix. The plan on the pods can show that it has not.
 */
import type { RenderPlan } from "../../engine/plan/types.ts";
import { classifyDifference } from "../plans/structure.ts";
import type { Rejection } from "./attribution.ts";
import { exclude } from "./inputs.ts";
import { fromRecord, type QuarantineRecord } from "./records.ts";
import type { RetryScope } from "./retry.ts";

/** Resolves with undefined if no pod can describe its plan. */
export type ReadDeployedPlan = () => Promise<RenderPlan | undefined>;

/** Returns the outdated rejections if the stored quarantine still renders the pods' plan, apart from its endpoints. */
export async function findStillServed(
  records: readonly QuarantineRecord[],
  readDeployedPlan: ReadDeployedPlan,
  { catalog, trials, observed }: RetryScope,
): Promise<Rejection[]> {
  const restored = records.flatMap((record) => fromRecord(record, catalog, observed) ?? []);
  const outdated = restored.filter(({ isCurrent }) => !isCurrent).map(({ rejection }) => rejection);
  const deployed = outdated.length === 0 ? undefined : await readDeployedPlan();
  if (deployed === undefined) return [];
  const inputs = restored.map(({ rejection }) => rejection.input);
  const { result, isolated } = (await trials.render(exclude(observed, inputs).withTracker(undefined))).outcome;
  if (result === undefined || isolated.length > 0) return [];
  return classifyDifference(deployed, result.plan) === "servers" ? outdated : [];
}
