/**
 * Generates `machines/diagrams/NAME.svg` and the page `NAME.md` that embeds it, for every state machine. The
 * controller's debug web page shows the same SVG.
 *
 * Without arguments, it writes the diagrams and removes those of deleted machines.
 * `--check` writes nothing, and exits with 1 if a committed diagram is out of date.
 * `--diff REF` writes nothing, and describes how the machines changed since a git revision.
 */
import { mkdirSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { toModel } from "./model.ts";
import { splitIntoPictures } from "./pictures.ts";
import { toSvg } from "./svg.ts";
import { describeChange } from "./diff.ts";
import { loadMachines } from "./load.ts";

const diffIndex = process.argv.indexOf("--diff");
if (diffIndex >= 0) {
  const revision = process.argv[diffIndex + 1] ?? "HEAD";
  try {
    process.stdout.write(await describeChange(revision));
    process.exit(0);
  } catch (error) {
    const stderr = (error as { readonly stderr?: Buffer }).stderr?.toString().trim();
    process.stderr.write(`diagrams: cannot compare with ${revision}: ${stderr ?? String(error)}\n`);
    process.exit(1);
  }
}

const directory = new URL("../../machines/diagrams/", import.meta.url);
const check = process.argv.includes("--check");
mkdirSync(directory, { recursive: true });

/** Returns the first paragraph of the file's header comment. */
function readPurpose(file: string): string {
  const source = readFileSync(new URL(`../${file}`, directory), "utf8");
  const paragraph = /^\/\*\*\n((?: \* .+\n)+)/.exec(source)?.[1];
  if (paragraph === undefined) throw new Error(`machines/${file} must start with a comment that states its purpose`);
  return paragraph.replaceAll(/^ \* /gm, "").trimEnd();
}

const LEGEND = "Numbered transitions of a state are tried in order, and the first whose guard holds is taken.";

const expected = new Map<string, string>();
for (const { file, machine } of await loadMachines()) {
  const pictures = splitIntoPictures(toModel(machine));
  const image = `![The states and transitions of ${machine.id}](${machine.id}.svg)`;
  const origin = `Generated from \`machines/${file}\` by \`npm run diagrams\`; do not edit. ${LEGEND}`;
  expected.set(`${machine.id}.md`, `${[`# ${machine.id}`, readPurpose(file), origin, image].join("\n\n")}\n`);
  expected.set(`${machine.id}.svg`, await toSvg(pictures));
}

let problems = 0;
const report = (name: string, problem: string): void => {
  problems += 1;
  process.stderr.write(`machines/diagrams/${name} ${problem}; run npm run diagrams\n`);
};
for (const name of readdirSync(directory)) {
  if (expected.has(name)) continue;
  if (check) report(name, "belongs to no state machine");
  else rmSync(new URL(name, directory));
}
for (const [name, text] of expected) {
  const file = new URL(name, directory);
  let found: string | undefined;
  try {
    found = readFileSync(file, "utf8");
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOENT") throw error;
  }
  if (found === text) continue;
  if (check) report(name, found === undefined ? "is missing" : "is out of date");
  else writeFileSync(file, text);
}
if (!check) process.stdout.write(`diagrams: ${expected.size / 2} written\n`);
process.exitCode = problems === 0 ? 0 : 1;
