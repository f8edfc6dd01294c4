/**
 * Where requests meet the charts: tickets in, steps by number, answers out. Each method is one step that a chart's actor
 * calls; what a step needs of the request is on its ticket.
 */
import { rmSync } from "node:fs";
import { AgentRequestError } from "../../common/errors.ts";
import type { ReloadEnd } from "../../../machines/agent/agentReload.ts";
import type { Op } from "../../plan/ops.ts";
import type { AppliedMode, Manifest, OwnReload } from "../api.ts";
import * as changes from "./steps.ts";
import { admit } from "./fencing.ts";
import type { StateStore } from "../state/state-store.ts";
import { reportInventory } from "../worker/inventory.ts";
import { tellRefusal } from "../reload/rejection-cache.ts";
import type { ApplyBody } from "../http/multipart.ts";
import { RecoveryReloads } from "../reload/recovery-reloads.ts";
import type { PlanStore } from "../state/plan-store.ts";
import { readFile } from "node:fs/promises";
import { proofOf } from "../state/plan-checksums.ts";
import { reclaimNames, withoutDraining } from "../worker/removals.ts";
import { answerOf } from "../http/server.ts";
import { resultOf, type Answer, type ApplyContext } from "./context.ts";

export interface ApplyHandlerOptions {
  readonly holding: StateStore;
  readonly plans: PlanStore;
  readonly reloadTimeoutMs: number;
  /** Milliseconds: wall clock and monotonic. */
  readonly now: () => number;
  readonly monotonic: () => number;
  /** When a reload that is wanted now would begin. */
  readonly nextReloadAt: () => number;
  readonly onRemovals: () => void;
  readonly onOwnReload: (reload: OwnReload) => void;
}

export class ApplyHandler {
  readonly #options: ApplyHandlerOptions;
  readonly #tickets = new Map<number, ApplyContext>();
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

