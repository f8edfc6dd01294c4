/**
 * Runs the agent's write layer (applies, checkpoints, reloads, rollbacks and promotions to last known good) while file
 * system calls fail at random. A "cut" is a simulated crash during a call.
 *
 * After each fault, an independent checker (the judge) inspects the agent's directory tree, and a new agent starts on
 * it. That agent must recover either the old or the new file set, report which one, and keep every acknowledged change.
 */
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { Manifest, Token } from "../../../../src/agent/api.ts";
import * as changes from "../../../../src/agent/apply/steps.ts";
import { StateStore } from "../../../../src/agent/state/state-store.ts";
import { PlanStore } from "../../../../src/agent/state/plan-store.ts";
import { returnToLastGood } from "../../../../src/agent/lifecycle/prepare-files.ts";
import { reconcile } from "../../../../src/agent/worker/reconcile.ts";
import type { Part } from "../../../../src/agent/apply/staging.ts";
import { blockOf } from "../../../../src/engine/plan/tree/chunks.ts";
import type { FileKind } from "../../../../src/engine/plan/types.ts";
import { generator, whole } from "../../../support/random.ts";
import { deltaShipment, fullShipment, type Shipment, type TestFile, type TestSet } from "../../../e2e/agent/harness.ts";
import { Disk, type ErrorCode } from "./disk.ts";
import { Judge } from "./judge.ts";

export interface CampaignReport {
  readonly turns: number;
  /** The number of faults, by the operation that they interrupted. */
  readonly struck: Readonly<Record<string, number>>;
  /** How often the restarted agent recovered the old file set, and how often the new one. */
  readonly claimed: { readonly old: number; readonly new: number };
  readonly violations: readonly string[];
}

type Files = Readonly<Record<string, string>>;

const KINDS: readonly (readonly [RegExp, FileKind])[] = [
  [/\.cfg$/, "config"],
  [/\.map$/, "map"],
  [/\.pem$/, "cert"],
];
const LINES_A_BLOCK = 8;
/** The number of file sets after which a new tree is started, because the judge has to remember them all. */
const TREE_TURNS = 200;

/** Splits the files into small blocks, so that a change affects only a few of many. */
function setOf(files: Files): TestSet {
  const set = new Map<string, TestFile>();
  for (const [path, text] of Object.entries(files)) {
    const lines = text.split(/(?<=\n)/);
    const blocks = [];
    for (let at = 0; at < lines.length; at += LINES_A_BLOCK) {
      blocks.push(blockOf(Buffer.from(lines.slice(at, at + LINES_A_BLOCK).join(""))));
    }
    set.set(path, { path, kind: KINDS.find(([pattern]) => pattern.test(path))?.[1] ?? "general", blocks });
  }
  return set;
}

interface Known {
  readonly planId: string;
  readonly files: Files;
}

class Campaign {
  readonly #random: () => number;
  readonly #disk: Disk;
  readonly #judge = new Judge();
  readonly #folder = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "haptic-cuts-"));
  #base = "";
  #store!: StateStore;
  #plans!: PlanStore;
  #worker = 1;
  #number = 0;
  #trees = 0;
  #seq = 0;
  /** All sets of this tree that were ever accepted, by plan id. */
  readonly #sets = new Map<string, Files>();
  #now: Known = { planId: "", files: {} };
  /** The ID of the plan that a rejected reload rolls back to. */
  #former = "";
  readonly #struck: Record<string, number> = {};
  readonly #claimed = { old: 0, new: 0 };
  readonly violations: string[] = [];

  constructor(seed: number) {
    this.#random = generator(seed);
    this.#disk = new Disk(this.#random);
  }

