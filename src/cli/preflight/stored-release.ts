/** Reads the release that Helm stores in a Secret before it runs the hooks of an install or upgrade. */
import { readFileSync } from "node:fs";
import { gunzipSync } from "node:zlib";
import { UsageError } from "../../common/errors.ts";
import { isRecord } from "../../common/json.ts";
import { CONFIG_KIND, LIBRARY_KIND, type LoadedFiles, parseObjects } from "../../engine/config/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";

/** The chart's configuration, and every library of the release, including those in `extraObjects`. */
const isConfiguration = ({ kind, metadata }: KubeObject): boolean =>
  kind === LIBRARY_KIND ||
  (kind === CONFIG_KIND && metadata.labels?.["app.kubernetes.io/component"] === "configuration");

/** Helm's format is JSON, gzipped and in base64. The release holds private keys, so no error quotes it. */
function decodeManifest(text: string): unknown {
  try {
    const release: unknown = JSON.parse(gunzipSync(Buffer.from(text, "base64")).toString());
    return isRecord(release) ? release["manifest"] : undefined;
  } catch {
    return undefined;
  }
}

/** `file` holds the key `release` of the Secret. */
export function readStoredRelease(file: string): LoadedFiles {
  const manifest = decodeManifest(readFileSync(file, "utf8"));
  if (typeof manifest !== "string") {
    throw new UsageError(
      `--stored-release: ${file} is not a Helm release`,
      "Pass the key `release` of a Secret sh.helm.release.v1.NAME.vREVISION.",
    );
  }
  // Other documents are the API server's to validate.
  const documents = manifest
    .split(/^---$/m)
    .filter((text) => text.includes(CONFIG_KIND) || text.includes(LIBRARY_KIND));
  const files = parseObjects(documents.join("---"), "the release's manifest");
  return { ...files, objects: files.objects.filter(({ object }) => isConfiguration(object)) };
}
