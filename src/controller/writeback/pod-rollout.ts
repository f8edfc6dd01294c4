/**
 * Tracks which plan each HAProxy worker serves, and which ready pods are behind the last scheduled deployment. No I/O.
 * A plan is the output of one render: haproxy.cfg, its other files and a description of its backends.
 */
import type { BusEvent, PodRef } from "../../../machines/controller/events.ts";
import type { KubeObject } from "../../stores/types.ts";
import { getPath } from "./fields.ts";
import { readinessOf } from "./pod-endpoints.ts";

/** A pod that is behind for this long without progress is lagging. It is twice the default reload interval. */
const LAG_MS = 10_000;
const MAX_PROBE_DELAY_MS = 5_000;

interface PodProgress {
  readonly pod: PodRef;
  /** The plan that the worker serves in full; "" = unknown. */
  serving: string;
  /** The last plan that the agent accepted. */
  applied: string;
  /** Why the last apply failed. */
  error: string | undefined;
  probeAt: number;
}

export interface LaggingPod {
  /** `namespace/name`. */
  readonly name: string;
  /** For operators only: an error may quote other tenants' configuration. */
  readonly cause: string;
}

const nameOf = ({ namespace = "", name }: { namespace?: string; name: string }): string => `${namespace}/${name}`;

function causeOfLag(progress: PodProgress | undefined): string {
  if (progress === undefined) return "its agent is unreachable";
  if (progress.error !== undefined) return progress.error;
  return progress.applied === progress.serving ? "its agent has not responded" : "its reload is pending";
}

export class PodRollout {
  readonly #now: () => number;
  /** Pods whose agent was reached, by name. */
  #agents = new Map<string, PodProgress>();
  #pods: readonly KubeObject[] = [];
  /** Names of the pods that get traffic. */
  #ready: readonly string[] = [];
  #target = "";
  readonly #behindSince = new Map<string, number>();

  constructor(now: () => number) {
    this.#now = now;
  }

  /** The plans that the ready pods serve. */
  get servedPlans(): string[] {
    return this.#ready.map((name) => this.#agents.get(name)?.serving ?? "");
  }

  get isBehind(): boolean {
    return this.#behindSince.size > 0;
  }

  lagging(): LaggingPod[] {
    return [...this.#behindSince]
      .filter(([, since]) => this.#now() - since >= LAG_MS)
      .map(([name]) => ({ name, cause: causeOfLag(this.#agents.get(name)) }))
      .sort((a, b) => (a.name < b.name ? -1 : 1));
  }

  /** Returns the pods whose deferred reload may be done. Agents do not report that by themselves. */
  podsToProbe(): PodRef[] {
    return [...this.#behindSince.keys()]
      .flatMap((name) => this.#agents.get(name) ?? [])
      .filter(({ applied, serving, probeAt }) => applied !== serving && probeAt <= this.#now())
      .map(({ pod }) => pod);
  }

  /** `planId` is "" if the worker's state is unknown. */
  noteProbe(podId: string, planId: string, reloadInMs: number): void {
    const progress = this.#find(podId);
    if (progress === undefined) return;
    progress.probeAt = this.#now() + Math.min(reloadInMs, MAX_PROBE_DELAY_MS);
    if (planId !== "") this.#setServing(progress, planId);
    this.#update();
  }

  setPods(pods: readonly KubeObject[]): void {
    this.#pods = pods;
    this.#selectReady();
    this.#update();
  }

  observe(event: BusEvent): void {
    if (event.type === "PODS.CHANGED") {
      const initial = { serving: "", applied: "", error: undefined, probeAt: 0 };
      this.#agents = new Map(event.pods.map((pod) => [nameOf(pod), this.#find(pod.id) ?? { pod, ...initial }]));
      this.#selectReady();
    } else if (event.type === "TERM.ENDED") {
      // Forget the pods' plans, because another leader may deploy to them before this replica leads again.
      this.#target = "";
      for (const progress of this.#agents.values()) progress.serving = progress.applied = "";
    } else if (event.type === "DEPLOYMENT.SCHEDULED") this.#target = event.planId;
    else if (event.type === "PLAN.REFUSED" && event.planId === this.#target) this.#target = "";
    else if (event.type === "POD.APPLIED" || event.type === "POD.FAILED") {
      const progress = this.#find(event.pod);
      if (progress === undefined) return;
      progress.error = event.type === "POD.FAILED" ? event.message : undefined;
      if (event.type === "POD.FAILED") return;
      progress.applied = event.planId;
      if (event.isLoaded) this.#setServing(progress, event.planId);
    } else return;
    this.#update();
  }

  /** A pod that no kubelet reports conditions for counts as ready while its agent responds. */
  #selectReady(): void {
    const isReady = (pod: KubeObject): boolean =>
      getPath(pod, "status", "conditions") === undefined
        ? this.#agents.has(nameOf(pod.metadata))
        : readinessOf(pod).ready;
    this.#ready = this.#pods.filter(isReady).map(({ metadata }) => nameOf(metadata));
  }

  #find(podId: string): PodProgress | undefined {
    return this.#agents.values().find(({ pod }) => pod.id === podId);
  }

  #setServing(progress: PodProgress, planId: string): void {
    if (progress.serving !== planId) this.#behindSince.delete(nameOf(progress.pod));
    progress.serving = planId;
  }

  #update(): void {
    const behind = new Set(
      this.#target === "" ? [] : this.#ready.filter((name) => this.#agents.get(name)?.serving !== this.#target),
    );
    for (const name of this.#behindSince.keys()) if (!behind.has(name)) this.#behindSince.delete(name);
    for (const name of behind) if (!this.#behindSince.has(name)) this.#behindSince.set(name, this.#now());
  }
}
