/** `haptic test`: sends requests through an application's routes, without a cluster. */
import { UsageError } from "../common/errors.ts";
import { readTestFiles, runTestFiles } from "../toolkit/route-tests/index.ts";
import { loadsLua } from "../adapters/haproxy/index.ts";
import { applicationFlags, loadApplication } from "./input/application.ts";
import { findHaproxy } from "./input/haproxy.ts";
import { printJson, say } from "./output/print.ts";
import { progressBar, showProgress } from "./output/progress.ts";
import { defineCommand } from "./program/command.ts";
import { haproxyFlag, outputFlag } from "./program/flags.ts";
import { runInterruptibly } from "./program/signals.ts";
import { formatJunit } from "./validate/junit.ts";
import { selectTests } from "./validate/run-tests.ts";
import { formatSummary } from "./validate/summary.ts";

function sayOnce(said: Set<string>, text: string, prefix = ""): void {
  if (!said.has(text)) say(prefix + text);
  said.add(text);
}

export const command = defineCommand({
  description:
    "Send the requests of test files through an application's routes, and check the results. They go to a private HAProxy with stub pods.",
  args: [{ name: "[tests...]", help: "Test files, or directories of them; at least one" }],
  flags: {
    file: { short: "f", value: "path", multiple: true, help: "File or directory with manifests; - is standard input" },
    ...applicationFlags,
    namespace: { short: "n", value: "name", help: "Namespace of the objects that have none" },
    test: { value: "name", multiple: true, help: "Run only this test; * is a wildcard" },
    strict: { help: "Fail on warnings, such as an invalid annotation or a rejected object" },
    haproxy: { ...haproxyFlag, help: "HAProxy binary or version to run (default: HAPTIC_HAPROXY, PATH, the cache)" },
    output: { ...outputFlag, choices: ["text", "json", "junit"] },
  },
  epilog:
    "Exit codes: 0 all tests passed; 1 a test failed, there is no test or no route, the input is invalid, or --strict found a warning; 2 usage error.",
  async run(flags, paths) {
    if (paths.length === 0 || flags.file.length === 0) {
      throw new UsageError("a test file and manifests are required", "Run `haptic test tests.yaml -f manifests/`.");
    }
    if (paths.includes("-") && [...flags.file, ...flags.values].includes("-")) {
      throw new UsageError("only one input can come from standard input");
    }
    const all = readTestFiles(paths, flags.recursive);
    const names = all.flatMap(({ tests }) => tests.map(({ name }) => name));
    const selected = new Set(selectTests(names, flags.test));
    const files = all
      .map((file) => ({ ...file, tests: file.tests.filter(({ name }) => selected.has(name)) }))
      .filter(({ tests }) => tests.length > 0);
    const loaded = loadApplication(flags.file, flags);
    const haproxy = await findHaproxy(flags.haproxy, { needsLua: loadsLua(loaded.spec) });
    const notes = new Set<string>();
    const warnings = new Set<string>();
    const total = files.flatMap(({ tests }) => tests).length;
    let done = 0;
    return runInterruptibly(async (signal) => {
      const result = await runTestFiles(files, {
        loaded,
        haproxy,
        // oxlint-disable-next-line haptic/no-ambient-time -- manifests may hold real certificates
        now: Date.now(),
        signal,
        note: (text) => sayOnce(notes, text),
        warn: (text) => sayOnce(warnings, text, "warning: "),
        onRender: () => showProgress("Rendering"),
        onTest: () => showProgress(`Testing ${progressBar(++done, total)}`),
      }).finally(() => showProgress(""));
      const failsStrict = flags.strict && warnings.size > 0;
      const ok = result.failedTests === 0 && !failsStrict;
      if (flags.output === "json") printJson({ ok, ...result, notes: [...notes], warnings: [...warnings] });
      else process.stdout.write(flags.output === "junit" ? formatJunit(result, "routes") : formatSummary(result));
      if (failsStrict) say("--strict: failed because of the warnings above");
      return ok ? 0 : 1;
    });
  },
});
