/** Reads the agents' counts into the two sides of a trial. */
import type { OutcomeReport } from "../../agent/api.ts";
import type { PodCandidate } from "../../../machines/controller/events.ts";
import { ControllerError, messageOf } from "../../common/errors.ts";
import type { AgentConnect, AgentPort } from "../../controller/index.ts";
import type { Sides } from "./rule.ts";
import { type ExpectedAnswer, NO_ROUTE, Tally } from "./tally.ts";

const READ_LIMIT_MS = 10_000;

export class Counts {
  readonly #connect: AgentConnect;
  readonly #readers = new Map<string, { readonly agent: AgentPort; cursor: string }>();
  readonly #trial: Tally;
  readonly #others: Tally;
  #pods = 1;
  #isCounting = false;

  constructor(connect: AgentConnect, expected: readonly ExpectedAnswer[]) {
    this.#connect = connect;
    this.#trial = new Tally(expected);
    this.#others = new Tally(expected);
  }

  get sides(): Sides {
    return { trial: this.#trial, others: this.#others, pods: this.#pods };
  }

  /** Earlier reads only move the cursors, so that both sides cover the same time. */
  startCounting(): void {
    this.#isCounting = true;
  }

  /** This also tells the pod's agent that the trial still runs. */
  async readTrialPod(pod: PodCandidate): Promise<OutcomeReport> {
    return this.#read(pod, this.#trial).catch((error: unknown) => {
      throw new ControllerError(`The trial pod's counts cannot be read: ${messageOf(error)}`, { cause: error });
    });
  }

  /** Rejects only if no pod has counts, because pods come and go. */
  async readOthers(pods: readonly PodCandidate[]): Promise<void> {
    const reads = await Promise.allSettled(pods.map((pod) => this.#read(pod, this.#others)));
    const counting = reads.filter((read) => read.status === "fulfilled" && read.value.has_routes).length;
    this.#pods = Math.max(this.#pods, counting);
    if (counting > 0) return;
    const failure = reads.find((read) => read.status === "rejected");
    const cause = failure === undefined ? "none counts answers by route" : messageOf(failure.reason);
    throw new ControllerError(`The installed pods' counts cannot be read: ${cause}`);
  }

  async close(): Promise<void> {
    await Promise.allSettled(this.#readers.values().map(({ agent }) => agent.close()));
  }

  async #read({ id, address }: PodCandidate, tally: Tally): Promise<OutcomeReport> {
    const reader = this.#readers.get(id) ?? { agent: this.#connect(address), cursor: "" };
    this.#readers.set(id, reader);
    const report = await reader.agent.outcomes(reader.cursor, AbortSignal.timeout(READ_LIMIT_MS));
    // Without a cursor, the report has earlier requests too.
    const readings = this.#isCounting && reader.cursor !== "" ? report.readings : [];
    reader.cursor = report.cursor;
    for (const { routes = [], unrouted } of readings) {
      tally.add(unrouted === undefined ? routes : [...routes, { route: NO_ROUTE, successes: 0, endings: unrouted }]);
    }
    return report;
  }
}
