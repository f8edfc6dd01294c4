/**
 * The public types of the render service.
 *
 * A plan is the structured result of a render: its sections, backends, servers and files. A root template produces a
 * whole file or Kubernetes objects. An incremental snippet is a template that runs once per watched object; each such
 * run is cached as an instance. An alias is the name of a watched resource type, as in `resources.ALIAS`. A transaction
 * is one render, done on a copy-on-write fork of the previous state.
 */
import type { HAProxyTemplateConfigSpec } from "../config/index.ts";
import type { AliasView, EntryChange, KubeObject, ObjectKey, StoreChange, StoreSnapshot } from "../stores/index.ts";
import type { RenderPlan } from "../plan/types.ts";
import type { ProfileRow, Provenance } from "../templating/index.ts";
import type { TemplateProblem, TemplateSource } from "../templating/types.ts";
import type { DeployedState } from "./globals/deployed-state.ts";
import type { PreviousMaps } from "./globals/previous-maps.ts";

/** The inputs of a render. Equal inputs produce identical output. */
export interface RenderContext {
  readonly snapshot: StoreSnapshot;
  /** The store behind `controller.haproxy_pods`. */
  readonly haproxyPods: AliasView | undefined;
  /** Feature flags of the oldest HAProxy version among the pods, by snake_case name. */
  readonly capabilities: Readonly<Record<string, boolean>>;
  readonly renderMode: "reconcile" | "admission";
  /** `currentConfig` and `currentFiles`; absent before the first deployment. */
  readonly deployed?: DeployedState | undefined;
  /** For `previousMapValue`. Default: the maps in `deployed`. */
  readonly previousMaps?: PreviousMaps;
  /** The proposed objects of an admission render, once for each alias that holds them, with the revisions that they replace. */
  readonly subjects?: readonly (ObjectKey & { readonly stored?: KubeObject | undefined })[];
  /** Content outside the stores, by source name. See globals/http.ts. */
  readonly external?: Readonly<Record<string, ExternalSource>>;
  /** Fixes the time that templates see, in milliseconds since 1970. */
  readonly now?: number | undefined;
}

/**
 * An immutable view of external content. To change the content, pass a new object; templates that read changed values
 * rerun.
 */
export interface ExternalSource {
  /** Returns a JSON value, or undefined if it must be loaded first. */
  peek(key: string, request: unknown): unknown;
  /** Returns one value per read, in order. If it rejects, so does the render. */
  load(reads: readonly ExternalRead[], signal: AbortSignal): Promise<readonly unknown[]>;
}

/** A Warning Event from `recordEvent`. */
export interface TemplateEvent {
  readonly object: Omit<ObjectReference, "resourceVersion" | "generation">;
  readonly reason: string;
  readonly message: string;
  /** Declared by the template, if the problem closes routes. */
  readonly severity?: "error";
}

/** Identifies the object that was passed to `statusPatch` or `recordEvent`. */
export interface ObjectReference {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  /** Absent if the object's kind has no generation, or if the watch ignores it. */
  readonly generation?: number;
}

export type StatusVariant = "rendered" | "deployed" | "enforced" | "lagging" | "renderFailed" | "deployFailed";

/** The merged `statusPatch` calls for one object. */
export interface StatusPatch {
  readonly object: ObjectReference;
  /** The fields to write below `.status`, for each outcome of the rollout, such as `deployed`. */
  readonly variants: Readonly<Partial<Record<StatusVariant, Readonly<Record<string, unknown>>>>>;
  /** The third argument of `statusPatch`: which list entries this controller owns. */
  readonly ownership?: Readonly<Record<string, unknown>>;
  /** The fourth argument: how long a list keeps its entries after it becomes empty, by dotted path. */
  readonly gracePeriodsMs?: Readonly<Record<string, number>>;
}

/** One document of a `k8sResources` template. */
export interface RenderedResource {
  /** The key in `spec.k8sResources`. */
  readonly template: string;
  readonly object: KubeObject;
  readonly createOnlyFields: readonly string[];
}

/** A read of content outside the stores. */
export interface ExternalRead {
  /** The key in `RenderContext.external`. */
  readonly source: string;
  readonly key: string;
  readonly request: unknown;
  /** The first template that reads it. */
  readonly template: string;
}

/**
 * An immutable table of effects, such as Events or status patches. Keys are opaque and stable across renders and
 * configurations.
 */
export interface EffectTable<T> {
  readonly size: number;
  get(key: string): T | undefined;
  values(): readonly T[];
  /** Entries whose key starts with `prefix`, such as that of `eventKeyPrefix`. */
  withPrefix(prefix: string): readonly T[];
  /** Entries whose content differs from `other`; all entries when it is undefined. O(difference). */
  changesSince(other: EffectTable<T> | undefined): readonly EntryChange<T>[];
}

/** Everything a render produces besides its plan. */
export interface RenderEffects {
  readonly events: EffectTable<TemplateEvent>;
  readonly statusPatches: EffectTable<StatusPatch>;
  readonly resources: EffectTable<RenderedResource>;
  readonly externalReads: EffectTable<ExternalRead>;
}

