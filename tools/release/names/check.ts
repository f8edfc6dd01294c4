/** Compares today's names with the released and the public ones. */
import type { HAProxyTemplateConfigSpec } from "../../../src/engine/config/index.ts";
import { collectNames, readLibraries } from "./collect.ts";
import { INTERNAL, readReleased } from "./list.ts";
import { listPublicNames, withoutArity } from "./public.ts";

const ACL_PREFIX = "haptic_";

/** A function may also have become variadic, or an alias of another function. */
function exists(name: string, current: ReadonlySet<string>): boolean {
  if (current.has(name)) return true;
  const [, stem, arity] = /^(export .*)\/(\d+)\+?$/.exec(name) ?? [];
  if (stem === undefined) return false;
  const variadic = Array.from({ length: Number(arity) + 1 }, (_, required) => `${stem}/${required}+`);
  return [stem, ...variadic].some((each) => current.has(each));
}

export function checkReleasedNames(root: string, libraries: HAProxyTemplateConfigSpec = readLibraries(root)): string[] {
  const released = readReleased(root);
  const current = collectNames(root, libraries);

  const missing = [...released]
    .filter(([name]) => !name.startsWith(INTERNAL) && !exists(name, current))
    .map(([name, version]) => `${name} was released in ${version} and is gone. Restore it`);
  const unprefixed = [...current]
    .filter((name) => name.startsWith("acl ") && !name.startsWith(`acl ${ACL_PREFIX}`))
    .filter((name) => !released.has(INTERNAL + name))
    .map((name) => `${name} is new, and could merge with a user's ACL. Start its name with ${ACL_PREFIX}`);
  const defined = new Set(current.values().map(withoutArity));
  const undefinedPublic = listPublicNames(libraries)
    .filter((name) => !defined.has(name))
    .map((name) => `${name} is declared in a public.yaml and is gone. Restore it`);
  return [...missing, ...undefinedPublic, ...unprefixed];
}
