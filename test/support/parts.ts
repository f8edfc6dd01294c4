/** Locates the HAProxy binaries that the runner has found or installed. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { cacheFolder, type installableVersions } from "../../src/adapters/haproxy/binary/locate.ts";

export type HaproxyVersion = (typeof installableVersions)[number];

/** The variable in which the runner passes a binary to the test files. It may be on PATH rather than in the cache. */
export const haproxyVariable = (version: HaproxyVersion): string => `HAPTIC_FOUND_HAPROXY_${version.replace(".", "_")}`;

/** The path of an HAProxy binary for tests, or undefined if it could not be installed. */
export function testHaproxy(version: HaproxyVersion): string | undefined {
  const binary =
    process.env[haproxyVariable(version)] ?? join(cacheFolder(process.env), `haproxy-${version}`, "sbin", "haproxy");
  return existsSync(binary) ? binary : undefined;
}

/** The skip reason for tests that need this HAProxy version, or undefined if it is installed. */
export const missingHaproxy = (version: HaproxyVersion): string | undefined =>
  testHaproxy(version) === undefined
    ? `needs HAProxy ${version}, which HAPTIC_TEST_HAPROXY=${version} downloads`
    : undefined;
