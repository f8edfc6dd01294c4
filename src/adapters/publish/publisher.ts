/**
 * Reads the published objects and updates them to the accepted plan. The `publisher` state machine decides when to do
 * so. The accepted plan is the newest render output that passed `haproxy -c`. It is published as a HAProxyCfg and
 * objects for its other files.
 */
import { LRUCache } from "lru-cache";
import type { HAProxyCfgStatus } from "../../engine/config/index.ts";
import type { PublicationReport } from "../../../machines/controller/leader/publisher.ts";
import { PublishError, toError } from "../../common/errors.ts";
import type { KubeClient } from "../kube/types.ts";
import type { Pause, PlanFile, RenderPlan } from "../../engine/plan/index.ts";
import { PodTracker, type PodApply, type PodUpdate, type PodPlans } from "./pods.ts";
import { Checksums, describeSet, factsOf, mainFile, type PublishedSet } from "./published-set.ts";
import { type FileStatus, lackingStatuses } from "./file-status.ts";
import { sameStatus, statusOf, type StatusParts, type GateUpdate, type PublishProblem } from "./status.ts";
import { toPublishProblem } from "./publish-error.ts";
import { type Found, type Owner, PublishedObjects } from "./writes.ts";

export type PublishUpdate = PodUpdate | { readonly type: "TERM.BEGAN" | "TERM.ENDED" };

/** This leader's `haproxy -c` results. Times are monotonic milliseconds. */
export interface Validation {
  /** The accepted plan. */
  readonly validated:
    | { readonly planId: string; readonly renderedAt: number; readonly validatedAt: number }
    | undefined;
  /** The newest render waits for its result. */
  readonly isChecking: boolean;
  readonly gate: GateUpdate | undefined;
}

export interface PublisherOptions {
  readonly kube: KubeClient;
  readonly namespace: string;
  readonly configName: string;
  /** Returns the UID of the HAProxyTemplateConfig, which owns the published objects. */
  readonly configUid: () => string | undefined;
  /** Bytes above which content is compressed. */
  readonly threshold: () => number;
  readonly plan: (planId: string) => RenderPlan | undefined;
  readonly validation: () => Validation;
  /** Returns the plan ids that the pod last reported, and its error. */
  readonly podPlans: (pod: string) => PodPlans;
  /** Returns undefined while they are unknown. */
  readonly failingBackends?: () => HAProxyCfgStatus["failingBackends"];
  /** Gets the published plan if it is cached, and the published findings. */
  readonly backendFindings?: (
    plan: RenderPlan | undefined,
    published: HAProxyCfgStatus["backendFindings"],
  ) => HAProxyCfgStatus["backendFindings"];
  readonly faults?: () => StatusParts["faults"];
  /** Wall-clock milliseconds. */
  readonly wallClock: () => number;
  /** Monotonic milliseconds. */
  readonly now: () => number;
  readonly pause: Pause;
}

