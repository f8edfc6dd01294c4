/**
 * Tracks this leader's renders: the latest one, the last that passed `haproxy -c`, the last that was deployed to a pod,
 * and the last that all ready pods serve (enforced). A plan is the output of one render: haproxy.cfg, its other files
 * and a description of its backends.
 */
import type { BusEvent } from "../../../machines/controller/events.ts";
import type { TermRender } from "../leader/term.ts";

/** The most renders to remember. They share their unchanged data, so each takes memory only for what it changed. */
const MAX_HISTORY = 4_096;

export class RenderProgress {
  latest: TermRender | undefined;
  validated: TermRender | undefined;
  deployed: TermRender | undefined;
  /** The newest render that every ready pod has reached. */
  enforced: TermRender | undefined;
  /** The ready pods that hold `enforced` back for longer than a reload usually takes. */
  lagging: readonly string[] = [];
  /**
   * The newest render of each plan, oldest first. Renders with the same plan can differ in their status patches, Events
   * and resources.
   */
  readonly #history = new Map<string, TermRender>();
  readonly #failedPods = new Set<string>();
  #podCount = 0;
  #scheduledPlan = "";
  #isCompleted = false;
  #renderFailed = false;
  #isRejected = false;

  get failure(): "render" | "validation" | "deployment" | undefined {
    if (this.#renderFailed) return "render";
    if (this.#podCount > 0 && this.#failedPods.size >= this.#podCount) return "deployment";
    return this.#isRejected ? "validation" : undefined;
  }

  /** `passed` is HAProxy's verdict, if this plan was checked before. */
  addRender(render: TermRender, passed: boolean | undefined): void {
    this.latest = render;
    this.#renderFailed = false;
    this.#isRejected = passed === false;
    this.#history.delete(render.planId);
    this.#history.set(render.planId, render);
    if (passed === true) this.validated = render;
    if (render.planId === this.deployed?.planId) this.deployed = render;
    const oldestNeeded = Math.min(this.validated?.seq ?? 0, this.deployed?.seq ?? 0, this.enforced?.seq ?? 0);
    for (const { planId, seq } of this.#history.values()) {
      if (seq >= oldestNeeded && this.#history.size <= MAX_HISTORY) break;
      this.#history.delete(planId);
    }
  }

  /**
   * Advances `enforced` to the oldest of the ready pods' plans. It never moves back for a pod that joins with an older
   * one.
   */
  noteServedPlans(planIds: readonly string[]): void {
    const renders = planIds.map((planId) => this.#history.get(planId));
    if (renders.every((render) => render !== undefined))
      this.enforced = newer(this.enforced, renders.sort((a, b) => a.seq - b.seq)[0]);
  }

  observe(event: BusEvent): void {
    if (event.type === "RENDER.FAILED") this.#renderFailed = true;
    else if (event.type === "ROLLOUT.CHANGED") this.lagging = event.lagging;
    else if (event.type === "PLAN.PASSED") this.validated = newer(this.validated, this.#history.get(event.planId));
    else if (event.type === "PLAN.REFUSED") {
      this.#isRejected ||= event.planId === this.latest?.planId;
      // The check runs concurrently with the deployment, and pods revert a plan that fails it.
      if (event.planId === this.deployed?.planId) this.deployed = this.validated;
      if (event.planId === this.enforced?.planId) this.enforced = this.validated;
      this.#history.delete(event.planId);
    } else this.#observeDeployment(event);
  }

  #observeDeployment(event: BusEvent): void {
    if (event.type === "DEPLOYMENT.SCHEDULED") {
      this.#scheduledPlan = event.planId;
      this.#isCompleted = false;
    } else if (event.type === "DEPLOYMENT.COMPLETED") {
      this.#podCount = event.total;
      this.#isCompleted = true;
      if (event.succeeded > 0) this.#markDeployed(event.planId);
    } else if (event.type === "POD.FAILED") this.#failedPods.add(event.pod);
    else if (event.type === "POD.APPLIED") {
      this.#failedPods.delete(event.pod);
      // A slow pod reports after its deployment has completed without it.
      if (this.#isCompleted || event.planId !== this.#scheduledPlan) this.#markDeployed(event.planId);
    } else if (event.type === "PODS.CHANGED") {
      for (const id of this.#failedPods) if (!event.pods.some((pod) => pod.id === id)) this.#failedPods.delete(id);
    }
  }

  #markDeployed(planId: string): void {
    this.deployed = newer(this.deployed, this.#history.get(planId));
  }
}

const newer = (current: TermRender | undefined, other: TermRender | undefined): TermRender | undefined =>
  (other?.seq ?? -1) > (current?.seq ?? -1) ? other : current;
