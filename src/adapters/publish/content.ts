/** Hashes and compresses file content for publishing. Hashing yields to the event loop regularly. */
import { isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import { promisify } from "node:util";
import { constants, zstdCompress } from "node:zlib";
import { PublishError } from "../../common/errors.ts";
import { joinBlocks } from "../../engine/plan/index.ts";
import type { Pause, PlanFile } from "../../engine/plan/index.ts";

const compress = promisify(zstdCompress);
const ZSTD = { params: { [constants.ZSTD_c_compressionLevel]: 3, [constants.ZSTD_c_checksumFlag]: 1 } };

/** Bytes hashed between two pauses: about a millisecond. */
const SLICE = 512 * 1024;
/** The largest uncompressed file that is published. The CRD reference documents this limit under `configPublishing`. */
export const MAX_FILE_BYTES = 64 * 1024 * 1024;
/** Stays below etcd's request limit of 1.5 MiB, with room for metadata and status. */
export const MAX_STORED_BYTES = 1_250_000;
/** A Secret's data, in bytes: the API server refuses more than 1 MiB. */
export const MAX_SECRET_BYTES = 1_000_000;
/** Above this size, the JSON-encoded length is measured too, because escapes could push it over the limit. */
const NEAR_LIMIT = MAX_STORED_BYTES / 2;

export interface StoredContent {
  readonly content: string;
  readonly compressed: boolean;
}

export interface StoredBytes {
  readonly bytes: Buffer;
  readonly compressed: boolean;
}

/** Returns `sha256:` and the hash of the file's content. Throws PublishError if the content is not in memory. */
export async function checksumOf(file: PlanFile, pause: Pause): Promise<string> {
  const hash = createHash("sha256");
  let since = 0;
  for (const block of file.blocks) {
    if (block.bytes.length !== block.size) {
      throw new PublishError("Outdated", `the content of ${file.path} is not available`);
    }
    hash.update(block.bytes);
    since += block.size;
    if (since < SLICE) continue;
    since = 0;
    await pause();
  }
  return `sha256:${hash.digest("hex")}`;
}

const megabytes = (bytes: number): string => `${(bytes / 1e6).toFixed(1)} MB`;

function tooLarge(file: PlanFile, stored: number, limit: number): PublishError {
  return new PublishError(
    "TooLarge",
    `${file.path} has ${megabytes(file.size)}, compressed ${megabytes(stored)}; one object holds ${megabytes(limit)}`,
    "split it into several files; the deployed configuration is not affected",
  );
}

/** Throws PublishError if the file exceeds `MAX_FILE_BYTES`. */
export function assertReadable(file: PlanFile): void {
  if (file.size <= MAX_FILE_BYTES) return;
  throw new PublishError(
    "TooLarge",
    `${file.path} has ${megabytes(file.size)}; a published file has at most 64 MiB`,
    "split it into several files; the deployed configuration is not affected",
  );
}

/**
 * Returns the content as text. Above `threshold` bytes, returns base64 of its zstd form if that is shorter. Throws
 * PublishError if it is too large.
 */
export async function storedContent(file: PlanFile, threshold: number): Promise<StoredContent> {
  assertReadable(file);
  const bytes = joinBlocks(file.blocks);
  const isText = isUtf8(bytes);
  const fits = (text: string): boolean =>
    bytes.length < NEAR_LIMIT || Buffer.byteLength(JSON.stringify(text)) <= MAX_STORED_BYTES;
  if (isText && bytes.length <= threshold && bytes.length <= MAX_STORED_BYTES) {
    const content = bytes.toString("utf8");
    if (fits(content)) return { content, compressed: false };
  }
  const content = (await compress(bytes, ZSTD)).toString("base64");
  if (isText && content.length >= bytes.length && bytes.length <= MAX_STORED_BYTES) {
    const text = bytes.toString("utf8");
    if (fits(text)) return { content: text, compressed: false };
  }
  if (content.length > MAX_STORED_BYTES) throw tooLarge(file, content.length, MAX_STORED_BYTES);
  return { content, compressed: true };
}

/** Returns the bytes for a Secret, compressed if they exceed `threshold`. Throws PublishError if they are too large. */
export async function storedBytes(file: PlanFile, threshold: number): Promise<StoredBytes> {
  assertReadable(file);
  const bytes = joinBlocks(file.blocks);
  if (bytes.length <= Math.min(threshold, MAX_SECRET_BYTES)) return { bytes, compressed: false };
  const packed = await compress(bytes, ZSTD);
  if (packed.length >= bytes.length && bytes.length <= MAX_SECRET_BYTES) return { bytes, compressed: false };
  if (packed.length > MAX_SECRET_BYTES) throw tooLarge(file, packed.length, MAX_SECRET_BYTES);
  return { bytes: packed, compressed: true };
}
