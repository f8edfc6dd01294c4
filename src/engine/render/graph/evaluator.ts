/**
 * Reruns the templates that new inputs affect, and updates their cached results (the graph). An incremental snippet
 * (`Component` in code) is a template that runs once per watched object; each such run is cached as an instance. An
 * alias is the name of a watched resource type, as in `resources.ALIAS`.
 *
 * There are three stages: the snippets that modify objects with `deriveResource`, the other snippet groups in
 * dependency order, and the root templates, which produce whole files. A stage invalidates only later stages, so an
 * instance completes at most once. A function that was called before is updated as soon as the groups that it consumes
 * are, and so before its callers.
 */
import { intern } from "../../../common/intern.ts";
import { objectName } from "../../plan/index.ts";
import {
  allValues,
  changesBetween,
  type EntryChange,
  isClosedForm,
  objectId,
  sameJson,
  type StoreChange,
} from "../../stores/index.ts";
import type { Component } from "../compile/components.ts";
import { PODS } from "../globals/resources.ts";
import { changedDependencies } from "../state/dependency-index.ts";
import type { Views } from "../state/graph.ts";
import { instanceId, type NodeId, NONE, outputOf, type Publication, sourceName } from "../state/nodes.ts";
import type { RenderContext } from "../types.ts";
import { activeBindings } from "./bindings.ts";
import type { Executor } from "./executor.ts";
import { setClock } from "./clock.ts";
import { CONTEXT, MAP_VALUES } from "./inputs.ts";
import { runRoots } from "./roots.ts";
import type { Job, RunScope } from "./run.ts";
import type { Slices } from "./time-slicer.ts";
import { Worklist } from "./worklist.ts";

/** The stores as one stage sees them, and the objects whose instances must run, by alias. */
interface StageInputs {
  readonly views: Views;
  readonly changed: ReadonlyMap<string, readonly NonNullable<NodeId["source"]>[]>;
}

const derivesResources = ({ effects }: Component): boolean => effects.has("deriveResource");

export class Evaluator {
  readonly work: Worklist;
  readonly winnerChanges: EntryChange<Publication>[] = [];
  readonly #scope: RunScope;
  readonly #executor: Executor;
  readonly #slices: Slices;
  /** The context that the graph was last evaluated with. */
  readonly #previous: RenderContext | undefined;
  /**
   * If several instances publish a value under the same key, only one wins. These instances may have won or lost a key,
   * which can change their output.
   */
  readonly #contested = new Map<string, NodeId>();

  constructor(scope: RunScope, executor: Executor, slices: Slices, previous: RenderContext | undefined) {
    this.#scope = scope;
    this.#executor = executor;
    this.#slices = slices;
    this.#previous = previous;
    this.work = new Worklist(scope.graph, scope.predecessor);
  }

  async evaluate(): Promise<void> {
    const { program, graph, inputs } = this.#scope;
    const { snapshot, haproxyPods } = inputs.context;
    const rawViews = new Map([...program.types.keys()].map((alias) => [alias, snapshot.alias(alias)]));
    rawViews.set(PODS, haproxyPods);
    this.#invalidateContext(rawViews);

    let views: Views = rawViews;
    const derivers = [...program.components.values()].filter(derivesResources);
    if (derivers.length > 0) {
      const raw = await this.#invalidateStores(graph.rawViews, rawViews, true);
      await this.#runComponents(derivers, raw);
      views = this.#deriveViews(raw);
    }
    const stage = await this.#invalidateStores(graph.views, views, false);
    graph.rawViews = rawViews;
    graph.views = views;

    const unfinishedGroups = new Set(program.groups.keys());
    const pendingFunctions = new Set(program.functions.values());
    for (const [group, members] of program.groups) {
      for (const each of pendingFunctions) {
        if (each.consumes.isDisjointFrom(unfinishedGroups) && pendingFunctions.delete(each)) {
          await this.#updateFunction(each, views);
        }
      }
      await this.#runComponents(
        members.filter((member) => !derivesResources(member)),
        stage,
      );
      unfinishedGroups.delete(group);
    }
    for (const _ of this.work.removeUncalled()) if (this.#slices.due()) await this.#slices.turn();
    await this.#settleWinners();

    // A root template that lacks an input stays queued. `round` counts the loads since one of them last completed.
    for (let round = 0; this.work.templates.size > 0; round++) {
      const pending = this.work.templates.size;
      await runRoots(this.#scope, this.work, this.#executor);
      if (this.work.templates.size < pending) round = 0;
      await this.#loadMissingInputs(round);
    }
  }

  /** Queues the readers of changed inputs other than objects. New capabilities or API versions queue everything. */
  #invalidateContext(views: Views): void {
    const { program, graph, inputs } = this.#scope;
    const { capabilities, external } = inputs.context;
    const previous = this.#previous;
    for (const key of setClock(graph, inputs.instant)) this.work.invalidate(key);
    const sameVersions = [...program.types.keys()].every(
      (alias) => views.get(alias)?.apiVersion === graph.rawViews.get(alias)?.apiVersion,
    );
    if (previous === undefined || !sameVersions || !sameJson(previous.capabilities, capabilities)) {
      this.work.causes.unknown = true;
      for (const { id } of [...program.roots, ...graph.nodes()]) this.work.add(id);
      for (const { bindings } of program.components.values()) if (bindings !== undefined) this.work.add(bindings);
      return;
    }
    const replaced = Object.keys({ ...previous.external, ...external }).filter(
      (name) => previous.external?.[name] !== external?.[name],
    );
    for (const source of [CONTEXT, MAP_VALUES, ...replaced]) {
      const keys = source === MAP_VALUES ? inputs.changedMapValues(previous) : undefined;
      for (const id of graph.dependencies.staleReaders(source, (read) => inputs.isStale(read), keys)) this.work.add(id);
    }
  }

