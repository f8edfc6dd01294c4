/**
 * Finds what luacheck cannot: unknown members of the table that the Lua files share, fields that a step does not
 * declare, and other fields that nothing sets or reads. It relies on top-level statements starting in the first column.
 */
import { basename } from "node:path";
import { EXTERNAL_LUA_FIELDS } from "./external-names.ts";
import { catalogOf, fieldNames } from "./native-fields.ts";
import { isLua, type LibraryFile, lineAt, perFile } from "./sources.ts";

interface Access {
  /** The name before the dot, or "" after a call or an index. */
  readonly owner: string;
  readonly name: string;
  readonly isWrite: boolean;
  readonly line: number;
  /** The first line of the enclosing top-level statement. */
  readonly statement: string;
}

const COMMENT_OR_STRING = /(?:--)?\[(=*)\[[^]*?\]\1\]|--.*|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'/g;
const FIELD = /(?<=(\w*))(?<!\.)\.([a-zA-Z_]\w*)/g;
/** luacheck knows the members of these. */
const STANDARD_LIBRARIES = new Set(["coroutine", "io", "math", "os", "string", "table", "utf8"]);
const PHASES = new Set(["prepare", "request", "check", "response", "condition"]);
const HANDLER = new RegExp(String.raw`^function (?:R\.)?(?:${[...PHASES].join("|")})\.(\w+)\(`);
const TRANSACTION_MEMBERS = new Set(["c", "f", "http", "req", "res", "sc", "sf"]);
const SHARED_TABLES = new Set(["R", "N"]);
const ADVICE = "correct it, or list it in tools/lint/libraries/external-names.ts";

const captures = (text: string, pattern: RegExp): string[] => [...text.matchAll(pattern)].map((match) => match[1]!);

const codeOf = perFile(({ text }) => text.replace(COMMENT_OR_STRING, (match) => match.replace(/./g, " ")));

const tableKeys = (code: string): string[] => captures(code, /(?<=[{,]\s*|^\s+)(\w+) = /gm);

/** Whether a field between these two parts of a line is the name of a function or the target of an assignment. */
function isTarget(before: string, after: string): boolean {
  if (/\bfunction [\w.]+$/.test(before)) return after.startsWith("(");
  return /(?:^\s*|\b(?:then|else|do) |\) )(?:\S+, )*[^\s,]+$/.test(before) && /^(?:, [^\s,]+)* = /.test(after);
}

const accessesOf = perFile((file): Access[] => {
  let statement = "";
  return codeOf(file)
    .split("\n")
    .flatMap((text, row) => {
      if (/^\S/.test(text)) statement = text;
      return [...text.matchAll(FIELD)].map(({ 0: whole, 1: owner = "", 2: name = "", index }) => {
        const isWrite = isTarget(text.slice(0, index), text.slice(index + whole.length));
        return { owner: owner === "Routes" ? "R" : owner, name, isWrite, line: row + 1, statement };
      });
    });
});

const keysOf = perFile((file) => tableKeys(codeOf(file)));

/** Words in strings, which may become keys at run time. */
const quotedWords = perFile((file) =>
  (isLua(file) ? [file] : file.templates)
    .flatMap(({ text }) => text.match(/"(?:\\.|[^"\\\n])*"|`.*?`/g) ?? [])
    .flatMap((text) => text.match(/\w+/g) ?? []),
);

/** The names of the fields of each step. */
function readStepCatalog(files: readonly LibraryFile[]): Map<string, string[]> {
  return new Map(files.flatMap(catalogOf).map(([name, { fields }]) => [name, fieldNames(fields)]));
}

