/**
 * Lets empty pods load the first plan of a starting controller while `haproxy -c` checks it. The request has epoch 0,
 * which an agent accepts only before it has heard from a leader, and which does not make its pod ready.
 *
 * With 10,000 certificates, the check and the pod's load each take several seconds, and they run in different pods. A
 * starting controller sends its first plan to empty pods while `haproxy -c` runs: once, after the validation tests and
 * output validators have passed, and only if no replica with an active configuration holds the Lease. The leader
 * applies its plan to a preloaded pod even if the pod has it, which only replaces the stored token.
 *
 * - If the check rejects the plan, the pod stays unready until it has the valid or the retained one. That can wait for
 *   one reload interval.
 * - Like any set that HAProxy has loaded, a preloaded one is the rollback target until the next reload or validated
 *   plan.
 * - Pods with another HAProxy version than the controller's are not preloaded, because their plan would differ.
 *
 * Taking the Lease before the check would let a replica lead whose configuration then fails. Making HAProxy's own
 * `/ready` fail would need a rule in every user's template.
 */
import { isDeepStrictEqual } from "node:util";
import { NO_TOKEN, PRELOAD_FEATURE } from "../../agent/api.ts";
import { ControllerError } from "../../common/errors.ts";
import { capabilitiesOf } from "../../adapters/haproxy/index.ts";
import { readLease } from "../../adapters/kube/index.ts";
import { encodeSnapshot } from "../../engine/plan/index.ts";
import type { RenderPlan } from "../../engine/plan/types.ts";
import { candidatesOf } from "../watch/pod-candidates.ts";
import type { AgentConnect } from "../agent-port.ts";
import { withTimings } from "./agents/timings.ts";
import type { Iteration } from "../config/iteration.ts";
import { UnclosedQuotes } from "../validate/unclosed-quotes.ts";
import { electionSettings } from "../leader/election.ts";
import type { ControllerPorts } from "../ports.ts";
import { describeRejection } from "./apply-error.ts";
import { fullDelivery, podStateOf } from "./apply-request.ts";

export class Preloader {
  readonly #ports: ControllerPorts;
  /** The running applies, by the agent's address. */
  readonly #applies = new Map<string, Promise<unknown>>();
  readonly #closing = new AbortController();
  #hasStarted = false;

  constructor(ports: ControllerPorts) {
    this.#ports = ports;
  }

  /**
   * Sends the first plan that it is given, and ignores later ones. No apply starts after `checkEnded`. Never rejects,
   * because the leader deploys to these pods anyway.
   */
  async preload(plan: RenderPlan, iteration: Iteration, checkEnded: AbortSignal): Promise<void> {
    if (this.#hasStarted) return;
    this.#hasStarted = true;
    const { agentPort = iteration.agentPort, connect, clock, log, leaseTimes } = this.#ports;
    const { spec } = iteration.config.assembled;
    const pods = candidatesOf(iteration.ownPods() ?? [], agentPort);
    const { enabled: usesElection, leaseName } = electionSettings(spec, leaseTimes);
    if (pods.length === 0 || (usesElection && (await this.#mayHaveLeader(leaseName, checkEnded)))) return;
    if (new UnclosedQuotes().of(plan)) return;
    const connectWithTimings = withTimings(connect, () => spec, clock);
    // The first apply carries a snapshot. Its frames are cached, and this thread is idle during the check.
    void encodeSnapshot(plan, this.#ports.pause);
    await Promise.all(
      pods.map(async ({ id, address }) => {
        const fields = { pod: id, plan: plan.id.slice(0, 12) };
        const startedAt = clock.now();
        try {
          if (await this.#send(plan, connectWithTimings, address, checkEnded)) {
            log.info({ event: "pod.preloaded", ...fields, ms: Math.round(clock.now() - startedAt) }, "Preloaded");
          }
        } catch (error) {
          log.debug({ event: "pod.preload_failed", ...fields, err: error }, "Failed to preload");
        }
      }),
    );
  }

  /** The pod's running preload, if any. It never rejects. */
  runningAt(address: string): Promise<unknown> | undefined {
    return this.#applies.get(address);
  }

  close(): void {
    this.#closing.abort();
  }

  /** A leader with an active configuration configures new pods itself, and a preload would only delay it. */
  async #mayHaveLeader(name: string, signal: AbortSignal): Promise<boolean> {
    const { kube, namespace, wallClock } = this.#ports;
    try {
      const lease = await readLease(kube, { namespace, name }, signal);
      if (lease === undefined || lease.holder === "" || lease.isYielding) return false;
      return (lease.renewTimeMs ?? 0) + lease.durationSeconds * 1_000 > wallClock();
    } catch {
      return true;
    }
  }

  /** Returns whether the pod loaded the plan. */
  async #send(plan: RenderPlan, connect: AgentConnect, address: string, checkEnded: AbortSignal): Promise<boolean> {
    const agent = connect(address);
    try {
      const state = await agent.state({ verify: false, plan: false }, checkEnded);
      const pod = podStateOf(state);
      const isEmpty = pod.applied === "" && pod.token.leader_epoch === NO_TOKEN.leader_epoch;
      if (!isEmpty || !state.features.includes(PRELOAD_FEATURE) || !this.#rendersFor(pod.haproxyVersion)) return false;
      checkEnded.throwIfAborted();
      const { manifest, parts } = fullDelivery(plan, pod, NO_TOKEN, []);
      const apply = agent.apply(manifest, parts, this.#closing.signal);
      this.#applies.set(address, Promise.allSettled([apply]));
      const response = await apply;
      if (response.kind !== "result") return false;
      if (!response.result.ok) throw new ControllerError(describeRejection(response.result, [...plan.files.values()]));
      return true;
    } finally {
      this.#applies.delete(address);
      await agent.close();
    }
  }

  /** The first plan is rendered for the controller's own HAProxy, because no pod is known by then. */
  #rendersFor(version: string): boolean {
    const { haproxyVersion, haproxyFeatures } = this.#ports;
    const own = capabilitiesOf(haproxyVersion, haproxyFeatures);
    return version !== "" && isDeepStrictEqual(capabilitiesOf(version, haproxyFeatures), own);
  }
}
