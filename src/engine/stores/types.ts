/**
 * Types that the stores share with the renderer and the controller. They do not depend on the Kubernetes client. An
 * alias is a key of `spec.watchedResources`. Each alias has one store. An overlay is a copy of a snapshot in which some
 * objects are replaced.
 */

/** A Kubernetes object as frozen plain JSON, without the fields in its store's `ignoreFields`. */
export interface KubeObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: {
    readonly name: string;
    readonly namespace?: string;
    readonly uid?: string;
    readonly resourceVersion?: string;
    readonly generation?: number;
    readonly labels?: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly [key: string]: unknown;
  };
  readonly [key: string]: unknown;
}

/** The store's settings from its entry in HAProxyTemplateConfig.spec.watchedResources. */
export interface StoreOptions {
  readonly alias: string;
  /** JSONPath expressions; the composite key of an object, in this order. At least one. */
  readonly indexBy: readonly string[];
  /** JSONPath expressions removed before indexing (watchedResourcesIgnoreFields plus the entry's own). */
  readonly ignoreFields: readonly string[];
  /** Client-side equality `path=value`; "" = everything. */
  readonly fieldSelector: string;
  /** Objects of other namespaces are not stored. Default: all namespaces. */
  readonly namespaces?: readonly string[] | undefined;
  /** Set by `store: on-demand`. */
  readonly onDemand?: boolean;
}

/** One object that differs between two snapshots of an alias. */
export interface StoreChange {
  readonly alias: string;
  /** `namespace/name` (or `/name` of a cluster-scoped object). */
  readonly id: string;
  /** The object's index key before the change; undefined when it was not in the store. */
  readonly before: readonly string[] | undefined;
  /** The object's index key after the change; undefined when it left the store. */
  readonly after: readonly string[] | undefined;
}

/** Identifies an object of a watched resource. */
export interface ObjectKey {
  readonly alias: string;
  /** `namespace/name` (or `/name` of a cluster-scoped object). */
  readonly id: string;
}

/** Replaces one object in an overlay. */
export interface OverlayEntry extends ObjectKey {
  /** Undefined = absent. The overlay freezes it. */
  readonly object: KubeObject | undefined;
  /**
   * The object was read from this store, so its namespace filter, field selector and `ignoreFields` are not applied
   * again.
   */
  readonly stored?: boolean;
}

/** What is known of an object's content. */
export interface Reading {
  /** A `stale` object has changed since it was last read. An `unknown` one exists, but there is no content. */
  readonly state: "current" | "stale" | "unknown" | "absent";
  readonly object?: KubeObject;
  /** Why the newest content cannot be read. */
  readonly problem?: string;
}

/** Loads the objects of an on-demand store, which holds only stubs: their identifying metadata and indexed fields. */
export interface ObjectLoader {
  /** The cached object, or undefined when it must be loaded. An argument that is not a stub is returned as it is. */
  peek(stub: KubeObject): KubeObject | undefined;
  /** One reading per stub, in order. Its object is frozen. */
  load(stubs: readonly KubeObject[], signal: AbortSignal): Promise<readonly Reading[]>;
}

/** Read side of one alias at one revision. Immutable: later writes to the store are not seen. */
export interface AliasView {
  readonly alias: string;
  /** Increases whenever the content of this alias's store changes. */
  readonly revision: number;
  readonly size: number;
  /** Resolved `group/version` that the watch uses, e.g. `networking.k8s.io/v1`. */
  readonly apiVersion: string;
  /**
   * Every object, ordered by index key, then by namespace/name. Not to be modified. The same array for the same
   * revision.
   */
  list(): readonly KubeObject[];
  /** Objects whose index key begins with `keys` (1 ≤ keys.length ≤ indexBy.length), in the order of `list`. */
  fetch(keys: readonly string[]): readonly KubeObject[];
  /** The object with this `namespace/name` id. */
  get(id: string): KubeObject | undefined;
  /** Present when the view holds stubs. */
  readonly loader: ObjectLoader | undefined;
  /** Objects that differ from `other`; all objects when it is undefined. */
  changesSince(other: AliasView | undefined): readonly StoreChange[];
  /** A view with these objects replaced. It keeps this view's `revision`. */
  overlay(entries: Iterable<Omit<OverlayEntry, "alias">>): AliasView;
}

/** Asks whether the objects of `watch` are at least as new as the object `id` of `alias`. */
export interface ChangeQuery {
  readonly watch: string;
  /** Where the objects of `watch` could be. If undefined, anywhere, and a render waits longer for the answer. */
  readonly namespace?: string;
  readonly alias: string;
  readonly id: string;
  /** Whether an open watch is enough while the API server throttles reads. */
  readonly trustsWatch: boolean;
}

export type ChangeState = "confirmed" | "pending" | "failed";

/** Tells whether the policies that could target a changed object are known. */
export interface ChangeTracker {
  /** Each object as it was last rendered without waiting for policies. */
  readonly served: StoreSnapshot;
  /** For an object of `served` whose edit has waited in an earlier render, its alias from before that render. */
  readonly peers?: ReadonlyMap<KubeObject, AliasView>;
  /** Whether a render of this snapshot has gone on without a confirmation. */
  readonly hasWaited: boolean;
  /** Whether the watched resource declares `attachesTo`. */
  readonly isPolicyKind: (alias: string) => boolean;
  /** Undefined until `confirm` was called for the query. */
  stateOf(query: ChangeQuery, snapshot: StoreSnapshot): ChangeState | undefined;
  /** Starts the reads, and waits briefly for their results. */
  confirm(queries: readonly ChangeQuery[], snapshot: StoreSnapshot): Promise<void>;
}

/** All aliases at one instant. Making one copies and sorts nothing. */
export interface StoreSnapshot {
  /** Increases whenever the content of any store changes. */
  readonly revision: number;
  /** Set in a running controller. Overlays keep it. */
  readonly tracker: ChangeTracker | undefined;
  withTracker(tracker: ChangeTracker | undefined): StoreSnapshot;
  aliases(): readonly string[];
  alias(name: string): AliasView | undefined;
  /** Objects that differ from `other`, each once. `other` may be older, newer or an overlay. O(difference). */
  changesSince(other: StoreSnapshot): readonly StoreChange[];
  /**
   * A snapshot with these objects replaced, at O(log n) each. It keeps this `revision`; unknown aliases are ignored.
   */
  overlay(entries: Iterable<OverlayEntry>): StoreSnapshot;
}
