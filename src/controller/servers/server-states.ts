/** Collects the failing servers from the agents, and keeps the result for the status, Events and the Routes view. */
import { isDeepStrictEqual } from "node:util";
import type { FailingServer } from "../../agent/api.ts";
import type { FailingBackend } from "../../config/index.ts";
import type { RenderPlan } from "../../plan/types.ts";
import type { AgentConnect, AgentPort } from "../agents/port.ts";
import { findFailingBackends } from "./failing-backends.ts";

const TIMEOUT_MS = 10_000;
/** An agent cannot respond during a reload. Its last report counts until it has missed this many polls. */
const MAX_MISSED_POLLS = 3;

interface Agent {
  readonly port: AgentPort;
  report: readonly FailingServer[] | undefined;
  missed: number;
}

export class ServerStates {
  /** By backend name. Undefined on a standby, and while no agent reports. A change replaces the map. */
  failing: ReadonlyMap<string, FailingBackend> | undefined;
  /** False until this term's first poll. */
  hasPolled = false;
  readonly #connect: AgentConnect;
  readonly #agents = new Map<string, Agent>();

  constructor(connect: AgentConnect) {
    this.#connect = connect;
  }

  /** Returns whether the result has changed. `deployed` is called after the agents have responded. */
  async poll(
    addresses: readonly string[],
    deployed: () => RenderPlan | undefined,
    signal: AbortSignal,
  ): Promise<boolean> {
    await this.#keepOnly(new Set(addresses));
    signal.throwIfAborted();
    const reports = (await Promise.all(addresses.map((address) => this.#read(address, signal)))).filter(
      (report) => report !== undefined,
    );
    signal.throwIfAborted();
    const plan = deployed();
    const failing = plan === undefined || reports.length === 0 ? undefined : findFailingBackends(plan, reports);
    if (this.hasPolled && isDeepStrictEqual(failing, this.failing)) return false;
    [this.failing, this.hasPolled] = [failing, true];
    return true;
  }

  /** Forgets the result and closes the connections. */
  reset(): Promise<void> {
    [this.failing, this.hasPolled] = [undefined, false];
    return this.#keepOnly(new Set());
  }

  async #read(address: string, signal: AbortSignal): Promise<Agent["report"]> {
    const agent = this.#agents.get(address) ?? { port: this.#connect(address), report: undefined, missed: 0 };
    this.#agents.set(address, agent);
    try {
      agent.report = await agent.port.failingServers(AbortSignal.any([signal, AbortSignal.timeout(TIMEOUT_MS)]));
      agent.missed = 0;
    } catch {
      // Deployments report an unreachable agent, and an older one has no such endpoint.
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