  close(): void {
    this.#disk.plan(undefined);
    this.#disk.remove();
    this.#judge.close();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  report(turns: number): CampaignReport {
    return { turns, struck: this.#struck, claimed: this.#claimed, violations: this.violations };
  }

  /** Starts a new tree with an initial file set. */
  async newTree(): Promise<void> {
    this.#store?.close();
    this.#trees += 1;
    this.#base = join(this.#folder, `tree-${this.#trees}`);
    mkdirSync(this.#base);
    for (const id of this.#sets.keys()) this.#judge.forget(id);
    this.#sets.clear();
    this.#now = { planId: "", files: {} };
    await this.#boot();
    const files: Record<string, string> = { "haproxy.cfg": "", "maps/host.map": "" };
    for (let i = 0; i < 60; i++) {
      files["haproxy.cfg"] += `backend b${i}\n`;
      files["maps/host.map"] += `h${i}.example b${i}\n`;
    }
    for (let i = 0; i < 5; i++) files[`certs/c${i}.pem`] = `certificate ${i}\n`;
    await this.#reload(this.#next(files), false, true);
  }

  get due(): boolean {
    return this.#sets.size > TREE_TURNS;
  }

  /** Simulates the start of a new agent process, which recovers its state from the tree. */
  async #boot(): Promise<{ intact: boolean }> {
    this.#store = new StateStore({
      baseDir: this.#base,
      config: "haproxy.cfg",
      masterSocket: join(this.#base, "master.sock"),
      workerSocket: join(this.#base, "worker.sock"),
      now: () => this.#clock(),
    });
    this.#plans = new PlanStore(this.#store.tree, () => this.#store.plansInUse);
    await this.#plans.load();
    return this.#store.recover();
  }

  #clock(): number {
    this.#number += 1;
    return 1_700_000_000_000 + this.#number;
  }

  /** Connects the store to a fake HAProxy worker. `another` simulates a newly started one. */
  #attach(another: boolean): void {
    if (another) this.#worker += 1;
    const info = {
      pid: this.#worker,
      startMicros: (another ? this.#clock() + 100 : 0) * 1_000,
      version: "3.4",
      fullVersion: "3.4.7",
      stopping: false,
    };
    this.#store.session = {
      info,
      closed: false,
      close: () => undefined,
      refreshInfo: async () => info,
    } as unknown as NonNullable<StateStore["session"]>;
  }

