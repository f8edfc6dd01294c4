/** `haptic template`: evaluates one template expression or file, with values from YAML. */
import { dirname, relative, resolve } from "node:path";
import { isRecord } from "../common/json.ts";
import { toConfigProblem } from "../engine/config/index.ts";
import { readDocuments, readText } from "../engine/manifest/index.ts";
import { messageOf, TemplateError, UsageError } from "../common/errors.ts";
import {
  type CompiledSet,
  createEngine,
  type GlobalDeclaration,
  type ObjectType,
  runSync,
  type Schemas,
  type TemplateSource,
} from "../engine/templating/index.ts";
import { outputFlag, schemaDirFlag } from "./program/flags.ts";
import { loadOfflineApi } from "../toolkit/input/schemas.ts";
import { printJson } from "./output/print.ts";
import { ofFile, ofTemplate, ofConfig, type ReportedProblem } from "../toolkit/input/problems.ts";
import { InputError } from "../common/input-error.ts";
import { defineCommand } from "./program/command.ts";

const flagSpecs = {
  expression: { value: "expression", short: "e", help: "Expression to evaluate, without {{ and }}" },
  file: {
    value: "file",
    short: "f",
    multiple: true,
    help: "Template file, or - for standard input. The first is rendered; it can render or import the others by relative path",
  },
  values: {
    value: "file",
    multiple: true,
    help: "YAML or JSON map of template variables; later files take precedence",
  },
  "schema-dir": schemaDirFlag,
  check: { help: "Compile without rendering" },
  emit: { help: "Print the generated JavaScript" },
  output: outputFlag,
} as const;

/** Valid template identifiers. */
const NAME = /^[\p{L}_][\p{L}\p{Nd}_]*$/u;

interface Input {
  readonly sources: readonly TemplateSource[];
  readonly values: Readonly<Record<string, unknown>>;
  /** The types of the values that are resources or lists of resources. */
  readonly types: ReadonlyMap<string, { readonly type: ObjectType; readonly list: boolean }>;
}

function read(path: string, problems: ReportedProblem[]): string {
  try {
    return readText(path);
  } catch (error) {
    problems.push(ofFile(path, `cannot be read: ${messageOf(error)}`));
    return "";
  }
}

function sourcesOf(
  expression: string | undefined,
  files: readonly string[],
  problems: ReportedProblem[],
): readonly TemplateSource[] {
  if (expression !== undefined) return [{ name: "expression", text: `{{ ${expression} }}` }];
  const folder = files[0] === "-" ? "." : dirname(files[0]!);
  return files.map((file) => ({
    name: file === "-" ? "stdin" : relative(resolve(folder), resolve(file)),
    text: read(file, problems),
    origin: { object: "the file", field: "", file: file === "-" ? "stdin" : file, line: 1 },
  }));
}

/** Later files override earlier ones, by top-level key. */
function valuesOf(paths: readonly string[], problems: ReportedProblem[]): Readonly<Record<string, unknown>> {
  const values: Record<string, unknown> = {};
  const files = readDocuments(paths);
  problems.push(...files.problems.map((problem) => ofConfig(toConfigProblem(problem))));
  for (const { value, file: path, line } of files.documents) {
    if (!isRecord(value)) {
      problems.push(ofFile(path, "expected a map of variable names to values", line));
      continue;
    }
    for (const [name, of] of Object.entries(value)) {
      if (!NAME.test(name)) problems.push(ofFile(path, `the key ${JSON.stringify(name)} is not a valid variable name`));
      else Object.defineProperty(values, name, { value: of, enumerable: true, configurable: true, writable: true });
    }
  }
  return values;
}

/** Types of the values whose apiVersion and kind have a schema. */
function typesOf(values: Readonly<Record<string, unknown>>, schemas: Schemas): Input["types"] {
  const types = new Map<string, { readonly type: ObjectType; readonly list: boolean }>();
  for (const [name, value] of Object.entries(values)) {
    const list = Array.isArray(value);
    const typeNames = (list ? (value as readonly unknown[]) : [value]).map((object) => {
      const { apiVersion, kind } = (object ?? {}) as { apiVersion?: unknown; kind?: unknown };
      return `${String(apiVersion)} ${String(kind)}`;
    });
    const [apiVersion = "", kind = ""] = new Set(typeNames).size === 1 ? typeNames[0]!.split(" ") : [];
    const type = schemas.resource(apiVersion, kind, name);
    if (type !== undefined) types.set(name, { type, list });
  }
  return types;
}

function compile({ sources, values, types }: Input): CompiledSet {
  const declared = (name: string): string => {
    const typed = types.get(name);
    return typed === undefined ? "any" : `${typed.list ? "[]" : ""}resources.${name}.T`;
  };
  const root = Object.fromEntries(
    Object.keys(values).map((name): [string, GlobalDeclaration] => [name, { type: declared(name) }]),
  );
  return createEngine({
    sources,
    entries: [{ template: sources[0]!.name, kind: "root" }],
    incremental: () => false,
    globals: { root, component: {} },
    hostTypes: {},
    resources: new Map([...types].map(([name, { type }]) => [name, type])),
  });
}

function render(set: CompiledSet, { sources, values }: Input): string {
  let out = "";
  const sink = { text: (chunk: string) => (out += chunk), mount: () => undefined };
  runSync(set.start(sources[0]!.name, { globals: values, sink, due: () => false, now: Date.now() }));
  return out;
}

export const command = defineCommand({
  description:
    "Evaluate a template expression (-e) or file (-f). For templates that use resources, pathResolver or other globals of a configuration, use `haptic render --snippet`.",
  flags: flagSpecs,
  epilog: `Exit codes: 0 success; 1 invalid template or values; 2 usage error.`,
  run(flags) {
    const form = flags.output;
    const files = flags.file;
    if ((flags.expression === undefined) === (files.length === 0)) {
      throw new UsageError("pass either -e EXPRESSION or -f FILE", "Run `haptic template --help` for usage.");
    }
    const problems: ReportedProblem[] = [];
    const values = valuesOf(flags.values, problems);
    const typed = loadOfflineApi({ schemaDirs: flags["schema-dir"] });
    const input: Input = {
      sources: sourcesOf(flags.expression, files, problems),
      values,
      types: flags["schema-dir"].length === 0 ? new Map() : typesOf(values, typed.schemas),
    };
    if (problems.length > 0) throw new InputError(problems);
    const set = compile(input);
    if (set.problems.length > 0) throw new InputError(set.problems.map(ofTemplate));
    for (const { text } of set.warnings) process.stderr.write(`${text}\n`);
    if (flags.emit) {
      const units = set.emitted();
      if (form === "json") printJson({ ok: true, emitted: units });
      else for (const { key, text } of units) process.stdout.write(`// ${key}\n${text}`);
      return 0;
    }
    if (flags.check) {
      if (form === "json") printJson({ ok: true });
      return 0;
    }
    try {
      const output = render(set, input);
      if (form === "json") printJson({ ok: true, output });
      // End an expression's output with a newline. A file's output is printed unchanged.
      else process.stdout.write(flags.expression === undefined || output.endsWith("\n") ? output : `${output}\n`);
      return 0;
    } catch (error) {
      if (!(error instanceof TemplateError)) throw error;
      throw new InputError([ofTemplate(error.problem)]);
    }
  },
});
