/** Locates the HAProxy binaries that the runner has installed. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { cacheFolder, type installableVersions } from "../../src/haproxy/locate.ts";

export type HaproxyVersion = (typeof installableVersions)[number];

/** Path of a HAProxy binary for tests, or undefined where it could not be installed (`needing` says so). */
export function testHaproxy(version: HaproxyVersion): string | undefined {
  const binary = join(cacheFolder(process.env), `haproxy-${version}`, "sbin", "haproxy");
  return existsSync(binary) ? binary : undefined;
}

/** Why tests with that HAProxy are skipped, or undefined where it is there. */
export const missingHaproxy = (version: HaproxyVersion): string | undefined =>
  testHaproxy(version) === undefined ? `needs HAProxy ${version}, which could not be installed here` : undefined;
