/**
 * Runs a whole controller, with its real wiring and state machines, against a fake API server, agents, renderer and
 * configuration checker.
 */
import { Subject } from "rxjs";
import { Observable } from "rxjs";
import { SimulatedClock } from "xstate";
import type { AgentState, ApplyResult, Manifest, WorkerRecord } from "../../src/agent/api.ts";
import { FEATURES } from "../../src/agent/capabilities.ts";
import { createController } from "../../src/controller/compose.ts";
import type { ApplyAnswer } from "../../src/controller/agent-port.ts";
import type { AgentPort } from "../../src/controller/agent-port.ts";
import type { ControllerPorts } from "../../src/controller/ports.ts";
import type { ControllerCore } from "../../src/controller/compose.ts";
import { KubeError } from "../../src/common/errors.ts";
import type { KubeClient, OpenApiResult, ResourceTarget, WatchSignal } from "../../src/adapters/kube/types.ts";
import { assemblePlan, ChunkedTree, cutBlocks, emptyTrees, fileDigest, planFile } from "../../src/engine/plan/index.ts";
import type { RenderPlan } from "../../src/engine/plan/types.ts";
import type { RenderContext, RenderOutcome } from "../../src/engine/render/types.ts";
import type { KubeObject } from "../../src/engine/stores/types.ts";
import { settle } from "./settle.ts";

export const NAMESPACE = "haptic";
const EMPTY_TABLE = { size: 0, get: () => undefined, values: () => [], changesSince: () => [] };
const NO_EFFECTS = {
  events: EMPTY_TABLE,
  statusPatches: EMPTY_TABLE,
  resources: EMPTY_TABLE,
  externalReads: EMPTY_TABLE,
};
const CONFIG = "main";

/** A seeded random number generator (mulberry32). */
export function seeded(seed: number): () => number {
  let state = seed >>> 0;
  return () => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) / 2 ** 32;
  };
}

/** An in-memory API server that stores objects by resource and name. */
export class FakeApi implements KubeClient {
  readonly counters = { requests: {} as Record<string, number>, writes: {} as Record<string, number> };
  readonly #objects = new Map<string, Map<string, KubeObject>>();
  readonly #changes = new Subject<{ readonly resource: string; readonly signal: WatchSignal }>();
  /** The newest resourceVersion. */
  version = 1n;
  down = false;
  /** Returns the HTTP status with which to reject a write, or undefined to allow it. */
  refuses: (verb: string, resource: string) => number | undefined = () => undefined;
  /** Resources that are not served, and the HTTP status returned for each. */
  readonly unserved = new Map<string, number>();

  put(resource: string, object: KubeObject, subresource = ""): KubeObject {
    const held = this.#of(resource);
    const key = `${object.metadata.namespace ?? ""}/${object.metadata.name}`;
    const before = held.get(key);
    const generation = before?.metadata.generation ?? 0;
    const same =
      subresource === "status" ||
      (before !== undefined && JSON.stringify(before["spec"]) === JSON.stringify(object["spec"]));
    this.version += 1n;
    const stored: KubeObject = {
      ...object,
      metadata: {
        ...object.metadata,
        uid: before?.metadata.uid ?? `uid-${this.version}`,
        resourceVersion: String(this.version),
        generation: same ? Math.max(1, generation) : generation + 1,
      },
    };
    held.set(key, stored);
    this.#changes.next({ resource, signal: { type: before === undefined ? "ADDED" : "MODIFIED", object: stored } });
    return stored;
  }

  remove(resource: string, name: string, namespace = NAMESPACE): void {
    const object = this.#of(resource).get(`${namespace}/${name}`);
    if (object === undefined) return;
    this.#of(resource).delete(`${namespace}/${name}`);
    this.#changes.next({ resource, signal: { type: "DELETED", object } });
  }

  at(resource: string, name: string, namespace = NAMESPACE): KubeObject | undefined {
    return this.#of(resource).get(`${namespace}/${name}`);
  }

