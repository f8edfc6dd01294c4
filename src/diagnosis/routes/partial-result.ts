/** Lets the functions of `haptic explain`, which expect a whole render, work on parts of one. */
import type { RenderPlan } from "../../engine/plan/index.ts";
import type { RenderOutcome } from "../../engine/render/index.ts";
import type { RenderedResource, StatusPatch, TemplateEvent } from "../../engine/render/types.ts";

interface Effects {
  readonly events?: readonly TemplateEvent[];
  readonly statusPatches?: readonly StatusPatch[];
  readonly resources?: readonly RenderedResource[];
}

/**
 * Wraps a plan (the rendered files) and lists of Events, status patches and objects as a render outcome. The functions
 * of `haptic explain` read nothing else from it.
 */
export function partialOutcome(
  plan: RenderPlan,
  { events = [], statusPatches = [], resources = [] }: Effects,
): RenderOutcome {
  const effects = {
    events: { values: () => events },
    statusPatches: { values: () => statusPatches },
    resources: { values: () => resources },
  };
  return { result: { plan, effects } as RenderOutcome["result"], problems: [], isolated: [] };
}
