/**
 * Digests of blocks and of files as lists of blocks, as the manifest defines them. A block is a run of whole lines of a
 * file, identified by its digest.
 */
import { hash } from "node:crypto";

export { rootDigest } from "../../engine/plan/index.ts";

/** Lower-case hex SHA-256 of bytes. */
export function sha256(bytes: Uint8Array): string {
  return hash("sha256", bytes, "hex");
}
