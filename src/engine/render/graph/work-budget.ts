/**
 * How much work one run of a template may do, in steps of about one loop iteration. A budget stops a runaway template,
 * and keeps one object from delaying the others. It grows wherever the work is due to the size of the input.
 */
import { isClosedForm } from "../../stores/index.ts";
import type { RunEnvironment } from "../../templating/types.ts";
import type { Run } from "./run.ts";

/** A root template that loops over 10,000 objects and writes 5 MB uses less than 1% of this. */
const ROOT_STEPS = 50_000_000;
export const INSTANCE_STEPS = 7_000_000;

/** One object may write a list for many. It must not fail because the others have added much to that list. */
const STEPS_PER_SELECTED_VALUE = 2000;

/**
 * A closed form that fails leaves its paths to other routes, so its budget fits an object of any size. A small object
 * can still claim much, as on many listeners.
 */
const CLOSED_STEPS_PER_BYTE = 200;
const CLOSED_STEPS_PER_PUBLISHED_VALUE = 1000;

export function limitsOf(run: Run): NonNullable<RunEnvironment["limits"]> {
  const { id, item } = run.job;
  if (id.kind === "root") return { fuel: ROOT_STEPS };
  let bytes: number | undefined;
  const extraFuel = (): number => {
    const forSelected = STEPS_PER_SELECTED_VALUE * run.selectedValues;
    if (!isClosedForm(item)) return forSelected;
    bytes ??= JSON.stringify(item).length;
    return (
      forSelected + CLOSED_STEPS_PER_BYTE * bytes + CLOSED_STEPS_PER_PUBLISHED_VALUE * run.recorder.publishedValues
    );
  };
  return { fuel: INSTANCE_STEPS, extraFuel };
}
