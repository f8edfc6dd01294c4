/** Makes each block of a file end at the end of a line. A block is a hashed piece of a file, about 16 KiB long. */
import { blockOf, cutBytes } from "../../plan/index.ts";
import type { Block } from "../../plan/types.ts";
import { bytesOfText } from "../../templating/index.ts";
import type { OutputFile } from "../state/nodes.ts";

const NEWLINE = 0x0a;

export const endsLine = (block: Block): boolean => block.bytes[block.size - 1] === NEWLINE;

/** The text that completes a registered file's last line. Only the kind `file` holds exactly the given bytes. */
export const endingOf = ({ kind, secret }: OutputFile): string => (kind === "general" && !secret ? "" : "\n");

/** Merges each block that ends in the middle of a line with the following ones, and completes the last with `ending`. */
export function wholeLines(parts: readonly Block[], ending = "\n"): readonly Block[] {
  if ((parts.length > 0 || ending === "") && parts.every(endsLine)) return parts;
  const blocks: Block[] = [];
  let unfinishedLine: Uint8Array[] = [];
  for (const block of parts) {
    if (unfinishedLine.length === 0 && endsLine(block)) {
      blocks.push(block);
      continue;
    }
    unfinishedLine.push(block.bytes);
    if (endsLine(block)) {
      blocks.push(blockOf(Buffer.concat(unfinishedLine)));
      unfinishedLine = [];
    }
  }
  if (unfinishedLine.length > 0 || parts.length === 0) {
    blocks.push(blockOf(Buffer.concat([...unfinishedLine, Buffer.from(ending)])));
  }
  return blocks;
}

/** The blocks of a file from `fileRegistry.Register`. Its content must be final, with no text left to insert. */
export function blocksOf(file: OutputFile): readonly Block[] {
  const { blocks, blob, content } = file;
  if (blocks !== undefined) return blocks;
  if (blob !== undefined) return cutBytes(Buffer.from(blob.data, "latin1"));
  return wholeLines(cutBytes(unpooled(bytesOfText(content))), endingOf(file));
}

/** Copies a small buffer out of Node's shared buffer pool. It would keep the whole pool, mostly garbage, alive. */
const unpooled = (bytes: Buffer): Buffer =>
  bytes.length === bytes.buffer.byteLength ? bytes : Buffer.from(new Uint8Array(bytes).buffer);
