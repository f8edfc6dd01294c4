/** Logs the agent's internal events, checks invariants, and forwards both to the metrics if they are enabled. */
import { statSync } from "node:fs";
import { join } from "node:path";
import type { Logger } from "pino";
import type { ApplyResult } from "../api.ts";
import type { StateStore } from "../state/state-store.ts";
import { findViolations, type ObservedState } from "./invariants.ts";
import type { AgentMetrics } from "./metrics.ts";
import type { AgentNote, Invariant } from "./events.ts";
import { PRIVATE_DIR } from "../wire/validate-paths.ts";
import type { AgentResponse } from "../apply/context.ts";

export class AgentMonitor {
  /** The most recently violated invariant. */
  broken: Invariant | undefined;
  readonly #log: Logger;
  #metrics: AgentMetrics | undefined;
  #reloads = 0;
  /** Events buffered until `countWith` is called. */
  #early: AgentNote[] | undefined = [];

  constructor(log: Logger) {
    this.#log = log;
  }

  /** Sets the metrics and replays the buffered events to them. Pass undefined if metrics are disabled. */
  countWith(metrics: AgentMetrics | undefined): void {
    this.#metrics = metrics;
    for (const note of this.#early ?? []) metrics?.note(note);
    this.#early = undefined;
  }

  note(note: AgentNote): void {
    if (note.what === "reload" && note.result === "loaded") this.#reloads += 1;
    if (note.what === "broken") {
      this.broken = note.invariant;
      this.#log.error({ event: "agent.invariant_violated", invariant: note.invariant }, "Internal invariant violated");
    }
    if (note.what === "reload alert") {
      this.#log.warn({ event: "agent.reload_alert", alert: note.text }, "HAProxy reloaded, but printed an alert");
    }
    if (note.what === "plan not stored") {
      this.#log.warn({ event: "agent.plan_not_stored", err: note.error }, "Failed to store the plan");
    }
    if (note.what === "divergence") {
      this.#log.warn(
        { event: "agent.worker_diverged", object: note.object, difference: note.text },
        "Worker state differs from the expected state; reloading",
      );
    }
    if (note.what === "ejection") {
      const { backend, server } = note;
      if (note.action === "ejected") {
        this.#log.warn({ event: "agent.server_ejected", backend, server }, "Ejected a failing server");
      } else if (note.action === "disconnected") {
        this.#log.warn({ event: "agent.server_disconnected", backend, server }, "Ended the requests to a dead node");
      } else {
        this.#log.info({ event: "agent.server_restored", backend, server }, "Ended the ejection of a server");
      }
    }
    this.#early?.push(note);
    this.#metrics?.note(note);
  }

  observe(store: StateStore): ObservedState {
    return { generation: store.model.generation, worker: store.session?.info, reloads: this.#reloads };
  }

  recordResponse(response: AgentResponse): void {
    this.#metrics?.recordResponse(response);
  }

  /** Reports the invariants that a completed update from the controller violated. */
  checkInvariants(result: ApplyResult, before: ObservedState, after: ObservedState): void {
    for (const invariant of findViolations(result, before, after)) this.note({ what: "broken", invariant });
  }

  /** Checks that the agent's directories are all on one file system, which renames and hard links require. */
  checkMounts(baseDir: string): void {
    const folders = [baseDir, join(baseDir, PRIVATE_DIR, "sets"), join(baseDir, PRIVATE_DIR, "staging")];
    if (new Set(folders.map((folder) => statSync(folder).dev)).size > 1) {
      this.note({ what: "broken", invariant: "mount_probe_found_every_mount" });
    }
  }

  /** Reports damaged files, and a journal that should be empty. Called after a state request with `verify=1`. */
  checkFiles(store: StateStore, damaged: readonly string[]): void {
    if (damaged.length === 0 && this.broken === "disk_is_the_desired_set") this.broken = undefined;
    if (damaged.length > 0) {
      this.#log.error(
        { event: "agent.files_modified", files: damaged.slice(0, 20), count: damaged.length },
        "Files were changed or deleted outside the agent",
      );
      this.note({ what: "broken", invariant: "disk_is_the_desired_set" });
    }
    if (store.journalLingers) this.note({ what: "broken", invariant: "journal_only_while_diverged" });
  }
}
