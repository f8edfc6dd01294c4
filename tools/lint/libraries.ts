/**
 * Checks the bundled libraries: line width, unknown names, the hooks' comments, the generated file order, the
 * templates that commands add to them, and luacheck for their Lua.
 * `npm run check libraries`. With --fix, it rewrites those comments.
 */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join, relative } from "node:path";
import { parse } from "yaml";
import { LIBRARIES_FOLDER } from "../../src/engine/config/library-files.ts";
import { checkCommands } from "./libraries/commands.ts";
import { correctHookComments } from "./libraries/inherited-variables.ts";
import { checkNames } from "./libraries/names.ts";
import { isLua, readLibraryFiles, ROOT } from "./libraries/sources.ts";

const MAX_COLUMNS = 120;
const ORDER_FILE = "charts/haptic/charts/assets/library-order.generated.yaml";
const files = readLibraryFiles();

const wideLines: string[] = files.flatMap(({ path, text }) =>
  text
    .split("\n")
    .flatMap(({ length }, index) =>
      length > MAX_COLUMNS ? [`${path}:${index + 1}: ${length} columns; wrap the line at ${MAX_COLUMNS}`] : [],
    ),
);

const order: string[] = parse(readFileSync(join(ROOT, ORDER_FILE), "utf8"));
const unordered: string[] = files
  .filter((file) => isLua(file) || Object.keys(file.spec.templateSnippets ?? {}).length > 0)
  .filter(({ path }) => !order.includes(relative(LIBRARIES_FOLDER, path)))
  .map(({ path }) => `${path}: missing from ${ORDER_FILE}; run npm run generate order`);

const problems = [...wideLines, ...unordered, ...checkNames(files), ...checkCommands()];
for (const { path, line, text } of correctHookComments(files)) {
  if (process.argv.includes("--fix")) {
    writeFileSync(join(ROOT, path), text);
  } else {
    problems.push(`${path}:${line}: "# Inherits:" is missing or out of date; run node tools/lint/libraries.ts --fix`);
  }
}
for (const problem of problems) console.error(problem);

const scripts = files.filter(isLua).map(({ path }) => path);
const luacheck = spawnSync("luacheck", ["--quiet", "--no-color", ...scripts], { cwd: ROOT, encoding: "utf8" });
if (luacheck.error) console.error("luacheck is not installed. On Debian, run: apt-get install lua-check");
else if (luacheck.status !== 0) console.error(luacheck.stdout + luacheck.stderr);
process.exitCode = problems.length === 0 && luacheck.status === 0 ? 0 : 1;
