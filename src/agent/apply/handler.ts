/**
 * Connects HTTP apply requests to the state machines. The machines carry only a request ID; each method here is one
 * step that they invoke, and finds the request's data in its ApplyContext. An apply is a request from the controller
 * that updates the pod's HAProxy files and runtime state.
 */
import { readFileSync, rmSync } from "node:fs";
import { AgentRequestError, messageOf } from "../../common/errors.ts";
import type { ReloadEnd } from "../../../machines/agent/agentReload.ts";
import { summarizeRejection } from "../../adapters/haproxy/index.ts";
import { isTlsOp, missedOps, stopsAtCertificate } from "../../engine/plan/index.ts";
import type { Op } from "../../engine/plan/ops.ts";
import type { AppliedMode, Manifest, OwnReload } from "../api.ts";
import * as changes from "./steps.ts";
import { admit } from "./fencing.ts";
import type { StateStore } from "../state/state-store.ts";
import { reportInventory } from "../worker/inventory.ts";
import { describeRejection } from "../reload/rejection-cache.ts";
import type { ApplyBody } from "../http/multipart.ts";
import { RecoveryReloads } from "../reload/recovery-reloads.ts";
import type { PlanStore } from "../state/plan-store.ts";
import { checksumOf } from "../state/plan-checksums.ts";
import { reclaimNames, withoutDraining } from "../worker/removals.ts";
import { errorResponse } from "../http/server.ts";
import { resultOf, type AgentResponse, type ApplyContext } from "./context.ts";

export interface ApplyHandlerOptions {
  readonly store: StateStore;
  readonly plans: PlanStore;
  readonly reloadTimeoutMs: () => number;
  /** Milliseconds: wall clock and monotonic. */
  readonly now: () => number;
  readonly monotonic: () => number;
  /** The earliest time at which the rate limit allows a reload, in Unix milliseconds. */
  readonly nextReloadAt: () => number;
  readonly onRemovals: () => void;
  readonly onOwnReload: (reload: OwnReload) => void;
}

export class ApplyHandler {
  readonly #options: ApplyHandlerOptions;
  readonly #contexts = new Map<number, ApplyContext>();
  #last = 0;
  /** When the pending reload is due; undefined = none. */
  reloadPendingAt: number | undefined;
  readonly ownReloads: RecoveryReloads;
  #formerWorker: { pid: number; startMicros: number } | undefined;
  #verdict: ApplyContext["verdict"];

  constructor(options: ApplyHandlerOptions) {
    this.#options = options;
    this.ownReloads = new RecoveryReloads(options.onOwnReload);
  }

