/** Reads and writes whole files. A single write can be partial, as on a full disk; the next one reports the error. */
import { readFileSync, writeSync } from "node:fs";
import { type FileHandle, open, readFile } from "node:fs/promises";

/** Up to this size, reading a file takes less time than a round trip to the thread pool. */
const SYNC_READ_BYTES = 64 * 1024;

/** The number of files handled before yielding to the event loop. */
export const SLICE = 128;

export const yieldToEventLoop = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

export async function readSized(path: string, expectedSize: number): Promise<Buffer> {
  return expectedSize <= SYNC_READ_BYTES ? readFileSync(path) : readFile(path);
}

export async function writeAll(out: FileHandle, bytes: Uint8Array): Promise<void> {
  for (let at = 0; at < bytes.length;) at += (await out.write(bytes, at, bytes.length - at)).bytesWritten;
}

export function writeAllSync(descriptor: number, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length;) at += writeSync(descriptor, bytes, at);
}

/** Writes a file without joining its pieces in memory. */
export async function writePieces(path: string, pieces: readonly Uint8Array[], mode: number): Promise<void> {
  const out = await open(path, "w", mode);
  try {
    let { bytesWritten: written } = await out.writev(pieces);
    for (const piece of pieces) {
      if (written < piece.length) await writeAll(out, piece.subarray(written));
      written = Math.max(0, written - piece.length);
    }
  } finally {
    await out.close();
  }
}
