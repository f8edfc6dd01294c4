/** Writes a small ZIP archive: deflated files without times or ZIP64. */
import { crc32, deflateRawSync } from "node:zlib";

const LOCAL_HEADER = 0x04_03_4b_50;
const DIRECTORY_ENTRY = 0x02_01_4b_50;
const DIRECTORY_END = 0x06_05_4b_50;
const VERSION = 20;
const DEFLATE = 8;
const JANUARY_1_1980 = 0x21;

const u16 = (...values: number[]): Buffer => Buffer.from(values.flatMap((value) => [value & 0xff, value >>> 8]));
const u32 = (...values: number[]): Buffer => u16(...values.flatMap((value) => [value & 0xff_ff, value >>> 16]));

/** `files` maps ASCII names to their text. */
export function createZip(files: Readonly<Record<string, string>>): Buffer {
  const entries: Buffer[] = [];
  const directory: Buffer[] = [];
  let offset = 0;
  for (const [path, text] of Object.entries(files)) {
    const name = Buffer.from(path);
    const data = deflateRawSync(text);
    const header = Buffer.concat([
      u16(VERSION, 0, DEFLATE, 0, JANUARY_1_1980),
      u32(crc32(text), data.length, Buffer.byteLength(text)),
      u16(name.length, 0),
    ]);
    const entry = Buffer.concat([u32(LOCAL_HEADER), header, name, data]);
    entries.push(entry);
    directory.push(Buffer.concat([u32(DIRECTORY_ENTRY), u16(VERSION), header, u16(0, 0, 0), u32(0, offset), name]));
    offset += entry.length;
  }
  const listing = Buffer.concat(directory);
  const end = [u32(DIRECTORY_END), u16(0, 0, entries.length, entries.length), u32(listing.length, offset), u16(0)];
  return Buffer.concat([...entries, listing, ...end]);
}