/** A file that is loaded too early silently copies nil from the shared table. */
function checkLoadOrder(files: readonly LibraryFile[]): string[] {
  const scripts = new Map(files.filter(isLua).map((file) => [basename(file.path), file]));
  return files.flatMap(({ path, text }) => {
    const loads = [...text.matchAll(/\b(?:LoadLua|script)\("([^"]+)"/g)].filter(([, name]) => scripts.has(name!));
    const topLevel = loads.map(([, name]) => accessesOf(scripts.get(name!)!).filter(({ owner }) => owner === "R"));
    return loads.flatMap(({ 1: script, index }, position) =>
      topLevel[position]!.filter(({ isWrite, statement }) => !isWrite && !/\bfunction\b|\{$/.test(statement)).flatMap(
        ({ name }) => {
          const source = topLevel.findIndex((accesses) => accesses.some((each) => each.isWrite && each.name === name));
          return source > position
            ? `${path}:${lineAt(text, index)}: ${script} reads R.${name} while it loads; load it after ${loads[source]![1]}`
            : [];
        },
      ),
    );
  });
}

export function checkLuaMembers(files: readonly LibraryFile[]): string[] {
  const scripts = files.filter(isLua);
  const steps = readStepCatalog(files);
  const stepFields = [...steps.values()].flat();
  const writes = scripts.flatMap(accessesOf).filter(({ isWrite }) => isWrite);
  const generated = files
    .flatMap(({ templates }) => templates)
    .flatMap(({ text }) => (/^Route(s|Lists) = \{/m.test(text) ? text : []))
    .join("\n");
  const members = new Set([
    ...writes.map(({ owner, name }) => `${owner}.${name}`),
    ...captures(generated, /^ {2}(\w+) = /gm).map((name) => `R.${name}`),
    // The decoder gives these to every step.
    ...scripts
      .flatMap((file) => captures(codeOf(file), /local step = (\{[^}]*)/g))
      .flatMap(tableKeys)
      .map((name) => `step.${name}`),
  ]);
  const fields = new Set([
    ...writes.map(({ name }) => name),
    ...scripts.flatMap(keysOf),
    ...tableKeys(generated),
    ...steps.keys(),
    ...stepFields,
    ...EXTERNAL_LUA_FIELDS,
  ]);
  const used = new Set([
    ...scripts.flatMap(accessesOf).flatMap(({ isWrite, name }) => (isWrite ? [] : name)),
    ...files.flatMap(quotedWords),
    ...EXTERNAL_LUA_FIELDS,
  ]);

  function findWriteProblem({ owner, name, statement }: Access): string | undefined {
    if (PHASES.has(owner) && statement.includes(`${owner}.${name}`)) {
      return steps.has(name)
        ? undefined
        : `the catalog has no step "${name}"; correct the handler's name, or add the step`;
    }
    return used.has(name) ? undefined : `nothing reads the field "${name}"; ${ADVICE}`;
  }

  function findReadProblem({ owner, name, statement }: Access): string | undefined {
    if (owner === "txn") {
      return TRANSACTION_MEMBERS.has(name) ? undefined : `HAProxy has no txn.${name}; correct the name`;
    }
    if (members.has(`${owner}.${name}`) || STANDARD_LIBRARIES.has(owner)) return undefined;
    if (SHARED_TABLES.has(owner)) return `no Lua file defines ${owner}.${name}; correct the name`;
    if (owner === "step") {
      const handled = HANDLER.exec(statement)?.[1];
      if ((handled === undefined ? stepFields : steps.get(handled))?.includes(name)) return undefined;
      const subject = handled === undefined ? "no step has the" : `the step ${handled} has no`;
      return `${subject} field "${name}"; correct it, or add it to the step's fields in the catalog`;
    }
    if (fields.has(name)) return undefined;
    return `nothing sets the field "${name}"; ${ADVICE}`;
  }

  const unknown = scripts.flatMap((file) =>
    accessesOf(file).flatMap((access) => {
      const problem = access.isWrite ? findWriteProblem(access) : findReadProblem(access);
      return problem === undefined ? [] : `${file.path}:${access.line}: ${problem}`;
    }),
  );
  return [...unknown, ...checkLoadOrder(files)];
}
