/**
 * The immutable nodes of the render graph. Each is the cached result of one of these: a root template, which produces a
 * whole file; a `bindingsTemplate`, which selects the resources that a snippet runs for; an instance, which is one
 * incremental snippet rendered for one watched object; or a function, which is a snippet that instances call.
 *
 * Snippets publish values in named key-value tables, called cells. If several publish the same key, one of them wins.
 */
import { intern } from "../../../common/intern.ts";
import { canonicalJson, objectName } from "../../plan/index.ts";
import type { Block } from "../../plan/types.ts";
import type { KubeObject, ObjectKey, OverlayEntry } from "../../stores/types.ts";
import type { TemplateProblem } from "../../templating/types.ts";
import type { Segment } from "../assembly/segments.ts";
import type { RegisteredFile } from "../globals/file-registry.ts";
import type { BackendDeclaration } from "../registry/backend-declaration.ts";
import { type Declared, NOTHING_DECLARED } from "../registry/plan-registry.ts";
import type { ExternalRead, StatusPatch, TemplateEvent } from "../types.ts";

export interface NodeId {
  readonly kind: "root" | "bindings" | "instance" | "function";
  /**
   * A unique sort key: root templates first, then by snippet, watched resource, namespace and name. In a conflict, the
   * node that sorts first wins.
   */
  readonly order: string;
  /** The root template or the snippet. */
  readonly template: string;
  /** The source object of an instance. */
  readonly source?: ObjectKey & { readonly kind: string };
  /** The arguments of a function. */
  readonly props?: Readonly<Record<string, unknown>>;
  /**
   * Set for a part, which is a further instance for the same object that `shared.SelectEach` adds. `key` is that of the
   * published value that it runs for, and `suffix` is what its `order` adds to that of the object's own instance.
   */
  readonly part?: { readonly key: string; readonly suffix: string };
}

export function functionId(template: string, props: NonNullable<NodeId["props"]>): NodeId {
  return { kind: "function", order: [template, canonicalJson(props)].join("\0"), template, props };
}

export function instanceId(template: string, source: NonNullable<NodeId["source"]>): NodeId {
  const order = [template, source.alias, source.id.replace("/", "\0")].join("\0");
  return { kind: "instance", order: intern(order), template, source };
}

/** Parts sort directly after their instance, in the order of `shared.SelectValues`. */
export function partId(instance: NodeId, { owner, index, key }: Publication): NodeId {
  // The instance's own effects are sorted by its order followed by \0, so \x01 puts those of its parts after them.
  const suffix = ["\x01", owner.order, "\0", index.toString(36).padStart(5, "0"), key].join("");
  return { ...instance, order: [instance.order, suffix].join(""), part: { key, suffix } };
}

/** Formats a node's source object as `Ingress default/web`. "" if it has none. */
export function sourceName({ source }: NodeId): string {
  return source === undefined ? "" : objectName(source.kind, source.id);
}

/** A value that a node adds to a table that several nodes fill, such as the backends by name. */
export interface Contribution<T> {
  readonly order: string;
  readonly owner: NodeId;
  readonly value: T;
}

export function contribution<T>(owner: NodeId, value: T): Contribution<T> {
  return { order: owner.order, owner, value };
}

/** A value from `shared.Publish`, `PublishRanked` or `Unique`. Its `order` sorts by rank, then owner, then `index`. */
export interface Publication extends Contribution<unknown> {
  /** Identifies the cell that the value is published in. It comes from `cellKey`. */
  readonly cell: string;
  /** `cell` followed by the published key. */
  readonly key: string;
  readonly ranked: boolean;
  /** Call order among the owner's publications in this cell. */
  readonly index: number;
}

/**
 * The result of a `bindingsTemplate`: for each watched resource that it selects, the `props` that the instances get.
 */
export type Bindings = ReadonlyMap<string, Readonly<Record<string, unknown>>>;

export interface OutputFile extends RegisteredFile {
  /** The content, split at its placeholders for published strings that are inserted later. Unset if it has none. */
  readonly segments?: readonly Segment[];
  /** Replaces `content`, so that the render's output shares these bytes instead of holding a second copy. */
  readonly blocks?: readonly Block[];
}

/** The incremental snippets that a root template used. */
export interface SnippetUsage {
  readonly mounted: ReadonlySet<string>;
  readonly completedGroups: ReadonlySet<string>;
  readonly readGroups: ReadonlySet<string>;
}

/** What the callers of a function get. If the function failed, they fail with its problem. */
export interface Returned {
  readonly value: unknown;
  readonly problem?: TemplateProblem;
}

/** The result of a successful run. */
export interface RunResult {
  readonly segments: readonly Segment[];
  readonly declared: Declared;
  readonly events: readonly TemplateEvent[];
  readonly files: readonly OutputFile[];
  readonly statusPatches: readonly StatusPatch[];
  readonly publications: readonly Publication[];
  readonly derived: readonly OverlayEntry[];
  /** The texts passed to `shared.Unique`, which prints only one text per key. They are also in `publications`. */
  readonly uniques: readonly Publication[];
  /**
   * The backends declared with `BackendWhenAny`. Each is used only if this node wins one of the listed published keys.
   */
  readonly conditions?: ReadonlyMap<BackendDeclaration, readonly string[]> | undefined;
  readonly usage?: SnippetUsage | undefined;
  readonly bindings?: Bindings;
  readonly returned?: Returned;
  /** The parts that run for the further values of `shared.SelectEach`. */
  readonly parts?: readonly NodeId[];
  /** The node that published the value which `shared.SelectEach` returned. */
  readonly requestedBy?: NodeId;
}

export const NONE: readonly never[] = [];

/** An exact-size copy for long-lived state: an array that grew by `push` has spare capacity. */
export function compact<T>(list: readonly T[]): readonly T[] {
  return list.length === 0 ? NONE : list.slice();
}

export const EMPTY_RESULT: RunResult = {
  segments: NONE,
  declared: NOTHING_DECLARED,
  events: NONE,
  files: NONE,
  statusPatches: NONE,
  publications: NONE,
  derived: NONE,
  uniques: NONE,
};

export interface ObservedRead extends ExternalRead {
  readonly answer: unknown;
}

export interface GraphNode {
  readonly id: NodeId;
  /** The keys of the inputs that the last run read, even if it failed. */
  readonly reads: readonly string[];
  readonly externalReads: readonly ObservedRead[];
  /** The result of the last successful run. */
  readonly result: RunResult;
  /** `result` without the `shared.Unique` texts and `BackendWhenAny` backends that another node won. */
  readonly output: RunResult;
  readonly problem: TemplateProblem | undefined;
  /** The source object of a failed instance. */
  readonly item: KubeObject | undefined;
  /** The run used `shared` values or `first_seen`. */
  readonly usesShared: boolean;
}

/** How a render changed one node. */
export interface NodeChange {
  readonly id: NodeId;
  readonly before: GraphNode | undefined;
  readonly after: GraphNode | undefined;
}

export const outputOf = (node: GraphNode | undefined): RunResult => node?.output ?? EMPTY_RESULT;

export const partsOf = (node: GraphNode | undefined): readonly NodeId[] => node?.result.parts ?? NONE;

/** A problem and the nodes responsible for it. */
export interface Failure {
  readonly problem: TemplateProblem;
  readonly owners: readonly NodeId[];
}
