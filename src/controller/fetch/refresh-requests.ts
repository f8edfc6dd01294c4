/** Asks the agents in which key sets HAProxy has missed a token's key, and downloads those again. */
import { hash } from "node:crypto";
import type { HttpRequest } from "../../engine/render/index.ts";
import type { AgentConnect, AgentPort } from "../agent-port.ts";
import type { HttpSources } from "./sources.ts";

const TIMEOUT_MS = 10_000;

/** HAProxy does not get a URL's query, which could hold a credential. */
const idOf = ({ url }: HttpRequest): string => hash("sha256", url.split("?")[0]!);

export class RefreshRequests {
  readonly #connect: AgentConnect;
  readonly #sources: HttpSources;
  readonly #ports = new Map<string, AgentPort>();
  readonly #busy = new Set<AgentPort>();

  constructor(connect: AgentConnect, sources: HttpSources) {
    this.#connect = connect;
    this.#sources = sources;
  }

  /** Waits for no agent, so that a slow one does not delay the others. Disconnects from those that are not listed. */
  poll(addresses: readonly string[], keySets: readonly HttpRequest[]): void {
    for (const [address, port] of this.#ports) {
      if (addresses.includes(address)) continue;
      this.#ports.delete(address);
      port.close().catch(() => {});
    }
    // Ignore failures: deployments already report an unreachable agent.
    for (const address of addresses) this.#read(address, keySets).catch(() => {});
  }

  disconnect(): void {
    this.poll([], []);
  }

  async #read(address: string, keySets: readonly HttpRequest[]): Promise<void> {
    const port = this.#ports.get(address) ?? this.#connect(address);
    this.#ports.set(address, port);
    if (this.#busy.has(port)) return;
    this.#busy.add(port);
    const ids = await port.takeRefreshRequests(AbortSignal.timeout(TIMEOUT_MS)).finally(() => this.#busy.delete(port));
    if (ids.length === 0) return;
    for (const request of keySets) {
      if (ids.includes(idOf(request)) && this.#sources.downloads.refresh(request.source)) this.#sources.notify();
    }
  }
}
