// Depends on the whole checkout, because any move can leave a rule without a match.
/**
 * A lint rule whose path matches nothing passes forever. These tests break each such rule in a scratch tree, at paths
 * that must also exist in the repository.
 */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { appendFileSync, cpSync, existsSync, globSync, mkdirSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { dirname, join, relative, resolve } from "node:path";
import { test } from "uvu";

const ROOT = resolve(import.meta.dirname, "../../..");
const readJson = (path) => JSON.parse(readFileSync(join(ROOT, path), "utf8"));
const { forbidden } = createRequire(import.meta.url)("../../../.dependency-cruiser.cjs");

let scratch = "";
test.before.each(() => {
  scratch = mkdtempSync(join(tmpdir(), "haptic-path-rules-"));
  const files = [
    ".dependency-cruiser.cjs",
    ".oxlintrc.json",
    "tools/lint/lint-rules.mjs",
    "package.json",
    "tsconfig.json",
  ];
  for (const file of files) cpSync(join(ROOT, file), join(scratch, file));
});
test.after.each(() => rmSync(scratch, { recursive: true }));

/** Adds a line to a scratch file. Only the part of its path from the word "planted" on may be made up. */
function plant(path, line = "") {
  const [real] = path.split("planted");
  assert.ok(existsSync(join(ROOT, real)), `${real} does not exist: update the rules that name it, and this test`);
  mkdirSync(dirname(join(scratch, path)), { recursive: true });
  appendFileSync(join(scratch, path), `${line}\n`);
}

function lint(script, ...args) {
  const { stdout, stderr } = spawnSync(process.execPath, [join(ROOT, script), ...args], {
    cwd: scratch,
    encoding: "utf8",
    maxBuffer: Infinity,
  });
  assert.match(stdout, /^\{/, stdout + stderr);
  return JSON.parse(stdout);
}

/** The folders in a pattern such as `^src/(agent|sidecars)/`. */
function listFolders(pattern) {
  const [, parent, names] = /^\^(.*)\((.*)\)\/$/.exec(pattern);
  return names.split("|").map((name) => parent + name);
}

const UPWARD_IMPORTS = forbidden
  .filter(({ name }) => name.startsWith("no-upward-import"))
  .flatMap(({ name, from, to }) =>
    listFolders(from.path).flatMap((lower) =>
      listFolders(to.path.at(-1)).map((upper) => [name, `${lower}/planted-user.ts`, `${upper}/planted-type.ts`]),
    ),
  );
const POD_PROGRAMS = [
  ...["run", "agent", "telemetry", "rate-limiter", "sign-in", "validate/test-process"].map(
    (name) => `src/cli/${name}.ts`,
  ),
  "src/diagnosis/routes/explain-process.ts",
];
const LAYERED_FOLDERS = ["src", "src/toolkit", "src/controller", "src/adapters", "src/engine"];

/** Each row has a rule, a file, and what that file must not import. These rules cover the import of a type too. */
const TYPE_IMPORTS = [
  ...UPWARD_IMPORTS,
  ["features-declare-their-services", "src/controller/fetch/planted.ts", "src/controller/services.ts"],
  ["no-cycles", "src/common/planted-a.ts", "src/common/planted-b.ts"],
  ["no-cycles", "src/common/planted-b.ts", "src/common/planted-a.ts"],
];
const VALUE_IMPORTS = [
  ...LAYERED_FOLDERS.map((folder) => ["every-folder-has-a-layer", "test/planted.ts", `${folder}/planted/index.ts`]),
  ...POD_PROGRAMS.map((program) => ["no-toolkit-in-a-pod", program, "src/toolkit/planted.ts"]),
  ["no-toolkit-in-a-pod", "src/cli/run.ts", "src/cli/lsp.ts"],
  ["no-toolkit-in-every-command", "src/main.ts", "src/toolkit/planted.ts"],
  ["no-toolkit-in-every-command", "src/cli/program/planted.ts", "src/cli/dev.ts"],
  ["no-toolkit-in-every-command", "src/cli/output/planted.ts", "src/toolkit/planted.ts"],
  ["editor-support-loads-on-demand", "src/cli/planted.ts", "src/toolkit/authoring/index.ts"],
  ["editor-support-loads-on-demand", "src/cli/planted.ts", "src/cli/playground.ts"],
  ["no-sideways-import-between-libraries", "src/engine/stores/planted.ts", "src/engine/templating/index.ts"],
  ["another-part-by-its-face", "src/cli/planted.ts", "src/controller/planted.ts"],
  ["another-part-by-its-face", "src/engine/render/planted.ts", "src/engine/plan/planted.ts"],
  ["machines-are-charts-only", "machines/planted.ts", "src/common/planted.ts"],
  ["engine-is-pure", "src/engine/planted.ts", "machines/planted.ts"],
  ["engine-is-pure", "src/engine/planted.ts", "node_modules/rxjs/planted.js"],
  ["engine-does-no-network", "src/engine/planted.ts", "http"],
  ["yaml-through-the-manifest-reader", "src/cli/planted.ts", "node_modules/yaml/planted.js"],
  ["agent-and-controller-share-the-wire-types-only", "src/controller/planted.ts", "src/agent/planted.ts"],
  ["product-does-not-import-tests", "src/cli/planted.ts", "test/planted.ts"],
  ["no-development-package-in-the-product", "src/cli/planted.ts", "node_modules/uvu/planted.js"],
  ["not-resolvable", "src/cli/planted.ts", "missing"],
  ["no-utils", "src/cli/planted.ts", "src/cli/planted/utils.ts"],
];

function plantImport(keyword, from, to) {
  const isFile = to.includes("/");
  if (isFile) plant(to);
  const isOwnFile = isFile && !to.startsWith("node_modules/");
  const specifier = isOwnFile ? `./${relative(dirname(from), to)}` : to.replace("node_modules/", "");
  plant(from, `${keyword} { name } from "${specifier}";`);
}

test("every import rule reports its planted violations", () => {
  const planted = [...TYPE_IMPORTS, ...VALUE_IMPORTS];
  assert.deepEqual(new Set(planted.map(([rule]) => rule)), new Set(forbidden.map(({ name }) => name)));
  for (const [, from, to] of TYPE_IMPORTS) plantImport("import type", from, to);
  for (const [, from, to] of VALUE_IMPORTS) plantImport("import", from, to);

  const { violations } = lint("tools/lint/layers.mjs", "--output-type", "json").summary;
  // A cycle is reported in one direction only, so ignore the direction.
  const keyOf = (rule, ...files) => `${rule} ${files.sort()}`;
  const errors = violations.filter(({ rule }) => rule.severity === "error");
  const reported = new Set(errors.map(({ rule, from, to }) => keyOf(rule.name, from, to)));
  assert.deepEqual(
    planted.filter((row) => !reported.has(keyOf(...row))),
    [],
  );
});

const BAD_CODE = {
  curly: "if (a)\n  b();",
  "no-nested-ternary": "use(a ? 1 : b ? 2 : 3);",
  "no-tuple-declaration": "const [c, d] = [1, 2];",
  "no-left-out-tests": "test.skip();",
  "no-console": "console.log();",
  "subscribe-handles-errors": "stream.subscribe(() => {});",
  "no-timers": "setTimeout(a, 1);",
  "no-ambient-time": "use(Date.now());",
};
const PRODUCT_RULES = ["no-timers", "no-ambient-time", "subscribe-handles-errors", "no-console"];
const EXEMPTIONS = {
  "src/controller/planted.ts": [],
  "src/agent/planted.ts": [],
  "src/sidecars/planted.ts": [],
  "src/adapters/planted.ts": [],
  "src/engine/planted.ts": [],
  "src/common/planted.ts": [],
  "machines/planted.ts": [],
  "src/cli/planted.ts": ["no-ambient-time"],
  "src/toolkit/planted.ts": ["no-ambient-time"],
  "src/diagnosis/planted.ts": ["no-ambient-time"],
  "tools/planted.ts": PRODUCT_RULES,
  "test/planted.ts": PRODUCT_RULES,
  "test/support/skip.ts": [...PRODUCT_RULES, "no-left-out-tests"],
};

test("a test that can end before its first assertion is reported", () => {
  const bodies = ["if (a) return; assert.ok(b);", "if (a) assert.ok(b);", "assert.ok(a); if (a) return; assert.ok(b);"];
  plant("test/planted.ts", bodies.map((body) => `test("a title", () => { ${body} });`).join("\n"));
  const { diagnostics } = lint("node_modules/oxlint/bin/oxlint", "--format", "json");
  const found = diagnostics.filter(({ filename, code }) => filename === "test/planted.ts" && code.includes("left-out"));
  assert.deepEqual(found.map(({ labels }) => labels[0].span.line).sort(), [1, 2]);
});

test("each lint rule reports bad code in every folder that is not exempt from it", () => {
  for (const file of Object.keys(EXEMPTIONS)) plant(file, Object.values(BAD_CODE).join("\n"));
  const { diagnostics } = lint("node_modules/oxlint/bin/oxlint", "--format", "json");
  for (const [file, exempt] of Object.entries(EXEMPTIONS)) {
    const isReported = (rule) =>
      diagnostics.some(({ filename, code }) => filename === file && code.endsWith(`(${rule})`));
    const silent = Object.keys(BAD_CODE).filter((rule) => !isReported(rule));
    assert.deepEqual({ file, rules: silent.sort() }, { file, rules: exempt.toSorted() });
  }
});

const TIMERS = [
  "setTimeout(a, 1);",
  "setInterval(a, 1);",
  "globalThis.setTimeout(a, 1);",
  'window["setInterval"](a, 1);',
  "this.clock.setTimeout(a, 1);",
  "socket?.setTimeout(1);",
  "AbortSignal.timeout(1);",
  "use(globalThis.AbortSignal.timeout);",
  "Atomics.wait(a, 0, 0, 1);",
  "await sleep(clock, 1);",
  'import { sleep as pause } from "./clock.ts";',
  'import { setTimeout as wait } from "node:timers/promises";',
  'import { scheduler } from "timers/promises";',
  'import * as timers from "node:timers";',
  'await import("node:timers/promises");',
  'import { timer } from "rxjs";',
  'import { debounceTime } from "rxjs/operators";',
  'import * as rx from "rxjs";',
];
const NOT_TIMERS = [
  'import { setImmediate } from "node:timers/promises";',
  'import { map } from "rxjs";',
  'import type { interval } from "rxjs";',
  "clearTimeout(a);",
  "AbortSignal.any([a]);",
  "use(options.timeout);",
];

function findTimerReports() {
  const { diagnostics } = lint("node_modules/oxlint/bin/oxlint", "--format", "json");
  return diagnostics.filter(({ code }) => code === "haptic(no-timers)");
}

test("the timer rule reports every kind of timer, also in the live page's JavaScript", () => {
  const lines = [...TIMERS, ...NOT_TIMERS];
  plant("src/controller/planted.ts", lines.join("\n"));
  plant("src/adapters/observe/live/page/planted.js", TIMERS[0]);
  const reports = Object.groupBy(findTimerReports(), ({ filename }) => filename);
  const reported = reports["src/controller/planted.ts"].map(({ labels }) => lines[labels[0].span.line - 1]);
  assert.deepEqual(reported.sort(), TIMERS.toSorted());
  assert.equal(reports["src/adapters/observe/live/page/planted.js"].length, 1);
});

test("an exception allows only its kind of timer in its file, and is reported once it is unused", () => {
  plant("src/controller/start.ts", "AbortSignal.timeout(1);\nsetInterval(a, 1);");
  plant("src/cli/doctor.ts", "use();");
  const reports = findTimerReports().map(({ filename, message }) => `${filename} ${message}`);
  const [unused, other, ...rest] = reports.sort();
  assert.match(unused, /^src\/cli\/doctor.ts This file does not use `AbortSignal.timeout`/);
  assert.match(other, /^src\/controller\/start.ts `setInterval`: a timer belongs/);
  assert.deepEqual(rest, []);
});

test("each exception of the timer rule names an existing file and gives a reason", () => {
  const { rules } = readJson(".oxlintrc.json").overrides.find((each) => each.rules?.["haptic/no-timers"]);
  const [, exceptions] = rules["haptic/no-timers"];
  for (const [file, reasons] of Object.entries(exceptions)) {
    assert.ok(existsSync(join(ROOT, file)), `${file} does not exist: move or remove its exception`);
    for (const reason of Object.values(reasons)) assert.match(reason, /\w+ \w+/, file);
  }
});

test("every file pattern of oxlint's overrides and of knip matches a file", () => {
  const { entry, project } = readJson("knip.json");
  const patterns = [...readJson(".oxlintrc.json").overrides.flatMap(({ files }) => files), ...entry, ...project];
  const unmatched = patterns.filter((pattern) => globSync(pattern.replace(/!$/, ""), { cwd: ROOT }).length === 0);
  assert.deepEqual(unmatched, []);
});

test.run();