  #next(files: Files): Known {
    this.#seq += 1;
    const planId = `p${this.#seq}`;
    const whole = { ...files, "general/plan.txt": `${planId}\n` };
    this.#sets.set(planId, whole);
    this.#judge.know(planId, whole);
    return { planId, files: whole };
  }

  #changed(): Known {
    const files: Record<string, string> = { ...this.#now.files };
    const edits = 1 + whole(this.#random, 3);
    for (let edit = 0; edit < edits; edit++) {
      const dice = this.#random();
      const path = dice < 0.4 ? "haproxy.cfg" : "maps/host.map";
      if (dice < 0.8) {
        const lines = files[path]!.split(/(?<=\n)/);
        lines.splice(whole(this.#random, lines.length), whole(this.#random, 3), `changed ${this.#seq}-${edit}\n`);
        files[path] = lines.join("");
      } else if (dice < 0.93) {
        files[`certs/c${whole(this.#random, 8)}.pem`] = `certificate ${this.#seq}\n`;
      } else {
        delete files[`certs/c${whole(this.#random, 8)}.pem`];
      }
    }
    return this.#next(files);
  }

  get #token(): Token {
    return { leader_epoch: 1, render_seq: this.#seq };
  }

  #shipment(next: Known, reload: boolean): { manifest: Manifest; parts: Map<string, Part> } {
    const options = {
      planId: next.planId,
      prev: this.#store.model.planId,
      token: this.#token,
      ...(reload && { mode: "reload" as const }),
    };
    const full = this.#store.model.planId === "" || this.#random() < 0.1;
    const made: Shipment = full
      ? fullShipment(setOf(next.files), options)
      : deltaShipment(setOf(this.#now.files), setOf(next.files), options);
    const parts = new Map<string, Part>();
    // Sometimes pass the parts as staged files, as for a large request body. The checkpoint then handles those files.
    const staged = this.#random() < 0.2;
    for (const [path, blocks] of made.parts) {
      const bytes = Buffer.concat(blocks);
      if (!staged) {
        parts.set(path, { size: bytes.length, bytes });
      } else {
        const place = this.#store.tree.stagingPath();
        writeFileSync(place, bytes);
        parts.set(path, { size: bytes.length, path: place });
      }
    }
    return { manifest: made.manifest, parts };
  }

  /** One apply without a reload; resolves when it would be acknowledged. */
  async #apply(next: Known): Promise<void> {
    const store = this.#store;
    const { manifest, parts } = this.#shipment(next, false);
    const outcome = await changes.stageApply(store, manifest, parts);
    if (outcome.kind !== "change") throw new Error(`the apply was not taken: ${JSON.stringify(outcome)}`);
    const scheduled = outcome.way === "scheduled";
    if (scheduled && store.model.pendingReload === null) await store.checkpoint();
    const entry = await changes.writeEntry(store, manifest, outcome.set, scheduled ? "scheduled" : "operate");
    try {
      await changes.operateEntry(store, entry, outcome.set);
      changes.commitEntry(store, entry, outcome.set);
    } catch {
      // As in the agent's state machine: the journal entry is already written, so complete the change with a reload.
      await changes.requireReload(
        store,
        entry,
        outcome.set,
        "the operations cannot be noted as done",
        entry.ops.map(() => ({ ok: true, output: "" })),
      );
    }
    if (this.#random() < 0.2) await this.#plans.store(next.planId, [Buffer.from(`plan ${next.planId}`)], () => true);
  }

  /** Applies a file set with a reload. With `refused`, HAProxy rejects it and the previous set is restored. */
  async #reload(next: Known, refused: boolean, first = false): Promise<void> {
    const store = this.#store;
    if (first) this.#attach(true);
    const { manifest, parts } = this.#shipment(next, true);
    const outcome = await changes.stageApply(store, manifest, parts);
    if (outcome.kind !== "change") throw new Error(`the reload was not taken: ${JSON.stringify(outcome)}`);
    await changes.takeForReload(store, manifest, outcome.set);
    await store.checkpoint();
    if (refused) {
      // Sets that were waiting for a reload are discarded too. The rollback restores the set that the worker runs.
      this.#former = store.tree.readSet(store.model.rollbackSet!).model.planId;
      await changes.rollBack(store);
    } else {
      this.#attach(true);
      changes.noteLoaded(store);
    }
    if (first) this.#now = next;
  }

  /** Runs one random operation and crashes during it or just after it. */
  async cut(): Promise<void> {
    await this.#prepare();
    const before = this.#now;
    const { name, next, run } = this.#action();
    // Operations make varying numbers of calls. A position beyond the last call means a crash after the operation.
    this.#disk.plan({ kind: "cut", at: 1 + whole(this.#random, 1 + whole(this.#random, 40)) });
    let acknowledged = false;
    let failure: string | undefined;
    try {
      await run();
      acknowledged = true;
      if (this.#random() < 0.7) await this.#store.checkpoint();
    } catch (error) {
      failure = textOf(error);
    }
    const { struck } = this.#disk;
    // Keep the disk dead until the crashed agent's pending work has finished.
    await settle();
    this.#disk.plan(undefined);
    this.#close();
    if (!struck && failure !== undefined) return this.#violation(`${name} failed by itself: ${failure}`);
    this.#count(struck ? name : "after the end");
    await this.#restart(name, before, next, acknowledged && name !== "refused reload");
  }

  /** Like `cut`, but injects errors. The agent keeps running and must recover when the disk does. */
  async fail(code: ErrorCode, only?: string): Promise<void> {
    await this.#prepare();
    let before = this.#now;
    const action = this.#action();
    const { name, run } = action;
    let { next } = action;
    const count = this.#random() < 0.5 ? 1 + whole(this.#random, 4) : 1_000;
    const at = 1 + whole(this.#random, 1 + whole(this.#random, only === undefined ? 30 : 4));
    this.#disk.plan({ kind: "error", at, code, count, ...(only !== undefined && { only }) });
    let acknowledged = false;
    let failure: string | undefined;
    try {
      await run();
      acknowledged = true;
    } catch (error) {
      failure = textOf(error);
    }
    for (let tries = 0; tries < 2; tries++) await this.#store.checkpoint().catch(() => undefined);
    await settle();
    const { struck } = this.#disk;
    if (failure !== undefined && !struck) this.#violation(`${name} failed by itself: ${failure}`);
    this.#count(struck ? `${name}, ${code}` : "none");
    const ends = this.#random() < 0.4;
    if (!ends) {
      // The disk works again, so the next checkpoint must bring the files up to date.
      this.#disk.plan(undefined);
      const claim = this.#store.model.planId;
      if (name === "apply" && failure === undefined && claim !== next.planId) {
        return this.#violation(`${name}, ${code}: acknowledged ${next.planId}, claims ${claim}`);
      }
      await this.#store.checkpoint().catch((error: unknown) => this.#violation(`${name}, ${code}: ${String(error)}`));
      const found = await this.#judge.judge(this.#base);
      if (found.current !== claim) this.#violation(`${name}, ${code}: claims ${claim}, the files are ${found.current}`);
      // The same agent continues. Base the next change on the plan that it reports.
      const files = this.#sets.get(claim);
      if (files !== undefined && this.#random() < 0.7) {
        before = this.#now = { planId: claim, files };
        next = this.#changed();
        acknowledged = true;
        await this.#apply(next).catch((error: unknown) => this.#violation(`after ${name}, ${code}: ${String(error)}`));
      }
    }
    this.#disk.plan(undefined);
    this.#close();
    await this.#restart(
      `${name}, ${code}`,
      before,
      next,
      acknowledged && (name !== "refused reload" || next !== action.next),
    );
  }

  #action(): { name: string; next: Known; run: () => Promise<void> } {
    const dice = this.#random();
    if (dice < 0.1 && this.#sets.has(this.#store.tree.lkgPlanId) && this.#store.tree.lkgPlanId !== this.#now.planId) {
      const planId = this.#store.tree.lkgPlanId;
      const next = { planId, files: this.#sets.get(planId)! };
      return { name: "return to last good", next, run: () => returnToLastGood(this.#store) };
    }
    const next = this.#changed();
    if (dice < 0.2) return { name: "refused reload", next, run: () => this.#reload(next, true) };
    if (dice < 0.35) return { name: "reload", next, run: () => this.#reload(next, false) };
    return {
      name: "apply",
      next,
      run: async () => {
        await this.#apply(next);
        if (this.#random() > 0.15) return;
        // A later apply without changes tells the agent that the controller has validated the plan.
        const manifest = { ...this.#shipment(next, false).manifest, validated_plan_id: next.planId, changed: [] };
        await changes.stageApply(this.#store, manifest, new Map());
      },
    };
  }

  /** Runs up to two applies first, so that the journal sometimes has entries. A reload may also be pending. */
  async #prepare(): Promise<void> {
    if (this.due) await this.newTree();
    const applies = whole(this.#random, 3);
    for (let i = 0; i < applies; i++) {
      const next = this.#changed();
      await this.#apply(next);
      this.#now = next;
    }
    if (this.#random() < 0.4) await this.#store.checkpoint();
  }

  #close(): void {
    this.#store.close();
  }

  /** Checks the tree, starts a new agent on it and checks it again. */
  async #restart(what: string, before: Known, next: Known, acknowledged: boolean): Promise<void> {
    const found = await this.#judge.judge(this.#base);
    if (found.current === "") this.#violation(`${what}: the files are a mixture ${found.remarks.join(", ")}`);
    if (found.lastGood === "") this.#violation(`${what}: the last good set is a mixture`);
    const { intact } = await this.#boot();
    if (!intact) this.#violation(`${what}: the agent trusts neither files nor journal`);
    this.#attach(false);
    if (this.#random() < 0.3) this.#attach(true);
    await reconcile(this.#store);
    const claim = this.#store.model.planId;
    const wanted = [before.planId, next.planId, ...(what.startsWith("refused reload") ? [this.#former] : [])];
    if (!wanted.includes(claim)) {
      this.#violation(`${what}: claims ${claim}, neither ${before.planId} nor ${next.planId}`);
    } else if (acknowledged && claim !== next.planId) {
      this.#violation(`${what}: the acknowledged ${next.planId} is lost`);
    }
    this.#claimed[claim === next.planId ? "new" : "old"] += 1;
    await this.#store.checkpoint();
    const folded = await this.#judge.judge(this.#base);
    if (folded.current !== claim) this.#violation(`${what}: claims ${claim}, the files are ${folded.current}`);
    for (const remark of folded.remarks) this.#violation(`${what}: ${remark}`);
    if (!(await this.#store.tree.verify())) this.#violation(`${what}: the agent's own check fails`);
    const plan = await this.#plans.readPublished(claim);
    if (plan !== undefined && plan.toString() !== `plan ${claim}`) this.#violation(`${what}: the plan is another one`);
    const files = this.#sets.get(claim);
    if (files === undefined) return this.newTree();
    this.#now = { planId: claim, files };
    // Usually complete the pending reload, so that later rounds do not all queue behind it.
    if (this.#store.model.pendingReload !== null && this.#random() < 0.7) {
      this.#attach(true);
      changes.noteLoaded(this.#store);
    }
  }

  #count(what: string): void {
    this.#struck[what] = (this.#struck[what] ?? 0) + 1;
  }

  #violation(text: string): void {
    this.violations.push(`turn ${this.#seq}: ${text}`);
  }
}

const settle = (): Promise<void> => new Promise((wake) => setImmediate(() => setImmediate(wake)));
const textOf = (error: unknown): string => (error instanceof Error ? (error.stack ?? error.message) : String(error));

/** Runs `count` rounds with a crash at a random point. */
export async function cuts(count: number, seed: number, said?: (done: number) => void): Promise<CampaignReport> {
  return campaign(count, seed, (one) => one.cut(), said);
}

const ERRORS: readonly (readonly [ErrorCode, string?])[] = [["ENOSPC"], ["EIO"], ["EROFS"], ["EIO", "rename"]];

/** Runs `count` rounds with a disk error, cycling through the kinds of error. */
export async function errors(count: number, seed: number, said?: (done: number) => void): Promise<CampaignReport> {
  let turn = 0;
  return campaign(count, seed, (one) => one.fail(...ERRORS[turn++ % ERRORS.length]!), said);
}

async function campaign(
  count: number,
  seed: number,
  turn: (one: Campaign) => Promise<void>,
  said?: (done: number) => void,
): Promise<CampaignReport> {
  const one = new Campaign(seed);
  try {
    await one.newTree();
    for (let done = 1; done <= count && one.violations.length < 20; done++) {
      await turn(one);
      if (done % 500 === 0) said?.(done);
    }
    return one.report(count);
  } finally {
    one.close();
  }
}
