/** The internal events from which the agent's logs and metrics are derived. */
import type { OpKind } from "../../engine/plan/ops.ts";

export interface Difference {
  readonly object: "server" | "backend" | "map" | "certificate" | "ca" | "crt-list";
  /** Describes the object and its difference. May contain a map's key, but never its value. */
  readonly text: string;
}

/** The agent's invariants. `haptic_agent_invariant_violations_total` counts violations. */
export type Invariant =
  | "generation_monotonic"
  | "disk_is_the_desired_set"
  | "runtime_mode_does_not_reload"
  | "reload_mode_reloads"
  | "noop_runs_no_ops"
  | "journal_only_while_diverged"
  | "mount_probe_found_every_mount"
  | "ops_executable";

export type AgentNote =
  /** The result of a reload. `lost` means that HAProxy reported none. */
  | { readonly what: "reload"; readonly result: "loaded" | "refused" | "lost" }
  /** A reload succeeded despite an alert that is not about the configuration. */
  | { readonly what: "reload alert"; readonly text: string }
  | { readonly what: "rollback" }
  | { readonly what: "plan not stored"; readonly error: unknown }
  | { readonly what: "operation refused"; readonly kind: OpKind }
  /**
   * The deletion of drained servers or backends: waiting (`deferred`), completed (`done`), made unnecessary by a reload
   * or a reuse of the name (`superseded`), or rejected by HAProxy (`abandoned`).
   */
  | {
      readonly what: "removal";
      readonly kind: "server" | "backend";
      readonly outcome: "deferred" | "done" | "superseded" | "abandoned";
      readonly count: number;
    }
  | {
      readonly what: "ejection";
      readonly action: "ejected" | "restored" | "disconnected";
      readonly backend: string;
      readonly server: string;
    }
  /** The worker's state, as read back after runtime operations, differs from their expected result. */
  | ({ readonly what: "divergence" } & Difference)
  | { readonly what: "broken"; readonly invariant: Invariant };

export type Note = (note: AgentNote) => void;
