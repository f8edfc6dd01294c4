/**
 * Serializes the view of a waiting worker as its differences from the applied plan. The pod's agent records it,
 * so that a new leader knows what is loaded and which backends stand in.
 */
import { keepsContent } from "../blob.ts";
import { assemblePlan, fileDigest, type PlanTrees, profileDigest, structureDigest } from "../plan.ts";
import { blockOf } from "../tree/chunks.ts";
import { treeDifferences, type ValueDigest } from "../tree/keyed-tree.ts";
import type { BackendRecord, Digest, KeyedTree, PlanFile, PlanProfile, RenderPlan } from "../types.ts";
import type { EntryOverride, WorkerView } from "./worker-view.ts";

/** JSON has no undefined, so null stands for an absent value. */
type Entries<V> = readonly (readonly [key: string, value: V | null])[];

/** `blocks` is empty if it is not needed. A block is its content in base64, or its index in the base's file. */
type StoredFile = Omit<PlanFile, "blocks"> & { readonly blocks: readonly (string | number)[] };

interface StoredView {
  readonly base: Digest;
  readonly configuration: Digest | undefined;
  readonly isAssumed: boolean;
  /** Where the running plan differs from the base. Its backends and maps are never read. */
  readonly running: {
    readonly structure: Entries<Digest>;
    readonly profiles: Entries<PlanProfile>;
    readonly files: Entries<StoredFile>;
  };
  readonly backends: Entries<BackendRecord>;
  readonly files: Entries<StoredFile>;
  readonly entries: readonly (readonly [path: string, entries: readonly [string, EntryOverride][]])[];
}

function differences<V>(base: KeyedTree<V>, other: KeyedTree<V>, digestOf: ValueDigest<V>): [string, V | undefined][] {
  return Array.from(treeDifferences(base, other, digestOf), ({ key, after }) => [key, after]);
}

function pack<V, S>(entries: Iterable<readonly [string, V | undefined]>, convert: (value: V) => S): Entries<S> {
  return Array.from(entries, ([key, value]) => [key, value === undefined ? null : convert(value)]);
}

function unpack<S, V>(entries: Entries<S>, convert: (value: S) => V): Map<string, V | undefined> {
  return new Map(entries.map(([key, value]) => [key, value === null ? undefined : convert(value)]));
}

const same = <V>(value: V): V => value;
const withoutContent = (file: PlanFile): StoredFile => ({ ...file, blocks: [] });

/** As in a stored plan, only maps and crt-lists keep their content, because they are compared entry by entry. */
function storeFile(file: PlanFile, shared: PlanFile | undefined): StoredFile {
  if (!keepsContent(file)) return withoutContent(file);
  const indexes = new Map(shared?.kind === file.kind ? shared.blocks.map(({ digest }, index) => [digest, index]) : []);
  const blocks = file.blocks.map(({ digest, bytes }) => indexes.get(digest) ?? Buffer.from(bytes).toString("base64"));
  return { ...file, blocks };
}

function restoreFile(file: StoredFile, base: RenderPlan): PlanFile {
  const blocks = file.blocks.map((block) =>
    typeof block === "number" ? base.files.get(file.path)!.blocks[block]! : blockOf(Buffer.from(block, "base64")),
  );
  const unknown = { digest: file.digest, size: file.size, bytes: new Uint8Array(0) };
  return { ...file, blocks: blocks.length === 0 && file.size > 0 ? [unknown] : blocks };
}

/** Leaves out the content that the base has too. */
export function encodeView(view: WorkerView): Buffer {
  const { base, running, configuration, isAssumed } = view;
  const stored: StoredView = {
    base: base.id,
    configuration,
    isAssumed,
    running: {
      structure: pack(differences(base.structure, running.structure, structureDigest), same),
      profiles: pack(differences(base.profiles, running.profiles, profileDigest), same),
      files: pack(differences(base.files, running.files, fileDigest), withoutContent),
    },
    backends: pack(view.backends, same),
    files: pack(view.files, (file) => storeFile(file, base.files.get(file.path))),
    entries: Array.from(view.entries, ([path, entries]) => [path, [...entries]]),
  };
  return Buffer.from(JSON.stringify(stored));
}

/** The stored view, or undefined if it describes another plan. */
export function decodeView(bytes: Buffer, base: RenderPlan): WorkerView | undefined {
  const stored = JSON.parse(bytes.toString("utf8")) as StoredView;
  if (stored.base !== base.id) return undefined;
  const trees = base as RenderPlan & PlanTrees;
  return {
    running: assemblePlan({
      structure: trees.structure.update(unpack(stored.running.structure, same)),
      profiles: trees.profiles.update(unpack(stored.running.profiles, same)),
      files: trees.files.update(unpack(stored.running.files, (file) => restoreFile(file, base))),
      backends: trees.backends,
      maps: trees.maps,
    }),
    configuration: stored.configuration,
    base,
    isAssumed: stored.isAssumed,
    backends: unpack(stored.backends, same),
    files: unpack(stored.files, (file) => restoreFile(file, base)),
    entries: new Map(stored.entries.map(([path, entries]) => [path, new Map(entries)])),
  };
}