export class Publisher {
  readonly #deps: PublisherOptions;
  readonly #objects: PublishedObjects;
  readonly #pods: PodTracker;
  readonly #checksums = new Checksums();
  /** The checksum of haproxy.cfg, by plan id. */
  readonly #checksumOf = new LRUCache<string, string>({ max: 32 });
  #found: Found | undefined;
  /** The id of the published plan; "" if there is none. */
  #published = "";
  /** The plan that cannot be published, and why. */
  #unpublishable = "";
  #problem: PublishProblem | undefined;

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
        this.#published = "";
        this.#unpublishable = "";
        this.#problem = undefined;
        return;
      case "PODS.CHANGED":
        return this.#pods.admit(event.pods);
      case "PODS.LISTED":
        return this.#pods.list(event.candidates);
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
    return this.#published;
  }

  /** The accepted plan while it waits to be published, else "". */
  get waiting(): string {
    const planId = this.#deps.validation().validated?.planId ?? "";
    return planId === this.#published || planId === this.#unpublishable ? "" : planId;
  }

  /** How long the accepted plan has been waiting to be published, in ms. */
  get lagMs(): number {
    const { validated } = this.#deps.validation();
    return validated === undefined || validated.planId === this.#published
      ? 0
      : this.#deps.now() - validated.validatedAt;
  }

  /**
   * Whether the published objects are out of date. Pod status changes do not count while a render is being validated.
   */
  differs(): boolean {
    if (this.#found === undefined) return false;
    if (this.waiting !== "") return true;
    const { cfg } = this.#found;
    if (cfg === undefined || this.#deps.validation().isChecking) return false;
    return !sameStatus(cfg.status, this.#status(undefined)) || this.#lacking(this.#found).size > 0;
  }

  /** Reads the published objects. Called when this replica becomes leader, after a failure, and periodically. */
  async read(signal: AbortSignal): Promise<void> {
    const before = this.#found;
    this.#found = undefined;
    const found = await this.#objects.find(signal, before);
    this.#found = found;
    const uid = this.#deps.configUid() ?? "";
    this.#published = uid === "" ? "" : this.#objects.planOf(found, { name: this.#deps.configName, uid });
  }

  /** Writes the outdated objects. On an API error, tries to record it in the status and then rejects with it. */
  async publish(signal: AbortSignal): Promise<PublicationReport> {
    const found = this.#found;
    if (found === undefined) throw new PublishError("Outdated", "the published objects have not been read yet");
    const started = this.#deps.now();
    const planId = this.waiting;
    const { validated } = this.#deps.validation();
    let writes = 0;
    let failure: Error | undefined;
    let set: PublishedSet | undefined;
    let setStatus: Pick<HAProxyCfgStatus, "auxiliaryFiles" | "metadata"> | undefined;
    try {
      await this.#computeChecksums();
      if (planId !== "" && validated !== undefined) {
        const before = found.cfg?.status?.auxiliaryFiles?.setID;
        const done = await this.#write(found, await this.#describe(found, planId, signal), signal);
        set = done.set;
        writes += done.writes;
        const times = {
          renderedAt: this.#timestamp(validated.renderedAt),
          validatedAt: this.#timestamp(validated.validatedAt),
        };
        if (done.wroteCfg || before !== set.setId) setStatus = factsOf(set, this.#deps.namespace, times);
      }
      this.#problem = this.#unpublishable === "" ? undefined : this.#problem;
    } catch (error) {
      signal.throwIfAborted();
      failure = toError(error);
      this.#problem = toPublishProblem(error);
      if (error instanceof PublishError && (error.reason === "TooLarge" || error.reason === "Invalid")) {
        this.#unpublishable = planId;
        failure = undefined;
      }
      set = undefined;
    }
    if (set !== undefined) {
      this.#published = planId;
      this.#unpublishable = "";
      this.#problem = undefined;
    }
    try {
      if (failure === undefined) {
        writes += await this.#objects.writeFileStatuses(found, this.#lacking(found), signal);
      }
    } catch (error) {
      signal.throwIfAborted();
      failure = toError(error);
      this.#problem = toPublishProblem(error);
    }
    if (found.cfg !== undefined) {
      const status = this.#status(setStatus);
      if (!sameStatus(found.cfg.status, status)) {
        await this.#objects.writeStatus(found, status, signal);
        writes += 1;
      }
    }
    if (set !== undefined) writes += await this.#objects.prune(found, set, signal);
    if (failure !== undefined) throw failure;
    return { planId: this.#published, writes, tookMs: this.#deps.now() - started, problem: this.#problem ?? null };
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
    for (const planId of new Set(this.#entries().map(({ appliedPlanID = "" }) => appliedPlanID))) {
      if (planId === "" || this.#checksumOf.has(planId)) continue;
      const plan = this.#deps.plan(planId);
      const file = plan === undefined ? undefined : mainFile(plan);
      // A plan that was read back from a pod has no file contents to hash.
      if (file === undefined || file.blocks.some(({ bytes, size }) => bytes.length !== size)) continue;
      this.#checksumOf.set(planId, await this.#checksums.of(file, this.#deps.pause));
    }
  }

  #entries() {
    return this.#pods.entries(this.#found?.cfg?.status?.deployedToPods ?? [], this.#deps.podPlans, (planId) =>
      this.#checksumOf.get(planId),
    );
  }

  #lacking({ files }: Found): ReadonlyMap<string, FileStatus> {
    if (this.#published === "") return new Map();
    const update = {
      pods: this.#entries(),
      planId: this.#published,
      plan: this.#deps.plan,
      checksum: (file: PlanFile) => this.#checksums.known(file),
    };
    return lackingStatuses(files, update, this.#now());
  }

  #status(set: Pick<HAProxyCfgStatus, "auxiliaryFiles" | "metadata"> | undefined): HAProxyCfgStatus {
    const cfg = this.#found?.cfg;
    if (cfg === undefined) throw new PublishError("Outdated", "nothing is published");
    return statusOf(
      cfg,
      {
        gate: this.#deps.validation().gate,
        problem: this.#problem,
        planId: this.#published,
        pods: this.#entries(),
        failingBackends: this.#deps.failingBackends?.(),
        backendFindings: this.#deps.backendFindings?.(this.#deps.plan(this.#published), cfg.status?.backendFindings),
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
      planId: this.#published,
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
    return this.#published === "" ? "nothing" : "published";
  }

  /** The number of published objects. */
  get objects(): number {
    return this.#found?.cfg === undefined ? 0 : this.#found.files.size + 1;
  }
}
