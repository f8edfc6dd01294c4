/** Reads the optional settings file of `haptic diff --base`. */
import { join } from "node:path/posix";
import { InputError } from "../../common/input-error.ts";
import { isRecord } from "../../common/json.ts";
import { parseDocuments } from "../../engine/manifest/index.ts";
import { ofFile } from "../input/problems.ts";
import type { Tree } from "./git/tree.ts";

export const SETTINGS_FILE = ".haptic-diff.yaml";

export interface Settings {
  readonly classes?: readonly string[];
  readonly libraries?: readonly string[];
  readonly internal?: readonly string[];
  readonly plainPlugins?: readonly string[];
  readonly variables?: Readonly<Record<string, string>>;
  readonly values: readonly string[];
  readonly files: readonly string[];
  readonly exclude: readonly string[];
  readonly environments: Readonly<Record<string, readonly string[]>>;
}

interface Form {
  readonly description: string;
  readonly test: (value: unknown) => boolean;
}

const isText = (value: unknown): boolean => typeof value === "string" && value !== "";
const LIST: Form = {
  description: "a list of texts, such as [a, b]",
  test: (value) => Array.isArray(value) && value.every(isText),
};
const mappingOf = (what: string, test: Form["test"]): Form => ({
  description: `a mapping of names to ${what}`,
  test: (value) => isRecord(value) && Object.values(value).every(test),
});
const FORMS = new Map<string, Form>([
  ...["classes", "libraries", "internal", "values", "files", "exclude", "plainPlugins"].map(
    (key) => [key, LIST] as const,
  ),
  ["environments", mappingOf("lists of paths", LIST.test)],
  ["variables", mappingOf("texts; quote a number", isText)],
]);

const normalize = (paths: readonly string[] = []): string[] => paths.map((path) => join(".", path, "."));

/** `ref` names the tree in messages. Throws InputError. */
export function readSettings(tree: Tree, ref: string): Settings {
  const file = `${ref}:${SETTINGS_FILE}`;
  const { documents, problems } = parseDocuments(tree.isFile(SETTINGS_FILE) ? tree.text(SETTINGS_FILE) : "", file);
  if (problems.length > 0) throw new InputError(problems.map(({ message, line }) => ofFile(file, message, line)));
  const toError = (key: string, message: string): InputError =>
    new InputError([ofFile(file, message, documents[0]!.locate(key).line)]);
  const content = documents[0]?.value ?? {};
  if (!isRecord(content) || documents.length > 1) {
    throw toError("", "the settings must be one mapping, such as classes: [nginx]");
  }
  const entries = Object.entries(content).filter(([, value]) => value !== null);
  for (const [key, value] of entries) {
    const form = FORMS.get(key);
    if (form === undefined) throw toError(key, `unknown setting ${key}; use one of ${[...FORMS.keys()].join(", ")}`);
    if (!form.test(value)) throw toError(key, `${key} must be ${form.description}`);
  }
  const given = Object.fromEntries(entries) as Partial<Settings>;
  if (given.values && given.libraries) {
    throw toError("libraries", "libraries cannot be combined with values; enable them in the values");
  }
  for (const key of ["values", "files"] as const) {
    const missing = normalize(given[key]).find((path) => !tree.isFile(path));
    if (missing !== undefined) {
      throw toError(key, `${key}: ${ref} has no file ${missing}; give its path from the repository's root`);
    }
  }
  const environments = Object.fromEntries(
    Object.entries(given.environments ?? {}).map(([name, paths]) => [name, normalize(paths)]),
  );
  return {
    ...given,
    values: normalize(given.values),
    files: normalize(given.files),
    exclude: normalize(given.exclude),
    environments,
  };
}