  get #store(): StateStore {
    return this.#options.store;
  }

  /** Registers a request. Returns its ID and a promise of its response. */
  open(body: ApplyBody): { id: number; response: Promise<AgentResponse> } {
    this.#last += 1;
    const id = this.#last;
    const received = this.#options.monotonic();
    const response = new Promise<AgentResponse>((resolve) => {
      this.#contexts.set(id, {
        id,
        manifest: body.manifest,
        parts: body.parts,
        planBlob: body.plan,
        received,
        marks: { staged: received, admitted: received, written: received, operated: received },
        ops: [],
        outcomes: [],
        respond: (given) => {
          this.#contexts.delete(id);
          resolve(given);
          // Delete the request's temporary files. Those that are still needed have been hard-linked into the file set.
          for (const part of [...body.parts.values(), body.plan]) {
            if (part !== undefined && "path" in part) rmSync(part.path, { force: true });
          }
        },
      });
    });
    return { id, response };
  }

  /** Rejects an outdated request from its manifest alone, so that the files that follow the manifest are not stored. */
  preview(manifest: Manifest): AgentResponse | undefined {
    const verdict = admit(this.#store.model, manifest, this.#store.tree);
    return verdict.ok ? undefined : { status: 409, body: verdict.conflict };
  }

  async stage(id: number): Promise<"answered" | "operate" | "reload"> {
    const context = this.#context(id);
    context.marks.staged = this.#options.monotonic();
    const outcome = await changes.stageApply(this.#store, context.manifest, context.parts);
    const admitted = this.#options.monotonic();
    context.marks.admitted = admitted;
    context.marks.written = admitted;
    context.marks.operated = admitted;
    switch (outcome.kind) {
      case "conflict":
        context.respond({ status: 409, body: outcome.conflict });
        return "answered";
      case "missing":
        context.respond({ status: 409, body: { missing: outcome.missing } });
        return "answered";
      case "noop":
        this.#recordPlan(context);
        this.#finish(context, "noop");
        return "answered";
      case "known_bad":
        context.knownBad = outcome.rejection;
        this.#finish(context, "rejected", { stage: "known_bad", message: describeRejection(outcome.rejection) });
        return "answered";
      case "change": {
        this.#recordPlan(context);
        context.set = outcome.set;
        context.way = outcome.way;
        if (outcome.way === "revert" && this.#revertsFilesOnly()) return "operate";
        const keepsWorker = outcome.way === "revert" && context.manifest.keep_worker === true;
        if (keepsWorker && (await changes.revertWithoutReload(this.#store, context.manifest))) {
          this.ownReloads.markReasonReported(this.#store.model);
          this.#finish(context, "scheduled");
          return "answered";
        }
        if (outcome.way !== "runtime") return outcome.way === "file_only" ? "operate" : "reload";
        return this.#reclaimNames(context);
      }
    }
  }

  /**
   * Frees or reuses the names of draining servers and backends that the operations add again. This runs before the
   * change is journaled, so that a replay after a crash never mistakes an old object of that name for the new one.
   */
  async #reclaimNames(context: ApplyContext): Promise<"operate" | "reload"> {
    const { ops, in_place_ops: inPlace, op_batches: batches = [] } = context.manifest;
    [context.nameInUse] = await reclaimNames(this.#store, [...ops, ...inPlace, ...batches.flat()], context.manifest);
    return context.nameInUse === undefined ? "operate" : "reload";
  }

  /** True if the worker still runs the last known good set, so that only the files need reverting. */
  #revertsFilesOnly(): boolean {
    const { model, tree } = this.#store;
    return model.workerOpsPlanId === tree.lkgPlanId && model.runningPlanId === tree.lkgPlanId;
  }

  async write(id: number): Promise<void> {
    const context = this.#context(id);
    const set = context.set!;
    context.entry = await changes.writeEntry(this.#store, context.manifest, set, "operate", this.#planId(context));
    context.ops = context.entry.ops;
    context.marks.written = this.#options.monotonic();
  }

  async operate(id: number): Promise<boolean> {
    const context = this.#context(id);
    const { ok, outcomes } = await changes.operateEntry(this.#store, context.entry!, context.set);
    context.outcomes = outcomes;
    context.marks.operated = this.#options.monotonic();
    return ok;
  }

  async commit(id: number): Promise<void> {
    const context = this.#context(id);
    changes.commitEntry(this.#store, context.entry!, context.set!);
    const hasRemovals = this.#store.removals.add(context.ops, context.manifest);
    this.#finish(context, context.ops.length > 0 ? "runtime" : "file_only");
    if (hasRemovals) this.#options.onRemovals();
  }

  /** Records why the operations or their commit failed, for the response. */
  recordFailure(id: number, error: unknown): void {
    this.#context(id).failure = messageOf(error);
  }

  /** Returns true if a rejected certificate has held up other changes. */
  async requireReload(id: number): Promise<boolean> {
    const context = this.#context(id);
    const rejected = context.outcomes.find((outcome) => !outcome.ok)?.output;
    const reason =
      rejected === undefined ? (context.failure ?? "an operation failed") : summarizeRejection(rejected).message;
    await changes.requireReload(this.#store, context.entry!, context.set!, reason, context.outcomes);
    context.taken = true;
    const missed = missedOps(context.ops, context.outcomes);
    return stopsAtCertificate(missed) && missed.some((op) => op.skipped && !isTlsOp(op));
  }

  /**
   * Stores the file set for a later reload, runs the operations that need not wait for it and responds with
   * `scheduled`.
   */
  async schedule(id: number): Promise<void> {
    const context = this.#context(id);
    if (context.taken !== true) {
      const set = context.set!;
      if (this.#store.model.pendingReload === null) await this.#store.checkpoint();
      const manifest = { ...context.manifest, in_place_ops: await this.#inPlaceOps(context.manifest) };
      context.entry = await changes.writeEntry(this.#store, manifest, set, "scheduled", this.#planId(context));
      context.ops = context.entry.ops;
      context.marks.written = this.#options.monotonic();
      const { outcomes } = await changes.operateEntry(this.#store, context.entry, set);
      context.outcomes = outcomes;
      const sent = new Set(context.ops);
      const withheld = context.entry.worker_update ? context.manifest.in_place_ops.filter((op) => !sent.has(op)) : [];
      changes.commitEntry(this.#store, context.entry, set, missedOps([...context.ops, ...withheld], outcomes));
      if (this.#store.removals.add(context.ops, manifest)) this.#options.onRemovals();
      // Force a reload if a map or ACL operation failed. A missing server or certificate affects only itself, but a
      // missing map entry may be the access restriction of a route that is added later.
      if (outcomes.some(({ ok }, index) => !ok && /^(map|acl)_/.test(context.ops[index]!.kind))) {
        this.#store.requireReload("an in-place operation was rejected", this.#store.model.workerRecord);
      }
      context.marks.operated = this.#options.monotonic();
    }
    this.reloadPendingAt ??= this.#options.nextReloadAt();
    this.ownReloads.markReasonReported(this.#store.model);
    this.#finish(context, "scheduled", undefined, this.reloadPendingAt);
  }

  async #inPlaceOps(manifest: Manifest): Promise<Op[]> {
    if (!changes.fitsWorker(this.#store, manifest)) return [];
    await reclaimNames(this.#store, manifest.in_place_ops, manifest);
    return withoutDraining(this.#store, manifest.in_place_ops);
  }

  /** Writes the files for a reload. Returns false if no reload is pending any more, as after a revert. */
  async takeForReload(id: number | undefined): Promise<boolean> {
    this.reloadPendingAt = undefined;
    if (id === undefined && !changes.isReloadWanted(this.#store.model)) return false;
    this.ownReloads.begins(id !== undefined, this.#store.model);
    this.#verdict = undefined;
    this.#formerWorker = this.#store.session?.info;
    const context = id === undefined ? undefined : this.#context(id);
    if (context !== undefined && context.taken !== true) {
      context.entry = await changes.takeForReload(this.#store, context.manifest, context.set!, this.#planId(context));
      context.taken = true;
      context.marks.written = this.#options.monotonic();
    }
    await this.#store.checkpoint();
    return true;
  }

  async load(id: number | undefined): Promise<boolean> {
    const startedAt = this.#options.monotonic();
    const verdict = await changes.reloadMaster(this.#store, this.#options.reloadTimeoutMs());
    const { knownBad, model } = this.#store;
    if (verdict.ok && verdict.hasAlert) {
      this.#store.note({ what: "reload alert", text: summarizeRejection(verdict.output).message });
    }
    if (verdict.hasConfigAlert && this.#verdict === undefined) {
      knownBad.remember(checksumOf(model, model.planId), verdict.output, this.#options.now());
    }
    // A rejection may be followed by a reload of the restored set. Report the first result.
    this.#verdict ??= { ...verdict, tookMs: this.#options.monotonic() - startedAt };
    const context = id === undefined ? undefined : this.#contexts.get(id);
    if (context !== undefined) {
      context.verdict = this.#verdict;
      context.marks.operated = this.#options.monotonic();
      if (context.rolledBack !== undefined) context.rolledBack = { reloaded: verdict.ok };
    }
    return verdict.ok;
  }

  async adopt(): Promise<void> {
    await changes.adoptWorker(this.#store, this.#formerWorker);
  }

  async restore(id: number | undefined): Promise<boolean> {
    const touched = await changes.rollBack(this.#store, this.#verdict?.hasNewWorker);
    const context = id === undefined ? undefined : this.#contexts.get(id);
    if (context !== undefined) context.rolledBack = { reloaded: false };
    return touched;
  }

  /** Responds to the request that waited for this reload, if any. */
  async endReload(id: number | undefined, end: ReloadEnd): Promise<void> {
    this.ownReloads.ended(end, this.#store.model.planId, this.#options.now());
    const context = id === undefined ? undefined : this.#contexts.get(id);
    if (context === undefined) return;
    if (end === "loaded") {
      this.#finish(context, "reload");
    } else {
      const message =
        end === "lost"
          ? "HAProxy did not report the result of the reload"
          : (context.verdict?.output ?? "HAProxy rejected the configuration");
      this.#finish(context, "rejected", { stage: "reload", message });
    }
  }

  fail(id: number | undefined, error: unknown): void {
    const context = id === undefined ? undefined : this.#contexts.get(id);
    context?.respond(errorResponse(error));
  }

  reject(ids: readonly number[], message: string): void {
    for (const id of ids) this.#contexts.get(id)?.respond({ status: 503, body: { error: message } });
  }

  #planId(context: ApplyContext): string {
    return context.way === "revert" ? this.#store.tree.lkgPlanId : context.manifest.plan_id;
  }

  /** Stores the plan before its journal entry, so that no crash leaves an applied plan without its description. */
  #recordPlan({ manifest, planBlob: blob }: ApplyContext): void {
    if (blob === undefined) return;
    const baseId = manifest.plan_is_delta === true ? manifest.expected_prev_plan_id : undefined;
    this.#tryStoring((plans) =>
      plans.add(manifest.plan_id, baseId, "bytes" in blob ? blob.bytes : readFileSync(blob.path)),
    );
  }

  /** The apply goes on without its plan. The response says so, and the controller sends a snapshot. */
  #tryStoring(write: (plans: PlanStore) => void): void {
    try {
      write(this.#options.plans);
    } catch (error) {
      this.#store.note({ what: "plan not stored", error });
    }
  }

  #finish(
    context: ApplyContext,
    mode: AppliedMode,
    error?: { stage: string; message: string },
    scheduledAt?: number,
  ): void {
    const times = { now: this.#options.monotonic(), at: this.#options.now() };
    const result = resultOf(this.#store, context, mode, times, error, scheduledAt);
    const { inventory, options, model } = this.#store;
    const hasSnapshot = context.planBlob !== undefined && context.manifest.plan_is_delta !== true;
    if (hasSnapshot && context.manifest.plan_id === model.planId) {
      this.#tryStoring((plans) => plans.publish(model.planId));
    }
    result.applied_plan_recorded = this.#options.plans.describes(model.planId);
    Object.assign(result, reportInventory(options.baseDir, inventory, context.manifest.inventory_generation));
    // A reload that the agent started itself is reported only once. Do not report it in a `noop` response, because the
    // controller does not write those to the status.
    const own = mode === "noop" ? undefined : this.ownReloads.takeUnreported();
    if (own !== undefined) result.own_reload = own;
    this.#store.lastApply = result;
    context.respond({ status: 200, body: result });
  }

  #context(id: number): ApplyContext {
    const context = this.#contexts.get(id);
    if (context === undefined) throw new AgentRequestError(`request ${id} is over`, 410);
    return context;
  }
}
