/** The sets of files that the playground offers. */
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { normalizeText } from "../../toolkit/authoring/index.ts";
import { CONFIG_KIND } from "../../engine/config/index.ts";
import { UsageError } from "../../common/errors.ts";
import { packagePath } from "../../common/package-path.ts";
import type { SaveRequest, SourceFile, Workspace } from "./protocol.ts";

const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
  "Snippet on the bundled libraries": ["snippet", "demo"],
  "Custom resource": ["custom-resource"],
  "Minimal configuration": ["minimal"],
  "Ingress controller in one file": ["ingress"],
};

function listFiles(path: string): string[] {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) throw new UsageError(`${path}: no such file or directory`);
  const paths = stats.isDirectory()
    ? readdirSync(path)
        .filter((name) => /^[^.].*\.(ya?ml|json)$/.test(name))
        .sort()
        .map((name) => join(path, name))
    : [path];
  if (paths.length === 0) throw new UsageError(`${path} has no YAML or JSON files`);
  return paths;
}

/** The configuration comes first. A workspace without one gets an empty one to add snippets to. */
function readFiles(paths: readonly string[]): SourceFile[] {
  const files = paths.map((path) => ({ name: basename(path), text: normalizeText(readFileSync(path, "utf8")) }));
  const isConfig = ({ text }: SourceFile): boolean => new RegExp(`\\bkind"?: *"?${CONFIG_KIND}\\b`).test(text);
  const text = `apiVersion: haproxy-haptic.org/v1alpha1\nkind: ${CONFIG_KIND}\nmetadata:\n  name: haptic\nspec:\n  templateSnippets: {}\n`;
  const name = files.some((file) => file.name === "config.yaml") ? "haptic-config.yaml" : "config.yaml";
  const configs = files.some(isConfig) ? files.filter(isConfig) : [{ name, text }];
  return [...configs, ...files.filter((file) => !isConfig(file))];
}

export function readExamples(): Workspace[] {
  return Object.entries(EXAMPLES).map(([title, folders]) => ({
    title,
    files: readFiles(folders.flatMap((folder) => listFiles(packagePath(`examples/${folder}`)))),
    writable: [],
  }));
}

/** The files that the user named at the start. They are the only ones that the playground writes. */
export class OwnFiles {
  readonly workspace: Workspace;
  readonly #paths: ReadonlyMap<string, string>;

  constructor(path: string) {
    const paths = listFiles(path);
    this.#paths = new Map(paths.map((each) => [basename(each), each]));
    this.workspace = { title: path, files: readFiles(paths), writable: [...this.#paths.keys()] };
  }

  /** Writes in place, so that links and permissions stay. Keeps the file's byte order mark and line ends. */
  save({ name, text, previous }: SaveRequest): "saved" | "unknown" | "changed" {
    const path = this.#paths.get(name);
    if (path === undefined) return "unknown";
    const current =
      statSync(path, { throwIfNoEntry: false })?.isFile() === true ? readFileSync(path, "utf8") : undefined;
    if (current === undefined || normalizeText(current) !== previous) return "changed";
    const mark = current.startsWith("\uFEFF") ? "\uFEFF" : "";
    writeFileSync(path, mark + (current.includes("\r\n") ? text.replaceAll("\n", "\r\n") : text));
    this.workspace.files = this.workspace.files.map((file) => (file.name === name ? { name, text } : file));
    return "saved";
  }
}
