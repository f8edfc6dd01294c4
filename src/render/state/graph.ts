/** The nodes of one render state and their indexes. A transaction changes its own fork, which costs O(1) to create. */
import { type AliasView, type KubeObject, OrderedTree } from "../../stores/index.ts";
import type { Segment } from "../assembly/segments.ts";
import { DependencyIndex } from "./dependency-index.ts";
import { type GraphNode, type NodeChange, type NodeId, NONE, outputOf } from "./nodes.ts";
import { Publications } from "./publications.ts";

export type Views = ReadonlyMap<string, AliasView | undefined>;

export class Graph {
  readonly dependencies: DependencyIndex;
  readonly publications: Publications;
  /** Objects that components derived, by `alias\0id`. */
  readonly derived: OrderedTree<KubeObject>;
  /** The stores before and after derivation. */
  rawViews: Views;
  views: Views;
  instanceCount: number;
  /** The hour of the last evaluation, counted from 1970. */
  hour: number;
  readonly #nodes: OrderedTree<GraphNode>;
  readonly #failed: OrderedTree<GraphNode>;
  /** Only instances that have text, so that a root pays nothing for the others. */
  readonly #texts: OrderedTree<readonly Segment[]>;

  constructor(from?: Graph) {
    this.dependencies = new DependencyIndex(from?.dependencies);
    this.publications = new Publications(from?.publications);
    this.derived = new OrderedTree(from?.derived);
    this.rawViews = from?.rawViews ?? new Map();
    this.views = from?.views ?? new Map();
    this.instanceCount = from?.instanceCount ?? 0;
    this.hour = from?.hour ?? 0;
    this.#nodes = new OrderedTree(from && from.#nodes);
    this.#failed = new OrderedTree(from && from.#failed);
    this.#texts = new OrderedTree(from && from.#texts);
  }

  node(id: NodeId): GraphNode | undefined {
    return this.#nodes.get(id.order);
  }

  nodes(): readonly GraphNode[] {
    return this.#nodes.values();
  }

  instances(snippet: string): readonly GraphNode[] {
    return this.#nodes.withPrefix(`${snippet}\0`);
  }

  text(snippet: string): readonly Segment[] {
    return this.#texts.withPrefix(`${snippet}\0`).flat();
  }

  /** The nodes whose last run failed, sorted by `NodeId.order`. */
  failed(): readonly GraphNode[] {
    return this.#failed.values();
  }

  apply({ id, before, after }: NodeChange): void {
    this.#nodes.put(id.order, after);
    this.#failed.put(id.order, after?.problem === undefined ? undefined : after);
    this.dependencies.replace(id, before, after);
    this.publications.replace(before?.result.publications ?? NONE, after?.result.publications ?? NONE);
    if (id.kind !== "instance") return;
    this.instanceCount += Number(after !== undefined) - Number(before !== undefined);
    const { segments } = outputOf(after);
    if (segments !== outputOf(before).segments) this.#texts.put(id.order, segments.length === 0 ? undefined : segments);
  }
}
