/** Identifies an HAProxy binary, and decides whether it suits a command. */
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { compareVersions, type HaproxyBuild, parseHaproxyBuild, parseHaproxyVersion } from "./version.ts";

export interface HaproxyBinary extends HaproxyBuild {
  /** Absolute path of the binary. */
  readonly path: string;
  /** As HAProxy prints it, such as `3.4.7-1`. */
  readonly version: string;
}

export interface Requirements {
  /** A release branch, such as `3.2`. Default: 3.0 or newer. */
  readonly branch?: string | undefined;
  readonly needsLua?: boolean | undefined;
}

/** The version and build options from `haproxy -vv`; undefined if the file is not a working HAProxy. */
export async function inspect(path: string): Promise<HaproxyBinary | undefined> {
  try {
    const { stdout } = await promisify(execFile)(path, ["-vv"], { timeout: 10_000 });
    const version = parseHaproxyVersion(stdout)?.fullVersion;
    return version === undefined ? undefined : { path, version, ...parseHaproxyBuild(stdout) };
  } catch {
    return undefined;
  }
}

/** Describes a binary that does not meet the requirements, such as "HAProxy 2.8.0, older than 3.0". */
export function findMismatch(
  { version, features }: HaproxyBinary,
  { branch, needsLua }: Requirements,
): string | undefined {
  if (compareVersions(version, "3.0") < 0) return `HAProxy ${version}, older than 3.0`;
  if (branch !== undefined && !version.startsWith(`${branch}.`)) return `HAProxy ${version}, not ${branch}`;
  if (needsLua && features?.includes("LUA") === false) {
    return `HAProxy ${version} built without Lua, which the templates need`;
  }
  return undefined;
}

/** Whether a template in these specs has a `lua-load` outside a comment. */
export function loadsLua(specs: unknown): boolean {
  if (typeof specs === "string") return /^[^#\n]*\blua-load/m.test(specs);
  if (typeof specs !== "object" || specs === null) return false;
  return Object.entries(specs).some(([key, value]) => key !== "validationTests" && loadsLua(value));
}
