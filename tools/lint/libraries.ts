/** Checks the bundled libraries: line width, setting names, and luacheck for their Lua. `npm run check libraries`. */
import { spawnSync } from "node:child_process";
import { globSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { parse } from "yaml";

const MAX_COLUMNS = 120;
const root = resolve(import.meta.dirname, "../..");
const read = (file: string): string => readFileSync(join(root, file), "utf8");
const files = globSync("charts/haptic/charts/libraries/**/*.{yaml,lua}", { cwd: root }).toSorted();

/** Test fixtures hold certificates, which cannot be wrapped. */
const wideLines: string[] = files
  .filter((file) => !file.includes("/tests/"))
  .flatMap((file) =>
    read(file)
      .split("\n")
      .flatMap(({ length }, index) =>
        length > MAX_COLUMNS ? [`${file}:${index + 1}: ${length} columns; wrap the line at ${MAX_COLUMNS}`] : [],
      ),
  );

interface Declarations {
  readonly annotationSettings?: Record<string, unknown>;
  readonly migrationCoverage?: Record<string, { annotations?: Record<string, Entry | undefined> }>;
}
interface Entry {
  readonly setting?: string;
  readonly defaults?: Record<string, unknown>;
}

/** The annotation settings that a library file declares in `annotationSettings`, or that its annotations map to. */
function declaredSettings(text: string): string[] {
  const library = parse(text) as { templatingSettings?: { extraContext?: Declarations } };
  const { annotationSettings = {}, migrationCoverage = {} } = library.templatingSettings?.extraContext ?? {};
  const entries = Object.values(migrationCoverage).flatMap(({ annotations = {} }) => Object.entries(annotations));
  const set = entries.flatMap(([name, entry]) => [entry?.setting ?? name, ...Object.keys(entry?.defaults ?? {})]);
  return [...Object.keys(annotationSettings), ...set];
}

/**
 * Finds reads of annotation settings (`s["name"]`) that no library declares. A misspelled name would silently read as
 * unset.
 */
function unknownSettings(): string[] {
  const texts = files.filter((file) => file.endsWith(".yaml")).map((file) => ({ file, text: read(file) }));
  const declared = new Set(texts.flatMap(({ text }) => declaredSettings(text)));
  return texts.flatMap(({ file, text }) =>
    [...text.matchAll(/(?<![\w.`-])s(?:\["([-\w]+)"\]|\.([a-z]+)\b)/g)]
      .map(([, quoted, bare]) => quoted ?? bare!)
      .filter((name) => !declared.has(name))
      .map((name) => `${file}: no catalog or dialect declares the setting "${name}"`),
  );
}

const problems = [...wideLines, ...unknownSettings()];
for (const problem of problems) console.error(problem);

const scripts = files.filter((file) => file.endsWith(".lua"));
const luacheck = spawnSync("luacheck", ["--quiet", "--no-color", ...scripts], { cwd: root, encoding: "utf8" });
if (luacheck.error) console.error("luacheck is not installed. On Debian, run: apt-get install lua-check");
else if (luacheck.status !== 0) console.error(luacheck.stdout + luacheck.stderr);
process.exitCode = problems.length === 0 && luacheck.status === 0 ? 0 : 1;