  /** Sends a Forbidden error to every watch of the resource. */
  refuse(resource: string, status: number): void {
    const error = new KubeError("HAPTIC_E_KUBE_FORBIDDEN", `watch ${resource}: ${status}`, { status });
    this.#changes.next({ resource, signal: { type: "FAULT", error, retryInMs: 1_000 } });
  }

  /** Makes every watch list its resource again. */
  relist(): void {
    for (const resource of this.#objects.keys()) {
      for (const signal of this.#listing(resource, "expired")) this.#changes.next({ resource, signal });
    }
  }

  get(target: ResourceTarget, name: string): Promise<KubeObject> {
    this.#refuseWhenDown();
    const object = this.at(target.resource, name, target.namespace);
    if (object === undefined) {
      return Promise.reject(new KubeError("HAPTIC_E_KUBE_NOT_FOUND", "not there", { status: 404 }));
    }
    return Promise.resolve(object);
  }

  async list(
    target: ResourceTarget,
    { labelSelector = "" }: { labelSelector?: string } = {},
  ): Promise<{ items: KubeObject[]; resourceVersion: string }> {
    this.#refuseWhenDown();
    // The terms are `KEY=VALUE` and `!KEY`.
    const terms = labelSelector.split(",").map((term) => term.replace(/^!/, "").split("="));
    const items = [...this.#of(target.resource).values()].filter(({ metadata }) =>
      terms.every(([label = "", value]) => metadata.labels?.[label] === value),
    );
    return { items, resourceVersion: String(this.version) };
  }

  async create(target: ResourceTarget, object: KubeObject): Promise<KubeObject> {
    this.#refuse("create", target.resource);
    if (this.at(target.resource, object.metadata.name, target.namespace) !== undefined) {
      throw new KubeError("HAPTIC_E_KUBE_CONFLICT", "it is there", { status: 409, reason: "AlreadyExists" });
    }
    return this.#write(target, object);
  }

  async replace(target: ResourceTarget, object: KubeObject): Promise<KubeObject> {
    this.#refuseWhenDown();
    const held = this.at(target.resource, object.metadata.name, target.namespace);
    if (held?.metadata.resourceVersion !== object.metadata.resourceVersion) {
      throw new KubeError("HAPTIC_E_KUBE_CONFLICT", "written meanwhile", { status: 409 });
    }
    return this.#write(target, object);
  }

  mergePatch(target: ResourceTarget, name: string, patch: unknown): Promise<KubeObject> {
    return this.#write(target, {
      ...(this.at(target.resource, name, target.namespace) as KubeObject),
      ...(patch as object),
    });
  }

  async apply(target: ResourceTarget, object: KubeObject, options: { subresource?: string } = {}): Promise<KubeObject> {
    const { subresource = "" } = options;
    this.#refuse("apply", `${target.resource}${subresource === "" ? "" : `/${subresource}`}`);
    const held = this.at(target.resource, object.metadata.name, target.namespace);
    const { resourceVersion } = object.metadata;
    if (resourceVersion !== undefined && resourceVersion !== held?.metadata.resourceVersion) {
      throw new KubeError("HAPTIC_E_KUBE_CONFLICT", "written meanwhile", { status: 409 });
    }
    return this.#write(
      target,
      { ...held, ...object, metadata: { ...held?.metadata, ...object.metadata } },
      options.subresource,
    );
  }

  async delete(target: ResourceTarget, name: string, { uid }: { uid?: string } = {}): Promise<void> {
    this.#refuse("delete", target.resource);
    this.#refuseWhenDown();
    const held = this.at(target.resource, name, target.namespace);
    if (held === undefined) throw new KubeError("HAPTIC_E_KUBE_NOT_FOUND", "not there", { status: 404 });
    if (uid !== undefined && uid !== held.metadata.uid) {
      throw new KubeError("HAPTIC_E_KUBE_CONFLICT", "another one", { status: 409 });
    }
    this.counters.writes[target.resource] = (this.counters.writes[target.resource] ?? 0) + 1;
    this.remove(target.resource, name, target.namespace);
  }

  /** Every object of a resource. */
  all(resource: string): readonly KubeObject[] {
    return [...this.#of(resource).values()];
  }

  listWatch(target: ResourceTarget): Observable<WatchSignal> {
    return new Observable((subscriber) => {
      const status = this.unserved.get(target.resource);
      if (status !== undefined) {
        const error = new KubeError("HAPTIC_E_KUBE_NOT_FOUND", `list ${target.resource}: ${status}`, { status });
        subscriber.next({ type: "FAULT", error, retryInMs: 1_000_000 });
      } else {
        for (const signal of this.#listing(target.resource, "start")) subscriber.next(signal);
      }
      const changes = this.#changes.subscribe({
        next: ({ resource, signal }) => {
          if (resource === target.resource && !this.unserved.has(resource)) subscriber.next(signal);
        },
        error: (error: unknown) => {
          subscriber.error(error);
        },
      });
      return () => {
        changes.unsubscribe();
      };
    });
  }

  discover(): Promise<readonly []> {
    return Promise.resolve([]);
  }

  serviceAccountKeys(): Promise<string> {
    return Promise.reject(new Error("a simulation has no service accounts"));
  }

  forwardPort(): Promise<void> {
    return Promise.reject(new Error("a simulation has no kubelet"));
  }

  podMetrics(): Promise<string> {
    return Promise.reject(new Error("a simulation has no pod proxy"));
  }

  openApi(apiVersions: readonly string[]): Promise<ReadonlyMap<string, OpenApiResult>> {
    return Promise.resolve(
      new Map(apiVersions.map((apiVersion) => [apiVersion, { missing: "a simulation has none" }])),
    );
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  #listing(resource: string, reason: "start" | "expired"): WatchSignal[] {
    return [
      { type: "RELIST", reason },
      { type: "PAGE", objects: [...this.#of(resource).values()] },
      { type: "SYNCED", resourceVersion: String(this.version) },
    ];
  }

  async #write(target: ResourceTarget, object: KubeObject, subresource = ""): Promise<KubeObject> {
    this.#refuseWhenDown();
    const name = subresource === "" ? target.resource : `${target.resource}/${subresource}`;
    this.counters.writes[name] = (this.counters.writes[name] ?? 0) + 1;
    return this.put(
      target.resource,
      {
        ...object,
        metadata: { ...object.metadata, ...(target.namespace !== undefined && { namespace: target.namespace }) },
      },
      subresource,
    );
  }

  #refuse(verb: string, resource: string): void {
    const status = this.refuses(verb, resource);
    if (status !== undefined) {
      throw new KubeError("HAPTIC_E_KUBE_INVALID", `${verb} ${resource}: ${status}`, { status });
    }
  }

  #refuseWhenDown(): void {
    if (this.down) throw new KubeError("HAPTIC_E_KUBE_UNREACHABLE", "no answer", { status: 0 });
  }

  #of(resource: string): Map<string, KubeObject> {
    const held = this.#objects.get(resource) ?? new Map<string, KubeObject>();
    this.#objects.set(resource, held);
    return held;
  }
}

