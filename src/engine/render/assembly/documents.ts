/**
 * A document is a file made of a template's own text and inserted parts, such as snippet output. It is rebuilt when
 * either changes.
 *
 * A profile is a named `defaults` section that backends share. The profile group is the place in haproxy.cfg where all
 * of them are printed.
 */
import { cutBytes } from "../../plan/index.ts";
import type { Block } from "../../plan/types.ts";
import { bytesOfText } from "../../templating/index.ts";
import type { Root } from "../compile/entry-points.ts";
import type { Slices } from "../graph/time-slicer.ts";
import type { BackendDeclaration } from "../registry/backend-declaration.ts";
import type { NodeId, OutputFile } from "../state/nodes.ts";
import { endingOf, endsLine, wholeLines } from "./line-blocks.ts";
import type { Mounts } from "./mounts.ts";
import type { Profiles } from "./profiles.ts";
import {
  type FragmentSlot,
  type MountSlot,
  type Slot,
  type ProfileGroupSlot,
  resolveText,
  type Segment,
} from "./segments.ts";

type Part = { readonly kind: "text"; readonly blocks: readonly Block[] } | MountSlot | FragmentSlot | ProfileGroupSlot;

export interface Document {
  readonly owner: NodeId;
  /** The root template that produces this document, or the file that the template `owner` registered. */
  readonly target: Root | OutputFile;
  readonly parts: readonly Part[];
  /** Backend declarations in the text. */
  readonly backends?: ReadonlySet<BackendDeclaration>;
  /** The result of `partVersion` for each part when the file was last built. */
  readonly built?: readonly unknown[];
}

export function splitParts(segments: readonly Segment[], textOf: (slot: Slot) => string): Part[] {
  const parts: Part[] = [];
  let run: Segment[] = [];
  const flush = (): void => {
    const blocks = cutBytes(bytesOfText(resolveText(run, textOf)));
    if (blocks.length > 0) parts.push({ kind: "text", blocks });
    run = [];
  };
  let afterGroup = false;
  for (const segment of segments) {
    if (typeof segment === "string") {
      // The profile group's text ends with a newline, so a newline directly after it would leave an empty line.
      run.push(afterGroup && segment.startsWith("\n") ? segment.slice(1) : segment);
    } else if (segment.kind === "backend" || segment.kind === "section" || segment.kind === "profile-target") {
      run.push(segment);
    } else {
      flush();
      parts.push(segment);
    }
    afterGroup = typeof segment === "object" && segment.kind === "profiles";
  }
  flush();
  return parts;
}

/** A value whose identity changes only when the part's text changes. */
export function partVersion(part: Part, mounts: Mounts, profiles: Profiles): unknown {
  if (part.kind === "text") return part;
  return part.kind === "profiles" ? profiles.groupBlocks() : mounts.tree(part);
}

export async function joinParts(
  { parts, target }: Document,
  mounts: Mounts,
  profiles: Profiles,
  slices: Slices,
): Promise<readonly Block[]> {
  const lists: (readonly Block[])[] = [];
  let whole = true;
  for (const part of parts) {
    if (part.kind === "mount" || part.kind === "fragment") {
      const mounted = await mounts.blocks(part, slices);
      lists.push(mounted.blocks);
      whole &&= mounted.whole;
    } else {
      lists.push(part.kind === "text" ? part.blocks : profiles.groupBlocks());
      whole &&= lists.at(-1)!.every(endsLine);
    }
  }
  const blocks = ([] as Block[]).concat(...lists);
  return whole && blocks.length > 0 ? blocks : wholeLines(blocks, "entry" in target ? "\n" : endingOf(target));
}
