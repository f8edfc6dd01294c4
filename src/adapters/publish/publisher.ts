/**
 * Reads the published objects and updates them to the accepted plan. The `publisher` state machine decides when to do
 * so. The accepted plan is the newest render output that passed `haproxy -c`. It is published as a HAProxyCfg and
 * objects for its other files.
 */
import { LRUCache } from "lru-cache";
import type { HAProxyCfgStatus } from "../../engine/config/index.ts";
import type { PublicationReport } from "../../../machines/controller/leader/publisher.ts";
import { PublishError, toError } from "../../common/errors.ts";
import type { PublisherOptions } from "./options.ts";
import type { PlanFile } from "../../engine/plan/index.ts";
import { PodTracker, type PodApply, type PodUpdate } from "./pods.ts";
import { Checksums, describeSet, factsOf, mainFile, type PublishedSet } from "./published-set.ts";
import { type FileStatus, isReady, lackingStatuses } from "./file-status.ts";
import { sameStatus, statusOf, type PublishProblem } from "./status.ts";
import { toPublishProblem } from "./publish-error.ts";
import { type Found, type Owner, PublishedObjects } from "./writes.ts";

export type PublishUpdate = PodUpdate | { readonly type: "TERM.BEGAN" | "TERM.ENDED" };

/** The status fields that describe the published set of files. */
type SetStatus = Pick<HAProxyCfgStatus, "auxiliaryFiles" | "metadata">;

interface StepResult {
  readonly writes: number;
  /** An error that is worth a retry. `publish` throws it after writing the status. */
  readonly failure?: Error;
}

interface PlanStepResult extends StepResult {
  /** Present if a plan was published. */
  readonly set?: PublishedSet;
  readonly setStatus?: SetStatus | undefined;
}

/** Whether a retry with the same plan would fail again. */
const isPermanent = (error: unknown): boolean =>
  error instanceof PublishError && (error.reason === "TooLarge" || error.reason === "Invalid");

/**
 * Each file's status lists all pods, so a rollout would rewrite all of them for each pod. A file that is ready therefore
 * keeps its status until the pods have not changed for a while.
 */
const ROLLOUT_PAUSE_MS = 60_000;
const MAX_DEFERRAL_MS = 300_000;

export class Publisher {
  readonly #deps: PublisherOptions;
  readonly #objects: PublishedObjects;
  readonly #pods: PodTracker;
  readonly #checksums = new Checksums();
  /** The checksum of haproxy.cfg, by plan id. */
  readonly #checksumOf = new LRUCache<string, string>({ max: 32 });
  /** The published objects as last read or written. Undefined until `read` has finished. */
  #found: Found | undefined;
  /** The id of the published plan; "" if there is none. */
  #publishedPlanId = "";
  /** The id of a plan that failed permanently and is not tried again; "" if there is none. */
  #unpublishablePlanId = "";
  #problem: PublishProblem | undefined;
  #podsChangedAt = -Infinity;
  /** Since when the status of a ready file is out of date. */
  #deferredSince: number | undefined;

  constructor(deps: PublisherOptions) {
    this.#deps = deps;
    this.#objects = new PublishedObjects(deps.kube, deps.namespace, deps.configName);
    this.#pods = new PodTracker(() => this.#now());
  }

  /** Updates the tracked pods from a bus event. Unrelated events are ignored. */
  note(event: PublishUpdate): void {
    switch (event.type) {
      case "TERM.BEGAN":
      case "TERM.ENDED":
        this.#pods.begin();
        this.#found = undefined;
        this.#publishedPlanId = "";
        this.#deferredSince = undefined;
        this.#clearProblem();
        return;
      case "PODS.CHANGED":
        this.#podsChangedAt = this.#deps.now();
        return this.#pods.admit(event.pods);
      case "PODS.LISTED":
        return this.#pods.list(event.candidates.filter((pod) => !pod.isLeaving));
      case "POD.APPLIED":
        return this.#pods.applied(event.pod, event.planId, event.mode);
      default:
    }
  }

  noteApply(apply: PodApply): void {
    this.#pods.answered(apply);
  }

  /** The id of the published plan; "" if there is none. */
  get planId(): string {
    return this.#publishedPlanId;
  }

  /** The accepted plan while it waits to be published, else "". */
  get waiting(): string {
    const planId = this.#deps.validation().validated?.planId ?? "";
    return planId === this.#publishedPlanId || planId === this.#unpublishablePlanId ? "" : planId;
  }

  /** How long the accepted plan has been waiting to be published, in ms. */
  get lagMs(): number {
    const { validated } = this.#deps.validation();
    return validated === undefined || validated.planId === this.#publishedPlanId
      ? 0
      : this.#deps.now() - validated.validatedAt;
  }