/**
 * A fake agent. It checks leader epochs and records plans like the real one, but stores only the digests of files.
 */
export class FakeAgent {
  applied = "";
  running = "";
  lastGood = "";
  maxEpoch = 0;
  token = { leader_epoch: 0, render_seq: 0 };
  /** For each plan, a snapshot and the deltas that lead from it to that plan. */
  readonly plans = new Map<string, Buffer[]>();
  #inputVersions: string | undefined;
  #workerRecord: WorkerRecord | undefined;
  files: Record<string, { digest: string; size: number }> = {};
  /** Applies that changed or reloaded something. */
  changes = 0;
  posts = 0;
  reloads = 0;
  /** The number of upcoming requests that fail with "connection refused". */
  silent = 0;
  /** Makes the next apply succeed but end with a connection reset instead of a response. */
  loseAnswer = false;
  /** If set, applies report this failed runtime operation and fall back to a reload. */
  refusedOp: ApplyResult["op_results"][number] | undefined;
  /** Whether reloads have to wait. */
  defersReloads = false;
  /** Whether HAProxy rejects a reload of the plan. */
  refuses: (planId: string) => boolean = () => false;

  port(): AgentPort {
    return {
      state: async ({ plan, worker = false }) => {
        this.#answer();
        return this.#state(plan, worker);
      },
      apply: async (manifest, _parts, _signal, blob) => {
        this.#answer();
        this.posts += 1;
        const answer = this.#apply(manifest, blob);
        if (this.loseAnswer) {
          this.loseAnswer = false;
          throw new Error("connection reset");
        }
        return answer;
      },
      takeRefreshRequests: async () => [],
      dropConnections: () => {},
      outcomes: async () => ({ cursor: "", has_endings: true, has_routes: true, readings: [] }),
      failingServers: async () => [],
      storePlan: async (planId, blob) => {
        this.#answer();
        if (planId !== this.applied) return false;
        this.plans.set(planId, [Buffer.from(blob)]);
        return true;
      },
      readPlan: async (planId) => {
        this.#answer();
        return this.plans.get(planId) ?? [];
      },
      close: () => Promise.resolve(),
    };
  }

