import type { AppliedMode } from "../../agent/api.ts";

/** The result of sending a plan to one pod, for logs, metrics and Events. */
export interface ApplyRecord {
  readonly pod: string;
  readonly planId: string;
  readonly mode: AppliedMode;
  readonly ok: boolean;
  /** Why a reload was needed. */
  readonly reasons: readonly string[];
  readonly tookMs: number;
  readonly message: string;
  /** True for a reload that the agent started and reported afterwards. */
  readonly isOwn?: boolean;
  /** When the deferred reload is due, in RFC 3339. Absent if none was deferred. */
  readonly reloadDue?: string;
}
