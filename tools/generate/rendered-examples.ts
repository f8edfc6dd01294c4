/**
 * Writes what the bundled libraries render for two examples, so that a review shows the effect of each library change.
 * With --check, fails if the committed output differs.
 */
import { execFileSync } from "node:child_process";
import { globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import { stringify } from "yaml";

interface Output {
  readonly path: string;
  /** Absent for keys and credentials. */
  readonly text?: string;
}

const EXAMPLES = ["demo", "gateway"];
const root = resolve(import.meta.dirname, "../..");
const folder = join(root, "test/golden/rendered");

function renderExample(name: string): [file: string, text: string][] {
  const inputs = ["-f", join(root, "examples", name), "-f", join(folder, `${name}.in.yaml`)];
  const command = [join(root, "bin/haptic.mjs"), "render", "--library", "default", ...inputs, "--output", "json"];
  const report = execFileSync(process.execPath, command, { encoding: "utf8", maxBuffer: 2 ** 26 });
  const { files, objects, events } = JSON.parse(report) as { files: Output[]; objects: unknown[]; events: unknown[] };
  const effects = { path: "effects.yaml", text: stringify({ objects, events }) };
  // The Lua files repeat their sources, whose changes the review already shows.
  return [...files, effects].flatMap(({ path, text }) =>
    text === undefined || path.endsWith(".lua") ? [] : [[join(folder, `${name}.out`, path), text]],
  );
}

const rendered = new Map(EXAMPLES.flatMap(renderExample));
const committed = new Map(
  globSync("*.out/**", { cwd: folder, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .map((file) => [file, readFileSync(file, "utf8")]),
);

for (const file of new Set([...rendered.keys(), ...committed.keys()])) {
  const text = rendered.get(file);
  if (text === committed.get(file)) continue;
  if (process.argv.includes("--check")) {
    console.error(`${relative(root, file)} is out of date; run npm run generate rendered`);
    process.exitCode = 1;
  } else if (text === undefined) {
    rmSync(file);
  } else {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
  }
}
