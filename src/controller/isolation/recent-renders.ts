/** Remembers the inputs of unvalidated renders. After a failover, the pods may run the structure of any of them. */
import type { RenderPlan } from "../../engine/plan/types.ts";
import type { RenderContext } from "../../engine/render/types.ts";
import type { StoreSnapshot } from "../../engine/stores/types.ts";
import { classifyDifference } from "../plans/structure.ts";

export interface PlanWithInputs {
  readonly plan: RenderPlan;
  readonly context: RenderContext;
}

/** Renders share their unchanged parts, so each takes memory only for what it changed. */
const MAX_RENDERS = 128;

export class RecentRenders {
  /** Oldest first. Of successive renders with the same structure, only the last is kept. */
  list: readonly PlanWithInputs[] = [];

  add(render: PlanWithInputs): void {
    const last = this.list.at(-1);
    const isAlike = last !== undefined && classifyDifference(last.plan, render.plan) !== "structure";
    this.list = [...(isAlike ? this.list.slice(0, -1) : this.list), render].slice(-MAX_RENDERS);
  }

  /** Forgets the renders before the validated inputs, except the newest. */
  prune(validated: StoreSnapshot): void {
    this.list = this.list.slice(this.list.findIndex(({ context }) => context.snapshot.revision >= validated.revision));
  }
}
