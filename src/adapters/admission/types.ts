/** Types of the admission webhook. */
import type { KubeObject } from "../../engine/stores/types.ts";

/** A create or update from an AdmissionReview. */
export interface AdmissionRequest {
  readonly resource: { readonly group: string; readonly version: string; readonly resource: string };
  readonly object: KubeObject;
  readonly oldObject: KubeObject | undefined;
  readonly isDryRun: boolean;
}

export type Decision =
  | { readonly result: "allowed" | "unregistered"; readonly warnings: readonly string[] }
  | {
      /** Only `denied` says that the object is invalid. */
      readonly result: "denied" | "malformed" | "overloaded" | "error" | "unavailable" | "timeout";
      /** Shown to the client. */
      readonly message: string;
      /** Logged only: it may describe other namespaces. */
      readonly detail?: string;
    };

/** A request that waits for its decision. */
export interface PendingReview {
  readonly request: AdmissionRequest;
  /** Aborts once the request is answered, past its deadline, or disconnected. */
  readonly closed: AbortSignal;
  /** Resolves with the first decision. */
  readonly decision: Promise<Decision>;
  readonly decide: (decision: Decision) => void;
}
