/**
 * Turns template results into a plan: picks the winning backends, inserts snippet output, and builds the files and the
 * configuration structure. Each Assembly is a fork of the previous one and applies one set of changes.
 *
 * A plan is the structured result of a render: its sections, backends, servers and files. A node is the cached result
 * of one template: a root template, which produces a whole file, or an instance, which is an incremental snippet
 * rendered for one watched object. If several nodes declare a backend of the same name, one declaration wins. A slot is
 * a place in a template's output that is filled in here, and a fragment is a slot for strings that snippets published.
 */
import {
  assemblePlan,
  backendDigest,
  emptyTrees,
  POST_PROCESSING,
  type PlanTrees,
  profileDigest,
  structureKey,
  treeDifferences,
} from "../../plan/index.ts";
import type { Block, PlanBackend, RenderPlan } from "../../plan/types.ts";
import { type EntryChange, OrderedTree } from "../../stores/index.ts";
import { MAIN, type Root } from "../compile/entry-points.ts";
import type { Program } from "../compile/program.ts";
import type { Causes } from "../graph/invalidation-causes.ts";
import type { Slices } from "../graph/time-slicer.ts";
import { templateProblem } from "../problems.ts";
import { findInheritance, hasTcpBase } from "../registry/base-profile.ts";
import type { BackendDeclaration } from "../registry/backend-declaration.ts";
import { type Declared, NOTHING_DECLARED } from "../registry/plan-registry.ts";
import type { Graph } from "../state/graph.ts";
import { MultiMap } from "../state/multi-map.ts";
import {
  type Contribution,
  contribution,
  type Failure,
  instanceId,
  type NodeChange,
  type NodeId,
  outputOf,
  type Publication,
  sourceName,
} from "../state/nodes.ts";
import { updateInSlices } from "./batch-update.ts";
import { splitParts } from "./documents.ts";
import { FileSet } from "./file-set.ts";
import { Mounts } from "./mounts.ts";
import { Profiles } from "./profiles.ts";
import { ProvenanceIndex } from "./provenance.ts";
import { type FragmentSlot, type MountSlot, type ProfileGroupSlot, type Slot, resolveText } from "./segments.ts";
import { SettingsMaps } from "./settings-maps.ts";
import type { MountTree } from "./snippet-output.ts";
import { ConfigStructure, type StructureChanges } from "./structure.ts";

/**
 * The limits of the agent, which applies plans in each HAProxy pod. A request to it may have 256 MiB in total,
 * including the manifest and the plan.
 */
const MAX_FILES = 32_768;
const MAX_MIB = 224;

export interface GraphChanges {
  readonly nodes: readonly NodeChange[];
  readonly winners: readonly EntryChange<Publication>[];
  readonly causes: Causes;
}

export class Assembly {
  /**
   * Backend declarations by name. Those of an incremental snippet count only while haproxy.cfg renders that snippet.
   */
  readonly backends: MultiMap<Contribution<BackendDeclaration>>;
  readonly profiles: Profiles;
  readonly files: FileSet;
  readonly #program: Program;
  readonly #graph: Graph;
  readonly #main: Root;
  readonly #mounts: Mounts;
  readonly #structure: ConfigStructure;
  readonly #settings: SettingsMaps;
  readonly #origins: ProvenanceIndex;
  /** The nodes that declare a profile without a mode, by `NodeId.order`. */
  readonly #assumingMode: OrderedTree<NodeId>;
  #hasTcpBase: boolean;
  #trees: Pick<PlanTrees, "structure" | "backends">;

