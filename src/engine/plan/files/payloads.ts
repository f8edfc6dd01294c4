/**
 * Size limits of runtime API payloads. A certificate chain, each PEM block of a CA file and each map or crt-list entry
 * must fit into one payload.
 */
import { joinBlocks } from "../tree/chunks.ts";
import { pemBlocks } from "./pem.ts";
import type { PlanFile } from "../types.ts";

/** Command lines and payloads must stay below this. Above tune.bufsize, HAProxy drops or truncates them. */
export const LINE_LIMIT = 12 * 1024;

/** Describes the part of a certificate or CA file that exceeds the payload limit; undefined if all parts fit. */
export function oversized(file: PlanFile): string | undefined {
  if (file.size < LINE_LIMIT) return undefined;
  const blocks = pemBlocks(joinBlocks(file.blocks)).map(({ label, text }) => ({
    bytes: Buffer.byteLength(text),
    isKey: label.endsWith("PRIVATE KEY"),
  }));
  const sizes =
    file.kind === "ca"
      ? [Math.max(0, ...blocks.map(({ bytes }) => bytes))]
      : [false, true].map((key) => blocks.reduce((sum, { bytes, isKey }) => (isKey === key ? sum + bytes : sum), 0));
  const largest = Math.max(...sizes);
  if (largest < LINE_LIMIT) return undefined;
  let what = "its chain";
  if (file.kind === "ca") what = "one of its blocks";
  else if (largest === sizes[1]) what = "its key";
  return `${what} has ${largest} bytes, more than the runtime API's limit of ${LINE_LIMIT}`;
}

/** Whether a map or crt-list line exceeds the payload limit. */
export const isTooLong = (line: string): boolean =>
  line.length * 3 >= LINE_LIMIT && Buffer.byteLength(line) + 1 >= LINE_LIMIT;

/** Whether any line of the file exceeds the payload limit. */
export function hasLongLine({ blocks }: PlanFile): boolean {
  return blocks.some(
    ({ bytes }) => bytes.length >= LINE_LIMIT && Buffer.from(bytes).toString("utf8").split("\n").some(isTooLong),
  );
}