  #answer(): void {
    if (this.silent === 0) return;
    this.silent -= 1;
    throw new Error("connection refused");
  }

  /** The snapshot of exactly the applied plan, if there is one. */
  get snapshot(): Buffer | undefined {
    const chain = this.plans.get(this.applied);
    return chain?.length === 1 ? chain[0] : undefined;
  }

  #recordPlan(manifest: Manifest, blob: Uint8Array): void {
    const base = manifest.plan_is_delta ? this.plans.get(manifest.expected_prev_plan_id) : [];
    const isNeedless = manifest.plan_is_delta && this.plans.has(manifest.plan_id);
    if (base !== undefined && !isNeedless) this.plans.set(manifest.plan_id, [...base, Buffer.from(blob)]);
  }

  #state(withPlan: boolean, withWorker: boolean): AgentState {
    const { snapshot } = this;
    const isReloadPending = this.running !== this.applied;
    return {
      api_version: 1,
      agent_version: "test",
      plan_schema_version: 1,
      agent_ops: [],
      features: [...FEATURES],
      haproxy: { version: "3.4.7", full_version: "3.4.7", worker_pid: 1, worker_start_time_unix_micros: 1 },
      generation: this.changes,
      applied_plan_id: this.applied,
      running_plan_id: this.running,
      worker_ops_plan_id: this.defersReloads ? this.running : this.applied,
      lkg_plan_id: this.lastGood,
      applied_token: this.token,
      ...(withPlan && snapshot && { applied_plan: snapshot.toString("base64") }),
      input_versions: this.#inputVersions,
      applied_plan_stored: snapshot !== undefined,
      applied_plan_recorded: this.plans.has(this.applied),
      ...(withWorker && isReloadPending && { worker_record: this.#workerRecord }),
      files: this.files,
      pending_deletes: { servers: [], backends: [] },
    };
  }

  #apply(manifest: Manifest, blob: Uint8Array | undefined): ApplyAnswer {
    const conflict = (reason: "prev_mismatch" | "stale_epoch" | "unknown_baseline"): ApplyAnswer => ({
      kind: "conflict",
      conflict: {
        reason,
        message: reason,
        applied_plan_id: this.applied,
        running_plan_id: this.running,
        worker_ops_plan_id: this.defersReloads ? this.running : this.applied,
        lkg_plan_id: this.lastGood,
        applied_token: reason === "stale_epoch" ? { leader_epoch: this.maxEpoch, render_seq: 0 } : this.token,
      },
    });
    if (manifest.token.leader_epoch < this.maxEpoch) return conflict("stale_epoch");
    this.maxEpoch = manifest.token.leader_epoch;
    if (manifest.validated_plan_id !== undefined && manifest.validated_plan_id === this.applied) {
      this.lastGood = this.applied;
    }
    if (manifest.mode === "revert_lkg") {
      if (this.lastGood === "") return conflict("unknown_baseline");
      this.applied = this.lastGood;
      this.running = this.lastGood;
      this.changes += 1;
      return this.#result(manifest, "file_only");
    }
    if (manifest.plan_id === this.applied && manifest.mode === "auto") return this.#result(manifest, "noop");
    const { leader_epoch: epoch, render_seq: seq } = manifest.token;
    if (epoch === this.token.leader_epoch && seq < this.token.render_seq) return conflict("prev_mismatch");
    if (this.applied === "" && (manifest.files === undefined || manifest.mode !== "reload")) {
      return conflict("unknown_baseline");
    }
    if (manifest.expected_prev_plan_id !== this.applied) return conflict("prev_mismatch");
    if (manifest.mode === "reload" && this.refuses(manifest.plan_id)) {
      return this.#result(manifest, "rejected", "[ALERT] the new worker did not start");
    }
    const files = manifest.files === undefined ? { ...this.files } : {};
    for (const { path, digest, size } of manifest.files ?? manifest.changed ?? []) files[path] = { digest, size };
    for (const path of manifest.removed ?? []) delete files[path];
    this.files = files;
    if (blob !== undefined) this.#recordPlan(manifest, blob);
    const { worker_update: update, plan_id: planId } = manifest;
    this.#workerRecord = update && { ...update, plan_id: planId, missed_ops: [] };
    this.applied = manifest.plan_id;
    this.token = manifest.token;
    this.#inputVersions = manifest.input_versions;
    this.changes += 1;
    const needsReload = manifest.mode === "reload" || this.refusedOp !== undefined;
    if (needsReload && this.defersReloads) return this.#result(manifest, "scheduled");
    this.running = this.applied;
    if (manifest.mode === "reload") {
      this.reloads += 1;
      this.lastGood = this.applied;
    }
    return this.#result(manifest, needsReload ? "reload" : "file_only");
  }

  #result(manifest: Manifest, mode: ApplyResult["mode"], error?: string): ApplyAnswer {
    return {
      kind: "result",
      result: {
        plan_id: manifest.plan_id,
        ok: error === undefined,
        mode,
        applied_plan_id: this.applied,
        running_plan_id: this.running,
        worker_ops_plan_id: this.defersReloads ? this.running : this.applied,
        lkg_plan_id: this.lastGood,
        applied_token: this.token,
        applied_plan_recorded: this.plans.has(this.applied),
        op_results: this.refusedOp === undefined ? [] : [this.refusedOp],
        ...(error !== undefined && {
          error: { stage: "reload", message: error },
          reload: { performed: true, ok: false, worker_pid: 1, took_ms: 0, output: error },
        }),
        at: "",
        timing: { stage_ms: 0, admit_ms: 0, write_ms: 0, ops_ms: 0, finish_ms: 0, total_ms: 0 },
      },
    };
  }
}

