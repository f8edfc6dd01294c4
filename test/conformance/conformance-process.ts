/**
 * npm run conformance -- [TEST...] [--runs N] [--values FILE] [--set KEY=VALUE] [--flag=-SUITE-FLAG] [--output FOLDER]
 *   [--organization NAME] [--project NAME] [--url URL] [--contact CONTACT,...]
 */
import { mkdirSync, mkdtempSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { parseArgs } from "node:util";
import { DEFAULT_IDENTITY, runSuite } from "./run-suite.ts";

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    values: { type: "string", multiple: true, default: [] },
    set: { type: "string", multiple: true, default: [] },
    flag: { type: "string", multiple: true, default: [] },
    runs: { type: "string", default: "1" },
    output: { type: "string" },
    organization: { type: "string", default: DEFAULT_IDENTITY.organization },
    project: { type: "string", default: DEFAULT_IDENTITY.project },
    url: { type: "string", default: DEFAULT_IDENTITY.url },
    contact: { type: "string", default: DEFAULT_IDENTITY.contact },
  },
});
const runs = Number(values.runs);
if (!Number.isInteger(runs) || runs < 1) throw new Error(`--runs must be a positive integer, not ${values.runs}`);
const output = resolve(values.output ?? mkdtempSync(join(tmpdir(), "haptic-conformance-")));
mkdirSync(output, { recursive: true });
process.stdout.write(`Writing logs and the report to ${output}\n`);
const valueFiles = values.values.map((file) => resolve(file));
const { organization, project, url, contact } = values;
const identity = { organization, project, url, contact };
const passed = await runSuite({
  identity,
  output,
  runs,
  tests: positionals,
  valueFiles,
  values: values.set,
  flags: values.flag,
});
process.stdout.write(passed ? "Passed\n" : "Failed, or no test matched. See suite.log and haptic.log.\n");
process.exitCode = passed ? 0 : 1;
