/**
 * Serializes a plan as its difference from another one, at a cost that follows the change. An agent stores one such
 * delta with each update, so that a new leader can rebuild the pod's plan from the last snapshot (blob.ts).
 */
import { PlanBlobError } from "../../common/errors.ts";
import {
  attachmentOf,
  compress,
  decodePlan,
  decompress,
  encodePlan,
  keepsContent,
  MAX_BLOB_BYTES,
  type Pause,
} from "./blob.ts";
import {
  assemblePlan,
  backendDigest,
  fileDigest,
  mapDigest,
  type PlanTrees,
  profileDigest,
  structureDigest,
} from "./plan.ts";
import { blockOf, splices } from "./tree/chunks.ts";
import { treeDifferences, type ValueDigest } from "./tree/keyed-tree.ts";
import type { Block, Digest, KeyedTree, PlanBackend, PlanFile, PlanMap, PlanProfile, RenderPlan } from "./types.ts";

/** Null stands for a removed key. */
type Changes<V> = (readonly [key: string, value: V | null])[];

type Splice = readonly [index: number, remove: number, insert: readonly (readonly [Digest, size: number])[]];
type FileChange = Omit<PlanFile, "blocks"> & { readonly splices: readonly Splice[] };

type Source = Pick<RenderPlan, "renderedBy">;

const sourceOf = (plan: RenderPlan): Source => ({ renderedBy: plan.origins?.configuration.id ?? plan.renderedBy });

/** A delta is this as one line of JSON, followed by the inserted blocks of maps and crt-lists, all compressed. */
interface Header extends Source {
  readonly structure: Changes<Digest>;
  readonly backends: Changes<PlanBackend>;
  readonly profiles: Changes<PlanProfile>;
  readonly maps: Changes<PlanMap>;
  readonly files: Changes<FileChange>;
}

/** Encoding does not yield to the event loop. A larger change is sent as a snapshot, whose encoding does. */
const MAX_CHANGES = 2_000;
const NO_CONTENT = new Uint8Array(0);

/** Stops after more than `MAX_CHANGES`. */
function changesOf<V>(base: KeyedTree<V>, next: KeyedTree<V>, digestOf: ValueDigest<V>): Changes<V> {
  const changes: Changes<V> = [];
  for (const { key, after } of treeDifferences(base, next, digestOf)) {
    if (changes.push([key, after ?? null]) > MAX_CHANGES) break;
  }
  return changes;
}

/** A file of another kind may have been stored without its content. */
const reusableBlocks = (before: PlanFile | undefined, { kind }: Pick<PlanFile, "kind">): readonly Block[] =>
  before?.kind === kind ? before.blocks : [];

/** Like `encodePlan`. The attachment names the configuration that rendered the plan. */
export const encodeSnapshot = (plan: RenderPlan, pause: Pause): Promise<Buffer | undefined> =>
  encodePlan(plan, pause, Buffer.from(JSON.stringify(sourceOf(plan))));

/** Undefined if the change is too large for a delta. */
export function encodeDelta(plan: RenderPlan, base: RenderPlan): Buffer | undefined {
  const contents: Uint8Array[] = [];
  const describe = ({ blocks, ...file }: PlanFile): FileChange => ({
    ...file,
    splices: splices(reusableBlocks(base.files.get(file.path), file), blocks).map(({ index, remove, insert }) => {
      if (keepsContent(file)) for (const { bytes } of insert) contents.push(bytes);
      return [index, remove, insert.map(({ digest, size }) => [digest, size])];
    }),
  });
  const header = {
    structure: changesOf(base.structure, plan.structure, structureDigest),
    backends: changesOf(base.backends, plan.backends, backendDigest),
    profiles: changesOf(base.profiles, plan.profiles, profileDigest),
    maps: changesOf(base.maps, plan.maps, mapDigest),
    files: changesOf(base.files, plan.files, fileDigest).map(([path, file]) => [path, file && describe(file)] as const),
  } satisfies Header;
  if (Object.values(header).some((changes) => changes.length > MAX_CHANGES)) return undefined;
  const bytes = Buffer.concat([Buffer.from(`${JSON.stringify({ ...header, ...sourceOf(plan) })}\n`), ...contents]);
  return bytes.length > MAX_BLOB_BYTES / 2 ? undefined : compress(bytes);
}

function applyDelta(base: PlanTrees, delta: Uint8Array): PlanTrees & Source {
  const bytes = decompress(delta);
  let at = bytes.indexOf(0x0a) + 1;
  const header = JSON.parse(bytes.toString("utf8", 0, at)) as Header;
  const readBlock = (digest: Digest, size: number): Block => {
    const block = blockOf(Buffer.copyBytesFrom(bytes, at, size));
    at += size;
    if (block.digest !== digest) throw new PlanBlobError("a block does not match its digest");
    return block;
  };
  const restore = ({ splices: edits, ...file }: FileChange): PlanFile => {
    const old = reusableBlocks(base.files.get(file.path), file);
    const pieces: (readonly Block[])[] = [];
    let next = 0;
    for (const [index, remove, insert] of edits) {
      const inserted = insert.map(([digest, size]) =>
        keepsContent(file) ? readBlock(digest, size) : { digest, size, bytes: NO_CONTENT },
      );
      pieces.push(old.slice(next, index), inserted);
      next = index + remove;
    }
    return { ...file, blocks: [...pieces.flat(), ...old.slice(next)] };
  };
  return {
    renderedBy: header.renderedBy,
    structure: base.structure.update(toMap(header.structure)),
    backends: base.backends.update(toMap(header.backends)),
    profiles: base.profiles.update(toMap(header.profiles)),
    maps: base.maps.update(toMap(header.maps)),
    files: base.files.update(toMap(header.files.map(([path, file]) => [path, file && restore(file)]))),
  };
}

const toMap = <V>(changes: Changes<V>): Map<string, V | undefined> =>
  new Map(changes.map(([key, value]) => [key, value ?? undefined]));

/** Decodes a snapshot and the deltas after it, and verifies that they give `planId`. Throws PlanBlobError. */
export async function decodeChain(planId: Digest, blobs: readonly Buffer[], pause: Pause): Promise<RenderPlan> {
  const [snapshot = Buffer.alloc(0), ...deltas] = blobs;
  const { id: _id, ...first } = (await decodePlan(snapshot, pause)) as RenderPlan & PlanTrees;
  let plan: RenderPlan;
  try {
    const { renderedBy } = JSON.parse(attachmentOf(snapshot)?.toString() ?? "{}") as Source;
    let trees: PlanTrees & Source = { ...first, renderedBy };
    for (const delta of deltas) {
      trees = applyDelta(trees, delta);
      await pause();
    }
    plan = { ...assemblePlan(trees), renderedBy: trees.renderedBy };
  } catch (cause) {
    throw new PlanBlobError("its attachment or a delta is damaged", cause);
  }
  if (plan.id !== planId) throw new PlanBlobError("its deltas do not lead to the plan");
  return plan;
}
