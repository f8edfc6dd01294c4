/** The commands behind `npm run check`, `npm run generate` and `npm run stress`. */

export interface Task {
  readonly name: string;
  readonly summary: string;
  /** Shell commands, which run in order from the root of the repository. */
  readonly commands: readonly string[];
}

/** Each of these scripts writes its files, or with `--check` fails if they are out of date. */
export const GENERATORS: readonly Task[] = [
  {
    name: "catalog",
    summary: "the policy CRD's fields and the native annotation names, from the catalog of route features",
    commands: ["node tools/generate/route-catalog.ts"],
  },
  {
    name: "crds",
    summary: "types and the validator, from crds/",
    commands: ["node tools/generate/crd-types.ts", "node tools/generate/crd-validator.ts"],
  },
  { name: "helm", summary: "chart files and the values reference", commands: ["node tools/generate/helm-chart.ts"] },
  {
    name: "pages",
    summary: "reference pages, and the table of alerts",
    commands: [
      "node tools/generate/functions-page.ts",
      "node tools/generate/cli-page.ts",
      "node tools/generate/reloads-page.ts",
      "node tools/generate/alerts-page.ts",
      "node tools/generate/annotations-page.ts",
    ],
  },
  {
    name: "interface",
    summary: "the reference of the libraries' public names, and the list of them for the product",
    commands: ["node tools/generate/public-interface.ts"],
  },
  {
    name: "steps",
    summary: "preflight's copy of the upgrade steps",
    commands: ["node tools/generate/upgrade-steps.ts"],
  },
  {
    name: "rendered",
    summary: "what the bundled libraries render for two examples",
    commands: ["node tools/generate/rendered-examples.ts"],
  },
  { name: "diagrams", summary: "diagrams of the state machines", commands: ["node tools/machines/diagrams.ts"] },
];

/** Needs Chromium and an idle machine. */
const SCREENSHOTS: Task = {
  name: "screenshots",
  summary: "the pictures in docs/img; only when named",
  commands: [
    "HAPTIC_PICTURES=docs/img node test/run.ts test/browser/live-page.test.ts test/browser/recent-changes.test.ts test/browser/routes-view.test.ts test/browser/playground.test.ts",
  ],
};

/** Any edit of a library can change all of this order, so the check `libraries` only requires each file to be in it. */
const LIBRARY_ORDER: Task = {
  name: "order",
  summary: "the order of the libraries' files that keeps the Helm release small; only when named",
  commands: ["node tools/generate/library-order.ts"],
};

/** These run only when named, and no check compares their files. */
export const NAMED_GENERATORS: readonly Task[] = [SCREENSHOTS, LIBRARY_ORDER];

/** The static checks, slowest first. */
export const CHECKS: readonly Task[] = [
  { name: "lint", summary: "oxlint", commands: ["oxlint --type-aware --deny-warnings"] },
  { name: "layers", summary: "imports go down and form no cycle", commands: ["node tools/lint/layers.mjs"] },
  {
    name: "deadcode",
    summary: "unused files, exports and packages, and exports that only tests use",
    commands: ["knip", "knip --production"],
  },
  {
    name: "types",
    summary: "the sources, the web UI and the playground",
    commands: [
      "tsc --noEmit",
      "tsc --noEmit -p src/adapters/observe/live/page",
      "tsc --noEmit -p src/cli/playground/page",
    ],
  },
  ...GENERATORS.map(({ name, summary, commands }) => ({
    name,
    summary: `up to date: ${summary}`,
    commands: commands.map((command) => `${command} --check`),
  })),
  { name: "format", summary: "oxfmt", commands: ["oxfmt --check"] },
  {
    name: "libraries",
    summary: "line width, unknown names, hooks, file order, Lua and the commands' templates",
    commands: ["node tools/lint/libraries.ts"],
  },
  {
    name: "names",
    summary: "released names still exist, and the last release's snippets keep their contracts",
    commands: ["node tools/release/names/run.ts", "node tools/release/contracts/run.ts"],
  },
  { name: "machines", summary: "the rules for state machines", commands: ["node tools/lint/machine-lint.ts"] },
  { name: "docs", summary: "links, commands and error codes", commands: ["node tools/lint/docs.ts"] },
];

const HARDENED_NODE = "node --disallow-code-generation-from-strings --disable-proto=throw";
const stress = (name: string, summary: string, command: string): Task => ({ name, summary, commands: [command] });

/** Long runs. Each takes its own flags. */
export const STRESS_TESTS: readonly Task[] = [
  stress(
    "faults",
    "API outages, crashes, full disks and clock steps",
    "HAPTIC_FAULTS=full node test/run.ts --tier full e2e/faults",
  ),
  stress("kills", "SIGKILL of the agent at random moments", "node test/e2e/agent/kills-process.ts"),
  stress("disk-faults", "failing file system calls", `${HARDENED_NODE} test/unit/agent/cuts/cuts-process.ts`),
  stress("sequences", "runtime changes against a fresh HAProxy", "node test/e2e/plan/sequences-process.ts"),
  stress("rollout", "rollouts under load", "node --max-semi-space-size=4 test/e2e/rollout/rollout-process.ts"),
  stress("soak", "memory under steady change", "node --max-semi-space-size=4 test/e2e/soak/soak-process.ts"),
  stress("fuzz-agent", "malformed agent requests", `${HARDENED_NODE} test/e2e/agent/fuzz/fuzz-process.ts`),
  stress(
    "fuzz-templates",
    "generated and damaged templates",
    `${HARDENED_NODE} --no-compilation-cache --max-old-space-size=512 test/fuzz/fuzz-process.ts`,
  ),
  stress(
    "mutate-machines",
    "mutants of the state machines",
    "node --disallow-code-generation-from-strings -C development tools/mutation/machines.ts",
  ),
  stress("misspell-fields", "misspelled fields against the libraries check", "node tools/mutation/library-names.ts"),
  stress(
    "fuzz-lua",
    "Lua's JSON, protobuf and HTTP readers against reference libraries",
    'HAPTIC_INPUTS="${HAPTIC_INPUTS:-20000}" node test/run.ts --tier full test/libraries/lua',
  ),
  stress("mutate-templates", "mutants of the template engine", "node tools/mutation/templating.ts"),
];