/** The fake render of a template and objects. They go into a general file that needs no reload. */
export function planOf(template: string, objects: readonly KubeObject[]): RenderPlan {
  const text = `# ${template}\n${objects.map((object) => `${object.metadata.name}=${JSON.stringify(object["spec"])}\n`).join("")}`;
  const file = planFile("general/all.txt", "general", cutBlocks(text), { reloadOnChange: false });
  const main = planFile("haproxy.cfg", "config", cutBlocks("global\n"));
  const files = ChunkedTree.from(
    [file, main].map((each) => [each.path, each] as const),
    fileDigest,
  );
  return assemblePlan({ ...emptyTrees(), files });
}

export interface World {
  readonly api: FakeApi;
  readonly clock: SimulatedClock;
  readonly agents: Map<string, FakeAgent>;
  readonly random: () => number;
  readonly checked: string[];
  readonly lines: string[];
  controller: ControllerCore;
  addPod(name: string): FakeAgent;
  removePod(name: string): void;
  setObject(name: string, value: unknown): void;
  /** `also`: a second resource that the configuration watches. */
  setConfig(template: string, drift?: string, also?: string): void;
  /** The plan that the current objects and configuration should produce. */
  wanted(): RenderPlan;
  advance(ms: number): Promise<void>;
  restart(): Promise<void>;
  /** The dependencies for an additional controller in this simulation. */
  ports(own: Partial<ControllerPorts>): ControllerPorts;
  counters(): { readonly applies: number; readonly checks: number; readonly reloads: number };
  /** The number of API writes, excluding those to the Lease. */
  writes(): number;
  close(): Promise<void>;
}