  get #holding(): StateStore {
    return this.#options.holding;
  }

  /** A new ticket; the promise is its answer. */
  open(body: ApplyBody): { id: number; answer: Promise<Answer> } {
    this.#last += 1;
    const id = this.#last;
    const received = this.#options.monotonic();
    const answer = new Promise<Answer>((resolve) => {
      this.#tickets.set(id, {
        id,
        manifest: body.manifest,
        parts: body.parts,
        planBlob: body.plan,
        received,
        marks: { staged: received, admitted: received, written: received, operated: received },
        ops: [],
        outcomes: [],
        answer: (given) => {
          this.#tickets.delete(id);
          resolve(given);
          // What the set needed of them lies in its folder by now.
          for (const part of [...body.parts.values(), body.plan])
            if (part !== undefined && "path" in part) rmSync(part.path, { force: true });
        },
      });
    });
    return { id, answer };
  }

  /** Refuses early what cannot pass, so that its body is not staged. */
  preview(manifest: Manifest): Answer | undefined {
    const verdict = admit(this.#holding.model, manifest, this.#holding.tree);
    return verdict.ok ? undefined : { status: 409, body: verdict.conflict };
  }

  async stage(id: number): Promise<"answered" | "operate" | "reload"> {
    const ticket = this.#ticket(id);
    ticket.marks.staged = this.#options.monotonic();
    const outcome = await changes.stageApply(this.#holding, ticket.manifest, ticket.parts);
    const admitted = this.#options.monotonic();
    ticket.marks.admitted = admitted;
    ticket.marks.written = admitted;
    ticket.marks.operated = admitted;
    switch (outcome.kind) {
      case "conflict":
        ticket.answer({ status: 409, body: outcome.conflict });
        return "answered";
      case "missing":
        ticket.answer({ status: 409, body: { missing: outcome.missing } });
        return "answered";
      case "noop":
        await this.#keepPlan(ticket);
        this.#finish(ticket, "noop");
        return "answered";
      case "known_bad":
        ticket.knownBad = outcome.refusal;
        this.#finish(ticket, "rejected", { stage: "known_bad", message: tellRefusal(outcome.refusal) });
        return "answered";
      case "change": {
        ticket.set = outcome.set;
        ticket.way = outcome.way;
        if (outcome.way === "revert" && this.#revertsFilesOnly()) return "operate";
        if (outcome.way !== "runtime") return outcome.way === "file_only" ? "operate" : "reload";
        return this.#reclaimNames(ticket);
      }
    }
  }

  /** Runs before the entry is written, so that a redo after a crash never adopts an object with another definition. */
  async #reclaimNames(ticket: ApplyContext): Promise<"operate" | "reload"> {
    const { ops, in_place_ops: inPlace, op_batches: batches = [] } = ticket.manifest;
    [ticket.nameInUse] = await reclaimNames(this.#holding, [...ops, ...inPlace, ...batches.flat()], ticket.manifest);
    return ticket.nameInUse === undefined ? "operate" : "reload";
  }

  /** The worker still runs the last known good set: only the files have to go back. */
  #revertsFilesOnly(): boolean {
    const { model, tree } = this.#holding;
    return model.workerOpsPlanId === tree.lkgPlanId && model.runningPlanId === tree.lkgPlanId;
  }

  async write(id: number): Promise<void> {
    const ticket = this.#ticket(id);
    const set = ticket.set!;
    ticket.entry = changes.entryOf(this.#holding, ticket.manifest, set, "operate", this.#planId(ticket));
    ticket.ops = ticket.entry.ops;
    await changes.writeEntry(this.#holding, ticket.entry, set);
    ticket.marks.written = this.#options.monotonic();
  }

  async operate(id: number): Promise<boolean> {
    const ticket = this.#ticket(id);
    const { ok, outcomes } = await changes.operateEntry(this.#holding, ticket.entry!, ticket.set);
    ticket.outcomes = outcomes;
    ticket.marks.operated = this.#options.monotonic();
    return ok;
  }

  async commit(id: number): Promise<void> {
    const ticket = this.#ticket(id);
    changes.commitEntry(this.#holding, ticket.entry!, ticket.set!);
    const hasRemovals = this.#holding.removals.add(ticket.ops, ticket.manifest);
    if (ticket.planBlob !== undefined) await this.#keepPlan(ticket);
    this.#finish(ticket, ticket.ops.length > 0 ? "runtime" : "file_only");
    if (hasRemovals) this.#options.onRemovals();
  }

  /** The operations or what follows them could not be done. */
  tellFailure(id: number, error: unknown): void {
    this.#ticket(id).failure = error instanceof Error ? error.message : String(error);
  }

  async owe(id: number): Promise<void> {
    const ticket = this.#ticket(id);
    const refused = ticket.outcomes.find((outcome) => !outcome.ok)?.output;
    const reason = refused ?? ticket.failure ?? "an operation failed";
    await changes.oweReload(this.#holding, ticket.entry!, ticket.set!, reason);
    ticket.taken = true;
  }

  /** The set is taken into the files, the reload comes later; what may run meanwhile runs now. */
  async schedule(id: number): Promise<void> {
    const ticket = this.#ticket(id);
    if (ticket.taken !== true) {
      const set = ticket.set!;
      if (this.#holding.model.owed === null) await this.#holding.fold();
      const manifest = { ...ticket.manifest, in_place_ops: await this.#inPlaceOps(ticket.manifest) };
      ticket.entry = changes.entryOf(this.#holding, manifest, set, "scheduled", this.#planId(ticket));
      ticket.ops = ticket.entry.ops;
      await changes.writeEntry(this.#holding, ticket.entry, set);
      ticket.marks.written = this.#options.monotonic();
      const { outcomes } = await changes.operateEntry(this.#holding, ticket.entry, set);
      ticket.outcomes = outcomes;
      changes.commitEntry(this.#holding, ticket.entry, set);
      if (this.#holding.removals.add(ticket.ops, manifest)) this.#options.onRemovals();
      // A missing server or certificate affects only itself. A missing map entry may be the guard of a later route.
      if (outcomes.some(({ ok }, index) => !ok && /^(map|acl)_/.test(ticket.ops[index]!.kind)))
        this.#holding.append({
          type: "owed",
          seq: this.#holding.number(),
          reason: "an in-place operation was rejected",
        });
      ticket.marks.operated = this.#options.monotonic();
    }
    await this.#keepPlan(ticket);
    this.reloadPendingAt ??= this.#options.nextReloadAt();
    this.ownReloads.toldOwed(this.#holding.model);
    this.#finish(ticket, "scheduled", undefined, this.reloadPendingAt);
  }

  async #inPlaceOps(manifest: Manifest): Promise<Op[]> {
    if (!changes.fitsWorker(this.#holding, manifest)) return [];
    await reclaimNames(this.#holding, manifest.in_place_ops, manifest);
    return withoutDraining(this.#holding, manifest.in_place_ops);
  }

  /** False when nothing is owed any more (the pod went back to its last known good set meanwhile). */
  async takeForReload(id: number | undefined): Promise<boolean> {
    this.reloadPendingAt = undefined;
    if (id === undefined && this.#holding.model.owed === null) return false;
    this.ownReloads.begins(id !== undefined, this.#holding.model);
    this.#verdict = undefined;
    this.#formerWorker = this.#holding.session?.info;
    const ticket = id === undefined ? undefined : this.#ticket(id);
    if (ticket !== undefined && ticket.taken !== true) {
      ticket.entry = await changes.takeForReload(this.#holding, ticket.manifest, ticket.set!, this.#planId(ticket));
      ticket.taken = true;
      ticket.marks.written = this.#options.monotonic();
    }
    await this.#holding.fold();
    return true;
  }

  async load(id: number | undefined): Promise<boolean> {
    const began = this.#options.monotonic();
    const verdict = await changes.reloadMaster(this.#holding, this.#options.reloadTimeoutMs);
    const { knownBad, model } = this.#holding;
    if (!verdict.ok && this.#verdict === undefined)
      knownBad.remember(proofOf(model, model.planId), verdict.output, this.#options.now());
    // A reload of the restored set follows a refusal: the first verdict is the one to tell.
    this.#verdict ??= { ...verdict, tookMs: this.#options.monotonic() - began };
    const ticket = id === undefined ? undefined : this.#tickets.get(id);
    if (ticket !== undefined) {
      ticket.verdict = this.#verdict;
      ticket.marks.operated = this.#options.monotonic();
      if (ticket.rolledBack !== undefined) ticket.rolledBack = { reloaded: verdict.ok };
    }
    return verdict.ok;
  }

  async adopt(): Promise<void> {
    await changes.adoptWorker(this.#holding, this.#formerWorker);
  }

  async restore(id: number | undefined): Promise<boolean> {
    const touched = await changes.rollBack(this.#holding);
    const ticket = id === undefined ? undefined : this.#tickets.get(id);
    if (ticket !== undefined) ticket.rolledBack = { reloaded: false };
    return touched;
  }

  /** Answers whoever waited for this reload. */
  async endReload(id: number | undefined, end: ReloadEnd): Promise<void> {
    this.ownReloads.ended(end, this.#holding.model.planId, this.#options.now());
    const ticket = id === undefined ? undefined : this.#tickets.get(id);
    if (ticket === undefined) return;
    if (end === "loaded") {
      await this.#keepPlan(ticket);
      this.#finish(ticket, "reload");
    } else {
      const message =
        end === "lost"
          ? "HAProxy did not report the result of the reload"
          : (ticket.verdict?.output ?? "HAProxy rejected the configuration");
      this.#finish(ticket, "rejected", { stage: "reload", message });
    }
  }

  fail(id: number | undefined, error: unknown): void {
    const ticket = id === undefined ? undefined : this.#tickets.get(id);
    ticket?.answer(answerOf(error));
  }

  refuse(ids: readonly number[], message: string): void {
    for (const id of ids) this.#tickets.get(id)?.answer({ status: 503, body: { error: message } });
  }

  #planId(ticket: ApplyContext): string {
    return ticket.way === "revert" ? this.#holding.tree.lkgPlanId : ticket.manifest.plan_id;
  }

  async #keepPlan(ticket: ApplyContext): Promise<void> {
    const blob = ticket.planBlob;
    if (blob === undefined || ticket.manifest.plan_id !== this.#holding.model.planId) return;
    await this.#options.plans.store(ticket.manifest.plan_id, [
      "bytes" in blob ? blob.bytes : await readFile(blob.path),
    ]);
  }

  #finish(
    ticket: ApplyContext,
    mode: AppliedMode,
    error?: { stage: string; message: string },
    scheduledAt?: number,
  ): void {
    const times = { now: this.#options.monotonic(), at: this.#options.now() };
    const result = resultOf(this.#holding, ticket, mode, times, error, scheduledAt);
    const { inventory, options } = this.#holding;
    Object.assign(result, reportInventory(options.baseDir, inventory, ticket.manifest.inventory_generation));
    // It is told once, so not to a promotion: nothing is published of its answer.
    const own = mode === "noop" ? undefined : this.ownReloads.tell();
    if (own !== undefined) result.own_reload = own;
    this.#holding.lastApply = result;
    ticket.answer({ status: 200, body: result });
  }

  #ticket(id: number): ApplyContext {
    const ticket = this.#tickets.get(id);
    if (ticket === undefined) throw new AgentRequestError(`request ${id} is over`, 410);
    return ticket;
  }
}

/** `PUT /v1/plan`: only for the plan that the pod holds when the blob begins and when it ends. */
export async function storePlan(
  holding: StateStore,
  plans: PlanStore,
  plan: { readonly id: string; readonly proof: string },
  blob: AsyncIterable<Uint8Array>,
): Promise<Answer> {
  const proof = (): string => proofOf(holding.model, holding.model.planId);
  const isHeld = (): boolean => plan.id === holding.model.planId && (plan.proof === "" || plan.proof === proof());
  if (plan.id === "" || !isHeld()) {
    // Nothing of it is written, but a body that is too large or too slow is told so, whatever its plan.
    for await (const _ of blob);
    if (plan.id === "") throw new AgentRequestError("plan_id is missing");
  } else if (await plans.store(plan.id, blob, isHeld)) {
    return { status: 200, body: { plan_id: plan.id, proof: proof() } };
  }
  return { status: 409, body: { applied_plan_id: holding.model.planId, applied_plan_proof: proof() } };
}
