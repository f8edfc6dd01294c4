/**
 * One execution of a template: its view of the inputs, and the dependencies that it records. A root template produces a
 * whole file or Kubernetes objects. An incremental snippet is a template that runs once per watched object; each such
 * run is cached as an instance.
 */
import { type AliasView, isClosedForm, type KubeObject, objectId } from "../../stores/index.ts";
import { type Suspension, TemplateFault } from "../../templating/index.ts";
import { positionProfiles } from "../assembly/profile-position.ts";
import { type Segment, Tokens } from "../assembly/segments.ts";
import type { Component } from "../compile/components.ts";
import type { Program } from "../compile/program.ts";
import { Recorder } from "../effects/recorder.ts";
import { SharedValues } from "../globals/shared.ts";
import type { PlanContext } from "../registry/plan-registry.ts";
import { Dependency, externalKey, objectDependency, storeDependency } from "../state/dependency-index.ts";
import type { Graph, Views } from "../state/graph.ts";
import { type NodeId, NONE, type ObservedRead, outputOf, type Returned, type RunResult } from "../state/nodes.ts";
import { CONTEXT, type ContextField, type Inputs, isBuiltInSource } from "./inputs.ts";
import { GroupSequence } from "./sequence.ts";

/** The state that all template runs of one render share. */
export interface RunScope {
  readonly program: Program;
  readonly graph: Graph;
  /** During the first render of an edited configuration, the graph of the active one. */
  readonly predecessor: Graph | undefined;
  readonly inputs: Inputs;
  readonly plans: PlanContext;
  readonly nonce: string;
  /**
   * Caches the published values of each cell (a key-value table that snippets fill), so that they are sorted once for
   * all readers.
   */
  readonly cellValues: Map<string, readonly unknown[]>;
  /** By the function's name and props, which most calls repeat. */
  readonly functionIds: Map<string, NodeId>;
  /** By dependency key, the first node that asked `hasOtherReaders` about it. */
  readonly firstReaders: Map<string, NodeId>;
}

export interface Job {
  readonly id: NodeId;
  readonly views: Views;
  /** Absent for a root template. */
  readonly component?: Component;
  readonly item?: KubeObject;
  readonly props?: Readonly<Record<string, unknown>>;
  /** The values of `shared.Get` and `shared.ComputeIfAbsent`. Set only for root templates. */
  readonly shared?: SharedValues;
  /** Set for a function that runs as a part of its caller, and not as a node of its own. */
  readonly caller?: Run;
}

/** Runs a function within its caller's time slices. */
type RunFunction = (job: Job, caller: Run) => Generator<Suspension, Returned, unknown>;

export class Run {
  readonly scope: RunScope;
  readonly job: Job;
  readonly recorder: Recorder;
  readonly reads = new Set<string>();
  /** Checks the order in which incremental snippets are rendered. Set only for root templates. */
  readonly sequence: GroupSequence | undefined;
  externalReads: Map<string, ObservedRead> | undefined;
  /** An input is not loaded yet. The run's result or error is discarded. */
  suspended = false;
  /** The number of values in the cells that the run has read whole. */
  selectedValues = 0;
  /** The value that a function has passed to `shared.Return`. */
  returned: unknown = null;
  /** The results of the functions that ran as a part of this run, by `NodeId.order`. */
  inlined: Map<string, Returned> | undefined;
  /** Set by `shared.SelectEach`. */
  parts: readonly NodeId[] | undefined;
  requestedBy: NodeId | undefined;
  readonly runFunction: RunFunction;
  #views: Views;
  #shared: SharedValues | undefined;

  constructor(scope: RunScope, job: Job, runFunction: RunFunction) {
    const { program, graph } = scope;
    this.runFunction = runFunction;
    this.scope = scope;
    this.job = job;
    this.#views = job.views;
    const tokens = job.shared === undefined ? new Tokens(scope.nonce) : (job.shared.tokens ??= new Tokens(scope.nonce));
    this.recorder = new Recorder(job.id, tokens, program.paths, scope.plans);
    if (job.id.kind !== "root") return;
    this.sequence = new GroupSequence(program, (group) => {
      if (this.isMain) return false;
      this.reads.add(Dependency.mainGroups);
      return outputOf(graph.node(program.roots[0]!.id)).usage?.completedGroups.has(group) === true;
    });
  }

  get isMain(): boolean {
    return this.job.id === this.scope.program.roots[0]!.id;
  }

  /**
   * The values of `shared.Get` and `shared.ComputeIfAbsent`. Root templates share one set; each snippet instance has
   * its own.
   */
  get shared(): SharedValues {
    return (this.#shared ??= this.job.shared ?? new SharedValues());
  }

  get usesShared(): boolean {
    return this.#shared !== undefined;
  }

  /** Throws if an incremental snippet has not declared the effect. Root templates may use every effect. */
  require(effect: string, call = effect): void {
    const { component } = this.job;
    if (component?.effects.has(effect) === false) {
      throw new TemplateFault(
        `snippet ${component.name} uses ${call} without declaring it`,
        `add ${effect} to incremental.effects`,
      );
    }
  }

  get views(): Views {
    return this.#views;
  }

  /** Whether the run sees objects as they were watched, before `deriveResource`. */
  get #readsRaw(): boolean {
    return (this.job.caller ?? this).job.component?.effects.has("deriveResource") === true;
  }

