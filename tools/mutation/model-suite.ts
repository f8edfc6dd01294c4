/** Runs the assertions of test/model/ID.test.ts against mutants of its machine. */
import { setTimeout as sleep } from "node:timers/promises";
import { type AnyStateMachine, StateMachine } from "xstate";
import { explore, runScenario } from "../../test/model/harness/checks.ts";

/** The time limit for tests, because a mutant may never do what a test waits for. */
const TIMEOUT_MS = 5_000;

/** A mutant can make actors restart one another endlessly. No timer fires then, so transitions are limited too. */
const MAX_TRANSITIONS = 20_000;
let transitionsLeft = Infinity;
// oxlint-disable-next-line typescript/unbound-method -- called with `apply`
const { transition } = StateMachine.prototype;
StateMachine.prototype.transition = function limitedTransition(...args): ReturnType<typeof transition> {
  if (--transitionsLeft < 0) throw new Error(`more than ${MAX_TRANSITIONS} transitions`);
  return transition.apply(this, args);
};

type UvuRun = () => Promise<readonly [errors: string | true, ...counts: number[]]>;
const queue: (UvuRun | null)[] = [];
// uvu reads these when it is first imported.
Object.assign(globalThis, { UVU_DEFER: 1, UVU_INDEX: 0, UVU_QUEUE: [queue] });
process.env["CHART_MUTATION"] = "1";
const { declaredModels } = await import("../../test/model/harness.ts");

/** Whether a uvu suite fails for the mutant. The suites import `original`, so it is overwritten while they run. */
async function suitesFail(
  suites: readonly UvuRun[],
  original: AnyStateMachine,
  mutant: AnyStateMachine,
): Promise<boolean> {
  const kept = { ...original };
  const write = process.stdout.write.bind(process.stdout);
  Object.assign(original, mutant);
  process.stdout.write = () => true;
  transitionsLeft = MAX_TRANSITIONS;
  let timer: NodeJS.Timeout | undefined;
  let fail = (): void => {};
  const failed = new Promise<readonly [string]>((resolve) => {
    fail = () => resolve(["failed"]);
    timer = setTimeout(fail, TIMEOUT_MS);
  });
  process.on("uncaughtException", fail);
  process.on("unhandledRejection", fail);
  try {
    for (const run of suites) if ((await Promise.race([run(), failed]))[0] !== true) return true;
    // XState reports unhandled errors from a timer.
    return await Promise.race([sleep(0, false), failed.then(() => true)]);
  } finally {
    clearTimeout(timer);
    // Errors that are still pending would otherwise count against the next machine.
    await sleep(0);
    transitionsLeft = Infinity;
    process.off("uncaughtException", fail);
    process.off("unhandledRejection", fail);
    process.stdout.write = write;
    Object.assign(original, kept);
  }
}

/**
 * Returns a function that tells whether an assertion fails for a mutant. A transition or guard result that the test
 * never reaches does not count as a failure.
 */
export async function loadModelSuite(
  original: AnyStateMachine,
): Promise<(mutant: AnyStateMachine) => Promise<boolean>> {
  await import(new URL(`../../test/model/${original.id}.test.ts`, import.meta.url).href);
  const suites = queue.splice(0).filter((run) => run !== null);
  const models = declaredModels.splice(0);
  return async (machine) => {
    try {
      for (const model of models) {
        // A model may provide guards in place of the wiring.
        const mutated = { ...model, machine: machine.provide(model.machine.implementations) };
        for (const scenario of Object.values(model.scenarios ?? {})) runScenario(mutated, scenario);
        explore(mutated);
      }
    } catch {
      return true;
    }
    return suitesFail(suites, original, machine);
  };
}
