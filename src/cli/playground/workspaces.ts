/** The sets of files that the playground offers. */
import { readdirSync, readFileSync, statSync } from "node:fs";
import { basename, join } from "node:path";
import { CONFIG_KIND } from "../../config/index.ts";
import { UsageError } from "../../common/errors.ts";
import { packagePath } from "../../common/package-path.ts";
import type { SourceFile, Workspace } from "./protocol.ts";

const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
  "Snippet on the bundled libraries": ["snippet", "demo"],
  "Custom resource": ["custom-resource"],
  "Minimal configuration": ["minimal"],
  "Ingress controller in one file": ["ingress"],
};

function readFiles(path: string): SourceFile[] {
  const stats = statSync(path, { throwIfNoEntry: false });
  if (stats === undefined) throw new UsageError(`${path}: no such file or directory`);
  const paths = stats.isDirectory()
    ? readdirSync(path)
        .filter((name) => /^[^.].*\.(ya?ml|json)$/.test(name))
        .sort()
        .map((name) => join(path, name))
    : [path];
  if (paths.length === 0) throw new UsageError(`${path} has no YAML or JSON files`);
  return paths.map((each) => ({ name: basename(each), text: readFileSync(each, "utf8") }));
}

/** The configuration comes first. A workspace without one gets an empty one to add snippets to. */
export function readWorkspace(title: string, ...paths: readonly string[]): Workspace {
  const files = paths.flatMap(readFiles);
  const isConfig = ({ text }: SourceFile): boolean => new RegExp(`\\bkind"?: *"?${CONFIG_KIND}\\b`).test(text);
  const text = `apiVersion: haproxy-haptic.org/v1alpha1\nkind: ${CONFIG_KIND}\nmetadata:\n  name: haptic\nspec:\n  templateSnippets: {}\n`;
  const name = files.some((file) => file.name === "config.yaml") ? "haptic-config.yaml" : "config.yaml";
  const configs = files.some(isConfig) ? files.filter(isConfig) : [{ name, text }];
  return { title, files: [...configs, ...files.filter((file) => !isConfig(file))] };
}

export function readExamples(): Workspace[] {
  return Object.entries(EXAMPLES).map(([title, folders]) =>
    readWorkspace(title, ...folders.map((folder) => packagePath(`examples/${folder}`))),
  );
}