  /** Queues the readers of changed objects. `raw` is true for the stores as they are before `deriveResource`. */
  async #invalidateStores(before: Views, views: Views, raw: boolean): Promise<StageInputs> {
    const changed = new Map<string, NonNullable<NodeId["source"]>[]>();
    // On the first render there is nothing to invalidate, and `#queueAllInstances` queues every object.
    if (this.#previous === undefined) return { views, changed };
    const recordChange = ({ alias, id }: Pick<StoreChange, "alias" | "id">): string => {
      const kind = (views.get(alias)?.get(id) ?? before.get(alias)?.get(id))?.kind ?? alias;
      if (!changed.has(alias)) changed.set(alias, []);
      changed.get(alias)!.push({ alias, id, kind });
      return alias === PODS ? "the HAProxy pods" : objectName(kind, id);
    };
    for (const [alias, view] of views) {
      for (const found of changesBetween(before.get(alias), view)) {
        const change = { ...found, alias };
        const cause = recordChange(change);
        for (const key of changedDependencies(raw, change)) this.work.invalidate(key, cause);
        if (this.#slices.due()) await this.#slices.turn();
      }
    }
    for (const { subjects = NONE } of [this.#previous, this.#scope.inputs.context]) {
      for (const each of subjects) recordChange(each);
    }
    return { views, changed };
  }

  /**
   * Updates the stores that later stages read, in which the results of `deriveResource` replace the original objects.
   */
  #deriveViews(raw: StageInputs): Views {
    const { graph } = this.#scope;
    const changes = [...this.work.changes.values()];
    const removed = changes.flatMap(({ before }) => outputOf(before).derived);
    const added = changes.flatMap(({ after }) => outputOf(after).derived);
    for (const { alias, id } of removed) graph.derived.delete(`${alias}\0${id}`);
    for (const { alias, id, object } of added) graph.derived.put(`${alias}\0${id}`, object);
    const touched = Map.groupBy([...removed, ...added], ({ alias }) => alias);
    const views = new Map(raw.views);
    for (const [alias, view] of raw.views) {
      if (view === undefined || graph.derived.withPrefix(`${alias}\0`, 1).length === 0) continue;
      const entries = [...(raw.changed.get(alias) ?? NONE), ...(touched.get(alias) ?? NONE)].map(({ id }) => ({
        id,
        object: graph.derived.get(`${alias}\0${id}`) ?? view.get(id),
        stored: true,
      }));
      const base = graph.views.get(alias) ?? view;
      views.set(alias, entries.length === 0 ? base : base.overlay(entries));
    }
    return views;
  }

  async #updateFunction(component: Component, views: Views): Promise<void> {
    const jobs = Array.from(this.work.takeInstances(component.name), (id) => ({
      id,
      component,
      views,
      props: id.props!,
    }));
    if (jobs.length > 0) await this.#runJobs(jobs);
  }

  async #runComponents(components: readonly Component[], stage: StageInputs): Promise<void> {
    const { revision } = this.work;
    for (const component of components) {
      const { name, source, bindings } = component;
      if (bindings !== undefined && this.work.templates.delete(bindings)) {
        await this.#rebind(component, stage.views);
      } else if (source !== undefined && this.#previous === undefined) {
        await this.#queueAllInstances(name, source, stage.views);
      }
      for (const alias of source === undefined ? activeBindings(this.#scope.graph, component).keys() : [source]) {
        for (const object of stage.changed.get(alias) ?? NONE) this.work.addWithParts(instanceId(name, object));
      }
      const pending = this.work.takeInstances(name);
      if (pending !== NONE) await this.#runJobs(await this.#prepareJobs(component, pending, stage.views));
      const parts = this.work.takeParts(name);
      if (parts !== NONE) await this.#runJobs(await this.#prepareJobs(component, parts, stage.views));
    }
    if (this.work.revision > revision) await this.#settleWinners();
  }

