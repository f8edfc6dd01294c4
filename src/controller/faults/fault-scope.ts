/** Reports faults and Warning Events that share one lifetime, such as a leadership term. */
import type { EventSubject } from "../../adapters/kube/index.ts";
import type { FaultRegistry } from "../../adapters/observe/index.ts";
import type { EventQueue } from "./event-queue.ts";

export interface FaultScopeDeps {
  readonly faults: FaultRegistry;
  /** The live configuration object, as an Event's subject. */
  readonly subject: () => EventSubject;
  /** `Kind namespace/name` of the configuration object. */
  readonly configName: string;
}

export class FaultScope {
  readonly faults: Pick<FaultRegistry, "state">;
  readonly events: Pick<EventQueue, "state">;
  readonly #deps: FaultScopeDeps;
  readonly #faultSources = new Set<string>();
  readonly #eventSources = new Set<string>();
  #isClosed = false;

  constructor(deps: FaultScopeDeps, queue: EventQueue) {
    this.#deps = deps;
    this.faults = { state: this.#track(this.#faultSources, deps.faults.state.bind(deps.faults)) };
    this.events = { state: this.#track(this.#eventSources, queue.state.bind(queue)) };
  }

  /** Raises a fault and a Warning Event on the configuration; without a message, resolves those of `source`. */
  warnOnConfig(source: string, reason: string, message: string | undefined): void {
    this.faults.state(source, message === undefined ? [] : [{ object: this.#deps.configName, reason, message }]);
    this.events.state(source, message === undefined ? [] : [{ object: this.#deps.subject(), reason, message }]);
  }

  /** Resolves everything. Later reports are ignored: they come from requests that were still in flight. */
  close(): void {
    for (const source of this.#faultSources) this.faults.state(source, []);
    for (const source of this.#eventSources) this.events.state(source, []);
    this.#isClosed = true;
  }

  #track<Problem>(
    sources: Set<string>,
    report: (source: string, problems: readonly Problem[], resolvedReason?: string) => void,
  ): typeof report {
    return (source, problems, resolvedReason) => {
      if (this.#isClosed) return;
      if (problems.length === 0) sources.delete(source);
      else sources.add(source);
      report(source, problems, resolvedReason);
    };
  }
}
