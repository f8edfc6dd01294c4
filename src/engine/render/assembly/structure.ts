/**
 * Digests the structure of haproxy.cfg, which only a reload can change: the template's own text by section, and the
 * text that incremental snippets write outside declared backends, keyed by the section that they are rendered in.
 *
 * An incremental snippet is a template that runs once per watched object; each such run is cached as an instance.
 */
import {
  joinPieces,
  mountDiscriminator,
  PREAMBLE,
  removableKey,
  SECTION_ORDER,
  sha256,
  structureKey,
  structurePieces,
  structureValue,
} from "../../plan/index.ts";
import type { Digest } from "../../plan/types.ts";
import { OrderedTree } from "../../stores/index.ts";
import { type Slot, resolveText, type Segment } from "./segments.ts";

/** An incremental snippet that haproxy.cfg renders, and the header of the enclosing section. */
interface Mount {
  readonly snippet: string;
  readonly header: string;
}

/** Changes to the structure tree. Undefined removes a key. */
export type StructureChanges = Map<string, Digest | undefined>;

const NOTHING: readonly string[] = [];

export class ConfigStructure {
  #own: ReadonlyMap<string, Digest> = new Map();
  #mounts: readonly Mount[] = [];
  /** Digests of the text that instances write outside declared backends, by `snippet\0key`. */
  readonly #residues: OrderedTree<{ readonly key: string; readonly digest: Digest }>;

  constructor(from?: ConfigStructure) {
    this.#residues = new OrderedTree(from && from.#residues);
    if (from === undefined) return;
    this.#own = from.#own;
    this.#mounts = from.#mounts;
  }

  /**
   * Records an instance's text outside its backends; "" if it has none or was removed. Returns the changed structure
   * keys.
   */
  setResidue(snippet: string, key: string, text: string, changes: StructureChanges): readonly string[] {
    const id = `${snippet}\0${key}`;
    const pieces = text.trim() === "" ? [] : structurePieces(text, "").pieces;
    const digest = pieces.length === 0 ? undefined : structureValue(joinPieces(pieces));
    if (this.#residues.get(id)?.digest === digest) return NOTHING;
    this.#residues.put(id, digest === undefined ? undefined : { key, digest });
    const changed = this.#mounts.flatMap((mount, index) =>
      mount.snippet === snippet ? [mountKey(mount.header, index, snippet, key)] : [],
    );
    for (const each of changed) changes.set(each, digest);
    return changed;
  }

  /** Records the output of the haproxy.cfg template, and returns the changes to the structure tree. */
  setMain(segments: readonly Segment[]): StructureChanges {
    const { own, mounts } = readMain(segments);
    const changes: StructureChanges = new Map(own);
    for (const key of this.#own.keys()) if (!own.has(key)) changes.set(key, undefined);
    this.#own = own;
    if (!sameMounts(mounts, this.#mounts)) {
      this.#eachResidue(this.#mounts, (key) => changes.set(key, undefined));
      this.#eachResidue(mounts, (key, digest) => changes.set(key, digest));
      this.#mounts = mounts;
    }
    return changes;
  }

  #eachResidue(mounts: readonly Mount[], each: (key: string, digest: Digest) => void): void {
    mounts.forEach(({ snippet, header }, index) => {
      for (const { key, digest } of this.#residues.withPrefix(`${snippet}\0`)) {
        each(mountKey(header, index, snippet, key), digest);
      }
    });
  }
}

function readMain(segments: readonly Segment[]): { own: Map<string, Digest>; mounts: Mount[] } {
  const own = new Map<string, Digest>();
  const mounts: Mount[] = [];
  const counts = new Map<string, number>();
  const headers: string[] = [];
  let header = PREAMBLE;
  let run: (string | Slot)[] = [];
  const flush = (): void => {
    const cut = structurePieces(
      resolveText(run, () => ""),
      header,
    );
    for (const piece of cut.pieces) {
      if (piece.isRemovable === true) {
        own.set(removableKey(piece.header, piece.digest), structureValue(piece));
        continue;
      }
      const count = counts.get(piece.header) ?? 0;
      counts.set(piece.header, count + 1);
      own.set(structureKey(piece.header, `text ${count}`), structureValue(piece));
      headers.push(piece.header);
    }
    header = cut.header;
    run = [];
  };
  for (const segment of segments) {
    if (typeof segment === "object" && segment.kind === "mount") {
      flush();
      mounts.push({ snippet: segment.snippet, header });
    } else if (typeof segment === "object" && segment.kind === "profiles") {
      // The text around the profiles has keys of its own, because a move of the group needs no reload.
      const { before = "", after = "" } = segment.layout;
      for (const [index, piece] of structurePieces(`${before}\n${after}`, PREAMBLE).pieces.entries()) {
        own.set(structureKey(piece.header, `profile group ${index}`), structureValue(piece));
      }
      run.push(segment);
    } else {
      run.push(segment);
    }
  }
  flush();
  own.set(structureKey(SECTION_ORDER, ""), sha256(headers.join("\n")));
  return { own, mounts };
}

function mountKey(header: string, index: number, snippet: string, key: string): string {
  return structureKey(header, mountDiscriminator(index, snippet, key));
}

function sameMounts(a: readonly Mount[], b: readonly Mount[]): boolean {
  return (
    a.length === b.length && a.every((mount, i) => mount.snippet === b[i]?.snippet && mount.header === b[i]?.header)
  );
}
