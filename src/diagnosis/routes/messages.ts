/** The IPC messages between the controller and the process that explains one request. */
import type { FileKind } from "../../engine/plan/index.ts";
import type { RenderedResource, TemplateEvent } from "../../engine/render/types.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { ClientExplanation, ClientSettings } from "../client/index.ts";
import type { Facts } from "../explain/basis.ts";
import type { Probe } from "../explain/connection.ts";

/** The next part of a file. */
export interface FilePart {
  readonly path: string;
  readonly kind: FileKind;
  readonly bytes: Uint8Array;
}

/** Sent after the last FilePart. */
export interface Job {
  readonly probe: Probe & { readonly port: number };
  readonly haproxy: string;
  readonly facts: Facts;
  readonly settings: ClientSettings;
  /** Objects that may have no route for the request, reduced to their hosts and ports. */
  readonly objects: readonly KubeObject[];
  readonly events: readonly TemplateEvent[];
  readonly resources: readonly RenderedResource[];
}

export type JobResult =
  | { readonly explanation: ClientExplanation }
  | { readonly error: string; readonly hint?: string };
