/**
 * JSON for files that Helm stores in a release: in base64, and then gzipped. Equal text has equal base64 only at the
 * same offset modulo 3, so spaces move each key to a multiple of 3.
 */
import { isRecord } from "../../src/common/json.ts";

/** Stands before each key until the text is padded. JSON has no raw control characters. */
const KEY_MARK = "\0";

function stringify(value: unknown, next: unknown): string {
  if (Array.isArray(value)) {
    return `[${value.map((item, index) => stringify(item, Array.isArray(next) ? next[index] : undefined)).join(",")}]`;
  }
  if (!isRecord(value)) return JSON.stringify(value);
  const nextFields = isRecord(next) ? next : {};
  const fields = Object.keys(value)
    .sort((a, b) => Number(Object.hasOwn(nextFields, a)) - Number(Object.hasOwn(nextFields, b)))
    .map((key) => `${KEY_MARK}${JSON.stringify(key)}:${stringify(value[key], nextFields[key])}`);
  return `{${fields.join(",")}}`;
}

const pad = (text: string): string => text + " ".repeat((3 - (Buffer.byteLength(text) % 3)) % 3);

/** Fields that the `next` file has too come last, so that they are still in gzip's window when it repeats them. */
export const toCompressibleJson = (header: string, value: unknown, next: unknown): string =>
  (header + stringify(value, next)).split(KEY_MARK).map(pad).join("").trimEnd();
