/** Compares today's names with the released and the public ones. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { HAProxyTemplateConfigSpec } from "../../../src/engine/config/index.ts";
import { collectNames, readLibraries } from "./collect.ts";
import { EXCEPTIONS } from "./exceptions.ts";
import { readReleased } from "./list.ts";
import { listPublicNames, withoutArity } from "./public.ts";

const ACL_PREFIX = "haptic_";
/** The settings that tell users what replaces a name of this kind. */
const SUCCESSORS: Readonly<Record<string, string>> = { snippet: "removedSnippets", export: "replacedFunctions" };

/** A function may also have become variadic, or an alias of another function. */
function exists(name: string, current: ReadonlySet<string>): boolean {
  if (current.has(name)) return true;
  const [, stem, arity] = /^(export .*)\/(\d+)\+?$/.exec(name) ?? [];
  if (stem === undefined) return false;
  const variadic = Array.from({ length: Number(arity) + 1 }, (_, required) => `${stem}/${required}+`);
  return [stem, ...variadic].some((each) => current.has(each));
}

/** The words with which the manual's code spans and quoted strings start. */
function readDocumented(root: string): Set<string> {
  const pages = globSync("docs/{concepts,guides,recipes,reference}/*.md", { cwd: root });
  return new Set(pages.flatMap((page) => readFileSync(join(root, page), "utf8").match(/(?<=[`"])[\w.-]+/g) ?? []));
}

export function checkReleasedNames(root: string, libraries: HAProxyTemplateConfigSpec = readLibraries(root)): string[] {
  const released = readReleased(root);
  const current = collectNames(root, libraries);
  const documented = readDocumented(root);
  const declared = (key: string): Record<string, string> =>
    (libraries.templatingSettings?.extraContext?.[key] ?? {}) as Record<string, string>;

  const missing = [...released]
    .filter(([name]) => !exists(name, current) && !EXCEPTIONS.has(name))
    .flatMap(([name, version]) => {
      const words = name.split(" ");
      const setting = SUCCESSORS[words[0]!];
      const ownName = words.at(-1)!.split("/")[0]!;
      const problem = `${name} was released in ${version} and is gone. Restore it`;
      if (setting === undefined || documented.has(ownName)) return problem;
      if (Object.hasOwn(declared(setting), ownName)) return [];
      return `${problem}. If its job is gone too, name its successor in extraContext.${setting}`;
    });
  const wrongSuccessors = Object.entries(declared("removedSnippets")).flatMap(([name, successor]) => {
    if (current.has(`snippet ${name}`)) return `removedSnippets lists ${name}, which exists. Remove the entry`;
    return current.has(`snippet ${successor}`) ? [] : `removedSnippets.${name} names ${successor}, which is no snippet`;
  });
  const unprefixed = [...current]
    .filter((name) => name.startsWith("acl ") && !name.startsWith(`acl ${ACL_PREFIX}`))
    .filter((name) => !released.has(name) || EXCEPTIONS.has(name))
    .map((name) => `${name} is new, and could merge with a user's ACL. Start its name with ${ACL_PREFIX}`);
  const defined = new Set(current.values().map(withoutArity));
  const undefinedPublic = listPublicNames(libraries)
    .filter((name) => !defined.has(name))
    .map((name) => `${name} is declared in a public.yaml and is gone. Restore it`);
  return [...missing, ...undefinedPublic, ...wrongSuccessors, ...unprefixed];
}
