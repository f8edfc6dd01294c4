/**
 * The nodes that a render still has to run, and the changes that it has made so far. A node is the cached result of one
 * template: a root template, which produces a whole file, or an instance, which is an incremental snippet rendered for
 * one watched object.
 */
import { intern } from "../../../common/intern.ts";
import { sameJson } from "../../stores/index.ts";
import { Dependency, sameList } from "../state/dependency-index.ts";
import type { Graph } from "../state/graph.ts";
import {
  EMPTY_RESULT,
  type GraphNode,
  type NodeChange,
  type NodeId,
  NONE,
  outputOf,
  partsOf,
  sourceName,
} from "../state/nodes.ts";
import { reuseId, reuseReads, reuseResult } from "../state/reuse.ts";
import type { Completion } from "./executor.ts";
import { Causes } from "./invalidation-causes.ts";

export class Worklist {
  /** A counter that increases whenever a node changes. */
  revision = 0;
  /** By `NodeId.order`. */
  readonly changes = new Map<string, NodeChange>();
  /** The objects whose changes made root templates run. */
  readonly causes = new Causes();
  /** The root templates and `bindingsTemplate`s that still have to run. */
  readonly templates = new Set<NodeId>();
  /** Pending instances and functions by snippet, then by node order. */
  readonly #instances = new Map<string, Map<string, NodeId>>();
  /** The same for parts. They run after their instance, which decides whether they still exist. */
  readonly #parts = new Map<string, Map<string, NodeId>>();
  /**
   * Dependency keys (each names one input) whose many readers are already queued. Queuing them once is enough, because
   * all writers of an input run before its readers.
   */
  readonly #invalidated = new Set<string>();
  /** The functions that may have no caller, by `NodeId.order`. */
  readonly #maybeUncalled = new Set<string>();
  readonly #graph: Graph;
  readonly #predecessor: Graph | undefined;

  /** New nodes share equal parts with those of `predecessor`, the graph of another configuration. */
  constructor(graph: Graph, predecessor: Graph | undefined) {
    this.#graph = graph;
    this.#predecessor = predecessor;
  }

  add(id: NodeId, cause = ""): void {
    if (id.kind === "instance" || id.kind === "function") {
      const queue = id.part === undefined ? this.#instances : this.#parts;
      const pending = queue.get(id.template) ?? new Map<string, NodeId>();
      queue.set(id.template, pending.set(id.order, id));
    } else {
      this.templates.add(id);
      if (id.kind === "root") this.causes.add(cause);
    }
  }

  /** Queues an instance whose object or props changed. Its parts see those too. */
  addWithParts(id: NodeId): void {
    this.add(id);
    for (const part of partsOf(this.#graph.node(id))) this.add(part);
  }

  /** Queues every node that read the value identified by `key`. */
  invalidate(key: string, cause = ""): void {
    if (this.#invalidated.has(key)) return;
    const readers = this.#graph.dependencies.readers(key);
    if (readers.length > 8) this.#invalidated.add(key);
    for (const id of readers) this.add(id, cause);
  }

  takeInstances(snippet: string): Iterable<NodeId> {
    const pending = this.#instances.get(snippet);
    this.#instances.delete(snippet);
    return pending?.values() ?? NONE;
  }

  takeParts(snippet: string): Iterable<NodeId> {
    const pending = this.#parts.get(snippet);
    this.#parts.delete(snippet);
    return pending?.values() ?? NONE;
  }

  /** Stores the outcome of a run. A node that failed keeps its last result. A function fails only in its callers. */
  complete({ run, result: fresh, problem }: Completion): GraphNode {
    const { id, views } = run.job;
    if (id.kind === "function" && problem !== undefined) {
      return this.complete({ run, result: { ...EMPTY_RESULT, returned: { value: null, problem } } });
    }
    const before = this.#graph.node(id);
    const earlier = before ?? this.#predecessor?.node(id);
    const result = fresh && reuseResult(fresh, earlier);
    const after: GraphNode = {
      id: before?.id ?? reuseId(id, earlier),
      reads: run.reads.size === 0 ? NONE : reuseReads([...run.reads].map(intern), earlier),
      externalReads: run.externalReads === undefined ? NONE : [...run.externalReads.values()],
      result: result ?? before?.result ?? EMPTY_RESULT,
      // If several instances print a `shared.Unique` text with the same key, only one is kept. The winner is known only
      // after all snippets that share those keys have run, so keep the previous output until then.
      output: result === undefined || result.uniques.length > 0 ? outputOf(before) : result,
      problem,
      item: problem && id.source && views.get(id.source.alias)?.get(id.source.id),
      usesShared: run.usesShared,
    };
    this.replace(before, after);
    return after;
  }

  replace(before: GraphNode | undefined, after: GraphNode | undefined): void {
    const id = (after ?? before)?.id;
    if (id === undefined) return;
    const change = { id, before, after };
    this.#graph.apply(change);
    this.revision++;
    const earlier = this.changes.get(id.order);
    this.changes.set(id.order, earlier === undefined ? change : { ...earlier, after });
    if (id.kind === "instance" && !sameList(outputOf(before).segments, outputOf(after).segments)) {
      this.invalidate(Dependency.snippetText + id.template, sourceName(id));
    }
    for (const key of before?.reads ?? NONE) {
      if (key.startsWith(Dependency.returned)) this.#maybeUncalled.add(key.slice(1));
    }
    this.#replaceParts(partsOf(before), partsOf(after));
    if (id.kind !== "function" || after === undefined) return;
    // Even a new function may have no caller, because the run that called it may have been discarded.
    if (before === undefined) this.#maybeUncalled.add(id.order);
    else if (!sameJson(before.result.returned, after.result.returned)) this.invalidate(Dependency.returned + id.order);
  }

  /** Queues an instance's new parts, and removes those that it no longer has. */
  #replaceParts(before: readonly NodeId[], after: readonly NodeId[]): void {
    if (before === after) return;
    const obsolete = new Map(before.map((part) => [part.order, part]));
    for (const part of after) {
      const existed = obsolete.delete(part.order);
      if (!existed) this.add(part);
    }
    for (const part of obsolete.values()) {
      this.#parts.get(part.template)?.delete(part.order);
      this.replace(this.#graph.node(part), undefined);
    }
  }

  /** Removes the functions that nothing calls any more, yielding after each. */
  *removeUncalled(): Generator<void> {
    for (const order of this.#maybeUncalled) {
      this.#maybeUncalled.delete(order);
      if (!this.#graph.dependencies.hasReaders(Dependency.returned + order)) {
        this.replace(this.#graph.node({ order }), undefined);
      }
      yield;
    }
  }
}
