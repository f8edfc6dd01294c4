/** The template function `untar_gz`, with limits on the number and size of entries. */
import { gunzipSync } from "node:zlib";
import { bytesOfText, textOfBytes } from "../../runtime/bytes.ts";
import { TemplateFault } from "../../runtime/faults.ts";
import { setMember } from "../../runtime/guards.ts";
import type { Runtime } from "../../runtime/runtime.ts";
import { define, type TemplateFunction } from "../define.ts";

const MAX_ENTRIES = 4096;
const MAX_FILE_BYTES = 8 * 1024 * 1024;
const MAX_TOTAL_BYTES = 32 * 1024 * 1024;
const MAX_STREAM_BYTES = 64 * 1024 * 1024;
const BLOCK = 512;

const reject = (why: string): never => {
  throw new TemplateFault(`untar_gz: ${why}`);
};

function inflated(packed: Buffer): Buffer {
  try {
    return gunzipSync(packed, { maxOutputLength: MAX_STREAM_BYTES });
  } catch (error) {
    const { code } = error as { readonly code?: string };
    return reject(
      code === "ERR_BUFFER_TOO_LARGE"
        ? `the unpacked stream is larger than ${MAX_STREAM_BYTES} bytes`
        : "invalid gzip data",
    );
  }
}

/** Reads a NUL-terminated field of a tar header. */
function field(header: Buffer, from: number, length: number): string {
  const bytes = header.subarray(from, from + length);
  const end = bytes.indexOf(0);
  return textOfBytes(end === -1 ? bytes : bytes.subarray(0, end));
}

function octal(header: Buffer, from: number, length: number): number {
  const text = field(header, from, length).trim();
  return /^[0-7]+$/.test(text) ? Number.parseInt(text, 8) : reject("invalid tar header");
}

/** A tar checksum is the sum of the header's bytes, with the checksum field counted as spaces. */
function hasValidChecksum(header: Buffer): boolean {
  let sum = 0;
  for (let i = 0; i < BLOCK; i++) sum += i >= 148 && i < 156 ? 32 : header[i]!;
  return sum === octal(header, 148, 8);
}

/** Reads `path` and `size` from the `LENGTH KEY=VALUE\n` records of a pax header. */
function paxRecords(body: Buffer): { readonly path?: string; readonly size?: number } {
  const found: { path?: string; size?: number } = {};
  let at = 0;
  while (at < body.length && body[at] !== 0) {
    const blank = body.indexOf(32, at);
    const length = Number(body.toString("latin1", at, blank));
    if (blank === -1 || !(length > blank - at + 1) || at + length > body.length) reject("invalid pax header");
    const record = textOfBytes(body.subarray(blank + 1, at + length - 1));
    const equals = record.indexOf("=");
    if (record.slice(0, equals) === "path") found.path = record.slice(equals + 1);
    if (record.slice(0, equals) === "size") found.size = Number(record.slice(equals + 1));
    at += length;
  }
  return found;
}

function safePath(name: string): string {
  const parts = name.split("/").filter((part) => part !== "." && part !== "");
  if (name.startsWith("/") || parts.includes("..") || parts.length === 0 || name.includes("\\")) {
    reject(`the entry ${JSON.stringify(name)} has an unsafe path`);
  }
  return parts.join("/");
}

// The type flags of tar entries.
const FILE_TYPES: ReadonlySet<string> = new Set(["0", "\0"]);
const DIRECTORY = "5";
const PAX_HEADER = "x";
const PAX_GLOBAL_HEADER = "g";
const GNU_LONG_NAME = "L";
const GNU_LONG_LINK = "K";
const METADATA_TYPES: ReadonlySet<string> = new Set([PAX_HEADER, PAX_GLOBAL_HEADER, GNU_LONG_NAME, GNU_LONG_LINK]);

/** The ustar format keeps the directories of a long name in a second field. */
function readEntryName(header: Buffer): string {
  const name = field(header, 0, 100);
  const isUstar = field(header, 257, 5) === "ustar";
  const prefix = isUstar ? field(header, 345, 155) : "";
  return prefix === "" ? name : `${prefix}/${name}`;
}