  /**
   * Runs a snippet's `bindingsTemplate`, which selects its resources and their parameters (props). Queues the instances
   * of each resource whose props changed.
   */
  async #rebind(component: Component, views: Views): Promise<void> {
    const { graph } = this.#scope;
    const before = activeBindings(graph, component);
    await this.#runJobs([{ id: component.bindings!, component, views }]);
    const after = activeBindings(graph, component);
    for (const [alias, props] of after) {
      if (!sameJson(before.get(alias), props)) await this.#queueAllInstances(component.name, alias, views);
    }
    if ([...before.keys()].every((alias) => after.has(alias))) return;
    for (const { id } of graph.instances(component.name)) if (!after.has(id.source!.alias)) this.work.add(id);
  }

  async #queueAllInstances(snippet: string, alias: string, views: Views): Promise<void> {
    for (const object of views.get(alias)?.list() ?? NONE) {
      this.work.addWithParts(instanceId(snippet, { alias, id: intern(objectId(object)), kind: object.kind }));
      if (this.#slices.due()) await this.#slices.turn();
    }
  }

  /** Returns jobs for the pending instances that should run, and removes the others from the graph. */
  async #prepareJobs(component: Component, pending: Iterable<NodeId>, views: Views): Promise<Job[]> {
    const { graph, inputs } = this.#scope;
    const { triggers, runsWhenRejected } = component;
    const bindings = activeBindings(graph, component);
    const jobs: Job[] = [];
    const unloaded: NodeId[] = [];
    for (const id of pending) {
      const view = views.get(id.source!.alias);
      const props = bindings.get(id.source!.alias);
      const stub = props && view?.get(id.source!.id);
      const isHidden = stub === undefined || (!runsWhenRejected && isClosedForm(stub));
      const item = isHidden ? null : inputs.object(view!, stub);
      // `item` is undefined until the full object is loaded, and null if the object is deleted or hidden.
      if (item === undefined) {
        unloaded.push(id);
      } else if (
        item !== null &&
        (triggers.length === 0 || triggers.some((path) => allValues(path, item).length > 0))
      ) {
        jobs.push({ id, component, views, item, props: props! });
      } else {
        this.work.replace(graph.node(id), undefined);
      }
      if (this.#slices.due()) await this.#slices.turn();
    }
    if (unloaded.length === 0) return jobs;
    await this.#loadMissingInputs(0);
    return jobs.concat(await this.#prepareJobs(component, unloaded, views));
  }

  /** A job that lacks an input is suspended, and runs again after that input has been loaded. */
  async #runJobs(jobs: readonly Job[], round = 0): Promise<void> {
    const suspended: Job[] = [];
    await this.#executor.execute(jobs, (completion) => {
      if (completion.run.suspended) {
        suspended.push(completion.run.job);
        return;
      }
      const { id, result } = this.work.complete(completion);
      if (result.uniques.length > 0 || result.conditions !== undefined) this.#contested.set(id.order, id);
    });
    if (suspended.length === 0) return;
    await this.#loadMissingInputs(round);
    await this.#runJobs(suspended, round + 1);
  }

  async #loadMissingInputs(round: number): Promise<void> {
    const { inputs } = this.#scope;
    if (inputs.hasMisses) await this.#slices.wait((signal) => inputs.load(round, signal));
  }

  /** Decides which instance wins each published key, and updates the output of those that won or lost one. */
  async #settleWinners(): Promise<void> {
    const { graph } = this.#scope;
    for (const { key, before, after, invalidates } of graph.publications.settle()) {
      if (this.#previous !== undefined) {
        for (const each of invalidates) this.work.invalidate(each, sourceName((after ?? before)!.owner));
        if (before !== after) this.winnerChanges.push({ key, before, after });
      }
      if (before !== undefined && after !== undefined && before !== after) {
        for (const { owner } of [before, after]) this.#contested.set(owner.order, owner);
      }
      if (this.#slices.due()) await this.#slices.turn();
    }
    for (const id of this.#contested.values()) {
      const node = graph.node(id);
      if (node === undefined) continue;
      const output = graph.publications.arbitrate(id, node.result);
      if (output !== node.output) this.work.replace(node, { ...node, output });
      if (this.#slices.due()) await this.#slices.turn();
    }
    this.#contested.clear();
  }
}
