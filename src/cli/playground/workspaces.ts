/** The sets of files that the playground offers. */
import { isUtf8 } from "node:buffer";
import { accessSync, constants, existsSync, readdirSync, readFileSync, realpathSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { legacyHookDecode as decodeByMark } from "@exodus/bytes/encoding-lite.js";
import { isRecord } from "../../common/json.ts";
import { parseDocuments, readRepository } from "../../engine/manifest/index.ts";
import { CONFIG_KIND } from "../../engine/config/index.ts";
import { messageOf, UsageError } from "../../common/errors.ts";
import { packagePath } from "../../common/package-path.ts";
import { replaceFile } from "../../common/replace-file.ts";
import type { SaveRequest, SourceFile, Workspace, WorkspaceFile } from "./protocol.ts";

const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
  "Snippet on the bundled libraries": ["snippet", "demo"],
  "Custom resource": ["custom-resource"],
  "Minimal configuration": ["minimal"],
  "Ingress controller in one file": ["ingress"],
};

const EMPTY_CONFIG = `apiVersion: haproxy-haptic.org/v1alpha1
kind: ${CONFIG_KIND}
metadata:
  name: haptic
spec:
  templateSnippets: {}
`;

const listFolder = (folder: string): string[] =>
  readdirSync(folder)
    .filter((name) => /^[^.].*\.(ya?ml|json)$/.test(name))
    .sort()
    .map((name) => join(folder, name));

function readFile(path: string): WorkspaceFile {
  const name = basename(path);
  const bytes = readFileSync(path);
  if (isUtf8(bytes)) return { name, text: bytes.toString() };
  const readOnlyReason = `${name} is read-only because it is not UTF-8. Convert it to UTF-8, and reload this page.`;
  return { name, text: decodeByMark(bytes, "utf-8"), readOnlyReason };
}

const isConfig = ({ text }: SourceFile): boolean => new RegExp(`\\bkind"?: *["']?${CONFIG_KIND}\\b`).test(text);

/** The configuration comes first. */
function readFiles(paths: readonly string[]): WorkspaceFile[] {
  return paths.map(readFile).sort((a, b) => Number(isConfig(b)) - Number(isConfig(a)));
}

export function readExamples(): Workspace[] {
  return Object.entries(EXAMPLES).map(([title, folders]) => {
    const files = readFiles(folders.flatMap((folder) => listFolder(packagePath(`examples/${folder}`))));
    return { title, files, initial: files, writable: [], leftOut: [], unreadable: [] };
  });
}

function findReadError(path: string): string | undefined {
  try {
    return void accessSync(path, constants.R_OK);
  } catch (error) {
    const isDangling = (error as NodeJS.ErrnoException).code === "ENOENT";
    return `${basename(path)} ${isDangling ? "is a link to a missing file" : `cannot be read (${messageOf(error)})`}`;
  }
}

/** True for a file that is empty or malformed, or has only the first lines of an object. */
function isUnfinished(path: string): boolean {
  const { documents, problems } = parseDocuments(readFile(path).text, path);
  const isBegun = (value: unknown): boolean =>
    isRecord(value) && /^(apiVersion|kind|apiVersion,kind)$/.test(Object.keys(value).sort().join());
  return problems.length > 0 || documents.every(({ value }) => isBegun(value));
}

/** Leaves out subfolders, and the files that other commands skip too, such as Chart.yaml and Helm values. */
function scanFolder(folder: string): { readonly paths: string[] } & Pick<Workspace, "leftOut" | "unreadable"> {
  const listed = listFolder(folder);
  const readable = listed.filter((path) => findReadError(path) === undefined);
  const { documents, problems } = readRepository([folder], false);
  const read = new Set([...documents, ...problems].map(({ file }) => file));
  const manifests = new Set(readable.filter((path) => read.has(path)).map((path) => realpathSync(path)));
  const paths = readable.filter(
    (path) => statSync(path).isFile() && (manifests.has(realpathSync(path)) || isUnfinished(path)),
  );
  const leftOut = readable.filter((path) => !paths.includes(path)).map((path) => basename(path));
  return { paths, leftOut, unreadable: listed.flatMap((path) => findReadError(path) ?? []) };
}

/** A name for a new configuration that is not among the `taken` ones. */
function nameConfig(taken: readonly string[]): string {
  let name = "config.yaml";
  while (taken.includes(name)) name = `haptic-${name}`;
  return name;
}

/** The file or folder that the user named at the start. The playground writes nowhere else. */
export class OwnFiles {
  readonly #path: string;
  readonly #isFolder: boolean;
  readonly #initial: readonly SourceFile[];
  /** The paths of the files that a page was given to save, by name. */
  readonly #offered = new Map<string, string>();

  constructor(path: string) {
    const stats = statSync(path, { throwIfNoEntry: false });
    if (stats === undefined) throw new UsageError(`${path}: no such file or directory`);
    this.#path = path;
    this.#isFolder = stats.isDirectory();
    if (this.#isFolder && listFolder(path).length === 0) throw new UsageError(`${path} has no YAML or JSON files`);
    this.#initial = this.#read().files;
  }

  read(): Workspace {
    return { ...this.#read(), title: this.#path, initial: this.#initial };
  }

  /** A file that is not UTF-8 never equals `previous`. */
  save({ name, text, previous }: SaveRequest): "saved" | "unknown" | "changed" {
    const path = this.#offered.get(name);
    if (path === undefined) return "unknown";
    const isUnchanged = existsSync(path)
      ? readFileSync(path).equals(Buffer.from(previous))
      : this.#read().files.some((file) => file.name === name && file.text === previous);
    if (!isUnchanged) return "changed";
    replaceFile(path, text);
    return "saved";
  }

  /** Files without a configuration get an empty one to add snippets to. */
  #read(): Omit<Workspace, "title" | "initial"> {
    const { paths, ...skipped } = this.#isFolder
      ? scanFolder(this.#path)
      : { paths: [this.#path].filter(existsSync), leftOut: [], unreadable: [] };
    const files = readFiles(paths);
    if (!files.some(isConfig)) {
      const name = nameConfig(this.#isFolder ? readdirSync(this.#path) : [basename(this.#path)]);
      const missingNote = this.#isFolder
        ? `${name} does not exist yet. Edit it, and Save creates it in ${this.#path}.`
        : `${name} cannot be saved, because the playground was started with one file. Choose Download to keep it.`;
      files.unshift({ name, text: EMPTY_CONFIG, missingNote });
      if (this.#isFolder) paths.unshift(join(this.#path, name));
    }
    for (const path of paths) this.#offered.set(basename(path), path);
    return { files, writable: paths.map((path) => basename(path)), ...skipped };
  }
}