export interface RenderResult {
  readonly plan: RenderPlan;
  readonly effects: RenderEffects;
  /** `effects.events` in call order; the same array while none changes. */
  readonly events: readonly TemplateEvent[];
  /**
   * How much was reused. "cold": all snippet instances ran. "warm": only the affected ones ran. "replay": nothing
   * changed, so the result is the previous one.
   */
  readonly cacheState: "cold" | "warm" | "replay";
  readonly stats: {
    readonly components: number;
    readonly executed: number;
    readonly durationMs: number;
    readonly longestSliceMs: number;
  };
}

/** An incremental snippet that failed for one object. The other objects were still rendered. */
export interface IsolatedFault {
  readonly source: string;
  readonly id: string;
  readonly object: KubeObject;
  readonly problem: TemplateProblem;
}

export interface RenderOutcome {
  readonly result: RenderResult | undefined;
  /** The errors that prevented a result. They come from root templates or from assembling the output. */
  readonly problems: readonly TemplateProblem[];
  readonly isolated: readonly IsolatedFault[];
  /** When the next answer of `timeHasPassed` changes, in milliseconds since 1970. */
  readonly nextTime?: number;
}

/** A template run and the watched objects that its output depends on. */
export interface Attribution {
  readonly template: string;
  /** The watched object that an instance ran for; absent for a root template. */
  readonly source?: ObjectKey;
  /** Objects that the run fetched by key. */
  readonly reads: readonly ObjectKey[];
  /** Aliases whose objects the run read as a whole list. */
  readonly lists: readonly string[];
  /** Source objects of the published values that the run read, directly or indirectly; nearest first. */
  readonly publishers: readonly ObjectKey[];
}

export interface TransactionSource {
  /**
   * Renders on a fork of this state, rerunning only what `context` changes. Transactions may overlap. Rejects when it
   * is aborted or an input cannot be loaded; template errors are part of the outcome.
   */
  begin(context: RenderContext, signal: AbortSignal): Promise<RenderTransaction>;
}

/** A finished render, successful or not. It has no effect on its service until committed; to discard it, drop it. */
export interface RenderTransaction extends TransactionSource {
  readonly context: RenderContext;
  readonly outcome: RenderOutcome;
  /** Makes this the state that the service's next transactions start from. The last commit wins. */
  commit(): void;
  /** The runs that wrote a 1-based line of an output file. Without a line, the runs that own or registered the file. */
  locate(path: string, line?: number): readonly Attribution[];
  /** The runs behind `outcome.problems`, then those behind `outcome.isolated`. */
  failures(): readonly (Attribution & { readonly problem: TemplateProblem })[];
  /** The external reads of all runs, or of the failed ones. Available even without a result. */
  externalReads(only?: "failed"): readonly ExternalRead[];
  /** The winning value of a key that snippets have published, or undefined. */
  published(group: string, cell: string, key: string): unknown;
  /** The keys of a cell whose winner may differ from that in the state that this transaction began from. */
  changedKeys(group: string, cell: string): readonly string[];
  /** Whether a template has looked for the object, or for a list that it would be in. */
  readonly hasReaders: (change: StoreChange) => boolean;
  /** The objects that this object's instances fetched by key. */
  readsOf(object: ObjectKey): readonly ObjectKey[];
}

/** The compiled templates of one configuration. Services can be used only when there are no problems. */
export interface RenderProgram {
  readonly problems: readonly TemplateProblem[];
  readonly warnings: readonly TemplateProblem[];
  readonly sources: readonly TemplateSource[];
  /** Maps output back to template lines. Present only when compiled with the `provenance` option. */
  readonly provenance: Provenance | undefined;
  /** The same templates with `provenance` and without post-processors. They are compiled on first use. */
  readonly compileTraced: () => Promise<RenderProgram>;
  /** The same templates, with these snippets in place of those with their names. */
  readonly compileWith: (
    snippets: NonNullable<HAProxyTemplateConfigSpec["templateSnippets"]>,
  ) => Promise<RenderProgram>;
  /** A service with an empty render state. Nothing is compiled again. */
  readonly createService: (overrides?: {
    readonly extraContext?: Readonly<Record<string, unknown>> | undefined;
  }) => RenderService;
}

/**
 * Holds one committed render state. The controller has one service per configuration, and each validation test has its
 * own.
 */
export interface RenderService extends TransactionSource {
  /** Begins a transaction and commits it. */
  render(context: RenderContext, signal: AbortSignal): Promise<RenderOutcome>;
  /** Until the first commit, results that equal those of `predecessor` take no memory of their own. */
  shareMemoryWith(predecessor: RenderService): void;
  /** Returns the template timings so far. The first call starts profiling, which stops a minute after the last call. */
  profile(): RenderProfile;
}

export interface RenderProfile {
  /** How long profiling has run, in milliseconds. */
  readonly forMs: number;
  /** Sorted by total time, longest first. */
  readonly rows: readonly ProfileRow[];
}
