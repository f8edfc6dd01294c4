/** `haptic validate`: runs the validation tests of a configuration, without a cluster. */
import { ConfigError, UsageError } from "../common/errors.ts";
import { formatYaml } from "../engine/manifest/index.ts";
import { Profile } from "../engine/templating/index.ts";
import { load, type Loaded } from "../toolkit/input/loading.ts";
import { listing } from "../common/input-error.ts";
import { reportError } from "./output/errors.ts";
import { toMergedConfig } from "./output/merged-config.ts";
import { printJson, say } from "./output/print.ts";
import { formatProfile } from "./output/profile.ts";
import { defineCommand, type FlagValues } from "./program/command.ts";
import { fileFlag, haproxyFlag, integer, libraryFlag, outputFlag, schemaDirFlag, strictFlag } from "./program/flags.ts";
import { runInterruptibly } from "./program/signals.ts";
import { formatCoverage, measureCoverage } from "./validate/coverage.ts";
import { formatJunit } from "./validate/junit.ts";
import { checkStrict, runTests } from "./validate/run-tests.ts";
import { formatSummary } from "./validate/summary.ts";

const flagSpecs = {
  file: { ...fileFlag, help: "File or directory with the configuration and its libraries, or - for standard input" },
  test: { value: "name", multiple: true, help: "Run only this test; * is a wildcard" },
  output: { ...outputFlag, choices: ["summary", "json", "yaml", "junit"], default: "summary" },
  strict: strictFlag,
  verbose: { help: "Also list the assertions that passed" },
  "dump-rendered": { help: "Include the rendered output of each test" },
  "dump-merged": { help: "Print the configuration merged with its libraries, and run no tests" },
  library: libraryFlag,
  "schema-dir": schemaDirFlag,
  haproxy: haproxyFlag,
  workers: {
    value: "count",
    default: "0",
    parse: integer(0, 256),
    help: "Parallel haproxy -c processes; 0 uses one per CPU",
  },
  coverage: { help: "List the snippets that no test ran" },
  watch: { help: "Run again whenever an input file changes" },
  "trace-templates": { help: "Print the start and end of each template to standard error" },
  "profile-includes": { help: "Print call counts and timings per template to standard error" },
} as const;

type Flags = FlagValues<typeof flagSpecs>;

function printData(value: unknown, { output }: Flags): void {
  if (output === "json") printJson(value);
  else process.stdout.write(formatYaml(value));
}

/** A CRD supplies a schema. */
function listUnusedFiles({ resources }: Loaded): string[] {
  const unused = resources.filter(({ object }) => object.kind !== "CustomResourceDefinition");
  return [...Map.groupBy(unused, ({ position }) => position.file)].map(([file, objects]) => {
    const kinds = [...new Set(objects.map(({ object }) => object.kind))].join(", ");
    return `left out: ${file} (${kinds}): validation tests see only their fixtures; test manifests with \`haptic test\``;
  });
}

async function validate(flags: Flags, signal: AbortSignal): Promise<number> {
  const loaded = load(flags.file, { bundled: flags.library, schemaDirs: flags["schema-dir"] });
  process.stderr.write(listing(loaded.warnings));
  if (flags["dump-merged"]) {
    printData(toMergedConfig(loaded.config, loaded.merged), flags);
    return 0;
  }
  const notes = listUnusedFiles(loaded);
  for (const note of notes) say(note);
  const trace = flags["trace-templates"];
  const profile =
    trace || flags["profile-includes"] ? new Profile(() => performance.now(), trace ? say : undefined) : undefined;
  const executed = flags.coverage ? new Set<string>() : undefined;
  const warnings = [...loaded.warnings];
  const result = await runTests(loaded, {
    onWarnings: (more) => warnings.push(...more),
    patterns: flags.test,
    haproxy: flags.haproxy,
    // Profiling measures one render at a time, so use one worker.
    workers: profile === undefined ? flags.workers : 1,
    keepOutput: flags["dump-rendered"],
    instrumentation: { coverage: executed, ...(profile && { profile }) },
    signal,
  });
  if (result.totalTests === 0) {
    throw new ConfigError(
      "the configuration has no validation tests",
      [],
      "Add spec.validationTests, or check it with `haptic render --check`.",
    );
  }
  const coverage = executed && measureCoverage(loaded, executed);
  const ok = checkStrict(flags.strict, warnings, result) && result.failedTests === 0;
  if (flags.output === "summary") process.stdout.write(formatSummary(result, flags.verbose));
  else if (flags.output === "junit") process.stdout.write(formatJunit(result, loaded.config.metadata.name));
  else printData({ ok, ...result, warnings, coverage, ...(notes.length > 0 && { notes }) }, flags);
  if (coverage !== undefined) {
    (flags.output === "summary" ? process.stdout : process.stderr).write(formatCoverage(coverage));
  }
  if (flags["profile-includes"]) process.stderr.write(formatProfile(profile!));
  return ok ? 0 : 1;
}

async function validateOnChange(flags: Flags, stop: AbortSignal): Promise<number> {
  if (flags.file.length === 0 || flags.file.includes("-")) {
    throw new UsageError("--watch requires -f with files or directories");
  }
  const { watchFiles } = await import("./validate/watch.ts");
  await watchFiles([...flags.file, ...flags["schema-dir"]], stop, async (signal) => {
    try {
      await validate(flags, signal);
    } catch (error) {
      if (signal.aborted) return;
      reportError(error, flags.output === "json");
    }
    say("Watching for changes. Press Ctrl-C to stop.");
  });
  return 0;
}

export const command = defineCommand({
  description: "Check a HAProxyTemplateConfig and its libraries, and run their validation tests.",
  flags: flagSpecs,
  epilog:
    "Exit codes: 0 no test failed; 1 a test failed, the input is invalid, it has no tests, or --strict found a warning; 2 usage error.",
  run: (flags) => runInterruptibly((signal) => (flags.watch ? validateOnChange : validate)(flags, signal)),
});
