/** The IPC messages between the controller and the process that explains one request. */
import type { FileKind } from "../../plan/index.ts";
import type { RenderedResource } from "../../render/types.ts";
import type { Facts } from "../explain/basis.ts";
import type { Explanation } from "../explain/explanation.ts";
import type { PortSettings } from "../explain/listeners.ts";
import type { Probe } from "../explain/sandbox.ts";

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
  readonly settings: PortSettings;
  readonly resources: readonly RenderedResource[];
}

export type JobResult = { readonly explanation: Explanation } | { readonly error: string; readonly hint?: string };
