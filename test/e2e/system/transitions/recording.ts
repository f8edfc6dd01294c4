/** Makes edits on a running system while clients send requests, and records both for the check. */
import { EventEmitter, once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import type { HaproxyVersion } from "../../../support/parts.ts";
import { eventually as poll } from "../../../support/poll.ts";
import { isFullTier } from "../../../support/tier.ts";
import { readAnswers } from "../answers.ts";
import { endpoints } from "../objects.ts";
import { eventually, System, type SystemOptions } from "../system.ts";
import { type Outcome, outcomeOf, type Probe } from "./probes.ts";

/** Between a client's turns. Without it, the clients take all CPU time that the system leaves. */
const CLIENT_PAUSE_MS = isFullTier ? 0 : 25;

/** State N of the cluster is the one after N writes. */
export interface Write {
  readonly site: string;
  /** The edit that made this write. */
  readonly cause: string;
  readonly object: object;
  readonly isDeletion: boolean;
  /** The write makes an object invalid. */
  readonly isBreaking?: boolean;
}

/** Equal responses are counted once. */
export interface Response {
  readonly probe: Probe;
  readonly pod: number;
  readonly outcome: Outcome;
  /** The state in which the pods last settled, and the newest state before the response arrived. */
  readonly from: number;
  readonly to: number;
  /** The newest state that the pods were known to enforce when the request was sent. */
  readonly enforced: number;
  /** What was under way. */
  readonly conditions: readonly string[];
  /** Marks the first of them in the access log. */
  readonly id: string;
  count: number;
}

/** A system whose objects are all equally old, so that names decide conflicts in every run alike. */
export class TestedSystem extends System {
  #marks = 0;

  constructor(version: HaproxyVersion, options: SystemOptions) {
    const start = Date.now();
    const extraContext = { sharedAddress: { namespaces: ["mover"] } };
    // The API server shares this process with both controllers' renders, so a read can take seconds. An edit would then
    // wait for its policies and answer 503, which api-faults.test.ts covers.
    const controller = { policyGraceMs: 5_000 };
    super({ version, now: () => start, libraries: ["shared-address"], extraContext, controller, ...options });
  }

  async hasPendingReload(): Promise<boolean> {
    // A lagging pod's agent does not respond.
    const states = await Promise.allSettled(this.pods.map(({ client }) => client.state()));
    return states.some((state) => state.status === "fulfilled" && state.value.reload_pending_at);
  }

  /** The leader's view, for the message of a wait that fails. */
  async describe(): Promise<string> {
    const { handle } = await this.leader();
    return JSON.stringify({ states: handle.states(), faults: handle.faults(), pods: handle.variables["pods"]() });
  }

  /** Waits until the controller has seen all writes so far, by sending another one after them. */
  async catchUp(): Promise<void> {
    const color = ++this.#marks % 2 === 0 ? "blue" : "green";
    this.put(endpoints("marker", color));
    try {
      await poll("the marker has reached every pod", () => readAnswers(this, { "marker.test/": color }), 60_000, 20);
    } catch (error) {
      throw new Error(`${error.message}: ${await this.describe()}`, { cause: error });
    }
  }
}

export class Recording {
  readonly system: TestedSystem;
  readonly writes: Write[] = [];
  readonly responses = new Map<string, Response>();
  conditions: readonly string[] = [];
  #probes: readonly Probe[] = [];
  #settled = 0;
  #enforced = 0;
  #requests = 0;
  #clients: Promise<void>[] = [];
  readonly #stop = new AbortController();
  /** Emits a pod's index when its client has had a response about the site that was edited last. */
  readonly #turns = new EventEmitter();

  constructor(system: TestedSystem) {
    this.system = system;
  }

  /** Starts a client for each pod. Every second request goes to the site that was edited last. */
  startClients(probes: readonly Probe[]): void {
    this.#probes = probes;
    const bySite = Map.groupBy(probes, ({ site }) => site);
    this.#clients = this.system.pods.map(async (_, pod) => {
      for (let turn = 0; !this.#stop.signal.aborted; turn++) {
        const recent = bySite.get(this.writes.at(-1)?.site ?? "") ?? probes;
        await this.#request(pod, probes[turn % probes.length]!);
        await this.#request(pod, recent[turn % recent.length]!);
        this.#turns.emit(String(pod));
        if (CLIENT_PAUSE_MS > 0) await sleep(CLIENT_PAUSE_MS);
      }
    });
  }

  async stopClients(): Promise<void> {
    this.#stop.abort();
    await Promise.all(this.#clients);
  }

  /** Writes through the webhook, which must admit the object. Every pod gets a request before the next write. */
  async write(write: Write, pauseMs: number): Promise<void> {
    this.writes.push(write);
    const requested = this.system.pods.map((_, pod) => once(this.#turns, String(pod)));
    if (write.isDeletion) {
      this.system.remove(write.object);
    } else {
      const result = await this.system.submit(write.object);
      if (result !== "admitted") throw new Error(`${write.cause} of ${write.site}: ${result}`);
    }
    await Promise.all([sleep(pauseMs), ...requested]);
  }

  /** Waits until the writes so far must have had their effect on guards and endpoints, and tries the site's probes. */
  async awaitEnforcement(site: string): Promise<void> {
    // The first marker may be in the same update as the writes, and an update changes servers before maps.
    await this.system.catchUp();
    await this.system.catchUp();
    this.#enforced = this.writes.length;
    await this.#requestAll(this.#probes.filter((probe) => probe.site === site));
  }

  /** Waits for the system to settle. From then on, no answer of an earlier state is allowed. */
  async settle(): Promise<void> {
    await this.system.catchUp();
    await this.system.settle();
    await eventually("no reload is pending", async () => !(await this.system.hasPendingReload()));
    // The agent responds during a reload, but applies this change only after it.
    await this.system.catchUp();
    [this.#settled, this.conditions] = [this.writes.length, []];
    this.#enforced = this.#settled;
    await this.#requestAll(this.#probes);
  }

  async #requestAll(probes: readonly Probe[]): Promise<void> {
    for (const some of Map.groupBy(probes, ({ url }) => url).values()) {
      await Promise.all(some.flatMap((probe) => this.system.pods.map((_, pod) => this.#request(pod, probe))));
    }
  }

  async #request(pod: number, probe: Probe): Promise<void> {
    const from = this.#settled;
    const enforced = this.#enforced;
    const before = this.conditions;
    const id = `probe-${++this.#requests}`;
    const outcome = await outcomeOf(this.system.pods[pod]!.address, probe, id);
    const to = this.writes.length;
    const conditions = before.length > 0 ? before : this.conditions;
    const key = [probe.name, pod, String(outcome), from, enforced, to, conditions].join("|");
    const response = this.responses.get(key) ?? { probe, pod, outcome, from, enforced, to, conditions, id, count: 0 };
    response.count += 1;
    this.responses.set(key, response);
  }
}
