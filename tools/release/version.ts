/** Writes the version to every file that states it. */
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";

const NUMBER = "(?:0|[1-9]\\d*)";
const IDENTIFIER = `(?:${NUMBER}|\\d*[A-Za-z-][\\dA-Za-z-]*)`;
/** Semantic Versioning without build metadata, because an image tag cannot contain `+`. */
const VERSION = new RegExp(`^${NUMBER}\\.${NUMBER}\\.${NUMBER}(?:-${IDENTIFIER}(?:\\.${IDENTIFIER})*)?$`);

const PACKAGE_VERSION = /(?<="name": "haptic",\s+"version": ")[^"]+/g;
const IMAGE_TAG = /(?<=REGISTRY\/haptic:)[\w.-]+/g;
/** Each pattern matches only the version, so that formatting and comments stay. */
export const VERSION_PATTERNS: Readonly<Record<string, RegExp>> = {
  "package.json": PACKAGE_VERSION,
  "package-lock.json": PACKAGE_VERSION,
  "charts/haptic/Chart.yaml": /(?<=^(?:version|appVersion): )\S+/gm,
  Dockerfile: /(?<=^ARG VERSION=)\S+/gm,
  "docs/guides/install.md": IMAGE_TAG,
  "docs/guides/migrate-from-traefik.md": IMAGE_TAG,
};

/** Returns the files that changed. Writes nothing if the version is invalid or a file does not state one. */
export function setVersion(root: string, version: string): string[] {
  if (!VERSION.test(version)) throw new Error(`"${version}" is not a version. Use a form such as 1.2.3 or 1.2.3-rc.1`);
  const changes = Object.entries(VERSION_PATTERNS).flatMap(([file, pattern]) => {
    const before = readFileSync(join(root, file), "utf8");
    if (before.search(pattern) < 0) throw new Error(`${file} states no version. Update tools/release/version.ts`);
    const after = before.replace(pattern, version);
    return after === before ? [] : [{ file, after }];
  });
  for (const { file, after } of changes) writeFileSync(join(root, file), after);
  return changes.map(({ file }) => file);
}
