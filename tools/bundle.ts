/**
 * Bundles the sources for the npm package and the image (Node refuses to strip types under node_modules). `npm run
 * build`.
 */
import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { build, type Plugin } from "esbuild";
import { readCatalog } from "../src/engine/config/index.ts";
import { LIBRARIES_FOLDER, parseLibrary } from "../src/engine/config/library-files.ts";
import { compilerVersion, unitFileName } from "../src/engine/templating/cache/locations.ts";
import { precompile } from "./precompile.ts";

const root = resolve(import.meta.dirname, "..");
const dist = join(root, "dist");
rmSync(dist, { recursive: true, force: true });

/**
 * Loads Node's built-in modules with `require`. An `import` reads every export, including lazy ones: that of node:http
 * would load Node's own copy of undici in every process.
 */
const requireBuiltins: Plugin = {
  name: "require-builtins",
  setup(plugin) {
    plugin.onResolve({ filter: /^node:/ }, ({ path, kind }) =>
      kind === "import-statement" ? { path, namespace: "builtin" } : undefined,
    );
    plugin.onLoad({ filter: /./, namespace: "builtin" }, ({ path }) => ({
      contents: `module.exports = process.getBuiltinModule(${JSON.stringify(path)});`,
    }));
  },
};

const result = await build({
  absWorkingDir: root,
  entryPoints: {
    main: "src/main.ts",
    "test-process": "src/cli/validate/test-process.ts",
    "explain-process": "src/diagnosis/routes/explain-process.ts",
  },
  outdir: "dist",
  outExtension: { ".js": ".mjs" },
  bundle: true,
  splitting: true,
  chunkNames: "chunks/[name]-[hash]",
  format: "esm",
  platform: "node",
  target: "node24",
  // V8 keeps the source text in memory. Names stay and lines are short, so that stack traces remain readable.
  minifyWhitespace: true,
  lineLimit: 200,
  sourcemap: "linked",
  sourcesContent: false,
  legalComments: "linked",
  metafile: true,
  define: { BUNDLED_COMPILER_VERSION: JSON.stringify(compilerVersion()), IS_BUNDLED: "true" },
  // RxJS offers Node only its CommonJS build, from which unused operators cannot be removed.
  alias: { rxjs: join(root, "node_modules/rxjs/dist/esm/index.js") },
  plugins: [requireBuiltins],
  // CommonJS packages in an ES module bundle still call `require`.
  banner: {
    js: 'import { createRequire as requireFor } from "node:module"; const require = requireFor(import.meta.url);',
  },
  logLevel: "warning",
});

// Escape non-ASCII characters. A single one beyond Latin-1, even in a comment, makes Node store the whole source with
// two bytes per character.
for (const name of Object.keys(result.metafile.outputs).filter((one) => one.endsWith(".mjs"))) {
  const text = readFileSync(join(root, name), "utf8");
  const escaped = text.replace(/[^\0-\x7f]/g, (unit) => `\\u${unit.charCodeAt(0).toString(16).padStart(4, "0")}`);
  if (escaped !== text) writeFileSync(join(root, name), escaped);
}

// Copy the controller's debug web page unbundled, with the state machine diagrams that it highlights.
cpSync(join(root, "src/adapters/observe/live/page"), join(dist, "live"), {
  recursive: true,
  filter: (path) => !path.endsWith("tsconfig.json"),
});
const diagrams = join(root, "machines/diagrams");
for (const name of readdirSync(diagrams).filter((one) => one.endsWith(".svg"))) {
  cpSync(join(diagrams, name), join(dist, "live", "charts", name));
}

execFileSync(process.execPath, [join(root, "tools/bundle-playground.ts"), join(dist, "playground")], {
  stdio: "inherit",
});

mkdirSync(join(dist, "libraries"));
for (const { name } of readCatalog()) {
  const parsed = parseLibrary(join(root, LIBRARIES_FOLDER, name));
  writeFileSync(join(dist, "libraries", `${name}.json`), JSON.stringify(parsed));
}
await precompile(join(dist, unitFileName()));

const outputs = Object.entries(result.metafile.outputs).filter(([name]) => name.endsWith(".mjs"));
const bytes = outputs.reduce((sum, [, output]) => sum + output.bytes, 0);
writeFileSync(join(dist, "meta.json"), JSON.stringify(result.metafile));
process.stdout.write(`dist: ${outputs.length} files, ${(bytes / 1e6).toFixed(1)} MB\n`);
