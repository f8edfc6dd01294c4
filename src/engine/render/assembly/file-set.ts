/**
 * The output files of a render. Each is either the output of a root template, such as haproxy.cfg or a map, or a file
 * that a template added with `fileRegistry.Register`.
 */
import { TemplateError } from "../../../common/errors.ts";
import {
  emptyTrees,
  groupCrtList,
  isSettingsMap,
  planFile,
  type PlanMap,
  type PlanTrees,
  rootDigest,
} from "../../plan/index.ts";
import type { Block, PlanFile } from "../../plan/types.ts";
import type { Root } from "../compile/entry-points.ts";
import { sameFile } from "../globals/file-registry.ts";
import type { Slices } from "../graph/time-slicer.ts";
import { templateProblem } from "../problems.ts";
import { type Declared, NOTHING_DECLARED } from "../registry/plan-registry.ts";
import { markSensitiveFiles } from "../registry/sensitive-files.ts";
import { MultiMap } from "../state/multi-map.ts";
import {
  type Contribution,
  contribution,
  type Failure,
  type NodeChange,
  type OutputFile,
  outputOf,
  sourceName,
} from "../state/nodes.ts";
import { updateInSlices } from "./batch-update.ts";
import { type Document, joinParts, partVersion, splitParts } from "./documents.ts";
import { blocksOf } from "./line-blocks.ts";
import type { Mounts } from "./mounts.ts";
import type { Profiles } from "./profiles.ts";
import type { ProvenanceIndex } from "./provenance.ts";
import { resolveText } from "./segments.ts";

/** File properties that root templates declare, by path. */
type FileMeta = Pick<Declared, "mapOrder" | "mapFields" | "crtLists" | "sensitive">;

export class FileSet {
  /** The files that are assembled from template text and inserted snippet output, by path. */
  readonly documents: Map<string, Document>;
  readonly registered: MultiMap<Contribution<OutputFile>>;
  readonly failures: Map<string, Failure>;
  /** The total size of all files. */
  bytes: number;
  readonly #roots: readonly Root[];
  readonly #origins: ProvenanceIndex;
  readonly #pending = new Map<string, PlanFile | undefined>();
  #trees: Pick<PlanTrees, "files" | "maps">;
  #meta: FileMeta;

  constructor(roots: readonly Root[], origins: ProvenanceIndex, from?: FileSet) {
    this.bytes = from?.bytes ?? 0;
    this.#roots = roots;
    this.#origins = origins;
    this.documents = new Map(from?.documents);
    this.registered = new MultiMap(from?.registered);
    this.failures = new Map(from?.failures);
    this.#trees = from === undefined ? emptyTrees() : from.#trees;
    this.#meta = from === undefined ? NOTHING_DECLARED : from.#meta;
  }

  get size(): number {
    return this.#trees.files.size;
  }

