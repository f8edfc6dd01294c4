/** Public types of the Kubernetes client. */
import type { Socket } from "node:net";
import type { Observable } from "rxjs";
import type { KubeObject } from "../../engine/stores/types.ts";

export interface ResourceTarget {
  /** `v1` or `group/version`. */
  readonly apiVersion: string;
  /** Plural: `ingresses`. */
  readonly resource: string;
  /** Absent = all namespaces, or a cluster-scoped resource. */
  readonly namespace?: string;
}

export interface WatchOptions {
  readonly labelSelector?: string;
  readonly fieldSelector?: string | undefined;
  /** Read these namespaces one by one, instead of the whole cluster. Ignored when the target has a namespace. */
  readonly namespaces?: readonly string[] | undefined;
  /** Objects per page; default 100. */
  readonly pageSize?: number;
  /** The watch is restarted after this long without any event; default 90 s, as bookmarks come every 60 s. */
  readonly idleLimitMs?: number;
  /** Objects come without spec, status and data. */
  readonly metadataOnly?: boolean;
  /** With `metadataOnly`, watched objects get their resource's kind instead of PartialObjectMetadata. */
  readonly restoresKind?: boolean;
  /** Watch without `fieldSelector` if the server does not support it for this resource. The caller filters as well. */
  readonly fieldSelectorOptional?: boolean;
  /** Called after each change, and after the signals that caused it. Each of `namespaces` has a stream; else it is "". */
  readonly onStatus?: (namespace: string, status: StreamStatus) => void;
  /** Each value names a stream, as in `onStatus`, that has missed a change. It is reopened. */
  readonly reopens?: Observable<string>;
}

export interface StreamStatus {
  /** `gone` stands for a namespace that is deleted, or is terminating and unreadable. It is listed as empty. */
  readonly phase: "connecting" | "open" | "failed" | "gone";
  /** Every change up to this resourceVersion has been emitted. Undefined if a list is needed. */
  readonly version: string | undefined;
  /** The field selector with which the server has listed the stream. */
  readonly fieldSelector?: string | undefined;
}

export interface ListOptions extends WatchOptions {
  /** Applied page by page, so that unwanted objects are never all in memory. */
  readonly filter?: (object: KubeObject) => boolean;
  /** A shorter timeout for each page. With it, a throttled request is not repeated. */
  readonly limitMs?: number;
}

/** The signals of a list and watch. PAGEs between RELIST and SYNCED carry all objects; single changes follow. */
export type WatchSignal =
  | { readonly type: "RELIST"; readonly reason: "start" | "expired" | "stale" }
  | { readonly type: "PAGE"; readonly objects: readonly KubeObject[] }
  | { readonly type: "SYNCED"; readonly resourceVersion: string }
  | { readonly type: "ADDED" | "MODIFIED" | "DELETED"; readonly object: KubeObject }
  /** Nothing was missed up to this version. Also emitted once when a watch resumes after a FAULT. */
  | { readonly type: "BOOKMARK"; readonly resourceVersion: string }
  /**
   * The stream goes on by itself after `retryInMs`; the objects known so far stay valid. With
   * `wasOpen`, the server had accepted the watch.
   */
  | { readonly type: "FAULT"; readonly error: Error; readonly retryInMs: number; readonly wasOpen?: boolean };

export interface PatchOptions {
  readonly subresource?: string;
  readonly fieldManager?: string;
  readonly force?: boolean;
  readonly dryRun?: boolean;
  readonly signal?: AbortSignal;
}

export interface PodPort {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
}

export interface ServedResource {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly kind: string;
  readonly namespaced: boolean;
  readonly subresources: readonly string[];
}

/** A group version's OpenAPI v3 document as parsed, or why there is none. */
export type OpenApiResult = { readonly document: unknown } | { readonly missing: string };

/** Methods throw KubeError (HAPTIC_E_KUBE_…) with `status` (0 if there was no response) and the Status `reason`. */
export interface KubeClient {
  get(target: ResourceTarget, name: string, signal?: AbortSignal): Promise<KubeObject>;
  list(
    target: ResourceTarget,
    options?: ListOptions,
    signal?: AbortSignal,
  ): Promise<{ items: KubeObject[]; resourceVersion: string }>;
  create(target: ResourceTarget, object: KubeObject, options?: PatchOptions): Promise<KubeObject>;
  /** PUT; carries the object's resourceVersion (compare-and-swap). */
  replace(target: ResourceTarget, object: KubeObject, options?: PatchOptions): Promise<KubeObject>;
  mergePatch(target: ResourceTarget, name: string, patch: unknown, options?: PatchOptions): Promise<KubeObject>;
  /** Server-side apply. `fieldManager` defaults to `haptic`. */
  apply(target: ResourceTarget, object: KubeObject, options?: PatchOptions): Promise<KubeObject>;
  delete(
    target: ResourceTarget,
    name: string,
    options?: { uid?: string; resourceVersion?: string; signal?: AbortSignal },
  ): Promise<void>;
  /** Never errors and never completes; unsubscribe to end it. Cold: each subscription is a watch of its own. */
  listWatch(target: ResourceTarget, options?: WatchOptions): Observable<WatchSignal>;
  /** Everything the server serves now (aggregated discovery with fallback). */
  discover(signal?: AbortSignal): Promise<readonly ServedResource[]>;
  /** The resources of one group version; empty if it is not served. Rejects if discovery fails. */
  resources(apiVersion: string, signal?: AbortSignal): Promise<readonly ServedResource[]>;
  /**
   * The OpenAPI documents of these group versions (`v1`, `group/version`). An unchanged document keeps its object
   * identity. Rejects only if aborted.
   */
  openApi(apiVersions: readonly string[], signal?: AbortSignal): Promise<ReadonlyMap<string, OpenApiResult>>;
  /** The text of `/metrics` on a pod's port, through the API server's proxy. Only the signal limits the time. */
  podMetrics(pod: PodPort, signal: AbortSignal): Promise<string>;
  /** Connects the socket to a pod's port, as `kubectl port-forward` does, until either side closes. */
  forwardPort(pod: PodPort, socket: Socket): Promise<void>;
  /** The JSON Web Key Set that verifies service account tokens. Only the signal limits the time. */
  serviceAccountKeys(signal: AbortSignal): Promise<string>;
  /** Counts of requests by verb and of writes, for `/debug/vars`. */
  readonly counters: {
    readonly requests: Readonly<Record<string, number>>;
    readonly writes: Readonly<Record<string, number>>;
  };
  close(): Promise<void>;
}
