/** Runs the uvu suites of one test file and sends the counts to the runner. */
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { testSeed } from "../tier.ts";
import type { Outcome } from "./execute.ts";

type UvuRun = () => Promise<[errors: string | true, passed: number, skipped: number, total: number]>;

async function runFile(file: string): Promise<void> {
  const uvu = globalThis as unknown as { UVU_DEFER: number; UVU_INDEX: number; UVU_QUEUE: (null | UvuRun)[][] };
  Object.assign(uvu, { UVU_DEFER: 1, UVU_INDEX: 0, UVU_QUEUE: [[null]] });
  await explainHooks();
  const { skips, rows } = await import("../report.ts");
  if (readFileSync(file, "utf8").includes("fast-check"))
    (await import("fast-check")).configureGlobal({ seed: testSeed(1) });
  await import(pathToFileURL(file).href);
  const suites = uvu.UVU_QUEUE[0]!.filter((run): run is UvuRun => run !== null);
  let [passed, failed, skipped] = [0, 0, 0];
  for (const run of suites) {
    const [errors, ran, left, total] = await run();
    passed += ran;
    failed += total - ran;
    skipped += left;
    if (errors !== true) process.stdout.write(`\n${errors}\n`);
  }
  const outcome: Outcome = { passed, failed, skipped, suites: suites.length, skips, rows };
  process.send!(outcome, undefined, undefined, () => process.disconnect());
  const leftOpen = setTimeout(() => {
    const kinds = [...new Set(process.getActiveResourcesInfo())].filter((kind) => kind !== "Timeout");
    process.stdout.write(`\n  note: the file has ended but keeps open: ${kinds.join(", ") || "a timer"}\n`);
    process.exit();
  }, 3_000);
  leftOpen.unref();
  // The timer above must fire while a handle keeps the process alive, and must not itself keep it alive.
}

/** uvu swallows errors from `before` and `after` hooks and silently omits the tests. This prints those errors. */
async function explainHooks(): Promise<void> {
  const { test } = await import("uvu");
  type Hook = (context: never) => unknown;
  const loud = (what: string, hook: Hook) => async (context: never) => {
    try {
      await hook(context);
    } catch (error) {
      process.stdout.write(`\n  ${what} hook failed: ${error instanceof Error ? error.stack : String(error)}\n`);
      throw error;
    }
  };
  for (const when of ["before", "after"] as const) {
    const original = test[when] as unknown as ((hook: Hook) => void) & { each: (hook: Hook) => void };
    const wrapped = (hook: Hook): void => original(loud(`a ${when}`, hook));
    Object.assign(test, {
      [when]: Object.assign(wrapped, { each: (hook: Hook) => original.each(loud(`a ${when}.each`, hook)) }),
    });
  }
}

await runFile(process.argv[2]!);
