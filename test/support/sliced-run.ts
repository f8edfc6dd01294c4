/** Runs a template in time slices without the render service, for engine tests and benchmarks. */
import { watched } from "../../src/engine/templating/index.ts";

export function sliceClock(sliceMs, now) {
  let end = now() + sliceMs;
  return {
    due: () => now() >= end,
    begin: () => {
      end = now() + sliceMs;
    },
  };
}

export async function drive(run, { clock, yieldTo, onSlice, now = () => 0, watchdogMs }) {
  for (;;) {
    clock.begin();
    const began = now();
    const step = watchdogMs === undefined ? run.next() : watched(watchdogMs, () => run.next());
    onSlice?.(now() - began);
    if (step.done) return;
    await yieldTo();
  }
}
