/** Collects failing servers and request outcomes from the agents, for the status, Events and the live page. */
import { isDeepStrictEqual } from "node:util";
import type { FailingServer, OutcomeReport, ServerTime } from "../../../agent/api.ts";
import { unlessAborted } from "../../../common/concurrency.ts";
import type { FailingBackend } from "../../../engine/config/index.ts";
import type { RenderPlan } from "../../../engine/plan/types.ts";
import type { AgentConnect, AgentPort } from "../../agent-port.ts";
import { findFailingBackends } from "./failing-backends.ts";
import { RequestOutcomes } from "./request-outcomes.ts";
import type { FindObject } from "./route-outcomes.ts";

const TIMEOUT_MS = 10_000;
/** The web UI waits for these, so a pod that hangs must not hold it up. */
const RESPONSE_TIMES_TIMEOUT_MS = 1_500;
/** An agent cannot respond during a reload. Its last report counts until it has missed this many polls. */
const MAX_MISSED_POLLS = 3;

interface Agent {
  readonly port: AgentPort;
  report: readonly FailingServer[] | undefined;
  missed: number;
  cursor: string;
  /** The polls since the agent last reported outcomes. */
  missedOutcomes: number;
  /** The time of the first request since the agent last reported anything. */
  askedAt: number | undefined;
}

export class ServerStates {
  /** By backend name. Undefined on a standby, and while no agent reports. A change replaces the map. */
  failing: ReadonlyMap<string, FailingBackend> | undefined;
  requests: RequestOutcomes;
  /** False until this term's first poll. */
  hasPolled = false;
  readonly #connect: AgentConnect;
  readonly #now: () => number;
  readonly #agents = new Map<string, Agent>();

  constructor(connect: AgentConnect, now: () => number) {
    this.#connect = connect;
    this.#now = now;
    this.requests = new RequestOutcomes(now);
  }

  /** Returns whether the result has changed. `deployed` is called after the agents have responded. */
  async poll(
    addresses: readonly string[],
    deployed: () => RenderPlan | undefined,
    signal: AbortSignal,
    findObject?: FindObject,
  ): Promise<boolean> {
    await this.#keepOnly(new Set(addresses));
    signal.throwIfAborted();
    const agents = addresses.map((address) => this.#agentAt(address));
    // The servers are read last, so that they explain the failed connections among the outcomes.
    const outcomes = await Promise.all(agents.map((agent) => this.#readOutcomes(agent, signal)));
    const reports = (await Promise.all(agents.map((agent) => this.#readServers(agent, signal)))).filter(
      (report) => report !== undefined,
    );
    signal.throwIfAborted();
    this.requests.add(
      outcomes.filter((report) => report !== undefined),
      findObject,
    );
    const plan = deployed();
    const failing = plan === undefined || reports.length === 0 ? undefined : findFailingBackends(plan, reports);
    const reporting = agents.map(({ missedOutcomes }) => missedOutcomes < MAX_MISSED_POLLS);
    const haveFindingsChanged = plan !== undefined && this.requests.judge(plan, failing, reporting);
    if (this.hasPolled && isDeepStrictEqual(failing, this.failing)) return haveFindingsChanged;
    [this.failing, this.hasPolled] = [failing, true];
    return true;
  }

  /** Whether the pod at this address has left the polls unanswered for a while, as when its HAProxy hangs. */
  isSilent(address: string): boolean {
    const askedAt = this.#agents.get(address)?.askedAt;
    return askedAt !== undefined && this.#now() - askedAt >= TIMEOUT_MS;
  }

  /** Asks the agents now, and returns what each has measured. Those that do not answer are left out. */
  async readResponseTimes(backends: readonly string[]): Promise<ServerTime[]> {
    const signal = AbortSignal.timeout(RESPONSE_TIMES_TIMEOUT_MS);
    const responsive = [...this.#agents].filter(([address]) => !this.isSilent(address));
    const reports = await Promise.all(
      responsive.map(([, { port }]) => unlessAborted(port.responseTimes(backends, signal), signal).catch(() => [])),
    );
    return reports.flat();
  }

  /** Forgets the result and closes the connections. */
  reset(): Promise<void> {
    [this.failing, this.hasPolled] = [undefined, false];
    this.requests = new RequestOutcomes(this.#now);
    return this.#keepOnly(new Set());
  }

  #agentAt(address: string): Agent {
    const unknown = { report: undefined, missed: 0, cursor: "", missedOutcomes: MAX_MISSED_POLLS, askedAt: undefined };
    const agent = this.#agents.get(address) ?? { port: this.#connect(address), ...unknown };
    this.#agents.set(address, agent);
    return agent;
  }

  async #readOutcomes(agent: Agent, signal: AbortSignal): Promise<OutcomeReport | undefined> {
    agent.askedAt ??= this.#now();
    try {
      const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
      const report = await agent.port.outcomes(agent.cursor, limited);
      [agent.cursor, agent.missedOutcomes] = [report.cursor, 0];
      agent.askedAt = undefined;
      return report;
    } catch {
      // Deployments report an unreachable agent.
      agent.missedOutcomes += 1;
      return undefined;
    }
  }

  async #readServers(agent: Agent, signal: AbortSignal): Promise<Agent["report"]> {
    try {
      agent.report = await agent.port.failingServers(AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]));
      agent.missed = 0;
      agent.askedAt = undefined;
    } catch {
      // Deployments report an unreachable agent.
      if (++agent.missed >= MAX_MISSED_POLLS) agent.report = undefined;
    }
    return agent.report;
  }

  async #keepOnly(addresses: ReadonlySet<string>): Promise<void> {
    const gone = [...this.#agents].filter(([address]) => !addresses.has(address));
    for (const [address] of gone) this.#agents.delete(address);
    await Promise.allSettled(gone.map(([, { port }]) => port.close()));
  }
}