/**
 * Starts a simulation with one controller. HAProxy rejects any text that contains `poison`. A template that contains
 * `fails` does not render, and one that contains `typo` does not compile.
 */
export async function startWorld(seed: number, prepare: (world: World) => void = () => {}): Promise<World> {
  const world = makeWorld(seed);
  prepare(world);
  await world.restart();
  return world;
}

/** Like `startWorld`, but starts no controller. */
export function makeWorld(seed: number, toPlan = planOf): World {
  const api = new FakeApi();
  const clock = new SimulatedClock();
  const random = seeded(seed);
  const agents = new Map<string, FakeAgent>();
  const checked: string[] = [];
  const lines: string[] = [];
  const texts = new Map<string, string>();
  const address = new Map<string, FakeAgent>();

  const render = (template: string, { snapshot }: RenderContext): RenderOutcome => {
    if (template.includes("fails")) {
      return { result: undefined, problems: [problem("the template failed")], isolated: [] };
    }
    const objects = snapshot.alias("things")?.list() ?? [];
    const plan = toPlan(template, objects);
    texts.set(plan.id, `${template} ${JSON.stringify(objects.map((object) => object["spec"]))}`);
    const stats = { components: 1, executed: 1, durationMs: 1, longestSliceMs: 1 };
    return { result: { plan, effects: NO_EFFECTS, events: [], cacheState: "warm", stats }, problems: [], isolated: [] };
  };
  const problem = (message: string) => ({
    code: "HAPTIC_E_TEMPLATE_RUN",
    template: "haproxy.cfg",
    line: 1,
    column: 1,
    message,
    chain: [],
    text: message,
  });
  const portsOf = (own: Partial<ControllerPorts>): ControllerPorts => ({
    kube: api,
    namespace: NAMESPACE,
    configName: CONFIG,
    identity: "standalone",
    clock: {
      now: () => clock.now(),
      setTimeout: (callback, ms) => clock.setTimeout(callback, ms),
      clearTimeout: (timer) => {
        clock.clearTimeout(timer as number);
      },
    },
    random,
    wallClock: () => 1_700_000_000_000 + clock.now(),
    log: {
      debug: () => {},
      info: (fields, message) => lines.push(`${message} ${JSON.stringify(fields)}`),
      warn: (fields, message) => lines.push(`${message} ${JSON.stringify(fields)}`),
      error: (fields, message) => lines.push(`${message} ${JSON.stringify(fields)}`),
    },
    connect: (where) => (address.get(where) ?? new FakeAgent()).port(),
    compile: (assembled) => {
      const template = assembled.spec.haproxyConfig?.template ?? "";
      if (template.includes("typo")) return { service: undefined, problems: [problem("unknown name")] };
      const profile = () => ({ forMs: 0, rows: [] });
      const begin = async (context) => ({
        outcome: render(template, context),
        begin,
        commit: () => {},
        locate: () => [],
        readsOf: () => [],
      });
      return {
        service: {
          begin,
          render: (context) => Promise.resolve(render(template, context)),
          profile,
          shareMemoryWith() {},
        },
        problems: [],
      };
    },
    check: async (files, signal) => {
      await new Promise<void>((resolve, reject) => {
        const timer = clock.setTimeout(resolve, 40);
        signal.addEventListener("abort", () => {
          clock.clearTimeout(timer);
          reject(new Error("killed"));
        });
      });
      const text = Buffer.concat(
        [...files].flatMap((file) => file.blocks.map((block) => Buffer.from(block.bytes))),
      ).toString();
      checked.push(text);
      const accepted = !text.includes("poison");
      return { accepted, message: accepted ? "" : "[ALERT] poison", tookMs: 40 };
    },
    haproxyVersion: "3.4.7",
    pause: () => Promise.resolve(),
    ...own,
  });

  const world: World = {
    api,
    clock,
    agents,
    random,
    checked,
    lines,
    ports: portsOf,
    controller: undefined as unknown as ControllerCore,
    addPod: (name) => {
      const agent = new FakeAgent();
      agent.refuses = (planId) => texts.get(planId)?.includes("poison") === true;
      const ip = `10.0.0.${address.size + 1}`;
      agents.set(name, agent);
      address.set(`${ip}:5555`, agent);
      api.put("pods", {
        apiVersion: "v1",
        kind: "Pod",
        metadata: { name, namespace: NAMESPACE, labels: { app: "haproxy" } },
        spec: { containers: [] },
        status: { phase: "Running", podIP: ip },
      });
      return agent;
    },
    removePod: (name) => {
      agents.delete(name);
      api.remove("pods", name);
    },
    setObject: (name, value) => {
      if (value === undefined) {
        api.remove("things", name);
      } else {
        api.put("things", {
          apiVersion: "example.com/v1",
          kind: "Thing",
          metadata: { name, namespace: NAMESPACE },
          spec: { value },
        });
      }
    },
    setConfig: (template, drift = "60s", also = "") => {
      api.put("haproxytemplateconfigs", {
        ...api.at("haproxytemplateconfigs", CONFIG),
        apiVersion: "haproxy-haptic.org/v1alpha1",
        kind: "HAProxyTemplateConfig",
        metadata: { name: CONFIG, namespace: NAMESPACE },
        spec: {
          podSelector: { matchLabels: { app: "haproxy" } },
          watchedResources: {
            things: {
              apiVersion: "example.com/v1",
              resources: "things",
              indexBy: ["metadata.namespace", "metadata.name"],
              ignoreFields: ["metadata.managedFields"],
            },
            ...(also !== "" && {
              [also]: { apiVersion: "example.com/v1", resources: also, indexBy: ["metadata.name"] },
            }),
          },
          haproxyConfig: { template },
          dataplane: { driftPreventionInterval: drift },
        },
      });
    },
    wanted: () => {
      const config = api.at("haproxytemplateconfigs", CONFIG) as unknown as {
        spec: { haproxyConfig: { template: string } };
      };
      const things = ["a", "b", "c", "d"].map((name) => api.at("things", name)).filter((thing) => thing !== undefined);
      return toPlan(config.spec.haproxyConfig.template, things);
    },
    advance: async (ms) => {
      await settle();
      for (let passed = 0; passed < ms;) {
        const step = Math.min(50, ms - passed);
        clock.increment(step);
        passed += step;
        await settle();
      }
    },
    restart: async () => {
      // oxlint-disable-next-line typescript/no-unnecessary-condition -- not there before the first start
      await world.controller?.close();
      world.controller = createController(portsOf({}));
      await settle();
    },
    counters: () => world.controller.variables["counters"]?.() as ReturnType<World["counters"]>,
    writes: () =>
      Object.entries(api.counters.writes)
        .filter(([resource]) => resource !== "leases")
        .reduce((sum, [, count]) => sum + count, 0),
    close: () => world.controller.close(),
  };
  world.setConfig("one");
  return world;
}
