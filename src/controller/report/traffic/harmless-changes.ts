/** Recognizes the changes that make no route fail or recover, such as most changes of endpoints. */
import { backendDigest, treeDifferences } from "../../../engine/plan/index.ts";
import type { PlanBackend, RenderPlan } from "../../../engine/plan/types.ts";
import type { RenderEffects } from "../../../engine/render/types.ts";
import { classifyDifference } from "../../plans/structure.ts";
import type { DeployedRender } from "./deployed-render.ts";

export interface RenderOutput {
  readonly plan: RenderPlan;
  readonly effects: RenderEffects | undefined;
}

const hasReadyServer = (backend: PlanBackend | undefined): boolean =>
  backend?.record.servers.some(({ disabled, weight }) => disabled !== true && weight !== 0) === true;

/** Whether only servers differ, of backends that had and still have a ready one, and no failing one. */
export function isHarmless(before: RenderOutput, after: RenderOutput, failing: DeployedRender["failing"]): boolean {
  return (
    before.effects !== undefined &&
    after.effects !== undefined &&
    classifyDifference(before.plan, after.plan) === "servers" &&
    after.effects.events.changesSince(before.effects.events).length === 0 &&
    after.effects.statusPatches.changesSince(before.effects.statusPatches).length === 0 &&
    [...treeDifferences(before.plan.backends, after.plan.backends, backendDigest)].every(
      (change) => hasReadyServer(change.before) && hasReadyServer(change.after) && failing?.has(change.key) !== true,
    )
  );
}
