/**
 * Misspells field names in the bundled libraries, one at a time and in memory, and counts how many of them
 * `npm run check libraries` reports: `npm run stress misspell-fields -- [--count 100] [--seed 1] [--only yaml|lua]`.
 */
import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { parseArgs } from "node:util";
import { checkNames } from "../lint/libraries/names.ts";
import {
  isLua,
  type LibraryFile,
  lineAt,
  parseLibraryFile,
  readLibraryFiles,
  ROOT,
} from "../lint/libraries/sources.ts";

const MIN_PERCENT = 95;

const { values: flags } = parseArgs({
  options: {
    count: { type: "string", default: "100" },
    seed: { type: "string", default: "1" },
    only: { type: "string", default: "" },
  },
});

// The sample does not come from the check's own parser, which would hide the fields that the check overlooks.
const TEMPLATE_CODE = /\{%%[^]*?%%\}|\{%.*?%\}|\{\{.*?\}\}/g;
const TEMPLATE_TOKEN = /\/\/.*|\["([a-z][-\w]*)"\]|"(?:\\.|[^"\\])*"|`[^`]*`|(?<=[\w)\]])\.([a-z]\w*)/gi;
const LUA_TOKEN = /--.*|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|(?<=[\w)\]])\.([a-z]\w*)/gi;

interface Field {
  readonly file: LibraryFile;
  readonly name: string;
  readonly offset: number;
}

function fieldsOf(file: LibraryFile): Field[] {
  const [code, token] = isLua(file) ? [/[^]+/g, LUA_TOKEN] : [TEMPLATE_CODE, TEMPLATE_TOKEN];
  return [...file.text.matchAll(code)].flatMap((block) =>
    [...block[0].matchAll(token)].flatMap((match) => {
      const name = match[1] ?? match[2];
      return name === undefined ? [] : { file, name, offset: block.index + match.index + match[0].indexOf(name) };
    }),
  );
}

let draws = 0;
const draw = (below: number): number => hash("sha256", `${flags.seed} ${draws++}`, "buffer").readUInt32BE() % below;

/** Appends, drops, replaces or swaps a letter. */
function misspell(name: string): string {
  const at = draw(name.length);
  const letter = String.fromCodePoint(97 + draw(26));
  const typo = [
    name + letter,
    name.slice(0, at) + name.slice(at + 1),
    name.slice(0, at) + letter + name.slice(at + 1),
    name.slice(0, at) + name.charAt(at + 1) + name.charAt(at) + name.slice(at + 2),
  ][draw(4)]!;
  return typo !== name && /^[a-z]/i.test(typo) ? typo : misspell(name);
}

const files = readLibraryFiles();
const fields = files.filter(({ path }) => path.endsWith(flags.only)).flatMap(fieldsOf);
const count = Number(flags.count);
if (!Number.isInteger(count) || count < 1 || fields.length === 0) {
  throw new Error("--count takes a positive whole number, and --only takes yaml or lua");
}
if (checkNames(files).length > 0) throw new Error("the libraries have unknown names; run npm run check libraries");

/** luacheck reports unknown members of Lua's standard library as warning 143. */
const failsLuacheck = (input: string): boolean =>
  spawnSync("luacheck", ["-", "--only", "143"], { cwd: ROOT, input }).status === 1;

let found = 0;
for (let round = 0; round < count; round++) {
  const { file, name, offset } = fields[draw(fields.length)]!;
  const typo = misspell(name);
  const text = file.text.slice(0, offset) + typo + file.text.slice(offset + name.length);
  const problems = checkNames(files.with(files.indexOf(file), parseLibraryFile(file.path, text)));
  if (problems.length > 0 || (isLua(file) && failsLuacheck(text))) found++;
  else console.log(`${file.path}:${lineAt(text, offset)}: "${typo}" for "${name}" was not found`);
}
console.log(`found ${found} of ${count} misspellings, drawn from ${fields.length} fields with seed ${flags.seed}`);
process.exitCode = found * 100 >= count * MIN_PERCENT ? 0 : 1;
