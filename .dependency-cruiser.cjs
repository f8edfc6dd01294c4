// The layout is the architecture: imports go down. `npm run check layers` fails on an edge that goes up or sideways.
// test/unit/tools/path-rules.test.ts needs a violation of each rule.
const path = require("node:path");

/** The layers within each folder, from the top. A layer may import its own row and the rows below it. */
const layers = {
  src: [
    ["cli"],
    ["toolkit"],
    ["diagnosis"],
    ["controller"],
    ["agent", "sidecars"],
    ["adapters"],
    ["engine"],
    ["common"],
  ],
  "src/toolkit": [
    ["authoring"],
    ["migration"],
    ["doctor", "comparison", "repository", "route-list", "route-tests", "trial"],
    ["deployment"],
    ["input"],
    ["devcluster"],
  ],
  "src/controller": [
    ["admission", "fast-lane", "observe"],
    ["report"],
    ["deploy"],
    ["render"],
    ["leader", "memory"],
    ["config"],
    ["fetch"],
    ["isolation"],
    ["validate"],
    ["watch"],
    ["faults"],
    ["plans"],
    ["actors"],
  ],
  "src/adapters": [
    ["admission", "publish", "kube", "observe"],
    ["validation", "httpcontent"],
    ["haproxy", "pki"],
  ],
  "src/engine": [["render"], ["plan"], ["config"], ["templating", "stores", "schema"], ["manifest"]],
};

/** A part is a folder of src/, or of one of the four folders that only group parts. */
const part = "^src/((?:toolkit|sidecars|adapters|engine)/[^/]+|[^/]+)/";
const engine = "^src/engine/";
const toolkit = "^(src/(toolkit/|cli/(lsp|playground)[./])|node_modules/vscode-)";
/** The commands that run in a pod, and the child processes of the controller. */
const podPrograms = [
  "^src/cli/(run|agent|telemetry|rate-limiter|sign-in)\\.ts$",
  "^src/cli/validate/test-process\\.ts$",
  "^src/diagnosis/routes/explain-process\\.ts$",
];
const editorSupport = "^(src/(toolkit/authoring/|cli/(lsp|playground)[./])|node_modules/vscode-)";

const upward = Object.entries(layers).flatMap(([folder, rows]) =>
  rows.slice(1).map((row, index) => {
    const above = rows.slice(0, index + 1).flat();
    return {
      name: `no-upward-import-from-${path.basename(folder)}-${row.join("-")}`,
      comment: "Imports go down: see CONTRIBUTING.md, Layout.",
      severity: "error",
      from: { path: `^${folder}/(${row.join("|")})/` },
      to: { path: ["^src/main\\.ts$", `^${folder}/(${above.join("|")})/`] },
    };
  }),
);

const unlisted = Object.entries(layers).map(([folder, rows]) => ({
  name: "every-folder-has-a-layer",
  comment: "Add the new folder to `layers` in .dependency-cruiser.cjs.",
  severity: "error",
  from: {},
  to: { path: `^${folder}/[^/]+/`, pathNot: `^${folder}/(${rows.flat().join("|")})/` },
}));

