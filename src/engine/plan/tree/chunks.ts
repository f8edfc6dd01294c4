/**
 * Content-defined chunking of files into blocks. A block ends at a line whose hash has certain low bits, so the same
 * text always has the same blocks, and a local edit changes only one or two of them.
 */
import { hash } from "node:crypto";
import { sha256 } from "./digest.ts";
import type { Block, Digest } from "../types.ts";

/** Minimum block size in bytes, except for the last block. */
const MIN_BLOCK = 8 * 1024;
/** A block always ends at the first line end after this size. */
const MAX_BLOCK = 64 * 1024;
/** One line in 256 ends a block. With 32-byte lines that adds about 8 KiB, so blocks are about 16 KiB. */
const BORDER_MASK = 0xff;

const NEWLINE = 0x0a;

/** One block of these bytes, unsplit. The bytes must not change afterwards. */
export function blockOf(bytes: Uint8Array): Block {
  return { digest: sha256(bytes), size: bytes.length, bytes };
}

/** Cuts text (encoded as UTF-8) into blocks that end at line ends; "" has no block. Concatenated they give the text. */
export function cutBlocks(text: string): Block[] {
  return cutBytes(Buffer.from(text, "utf8"));
}

/** Like {@link cutBlocks} for bytes; the blocks hold copies when there are several, so none keeps the whole alive. */
export function cutBytes(bytes: Uint8Array): Block[] {
  if (bytes.length === 0) return [];
  if (bytes.length <= MIN_BLOCK) return [blockOf(bytes)];
  const blocks: Block[] = [];
  let start = 0;
  let lineStart = nextLine(bytes, start + MIN_BLOCK);
  while (lineStart < bytes.length) {
    const lineEnd = nextLine(bytes, lineStart);
    if (lineEnd - start > MAX_BLOCK || (lineHash(bytes, lineStart, lineEnd) & BORDER_MASK) === 0) {
      const end = Math.min(lineEnd, bytes.length);
      blocks.push(blockOf(Buffer.copyBytesFrom(bytes, start, end - start)));
      start = end;
      lineStart = nextLine(bytes, start + MIN_BLOCK);
    } else {
      lineStart = lineEnd;
    }
  }
  if (start < bytes.length) blocks.push(blockOf(start === 0 ? bytes : Buffer.copyBytesFrom(bytes, start)));
  return blocks;
}

function nextLine(bytes: Uint8Array, from: number): number {
  const at = from >= bytes.length ? -1 : bytes.indexOf(NEWLINE, from);
  return at < 0 ? bytes.length : at + 1;
}

/** FNV-1a with a final mix, because only the low bits are used. */
function lineHash(bytes: Uint8Array, from: number, to: number): number {
  let value = 0x811c9dc5;
  for (let i = from; i < to; i++) value = Math.imul(value ^ (bytes[i] as number), 0x01000193);
  value ^= value >>> 15;
  value = Math.imul(value, 0x2c1b3c6d);
  return value ^ (value >>> 13);
}

type BlockRef = { readonly digest: Digest; readonly size: number };

const ENTRY = 36;
/** Block lists shorter than this are not cached, because encoding them again is faster. */
const REMEMBERED = 16;
/**
 * Caches the bytes that `rootDigest` hashes for each block list. A list that was derived from another reuses most of
 * them.
 */
const entriesOf = new WeakMap<readonly BlockRef[], Buffer>();

/**
 * A file's digest: SHA-256 over each block's digest (32 raw bytes) followed by its size (uint32, big-endian). `before`
 * is the list that `blocks` was derived from; their common prefix and suffix are not encoded again.
 */
export function rootDigest(blocks: readonly BlockRef[], before: readonly BlockRef[] = []): Digest {
  return hash("sha256", entries(blocks, before), "hex");
}

/** Sum of the blocks' sizes, in bytes. */
export function totalSize(blocks: readonly BlockRef[]): number {
  let size = 0;
  const known = entriesOf.get(blocks);
  if (known === undefined) for (const block of blocks) size += block.size;
  else for (let at = ENTRY - 4; at < known.length; at += ENTRY) size += known.readUInt32BE(at);
  return size;
}

function entries(blocks: readonly BlockRef[], before: readonly BlockRef[]): Buffer {
  const known = entriesOf.get(before);
  const buffer = Buffer.allocUnsafe(blocks.length * ENTRY);
  let head = 0;
  let tail = 0;
  if (known !== undefined) {
    [head, tail] = commonEnds(before, blocks);
    known.copy(buffer, 0, 0, head * ENTRY);
    known.copy(buffer, (blocks.length - tail) * ENTRY, (before.length - tail) * ENTRY);
  }
  for (let i = head; i < blocks.length - tail; i++) {
    const block = blocks[i] as BlockRef;
    buffer.write(block.digest, i * ENTRY, 32, "hex");
    buffer.writeUInt32BE(block.size, i * ENTRY + 32);
  }
  if (blocks.length >= REMEMBERED) entriesOf.set(blocks, buffer);
  return buffer;
}

/** The lengths of the common prefix and suffix of two lists, without overlap. Elements are compared by identity. */
export function commonEnds<T>(a: readonly T[], b: readonly T[]): readonly [head: number, tail: number] {
  const shorter = Math.min(a.length, b.length);
  let head = 0;
  while (head < shorter && a[head] === b[head]) head++;
  let tail = 0;
  while (tail < shorter - head && a[a.length - 1 - tail] === b[b.length - 1 - tail]) tail++;
  return [head, tail];
}

/** The whole content. Not for hot paths. */
export function joinBlocks(blocks: readonly Block[]): Buffer {
  return Buffer.concat(blocks.map((block) => block.bytes));
}

/** Replace `remove` blocks at `index` of the old list by `insert`. */
export interface BlockSplice {
  readonly index: number;
  readonly remove: number;
  readonly insert: readonly Block[];
}

/**
 * The splices that turn one block list into the other, with ascending, non-overlapping indexes into the old list.
 * Blocks are matched greedily by digest, so the result is not always minimal.
 */
export function splices(oldBlocks: readonly Block[], newBlocks: readonly Block[]): BlockSplice[] {
  let head = 0;
  const shorter = Math.min(oldBlocks.length, newBlocks.length);
  while (head < shorter && same(oldBlocks[head], newBlocks[head])) head++;
  let oldEnd = oldBlocks.length;
  let newEnd = newBlocks.length;
  while (oldEnd > head && newEnd > head && same(oldBlocks[oldEnd - 1], newBlocks[newEnd - 1])) {
    oldEnd--;
    newEnd--;
  }
  const positions = new Map<Digest, number[]>();
  for (let i = head; i < oldEnd; i++) {
    const digest = (oldBlocks[i] as Block).digest;
    const list = positions.get(digest);
    if (list === undefined) positions.set(digest, [i]);
    else list.push(i);
  }
  const result: BlockSplice[] = [];
  let oldAt = head;
  let insert: Block[] = [];
  const flush = (upTo: number): void => {
    if (upTo > oldAt || insert.length > 0) result.push({ index: oldAt, remove: upTo - oldAt, insert });
    insert = [];
  };
  for (let i = head; i < newEnd; i++) {
    const block = newBlocks[i] as Block;
    const match = positions.get(block.digest)?.find((position) => position >= oldAt);
    if (match === undefined) {
      insert.push(block);
    } else {
      flush(match);
      oldAt = match + 1;
    }
  }
  flush(oldEnd);
  return result;
}

function same(a: Block | undefined, b: Block | undefined): boolean {
  return a === b || (a as Block).digest === (b as Block).digest;
}