  constructor(program: Program, graph: Graph, from?: Assembly) {
    this.#program = program;
    this.#graph = graph;
    this.#main = program.roots[0]!;
    this.#origins = new ProvenanceIndex(program.configuration, from && from.#origins);
    this.backends = new MultiMap(from?.backends);
    this.profiles = new Profiles(from?.profiles);
    this.files = new FileSet(program.roots, this.#origins, from?.files);
    this.#mounts = new Mounts(from && from.#mounts);
    this.#structure = new ConfigStructure(from && from.#structure);
    this.#settings = new SettingsMaps(program.paths, from && from.#settings);
    this.#assumingMode = new OrderedTree(from && from.#assumingMode);
    this.#hasTcpBase = from !== undefined && from.#hasTcpBase;
    this.#trees = from === undefined ? emptyTrees() : from.#trees;
  }

  /** Applies the changed nodes. Returns the output of the `k8sResources` templates that changed. */
  async update({ nodes, winners, causes }: GraphChanges, slices: Slices): Promise<Map<Root, readonly Block[]>> {
    const changes = nodes.filter(({ before, after }) => outputOf(before) !== outputOf(after));
    const cells = Map.groupBy(winners, ({ before, after }) => (after ?? before)!.cell);
    for (const { before, after } of winners) causes.add(sourceName((after ?? before)!.owner));
    this.#origins.begin(causes.describe());
    // The nodes whose text must be resolved again, by `NodeId.order`.
    const stale = new Map(changes.map(({ id }) => [id.order, id]));
    const structure: StructureChanges = new Map();

    await this.#declareAll(changes, slices);
    const changedWinners = await this.#settleBackends(stale, slices);
    if (stale.has(this.#main.id.order)) this.#readProfileGroup();
    this.#settleProfiles();
    await this.#updateInstanceTexts(stale.values(), structure, slices);
    await this.#mounts.updateFragments(cells, slices);

    const rootChanged = this.#updateRootTexts(stale, changedWinners);
    await this.files.register(changes, slices);
    if (rootChanged) {
      const parts = [...this.files.documents.values()].flatMap((document) => document.parts);
      await this.#mounts.useFragments(
        parts.filter((part) => part.kind === "fragment"),
        this.#graph.publications,
        slices,
      );
    }
    const mainParts = this.files.documents.get(MAIN)?.parts ?? [];
    if (stale.has(this.#main.id.order) || mainParts.some((part) => part.kind === "fragment" && cells.has(part.cell))) {
      this.#updateMainStructure(structure);
    }
    this.#trees = { ...this.#trees, structure: await updateInSlices(this.#trees.structure, structure, slices) };

    for (const [path, file] of await this.#settings.settle(slices)) this.files.set(path, file);
    const manifests = await this.files.build(this.#mounts, this.profiles, slices);
    await this.files.flush(slices);
    return manifests;
  }

  /** Problems that appear only in the assembled output. `plan()` is valid when there are none. */
  failures(): readonly Failure[] {
    const failures = [...this.files.failures.values()];
    const fail = (message: string, hint: string, owners = [this.#main.id]): void => {
      failures.push({ problem: templateProblem(MAIN, message, hint), owners });
    };
    const { groups } = outputOf(this.#graph.node(this.#main.id)).declared;
    if (groups > 1) fail(`planRegistry.ProfileGroup() is called ${groups} times`, "call it once");
    if (groups === 0 && this.profiles.grouped > 0) {
      fail(
        "profiles are declared, but planRegistry.ProfileGroup() is never called",
        "print it once, before the first backend",
      );
    }
    for (const name of [...this.profiles.undeclared].sort()) {
      const users = this.backends.winners("").filter(({ value }) => value.plan.record.profile === name);
      fail(
        `a backend uses the profile ${name}, which nothing declares`,
        "use the name that planRegistry.Profile returned",
        users.map(({ owner }) => owner),
      );
    }
    // Inheriting the mode would be unsafe: in TCP mode, HAProxy ignores a backend's `http-request deny`.
    for (const owner of this.#hasTcpBase ? this.#assumingMode.values() : []) {
      const message = "a profile has no mode, and defaults haptic-base has mode tcp";
      const hint = 'add "mode": "tcp" or "mode": "http" to the record of planRegistry.Profile';
      failures.push({ problem: templateProblem(owner.template, message, hint), owners: [owner] });
    }
    if (this.files.size > MAX_FILES) {
      fail(
        `${this.files.size} files exceed the agent's limit of ${MAX_FILES}`,
        "register fewer files, e.g. one crt-list entry with several names instead of a certificate for each",
      );
    }
    if (this.files.bytes > MAX_MIB * 2 ** 20) {
      fail(`the files exceed the agent's limit of ${MAX_MIB} MiB`, "render fewer or smaller files");
    }
    return failures;
  }

  plan(): RenderPlan {
    const trees = { ...this.#trees, ...this.files.trees(), profiles: this.profiles.tree };
    return { ...assemblePlan(trees), origins: this.#origins.origins };
  }

  /**
   * The pieces of text that fill a slot, keyed by snippet instance or, for a fragment, by the published value's sort
   * key.
   */
  mountedText(slot: MountSlot | FragmentSlot): MountTree {
    return this.#mounts.finalTree(slot);
  }

  /** Identifies the snippet instance that wrote a key of `mountedText`. */
  instanceAt(snippet: string, key: string): Pick<NodeId, "order"> {
    const { source } = this.#program.components.get(snippet)!;
    // Decodes the key that `#updateInstanceTexts` builds: an optional "ALIAS ", then "NAMESPACE\0NAME" and a part's suffix.
    const start = source === undefined ? key.indexOf(" ") + 1 : 0;
    return instanceId(snippet, {
      alias: source ?? key.slice(0, start - 1),
      id: key.slice(start).replace("\0", "/"),
      kind: "",
    });
  }

  /** The text of a declared section or backend. "" if another declaration of that backend won. */
  readonly slotText = (slot: Slot): string => {
    if (slot.kind === "section") return slot.text;
    return slot.kind === "backend" && this.backends.first(slot.backend.name)?.value === slot.backend
      ? slot.backend.text
      : "";
  };

  /** Updates the declared backends and profiles. A snippet's declarations count only while haproxy.cfg renders it. */
  async #declareAll(changes: readonly NodeChange[], slices: Slices): Promise<void> {
    const main = this.#main.id;
    const mainChange = changes.find(({ id }) => id === main);
    const renderedNow = outputOf(this.#graph.node(main)).usage?.mounted;
    const renderedBefore = mainChange === undefined ? renderedNow : outputOf(mainChange.before).usage?.mounted;
    const all = new Map(changes.map((change) => [change.id.order, change]));
    // If haproxy.cfg started or stopped rendering a snippet, its unchanged instances are affected too.
    for (const snippet of mainChange?.before === undefined ? [] : this.#program.components.keys()) {
      if (renderedNow?.has(snippet) === renderedBefore?.has(snippet)) continue;
      for (const node of this.#graph.instances(snippet)) {
        if (!all.has(node.id.order)) all.set(node.id.order, { id: node.id, before: node, after: node });
      }
    }
    for (const { id, before, after } of all.values()) {
      this.#declare(
        id,
        id === main || renderedBefore?.has(id.template) === true ? outputOf(before).declared : NOTHING_DECLARED,
        id === main || renderedNow?.has(id.template) === true ? outputOf(after).declared : NOTHING_DECLARED,
      );
      if (slices.due()) await slices.turn();
    }
  }

  #declare(owner: NodeId, before: Declared, after: Declared): void {
    if (before === after) return;
    for (const { name } of before.backends) this.backends.remove(name, owner.order);
    // Reversed, so that an owner's first declaration of a name replaces its later ones.
    for (const backend of after.backends.toReversed()) this.backends.add(backend.name, contribution(owner, backend));
    this.profiles.declare(before, after);
    if (after.assumesMode) this.#assumingMode.set(owner.order, owner);
    else if (before.assumesMode) this.#assumingMode.delete(owner.order);
    this.#settings.declare(before, after);
  }

  /**
   * Picks the winning declaration of each changed backend. Returns the old and new winners, and adds the nodes that
   * declared them to `stale`.
   */
  async #settleBackends(stale: Map<string, NodeId>, slices: Slices): Promise<Set<BackendDeclaration>> {
    const plans = new Map<string, PlanBackend | undefined>();
    const changedWinners = new Set<BackendDeclaration>();
    const { processing } = this.#main;
    for (const { key: name, before, after } of this.backends.settle()) {
      if (before?.value === after?.value) continue;
      const plan =
        after && (processing?.neutral === false ? await processing.planOf(after.value, slices) : after.value.plan);
      const origin = sourceName((after ?? before)!.owner);
      if (origin === "" && this.#origins.knows) {
        // A root template redeclares all its backends on every run, so record only those that really changed.
        const was = this.#trees.backends.get(name);
        if ((was && backendDigest(was)) !== (plan && backendDigest(plan))) this.#origins.note(`backend ${name}`);
      }
      const requestedBy = before === undefined ? this.#graph.node(after!.owner)?.result.requestedBy : undefined;
      if (requestedBy?.source !== undefined) this.#origins.note(`new backend ${name}`, sourceName(requestedBy));
      plans.set(name, plan === undefined || origin === "" ? plan : { ...plan, origin });
      this.#settings.turn(name, before?.value, after?.value);
      this.profiles.use(before?.value.plan.record.profile, after?.value.plan.record.profile);
      for (const candidate of [before, after]) {
        if (candidate === undefined) continue;
        stale.set(candidate.order, candidate.owner);
        changedWinners.add(candidate.value);
      }
      if (slices.due()) await slices.turn();
    }
    this.#trees = { ...this.#trees, backends: await updateInSlices(this.#trees.backends, plans, slices) };
    return changedWinners;
  }

  #readProfileGroup(): void {
    const { segments, declared } = outputOf(this.#graph.node(this.#main.id));
    const group = segments.findIndex((segment) => typeof segment === "object" && segment.kind === "profiles");
    const textBeforeGroup = resolveText(segments.slice(0, group + 1), this.slotText);
    this.profiles.inherit(findInheritance(textBeforeGroup));
    this.#hasTcpBase = hasTcpBase(textBeforeGroup);
    this.profiles.setLayout((segments[group] as ProfileGroupSlot | undefined)?.layout ?? {}, declared.purposes);
  }

  #settleProfiles(): void {
    const before = this.profiles.tree;
    this.profiles.settle();
    if (!this.#origins.knows) return;
    for (const { key } of treeDifferences(before, this.profiles.tree, profileDigest)) {
      this.#origins.note(`profile ${key}`);
    }
  }

  async #updateInstanceTexts(ids: Iterable<NodeId>, structure: StructureChanges, slices: Slices): Promise<void> {
    const texts = new Map<string, Map<string, string | undefined>>();
    for (const id of ids) {
      const { template, source } = id;
      if (source === undefined) continue;
      const { segments } = outputOf(this.#graph.node(id));
      // These keys affect the plan's ID, so they include the resource's alias only where it is needed to keep them
      // unique: for a snippet whose `bindingsTemplate` can select several resources.
      const prefix = this.#program.components.get(template)!.source === undefined ? `${source.alias} ` : "";
      const key = prefix + source.id.replace("/", "\0") + (id.part?.suffix ?? "");
      const text = resolveText(segments, this.slotText);
      if (!texts.has(template)) texts.set(template, new Map());
      // An instance without text gets no entry, so that it does not affect where the file is cut into hashed blocks.
      texts.get(template)!.set(key, text === "" ? undefined : text);
      const textWithoutSlots = resolveText(segments, () => "");
      for (const part of this.#structure.setResidue(template, key, textWithoutSlots, structure)) {
        this.#origins.note(part, sourceName(id));
      }
      if (slices.due()) await slices.turn();
    }
    for (const [snippet, own] of texts) await this.#mounts.update(snippet, own, slices);
  }

  /** Resolves the text of the root templates whose output or backends changed. Returns whether there were any. */
  #updateRootTexts(stale: ReadonlyMap<string, NodeId>, changedWinners: ReadonlySet<BackendDeclaration>): boolean {
    const { roots } = this.#program;
    let changed = false;
    for (const root of roots) {
      // A root template that used a snippet's output as a string contains that snippet's backends.
      const contained = this.files.documents.get(root.path)?.backends;
      if (
        !stale.has(root.id.order) &&
        (contained === undefined || ![...changedWinners].some((each) => contained.has(each)))
      ) {
        continue;
      }
      const { segments } = outputOf(this.#graph.node(root.id));
      const backends = segments.flatMap((each) =>
        typeof each === "object" && each.kind === "backend" ? each.backend : [],
      );
      this.files.documents.set(root.path, {
        owner: root.id,
        target: root,
        parts: splitParts(segments, this.slotText),
        ...(backends.length > 0 && { backends: new Set(backends) }),
      });
      changed = true;
    }
    if (changed) this.files.declare(roots.map(({ id }) => outputOf(this.#graph.node(id)).declared));
    return changed;
  }

  /**
   * Updates the digests that decide whether haproxy.cfg needs a reload. Published strings count as the file's own text,
   * so that the same lines cause no reload when a different object publishes them.
   */
  #updateMainStructure(structure: StructureChanges): void {
    const { id, processing } = this.#main;
    const segments = outputOf(this.#graph.node(id)).segments.map((segment) =>
      typeof segment === "object" && segment.kind === "fragment" ? this.#mounts.text(segment) : segment,
    );
    for (const [key, digest] of this.#structure.setMain(segments)) {
      if (this.#trees.structure.get(key) !== digest) this.#origins.note(key);
      structure.set(key, digest);
    }
    // The other structure entries describe the text before post-processing, so add the processors' digest.
    if (processing?.neutral === false) structure.set(structureKey(POST_PROCESSING, ""), processing.identity);
  }
}
