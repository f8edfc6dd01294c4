/**
 * Serializes a plan as a blob, so that a new leader can read from an agent what its pod runs.
 * A plan keeps its entries in trees of small chunks. Each chunk is compressed into its own frame and cached, so
 * encoding the next plan costs only its changed chunks. File contents are omitted, except for maps and crt-lists, which
 * are diffed entry by entry.
 */
import { constants, zstdCompressSync, zstdDecompressSync } from "node:zlib";
import { PlanBlobError } from "../../common/errors.ts";
import { blockOf } from "./tree/chunks.ts";
import type { ChunkedTree } from "./tree/keyed-tree.ts";
import { assemblePlan, emptyTrees, PLAN_SCHEMA_VERSION } from "./plan.ts";
import type { Block, FileKind, KeyedTree, PlanFile, RenderPlan, TreeChunk } from "./types.ts";

/** The agent API's limit for a plan blob. */
export const MAX_BLOB_BYTES = 8 * 1024 * 1024;
const MAX_FRAME_BYTES = 64 * 1024 * 1024;
const MAX_PLAN_BYTES = 256 * 1024 * 1024;
/** A small window, because a chunk is about 16 KiB and setting up a large window costs more than compressing it. */
const ZSTD = { params: { [constants.ZSTD_c_compressionLevel]: 1, [constants.ZSTD_c_windowLog]: 16 } };
const MAGIC = Buffer.from("HPLAN001");

/** The number of entries added to a tree between pauses. */
const TREE_BATCH = 512;

/** Awaited periodically during long computations, to yield to the event loop. */
export type Pause = () => Promise<void>;

const FRAMES = { structure: 1, backends: 2, profiles: 3, files: 4, maps: 5, block: 6, attachment: 7 } as const;

const frames = new WeakMap<object, Buffer>();

/**
 * A file as stored in the blob: only the digests and sizes of its blocks (runs of whole lines). Contents are in
 * separate frames.
 */
interface StoredFile extends Omit<PlanFile, "blocks"> {
  readonly blocks: readonly (readonly [digest: string, size: number])[];
}

/**
 * Encodes a plan; undefined if it would exceed 8 MiB, in which case the agent stores none. `pause` is awaited after
 * every 8 new frames, about 2 ms. An `attachment` is stored with the plan without being part of it.
 */
export async function encodePlan(plan: RenderPlan, pause: Pause, attachment?: Uint8Array): Promise<Buffer | undefined> {
  const parts: Buffer[] = [MAGIC, Buffer.from(plan.id, "hex")];
  let made = 0;
  const push = async (kind: number, owner: object, content: () => Uint8Array): Promise<void> => {
    let frame = frames.get(owner);
    if (frame === undefined) {
      const packed = compress(content());
      frame = Buffer.allocUnsafe(packed.length + 5);
      frame.writeUInt8(kind, 0);
      frame.writeUInt32BE(packed.length, 1);
      packed.copy(frame, 5);
      frames.set(owner, frame);
      if (++made % 8 === 0) await pause();
    }
    parts.push(frame);
  };
  const tree = async <V>(
    kind: number,
    chunks: readonly TreeChunk<V>[],
    shape: (value: V) => unknown,
  ): Promise<void> => {
    for (const chunk of chunks) {
      await push(kind, chunk, () =>
        Buffer.from(JSON.stringify(chunk.keys.map((key, i) => [key, shape(chunk.values[i] as V)]))),
      );
    }
  };
  if (attachment !== undefined) await push(FRAMES.attachment, attachment, () => attachment);
  const same = (value: unknown): unknown => value;
  await tree(FRAMES.structure, plan.structure.chunks, same);
  await tree(FRAMES.backends, plan.backends.chunks, same);
  await tree(FRAMES.profiles, plan.profiles.chunks, same);
  await tree(FRAMES.maps, plan.maps.chunks, same);
  const seen = new Set<string>();
  for (const [, file] of plan.files.entries()) {
    if (!keepsContent(file)) continue;
    for (const block of file.blocks) {
      if (seen.has(block.digest) || block.bytes.length !== block.size) continue;
      seen.add(block.digest);
      await push(FRAMES.block, block, () => block.bytes);
    }
  }
  await tree(FRAMES.files, plan.files.chunks, (file: PlanFile): StoredFile => ({
    ...file,
    blocks: file.blocks.map((block) => [block.digest, block.size]),
  }));
  let length = 0;
  for (const part of parts) length += part.length;
  if (length > MAX_BLOB_BYTES) return undefined;
  return Buffer.concat(parts, length);
}