  /** The time until the deferred statuses of files are due, in ms. Undefined if there are none. */
  get deferralMs(): number | undefined {
    if (this.#deferredSince === undefined) return undefined;
    const dueAt = Math.min(this.#podsChangedAt + ROLLOUT_PAUSE_MS, this.#deferredSince + MAX_DEFERRAL_MS);
    return Math.max(0, dueAt - this.#deps.now());
  }

  /**
   * Whether the published objects are out of date. Pod status changes do not count while a render is being validated.
   */
  differs(): boolean {
    if (this.#found === undefined) return false;
    if (this.waiting !== "") return true;
    const { cfg } = this.#found;
    if (cfg === undefined || this.#deps.validation().isChecking) return false;
    return !sameStatus(cfg.status, this.#desiredStatus(undefined)) || this.#pendingFileStatuses(this.#found).size > 0;
  }

  /** Reads the published objects. Called when this replica becomes leader, after a failure, and periodically. */
  async read(signal: AbortSignal): Promise<void> {
    const before = this.#found;
    this.#found = undefined;
    const found = await this.#objects.find(signal, before);
    this.#found = found;
    const uid = this.#deps.configUid() ?? "";
    this.#publishedPlanId = uid === "" ? "" : this.#objects.planOf(found, { name: this.#deps.configName, uid });
  }

  /** Writes the outdated objects. On an API error, tries to record it in the status and then rejects with it. */
  async publish(signal: AbortSignal): Promise<PublicationReport> {
    const found = this.#found;
    if (found === undefined) throw new PublishError("Outdated", "the published objects have not been read yet");
    const started = this.#deps.now();
    const content = await this.#publishPlan(found, signal);
    const fileStatuses = content.failure === undefined ? await this.#publishFileStatuses(found, signal) : undefined;
    // The status is written after a failure too, because users see the problem there.
    const statusWrites = await this.#publishStatus(found, content.setStatus, signal);
    const deletions = content.set === undefined ? 0 : await this.#objects.prune(found, content.set, signal);

    const failure = content.failure ?? fileStatuses?.failure;
    if (failure !== undefined) throw failure;
    const writes = content.writes + (fileStatuses?.writes ?? 0) + statusWrites + deletions;
    return {
      planId: this.#publishedPlanId,
      writes,
      tookMs: this.#deps.now() - started,
      problem: this.#problem ?? null,
    };
  }

  /** Writes the objects of the accepted plan, if it waits to be published. */
  async #publishPlan(found: Found, signal: AbortSignal): Promise<PlanStepResult> {
    const planId = this.waiting;
    const { validated } = this.#deps.validation();
    try {
      await this.#computeChecksums();
      if (planId === "" || validated === undefined) {
        // The problem of an unpublishable plan stays in the status until another plan is published.
        if (this.#unpublishablePlanId === "") this.#clearProblem();
        return { writes: 0 };
      }
      const previousSetId = found.cfg?.status?.auxiliaryFiles?.setID;
      const { set, writes, wroteCfg } = await this.#write(found, await this.#describe(found, planId, signal), signal);
      const times = {
        renderedAt: this.#timestamp(validated.renderedAt),
        validatedAt: this.#timestamp(validated.validatedAt),
      };
      const hasNewContent = wroteCfg || previousSetId !== set.setId;
      const setStatus = hasNewContent ? factsOf(set, this.#deps.namespace, times) : undefined;
      this.#publishedPlanId = planId;
      this.#clearProblem();
      return { writes, set, setStatus };
    } catch (error) {
      this.#recordProblem(error, signal);
      if (!isPermanent(error)) return { writes: 0, failure: toError(error) };
      this.#unpublishablePlanId = planId;
      return { writes: 0 };
    }
  }

  async #publishFileStatuses(found: Found, signal: AbortSignal): Promise<StepResult> {
    try {
      const pending = this.#pendingFileStatuses(found);
      if (this.deferralMs === 0) this.#deferredSince = undefined;
      return { writes: await this.#objects.writeFileStatuses(found, pending, signal) };
    } catch (error) {
      this.#recordProblem(error, signal);
      return { writes: 0, failure: toError(error) };
    }
  }

  /** Updates the status of the HAProxyCfg, and returns the number of writes. */
  async #publishStatus(found: Found, setStatus: SetStatus | undefined, signal: AbortSignal): Promise<number> {
    if (found.cfg === undefined) return 0;
    const status = this.#desiredStatus(setStatus);
    if (sameStatus(found.cfg.status, status)) return 0;
    await this.#objects.writeStatus(found, status, signal);
    return 1;
  }

  /** Keeps the error for the status. A cancelled publication is no problem to report, so it throws instead. */
  #recordProblem(error: unknown, signal: AbortSignal): void {
    signal.throwIfAborted();
    this.#problem = toPublishProblem(error);
  }

  #clearProblem(): void {
    this.#unpublishablePlanId = "";
    this.#problem = undefined;
  }

  async #describe(found: Found, planId: string, signal: AbortSignal): Promise<PublishedSet> {
    const plan = this.#deps.plan(planId);
    if (plan === undefined) throw new PublishError("Outdated", `plan ${planId.slice(0, 12)} is no longer cached`);
    const parent = { name: this.#objects.name, uid: found.cfg?.metadata.uid ?? "" };
    this.#checksums.turn();
    const set = await describeSet(plan, parent, this.#checksums, this.#deps.pause);
    this.#checksumOf.set(planId, set.checksum);
    signal.throwIfAborted();
    return set;
  }

  /**
   * Writes the files first, so that the HAProxyCfg never refers to a missing one. Only a new HAProxyCfg comes first,
   * because the files need it as their owner.
   */
  async #write(
    found: Found,
    described: PublishedSet,
    signal: AbortSignal,
  ): Promise<{ readonly set: PublishedSet; readonly writes: number; readonly wroteCfg: boolean }> {
    const owner = this.#owner();
    const threshold = this.#deps.threshold();
    let set = described;
    let wroteCfg = false;
    if (found.cfg === undefined) {
      await this.#objects.writeCfg(found, set, owner, threshold, signal);
      wroteCfg = true;
      set = await this.#describe(found, set.planId, signal);
    }
    const created = await this.#objects.createFiles(found, set, threshold, this.#deps.pause, signal);
    if (!wroteCfg && !this.#objects.holds(found, set, owner)) {
      await this.#objects.writeCfg(found, set, owner, threshold, signal);
      wroteCfg = true;
    }
    return { set, writes: created + (wroteCfg ? 1 : 0), wroteCfg };
  }

  /** Computes the haproxy.cfg checksums of the pods' applied plans, for their status entries. */
  async #computeChecksums(): Promise<void> {
    for (const planId of new Set(this.#podEntries().map(({ appliedPlanID = "" }) => appliedPlanID))) {
      if (planId === "" || this.#checksumOf.has(planId)) continue;
      const plan = this.#deps.plan(planId);
      const file = plan === undefined ? undefined : mainFile(plan);
      // A plan that was read back from a pod has no file contents to hash.
      if (file === undefined || file.blocks.some(({ bytes, size }) => bytes.length !== size)) continue;
      this.#checksumOf.set(planId, await this.#checksums.of(file, this.#deps.pause));
    }
  }

  #podEntries() {
    return this.#pods.entries(this.#found?.cfg?.status?.deployedToPods ?? [], this.#deps.podPlans, (planId) =>
      this.#checksumOf.get(planId),
    );
  }

  /** The statuses to write now. */
  #pendingFileStatuses({ files }: Found): ReadonlyMap<string, FileStatus> {
    if (this.#publishedPlanId === "") return new Map();
    const update = {
      pods: this.#podEntries(),
      planId: this.#publishedPlanId,
      plan: this.#deps.plan,
      checksum: (file: PlanFile) => this.#checksums.known(file),
    };
    const lacking = lackingStatuses(files, update, this.#now());
    const urgent = new Map([...lacking].filter(([key]) => !isReady(files.get(key)?.reported?.status)));
    this.#deferredSince = urgent.size === lacking.size ? undefined : (this.#deferredSince ?? this.#deps.now());
    return this.deferralMs === 0 ? lacking : urgent;
  }

  #desiredStatus(set: SetStatus | undefined): HAProxyCfgStatus {
    const cfg = this.#found?.cfg;
    if (cfg === undefined) throw new PublishError("Outdated", "nothing is published");
    return statusOf(
      cfg,
      {
        gate: this.#deps.validation().gate,
        problem: this.#problem,
        planId: this.#publishedPlanId,
        pods: this.#podEntries(),
        failingBackends: this.#deps.failingBackends?.(),
        backendFindings: this.#deps.backendFindings?.(
          this.#deps.plan(this.#publishedPlanId),
          cfg.status?.backendFindings,
        ),
        faults: this.#deps.faults?.(),
        set,
      },
      this.#now(),
    );
  }

  #owner(): Owner {
    const uid = this.#deps.configUid();
    if (uid === undefined || uid === "") {
      throw new PublishError("Outdated", `HAProxyTemplateConfig ${this.#deps.configName} does not exist`);
    }
    return { name: this.#deps.configName, uid };
  }

  #now(): string {
    return new Date(this.#deps.wallClock()).toISOString();
  }

  /** Converts a monotonic time to RFC 3339. */
  #timestamp(at: number): string {
    return new Date(this.#deps.wallClock() - (this.#deps.now() - at)).toISOString();
  }

  /** A summary for the debug routes, without file content. */
  view(): object {
    const cfg = this.#found?.cfg;
    return {
      name: this.#objects.name,
      planId: this.#publishedPlanId,
      acceptedPlanId: this.#deps.validation().validated?.planId ?? "",
      lagMs: Math.round(this.lagMs),
      trouble: this.#problem ?? null,
      checksum: cfg?.spec.checksum ?? null,
      compressed: cfg?.spec.compressed ?? null,
      files: cfg?.status?.auxiliaryFiles ?? null,
      metadata: cfg?.status?.metadata ?? null,
      conditions: cfg?.status?.conditions ?? [],
      deployedToPods: cfg?.status?.deployedToPods ?? [],
    };
  }

  /** `nothing`, `waiting`, `published`, or the one-word reason why publishing fails. */
  get state(): string {
    if (this.#problem !== undefined) return this.#problem.reason;
    if (this.waiting !== "") return "waiting";
    return this.#publishedPlanId === "" ? "nothing" : "published";
  }

  /** The number of published objects. */
  get objects(): number {
    return this.#found?.cfg === undefined ? 0 : this.#found.files.size + 1;
  }
}