/** @type {import("dependency-cruiser").IConfiguration} */
module.exports = {
  forbidden: [
    {
      name: "no-cycles",
      comment: "Type-only cycles count too: move the shared types to a module of their own.",
      severity: "error",
      from: {},
      to: { circular: true },
    },
    ...upward,
    ...unlisted,
    {
      name: "features-declare-their-services",
      comment: "The files in src/controller itself assemble its folders, which may import only the ports from there.",
      severity: "error",
      from: { path: "^src/controller/[^/]+/" },
      to: { path: "^src/controller/[^/]+$", pathNot: "^src/controller/(ports|agent-port)\\.ts$" },
    },
    {
      name: "no-sideways-import-between-libraries",
      comment: "templating and stores do not see each other but for types.",
      severity: "error",
      from: { path: "^src/engine/(templating|stores)/" },
      to: { path: "^src/engine/(templating|stores)/", pathNot: "^src/engine/$1/", dependencyTypesNot: ["type-only"] },
    },
    {
      name: "another-part-by-its-face",
      comment: "A folder's index.ts (or types.ts, api.ts, ops.ts, client.ts) is its whole public face.",
      severity: "error",
      from: { path: part },
      to: {
        path: part,
        pathNot: [
          "^src/($1|common|toolkit/input)/",
          `${part}(index|types|api|ops|client|generated|[^/]+\\.generated)\\.ts$`,
          // Each subfolder has its own index, so that a command loads only the part that it uses.
          "^src/(diagnosis|toolkit/migration)/[^/]+/(index|api)\\.ts$",
          // The playground has the live page's theme button.
          "^src/adapters/observe/live/page/theme\\.js$",
        ],
        dependencyTypesNot: ["type-only"],
      },
    },
    {
      name: "machines-are-charts-only",
      comment: "A chart has no I/O, clock or randomness: xstate, other charts, and types.",
      severity: "error",
      from: { path: "^machines/" },
      to: { pathNot: ["^machines/", "^node_modules/xstate/"], dependencyTypesNot: ["type-only"] },
    },
    {
      name: "engine-is-pure",
      comment: "The engine knows nothing of actors, buses, HTTP or Kubernetes clients.",
      severity: "error",
      from: { path: engine },
      to: { path: "^(machines/|node_modules/(xstate|rxjs|undici|pino|@prometheus-io|@kubernetes)/)" },
    },
    {
      name: "yaml-through-the-manifest-reader",
      comment: "Use src/engine/manifest. docs/adr/0029-runtime-packages.md explains the two exceptions.",
      severity: "error",
      from: {
        path: "^src/",
        pathNot: [
          "^src/engine/(manifest/|templating/functions/codecs/encoding\\.ts)",
          "^src/adapters/kube/connection/kubeconfig-files\\.ts",
        ],
      },
      to: { path: "^node_modules/(js-)?yaml/" },
    },
    {
      name: "engine-does-no-network",
      severity: "error",
      from: { path: engine },
      to: { path: "^(node:)?(http|https|http2|tls|dgram|child_process|worker_threads|cluster)$" },
    },
    {
      name: "agent-and-controller-share-the-wire-types-only",
      comment: "src/agent is a program of its own; the controller's side of it is client.ts and api.ts.",
      severity: "error",
      from: { path: "^src/controller/" },
      to: { path: "^src/agent/", pathNot: "^src/agent/(api|client|index)\\.ts$" },
    },
    {
      name: "no-toolkit-in-a-pod",
      comment: "The controller, the agent and the sidecars load nothing of the toolkit, not even on demand.",
      severity: "error",
      from: { path: podPrograms },
      to: { path: toolkit, reachable: true },
    },
    {
      name: "no-toolkit-in-every-command",
      comment: "Every command loads src/main.ts and these folders, in a pod too.",
      severity: "error",
      from: { path: "^src/(main\\.ts$|cli/(program|output)/)" },
      to: {
        path: "^src/(toolkit|cli)/",
        pathNot: "^src/cli/(program|output)/",
        dynamic: false,
        dependencyTypesNot: ["type-only"],
      },
    },
    {
      name: "editor-support-loads-on-demand",
      comment: "Every command loads src/main.ts and its static imports.",
      severity: "error",
      from: { path: "^src/", pathNot: editorSupport },
      to: { path: editorSupport, dynamic: false },
    },
    {
      name: "product-does-not-import-tests",
      severity: "error",
      from: { path: "^(src|machines)/" },
      to: { path: "^(test|tools)/" },
    },
    {
      name: "no-development-package-in-the-product",
      severity: "error",
      // The playground's page ships bundled.
      from: { path: "^(src|machines)/", pathNot: "^src/cli/playground/page/" },
      to: { dependencyTypes: ["npm-dev", "npm-no-pkg", "npm-unknown"], dependencyTypesNot: ["type-only"] },
    },
    { name: "not-resolvable", severity: "error", from: {}, to: { couldNotResolve: true } },
    {
      name: "no-utils",
      comment: "A file is named for what it holds.",
      severity: "error",
      from: {},
      to: { path: "(^|/)(utils?|helpers?)(\\.ts|/)", pathNot: "node_modules" },
    },
  ],
  options: {
    baseDir: path.resolve(__dirname),
    doNotFollow: { path: "node_modules" },
    exclude: { path: "^(dist|coverage)/" },
    tsPreCompilationDeps: true,
    tsConfig: { fileName: "tsconfig.json" },
    enhancedResolveOptions: {
      exportsFields: ["exports"],
      extensions: [".ts", ".mts", ".mjs", ".cjs", ".js", ".json"],
      conditionNames: ["import", "node", "default", "types"],
    },
  },
};