/** Decodes a blob and verifies that its content matches its plan ID. Throws PlanBlobError. */
export async function decodePlan(blob: Uint8Array, pause: Pause): Promise<RenderPlan> {
  const bytes = Buffer.from(blob.buffer, blob.byteOffset, blob.length);
  const head = MAGIC.length + 32;
  if (bytes.length < head || !bytes.subarray(0, MAGIC.length).equals(MAGIC)) {
    throw new PlanBlobError("it does not begin like a plan");
  }
  const entries: Record<1 | 2 | 3 | 4 | 5, [string, unknown][]> = { 1: [], 2: [], 3: [], 4: [], 5: [] };
  const contents = new Map<string, Block>();
  let total = 0;
  let count = 0;
  for (let at = head; at < bytes.length;) {
    if (at + 5 > bytes.length) throw new PlanBlobError("it ends in the middle of a frame");
    const kind = bytes.readUInt8(at);
    const length = bytes.readUInt32BE(at + 1);
    if (at + 5 + length > bytes.length) throw new PlanBlobError("it ends in the middle of a frame");
    const content = decompress(bytes.subarray(at + 5, at + 5 + length));
    total += content.length;
    if (total > MAX_PLAN_BYTES) throw new PlanBlobError("it holds more than a plan may");
    if (kind === FRAMES.block) {
      const block = blockOf(content);
      contents.set(block.digest, block);
    } else if (kind >= 1 && kind <= 5) {
      for (const entry of frameEntries(content)) entries[kind as 1].push(entry);
    } else if (kind !== FRAMES.attachment) {
      throw new PlanBlobError(`frame kind ${kind} is unknown`);
    }
    at += 5 + length;
    if (++count % 32 === 0) await pause();
  }
  const plan = await assemble(entries, contents, pause);
  if (plan.id !== bytes.subarray(MAGIC.length, head).toString("hex")) {
    throw new PlanBlobError("its content is not the plan that it names");
  }
  return plan;
}

/** The attachment of a blob, which is its first frame. Throws PlanBlobError. */
export function attachmentOf(blob: Buffer): Buffer | undefined {
  const at = MAGIC.length + 32;
  if (blob.length < at + 5 || blob.readUInt8(at) !== FRAMES.attachment) return undefined;
  return decompress(blob.subarray(at + 5, at + 5 + blob.readUInt32BE(at + 1)));
}

/** Whether a stored plan has the file's content. */
export const keepsContent = ({ kind }: Pick<PlanFile, "kind">): boolean => kind === "map" || kind === "crtlist";

export const compress = (bytes: Uint8Array): Buffer => zstdCompressSync(bytes, ZSTD);

/** Throws PlanBlobError. */
export function decompress(packed: Uint8Array): Buffer {
  try {
    return zstdDecompressSync(packed, { maxOutputLength: MAX_FRAME_BYTES });
  } catch (cause) {
    throw new PlanBlobError("a frame cannot be decompressed", cause);
  }
}

function frameEntries(content: Buffer): [string, unknown][] {
  let value: unknown;
  try {
    value = JSON.parse(content.toString("utf8"));
  } catch (cause) {
    throw new PlanBlobError("a frame is not JSON", cause);
  }
  if (!Array.isArray(value) || !value.every((entry) => Array.isArray(entry) && typeof entry[0] === "string")) {
    throw new PlanBlobError("a frame holds no entries");
  }
  return value as [string, unknown][];
}

async function assemble(
  entries: Record<1 | 2 | 3 | 4 | 5, [string, unknown][]>,
  contents: ReadonlyMap<string, Block>,
  pause: Pause,
): Promise<RenderPlan> {
  const nothing = new Uint8Array(0);
  const file = (stored: StoredFile): PlanFile => ({
    ...stored,
    kind: stored.kind satisfies FileKind,
    blocks: stored.blocks.map(([digest, size]) => contents.get(digest) ?? { digest, size, bytes: nothing }),
  });
  const grow = async <V>(empty: ChunkedTree<V>, list: readonly (readonly [string, V])[]): Promise<ChunkedTree<V>> => {
    let tree = empty;
    for (let i = 0; i < list.length; i += TREE_BATCH) {
      tree = tree.update(new Map(list.slice(i, i + TREE_BATCH)));
      await pause();
    }
    return tree;
  };
  const empty = emptyTrees();
  try {
    const stored = entries[FRAMES.files] as [string, StoredFile][];
    return assemblePlan({
      structure: await grow(empty.structure, entries[FRAMES.structure] as [string, string][]),
      backends: await grow(empty.backends, entries[FRAMES.backends] as [string, Values<"backends">][]),
      profiles: await grow(empty.profiles, entries[FRAMES.profiles] as [string, Values<"profiles">][]),
      files: await grow(
        empty.files,
        stored.map(([key, each]) => [key, file(each)] as const),
      ),
      maps: await grow(empty.maps, entries[FRAMES.maps] as [string, Values<"maps">][]),
    });
  } catch (cause) {
    throw new PlanBlobError(`its entries do not have the shape of schema version ${PLAN_SCHEMA_VERSION}`, cause);
  }
}

type Values<K extends "backends" | "profiles" | "maps"> = RenderPlan[K] extends KeyedTree<infer V> ? V : never;
