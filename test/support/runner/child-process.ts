/** Runs the uvu suites of the file in its argument, or else of each file that the runner sends, and reports the counts. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { pathToFileURL } from "node:url";
import { testSeed } from "../tier.ts";
import { isolateFile } from "./isolation.ts";
import type { Message, Outcome, Request } from "./test-process.ts";

type UvuRun = () => Promise<[errors: string | true, passed: number, skipped: number, total: number]>;

/** Modules are never unloaded, so a shared process ends when its heap has grown to this size. */
const MAX_HEAP_BYTES = 700 << 20;

const send = (message: Message): Promise<unknown> =>
  new Promise((done) => process.send!(message, undefined, undefined, done));

async function runFile(file: string): Promise<Outcome> {
  const uvu = globalThis as unknown as { UVU_DEFER: number; UVU_INDEX: number; UVU_QUEUE: (null | UvuRun)[][] };
  Object.assign(uvu, { UVU_DEFER: 1, UVU_INDEX: 0, UVU_QUEUE: [[null]] });
  await explainHooks();
  const { skips, rows } = await import("../report.ts");
  if (readFileSync(file, "utf8").includes("fast-check")) {
    (await import("fast-check")).configureGlobal({ seed: testSeed(1) });
  }
  await import(pathToFileURL(file).href);
  const suites = uvu.UVU_QUEUE[0]!.filter((run): run is UvuRun => run !== null);
  let passed = 0;
  let failed = 0;
  let skipped = 0;
  for (const run of suites) {
    const [errors, ran, left, total] = await run();
    passed += ran;
    failed += total - ran;
    skipped += left;
    if (errors !== true) process.stdout.write(`\n${errors}\n`);
  }
  return { passed, failed, skipped, suites: suites.length, skips, rows };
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

/** Waits until nothing keeps the process alive. If something still does after three seconds, names it and exits. */
async function awaitIdle(): Promise<void> {
  const timer = setTimeout(() => {
    const kinds = [...new Set(process.getActiveResourcesInfo())].filter((kind) => kind !== "Timeout");
    process.stdout.write(`\n  note: the file has ended but keeps open: ${kinds.join(", ") || "a timer"}\n`);
    process.exit();
  }, 3_000).unref();
  await once(process, "beforeExit");
  clearTimeout(timer);
}

/** The channel keeps the process alive only while it has a listener, so a test that can never end still ends it. */
function receive(): Promise<Request> {
  return new Promise((done) => {
    const exit = (): never => process.exit();
    process.once("disconnect", exit).once("message", (request: Request) => {
      process.off("disconnect", exit);
      done(request);
    });
  });
}

async function runAndReport(file: string): Promise<Outcome> {
  const outcome = await runFile(file);
  await send(outcome);
  await awaitIdle();
  return outcome;
}

/** Takes files until one fails, which may have left the process in any state. */
async function runSharedFiles(): Promise<void> {
  for (;;) {
    const { file, env } = await receive();
    const restore = isolateFile(file, env);
    const { failed } = await runAndReport(file);
    if (failed > 0 || process.exitCode || process.memoryUsage().heapUsed > MAX_HEAP_BYTES) return;
    restore();
    await send("ready");
  }
}

await (process.argv[2] === undefined ? runSharedFiles() : runAndReport(process.argv[2]));