function untar(stream: Buffer): Map<string, string> {
  const files = new Map<string, string>();
  let entries = 0;
  let totalBytes = 0;
  // Metadata entries describe the next file, whose own header has no room for a long name or a large size.
  let overrides: { path?: string | undefined; size?: number | undefined } = {};
  let at = 0;
  for (;;) {
    if (at + BLOCK > stream.length) reject("the archive is truncated");
    const header = stream.subarray(at, at + BLOCK);
    if (header.every((byte) => byte === 0)) return files;
    if (!hasValidChecksum(header)) reject("invalid tar archive");
    if (++entries > MAX_ENTRIES) reject(`the archive has more than ${MAX_ENTRIES} entries`);
    const type = String.fromCharCode(header[156]!);
    const headerSize = octal(header, 124, 12);
    const size = METADATA_TYPES.has(type) ? headerSize : (overrides.size ?? headerSize);
    const body = stream.subarray(at + BLOCK, at + BLOCK + size);
    if (body.length < size) reject("the archive is truncated");
    at += BLOCK + Math.ceil(size / BLOCK) * BLOCK;
    if (type === PAX_HEADER) {
      Object.assign(overrides, paxRecords(body));
      continue;
    }
    if (type === GNU_LONG_NAME) {
      overrides.path = field(body, 0, body.length);
      continue;
    }
    if (METADATA_TYPES.has(type)) continue;
    const name = overrides.path ?? readEntryName(header);
    overrides = {};
    const isFile = FILE_TYPES.has(type);
    const isDirectory = type === DIRECTORY || (isFile && name.endsWith("/"));
    if (isDirectory) continue;
    if (!isFile) reject(`the entry ${JSON.stringify(name)} is neither a file nor a directory`);
    if (size > MAX_FILE_BYTES) reject(`the file ${JSON.stringify(name)} is larger than ${MAX_FILE_BYTES} bytes`);
    totalBytes += size;
    if (totalBytes > MAX_TOTAL_BYTES) reject(`the files are larger than ${MAX_TOTAL_BYTES} bytes in totalBytes`);
    files.set(safePath(name), textOfBytes(body));
  }
}

const EXAMPLE =
  "H4sIAAAAAAACA+3VQQrCMBCF4Vl7ip6gnWma9jytKC6KBY3g8Y2uSha6aQLF/9tMyGYYwpvUzVSHZ5CcNOq77lOjtEa2Osd7U2dOKpUCHvcw3mL7LYZcD7cTk+CfHZfrucnc452Hwfsv+dc0/+ZaqTz5L/P+Y94v4Pf+75P3N9OB/V/C5TTPy4E9CAAAAAAAAAAAAADAnr0AvDVdngAoAAA=";

export const archiveFunctions: readonly TemplateFunction[] = [
  define({
    name: "untar_gz",
    signature: "func(archive string) (map[string]string, error)",
    doc: "Extracts a gzip-compressed tar archive (raw bytes, as from b64decode) into a map from path to content. Directories are skipped. The whole call fails on corrupt data, links and special files, absolute paths, paths with .., or more than 4096 entries, 8 MiB per file, 32 MiB in total or 64 MiB of decompressed stream.",
    examples: [
      [
        `{% var files, err = untar_gz(b64decode("${EXAMPLE}")) %}{{ err }}{{ files | toJSON() }}`,
        '{"b.txt":"b","conf/a.txt":"hello\\n"}',
      ],
      ['{% var _, err = untar_gz("x") %}{{ err }}', "untar_gz: invalid gzip data"],
    ],
    run: (runtime: Runtime, archive: string) => {
      runtime.charge(1000 + archive.length);
      const stream = inflated(bytesOfText(archive));
      runtime.charge(stream.length >> 4);
      const files = untar(stream);
      const out: Record<string, unknown> = {};
      for (const [path, content] of files) {
        runtime.chargeText(content.length);
        setMember(out, path, content);
      }
      return out;
    },
  }),
];
