/**
 * Checks the bundled libraries: line width, unknown names, the hooks' comments, and luacheck for their Lua.
 * `npm run check libraries`. With --fix, it rewrites those comments.
 */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { correctHookComments } from "./libraries/inherited-variables.ts";
import { checkNames } from "./libraries/names.ts";
import { isLua, readLibraryFiles, ROOT } from "./libraries/sources.ts";

const MAX_COLUMNS = 120;
const files = readLibraryFiles();

const wideLines: string[] = files.flatMap(({ path, text }) =>
  text
    .split("\n")
    .flatMap(({ length }, index) =>
      length > MAX_COLUMNS ? [`${path}:${index + 1}: ${length} columns; wrap the line at ${MAX_COLUMNS}`] : [],
    ),
);

const problems = [...wideLines, ...checkNames(files)];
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