  trees(): Pick<PlanTrees, "files" | "maps"> {
    const { files, maps } = this.#trees;
    const withoutDefault = new Map<string, PlanFile>();
    for (const [path, defaultFirst] of this.#meta.crtLists) {
      const file = files.get(path);
      if (file?.kind === "crtlist" && !defaultFirst) withoutDefault.set(path, { ...file, defaultFirst });
    }
    return { files: markSensitiveFiles(files.update(withoutDefault), this.#meta.sensitive), maps };
  }

  /**
   * Applies the file properties that root templates declared. `planRegistry.MapMeta` overrides a map's `ordered` field.
   */
  declare(declared: readonly Declared[]): void {
    const configured = this.#roots.map(({ path, entry }) => [path, entry.ordered ?? true] as const);
    const before = this.#meta;
    this.#meta = {
      mapOrder: new Map([...configured, ...declared.flatMap(({ mapOrder }) => [...mapOrder])]),
      mapFields: new Map(declared.flatMap(({ mapFields }) => [...mapFields])),
      crtLists: new Map(declared.flatMap(({ crtLists }) => [...crtLists])),
      sensitive: new Set(declared.flatMap(({ sensitive }) => [...sensitive])),
    };
    const describe = ({ mapOrder, mapFields }: FileMeta, path: string): string =>
      JSON.stringify([mapOrder.get(path), mapFields.get(path)]);
    // A map's properties can change without its content. Queue such a file again, so that `flush` records them.
    for (const { mapOrder, mapFields } of [before, this.#meta]) {
      for (const path of [...mapOrder.keys(), ...mapFields.keys()]) {
        if (describe(before, path) !== describe(this.#meta, path)) this.#pending.set(path, this.#trees.files.get(path));
      }
    }
  }

  /** Applies `fileRegistry.Register` calls. */
  async register(changes: readonly NodeChange[], slices: Slices): Promise<void> {
    for (const { id, before, after } of changes) {
      for (const { path } of outputOf(before).files) this.registered.remove(path, id.order);
      for (const file of outputOf(after).files) this.registered.add(file.path, contribution(id, file));
      if (slices.due()) await slices.turn();
    }
    for (const { key: path, before, after } of this.registered.settle()) {
      this.#checkConflict(path, after);
      if (before && after && sameOutput(before.value, after.value)) continue;
      this.documents.delete(path);
      const file = after?.value;
      // A file without placeholders is complete. One with placeholders becomes a document, which `build` fills in.
      if (file?.segments === undefined) {
        const built = file && this.#toFile(file, blocksOf(file));
        this.set(path, built, sourceName((after ?? before)!.owner));
      } else {
        this.documents.set(path, { owner: after!.owner, target: file, parts: splitParts(file.segments, () => "") });
      }
      if (slices.due()) await slices.turn();
    }
  }

  /** Rebuilds the documents whose parts changed. Returns those of `k8sResources` templates, which are not files. */
  async build(mounts: Mounts, profiles: Profiles, slices: Slices): Promise<Map<Root, readonly Block[]>> {
    const manifests = new Map<Root, readonly Block[]>();
    for (const [path, document] of this.documents) {
      const { owner, target, parts, built } = document;
      if (built !== undefined && parts.every((part, i) => partVersion(part, mounts, profiles) === built[i])) continue;
      this.documents.set(path, { ...document, built: parts.map((part) => partVersion(part, mounts, profiles)) });
      let blocks = await joinParts(document, mounts, profiles, slices);
      if ("processing" in target && target.processing !== undefined) {
        try {
          blocks = await target.processing.apply(blocks, slices);
          this.failures.delete(path);
        } catch (error) {
          if (!(error instanceof TemplateError)) throw error;
          this.failures.set(path, { problem: error.problem, owners: [owner] });
          continue;
        }
      }
      if (target.kind === "resources") manifests.set(target, blocks);
      else this.set(path, this.#toFile(target, blocks));
    }
    return manifests;
  }

  /** Queues a file for `flush`; undefined removes it. `cause` names the object responsible. */
  set(path: string, file: PlanFile | undefined, cause = ""): void {
    const was = this.#trees.files.get(path);
    const kind = (file ?? was)?.kind;
    // Record which object changed the file, so that the reason for a reload can name it. Maps and haproxy.cfg need no
    // such record, because their changes are traced by content.
    if (kind !== "map" && kind !== "config" && was?.digest !== file?.digest) this.#origins.note(`file ${path}`, cause);
    this.#pending.set(path, file);
  }

  async flush(slices: Slices): Promise<void> {
    const maps = new Map<string, PlanMap | undefined>();
    for (const [path, file] of this.#pending) {
      this.bytes += (file?.size ?? 0) - (this.#trees.files.get(path)?.size ?? 0);
      const ordered = this.#meta.mapOrder.get(path) ?? !isSettingsMap(path);
      const fields = this.#meta.mapFields.get(path);
      if (file?.kind === "map") maps.set(path, { ordered, fileDigest: file.digest, ...(fields && { fields }) });
      else if (this.#trees.maps.get(path) !== undefined) maps.set(path, undefined);
    }
    const files = await updateInSlices(this.#trees.files, this.#pending, slices);
    this.#trees = { files, maps: this.#trees.maps.update(maps) };
    this.#pending.clear();
  }

  #toFile(target: Root | OutputFile, blocks: readonly Block[]): PlanFile {
    const before = this.#trees.files.get(target.path);
    const content = target.kind === "crtlist" ? groupCrtList(blocks) : blocks;
    return planFile(target.path, target.kind as PlanFile["kind"], content, {
      ...("entry" in target
        ? { reloadOnChange: target.entry.reloadOnPush ?? true }
        : { reloadOnChange: target.reloadOnPush, secret: target.secret }),
      ...(before !== undefined && { before }),
    });
  }

  /**
   * Root templates that register the same path must give it the same content. If snippets register it for several
   * watched objects, the first in sort order wins, so that one object cannot fail the render.
   */
  #checkConflict(path: string, first: Contribution<OutputFile> | undefined): void {
    this.failures.delete(path);
    if (first?.owner.kind !== "root") return;
    const other = this.registered
      .all(path, this.#roots.length)
      .find(({ owner, value }) => owner.kind === "root" && !sameOutput(value, first.value));
    if (other === undefined) return;
    const message = `${path} is registered, but ${first.owner.template} registers it with other content`;
    const problem = templateProblem(other.owner.template, message, "rename one of the files");
    this.failures.set(path, { problem, owners: [other.owner, first.owner] });
  }
}

/**
 * Compares two registered files. Their content may have placeholders for strings that snippets published. Each template
 * run numbers its placeholders separately, so they are compared by what they refer to.
 */
function sameOutput(a: OutputFile, b: OutputFile): boolean {
  if (a.blocks !== undefined || b.blocks !== undefined) {
    if (a.segments !== undefined || b.segments !== undefined) return false;
    const digested = (file: OutputFile): OutputFile => ({ ...file, content: rootDigest(blocksOf(file)) });
    return sameFile(digested(a), digested(b));
  }
  const comparable = (file: OutputFile): OutputFile =>
    file.segments === undefined
      ? file
      : {
          ...file,
          content: resolveText(file.segments, (slot) => (slot.kind === "fragment" ? `\0${slot.key}\0` : "")),
        };
  return sameFile(comparable(a), comparable(b));
}
