/**
 * Kills work that runs too long inside one built-in function, where the limit on template loops and calls cannot stop
 * it.
 */
import vm from "node:vm";

interface Sandbox {
  readonly context: { work?: () => unknown };
  readonly script: vm.Script;
}

let sandbox: Sandbox | undefined;

/** Whether `watched` threw this error because of its timeout. */
export function isWatchdogTimeout(error: unknown): boolean {
  return (error as { code?: unknown } | null)?.code === "ERR_SCRIPT_EXECUTION_TIMEOUT";
}

/**
 * Runs `work` and kills it after `ms` (see `isWatchdogTimeout`). A generator that was killed can never be resumed, so
 * discard it. Each call costs about 0.15 ms, so wrap a whole time slice instead of each template run.
 */
export function watched<T>(ms: number, work: () => T): T {
  sandbox ??= {
    context: vm.createContext(Object.create(null) as object, { codeGeneration: { strings: false, wasm: false } }),
    script: new vm.Script("work()", { filename: "haptic-watchdog" }),
  };
  const { context, script } = sandbox;
  const outer = context.work;
  context.work = work;
  try {
    return script.runInContext(context, { timeout: ms }) as T;
  } finally {
    if (outer === undefined) delete context.work;
    else context.work = outer;
  }
}
