/** Bundles the playground's page, with CodeMirror, into the folder that the first argument names. */
import { resolve } from "node:path";
import { build } from "esbuild";

await build({
  absWorkingDir: resolve(import.meta.dirname, "../src/cli/playground/page"),
  entryPoints: ["index.html", "main.ts", "page.css"],
  loader: { ".html": "copy" },
  outdir: resolve(process.argv[2]!),
  bundle: true,
  minify: true,
  format: "esm",
  target: "es2023",
  logLevel: "warning",
});