  /** Depends on everything that a function has read. */
  adoptReads({ reads, externalReads }: Run): void {
    for (const key of reads) this.reads.add(key);
    for (const [key, read] of externalReads ?? []) (this.externalReads ??= new Map()).set(key, read);
  }

  view(alias: string): AliasView | undefined {
    return this.#views.get(alias);
  }

  /** The objects whose index key starts with `keys`. */
  objects(alias: string, keys: readonly string[]): readonly KubeObject[] {
    this.reads.add(storeDependency(this.#readsRaw, alias, keys));
    const view = this.view(alias);
    if (view === undefined) return [];
    return this.#visible(view, keys.length === 0 ? view.list() : view.fetch(keys));
  }

  /** Implements `hasOtherReaders`. The graph lags behind a batch of runs, so those that asked count too. */
  hasOtherReaders(alias: string, keys: readonly string[]): boolean {
    const { firstReaders, graph } = this.scope;
    const key = storeDependency(this.#readsRaw, alias, keys);
    if (!firstReaders.has(key)) {
      if (graph.dependencies.hasReaders(key)) return true;
      firstReaders.set(key, this.job.id);
    }
    return firstReaders.get(key) !== this.job.id;
  }

  /** The object with this `namespace/name`, or null. */
  object(alias: string, id: string): KubeObject | null {
    const stored = this.#stored(alias, id);
    return stored === undefined ? null : (this.#visible(this.view(alias)!, [stored])[0] ?? null);
  }

  /** Implements `resources.ALIAS.State`. */
  objectState(alias: string, id: string): string {
    const stored = this.#stored(alias, id);
    if (stored === undefined || isClosedForm(stored)) return "absent";
    const reading = this.scope.inputs.reading(this.view(alias)!, stored);
    if (reading === undefined) this.suspended = true;
    return reading?.state ?? "current";
  }

  #stored(alias: string, id: string): KubeObject | undefined {
    this.reads.add(objectDependency(this.#readsRaw, alias, id));
    return this.view(alias)?.get(id);
  }

  #visible(view: AliasView, stored: readonly KubeObject[]): readonly KubeObject[] {
    // `filter` also copies the view's cached list, which a template could otherwise sort in place.
    const found = stored.filter((object) => !isClosedForm(object));
    if (view.loader === undefined) return found;
    return found.flatMap((stub) => {
      const object = this.scope.inputs.object(view, stub);
      if (object !== undefined) return object ?? NONE;
      // Continue with the object's stub (its metadata and indexed fields), to find the other unloaded objects that this
      // run reads. All are then loaded in one batch.
      this.suspended = true;
      return stub;
    });
  }

  /**
   * Builds the run's result. Throws TemplateFault for errors that show only at the end, such as rendering only some of
   * the snippets with the same `incremental.group`.
   */
  finish(segments: readonly Segment[]): RunResult {
    if (this.job.id.kind === "function") return { ...this.recorder.result(NONE), returned: { value: this.returned } };
    const result = this.recorder.result(this.isMain ? positionProfiles(segments) : segments, this.sequence?.finish());
    for (const { path } of result.files) {
      const root = this.scope.program.roots.find((each) => each.path === path);
      if (root !== undefined) {
        throw new TemplateFault(
          `${path} is registered, but ${root.id.template} also renders it`,
          "rename one of the files",
        );
      }
    }
    const { parts = [], requestedBy } = this;
    return requestedBy === undefined ? result : { ...result, requestedBy, ...(parts.length > 0 && { parts }) };
  }

  /** Implements `deriveResource`: later reads return `object` instead of the stored object of the same name. */
  derive(alias: string, object: KubeObject): void {
    const entry = { alias, id: objectId(object), object, stored: true };
    this.recorder.derived.push(entry);
    this.inlined = undefined;
    this.#views = new Map(this.#views).set(alias, this.view(alias)?.overlay([entry]));
  }

  /**
   * Reads `RenderContext.external[source]`; null when there is no such source. Requests with the same key must be
   * equal.
   */
  external(source: string, key: string, request?: unknown): unknown {
    // Content is accepted or rejected by trying it on the objects that read it.
    if (!isBuiltInSource(source) && this.job.id.kind === "function") {
      throw new TemplateFault(
        `a function cannot read ${source} content`,
        "read it in the caller, and pass it in props",
      );
    }
    const read = { source, key, request, template: this.job.id.template };
    const answer = this.scope.inputs.peek(read);
    if (answer === undefined) {
      // A suspended run may have built this request from an object that is not loaded yet, so do not send it.
      if (!this.suspended) this.scope.inputs.queue(read);
      this.suspended = true;
      throw new Error(`waiting for ${source} content`);
    }
    (this.externalReads ??= new Map()).set(externalKey(read), { ...read, answer });
    return answer;
  }

  /** Reads a field of the render context and depends on it. */
  context(field: ContextField, argument = ""): unknown {
    return this.external(CONTEXT, `${field}:${argument}`, argument);
  }

  /**
   * The output of all instances of a snippet as one string. Each backend that they declared appears as a placeholder,
   * which is replaced with its text later.
   */
  snippetText(snippet: string): string {
    this.sequence?.mount(snippet);
    this.reads.add(Dependency.snippetText + snippet);
    const segments = this.scope.graph.text(snippet);
    return segments.map((each) => (typeof each === "string" ? each : this.recorder.tokens.make(each))).join("");
  }
}
