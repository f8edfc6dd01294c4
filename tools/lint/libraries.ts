/** Checks the bundled libraries: line width, unknown names, and luacheck for their Lua. `npm run check libraries`. */
import { spawnSync } from "node:child_process";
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
for (const problem of problems) console.error(problem);

const scripts = files.filter(isLua).map(({ path }) => path);
const luacheck = spawnSync("luacheck", ["--quiet", "--no-color", ...scripts], { cwd: ROOT, encoding: "utf8" });
if (luacheck.error) console.error("luacheck is not installed. On Debian, run: apt-get install lua-check");
else if (luacheck.status !== 0) console.error(luacheck.stdout + luacheck.stderr);
process.exitCode = problems.length === 0 && luacheck.status === 0 ? 0 : 1;
