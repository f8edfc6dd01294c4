/** Collects failing servers and request outcomes from the agents, for the status, Events and the live page. */
import { isDeepStrictEqual } from "node:util";
import type { FailingServer, OutcomeReport } from "../../../agent/api.ts";
import type { FailingBackend } from "../../../engine/config/index.ts";
import type { RenderPlan } from "../../../engine/plan/types.ts";
import type { AgentConnect, AgentPort } from "../../agent-port.ts";
import { findFailingBackends } from "./failing-backends.ts";
import { RequestOutcomes } from "./request-outcomes.ts";
import type { FindObject } from "./route-outcomes.ts";

const TIMEOUT_MS = 10_000;
/** An agent cannot respond during a reload. Its last report counts until it has missed this many polls. */
const MAX_MISSED_POLLS = 3;

interface Agent {
  readonly port: AgentPort;
  report: readonly FailingServer[] | undefined;
  missed: number;
  cursor: string;
  /** The polls since the agent last reported outcomes. */
  missedOutcomes: number;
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

  /** Forgets the result and closes the connections. */
  reset(): Promise<void> {
    [this.failing, this.hasPolled] = [undefined, false];
    this.requests = new RequestOutcomes(this.#now);
    return this.#keepOnly(new Set());
  }

  #agentAt(address: string): Agent {
    const unknown = { report: undefined, missed: 0, cursor: "", missedOutcomes: MAX_MISSED_POLLS };
    const agent = this.#agents.get(address) ?? { port: this.#connect(address), ...unknown };
    this.#agents.set(address, agent);
    return agent;
  }

  async #readOutcomes(agent: Agent, signal: AbortSignal): Promise<OutcomeReport | undefined> {
    try {
      const limited = AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]);
      const report = await agent.port.outcomes(agent.cursor, limited);
      [agent.cursor, agent.missedOutcomes] = [report.cursor, 0];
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
