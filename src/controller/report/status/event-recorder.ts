/** Writes queued Kubernetes Events, one at a time. */
import { fromCallback, fromPromise } from "xstate";
import { type Batch, eventRecorderMachine } from "../../../../machines/controller/leader/eventRecorder.ts";
import { EventWriter } from "../../../adapters/kube/index.ts";
import type { BackgroundGate } from "../../actors/background-gate.ts";
import { onBus } from "../../actors/component.ts";
import { component, type Feature } from "../../actors/feature.ts";
import type { ControllerPorts } from "../../ports.ts";
import type { Bus } from "../../actors/bus.ts";
import type { RunningActors } from "../../actors/actor-registry.ts";
import type { FaultReporter } from "../../faults/fault-reporter.ts";

interface EventRecorderDeps {
  readonly ports: ControllerPorts;
  readonly background: BackgroundGate;
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly faultReporter: FaultReporter;
  readonly backoffMs: (attempt: number) => number;
}

/** HTTP statuses that are not retried: the permission is missing, the namespace is gone or the Event is invalid. */
const FINAL: ReadonlySet<number> = new Set([403, 404, 422]);
const statusOf = (error: unknown): number => (error as { status?: number }).status ?? 0;

/**
 * Batch sizes for new Events and for repeats of active warnings. The `eventRecorder` state machine pauses for a second
 * after a full batch. Events expire after an hour, so five repeats a second keep 18,000 warnings visible.
 */
const BATCH = 100;
const REPEATS_PER_BATCH = 5;

export function eventRecorderFeature(deps: EventRecorderDeps): Feature {
  const { ports, background, faultReporter, bus, actors, backoffMs } = deps;
  const queue = faultReporter.eventQueue;
  const writer = new EventWriter({
    client: ports.kube,
    component: "haptic",
    instance: ports.identity,
    now: ports.wallClock,
    random: ports.random,
  });

  async function recordBatch(signal: AbortSignal): Promise<Batch> {
    // Yield first, so that the render that raised a warning is deployed before its Event is written.
    await background.pause();
    let count = 0;
    for (let write = queue.next(); write !== undefined; write = queue.next()) {
      if (count >= (write.kind === "repeat" ? REPEATS_PER_BATCH : BATCH)) return { count, isFull: true };
      signal.throwIfAborted();
      const { object: subject, reason, message } = write;
      const outcome = await writer.write({ subject, type: write.type, reason, message }, signal);
      if (outcome.written === "failed" && !FINAL.has(statusOf(outcome.error))) throw outcome.error;
      queue.done(write);
      count += 1;
    }
    return { count, isFull: false };
  }

  const machine = eventRecorderMachine.provide({
    actors: {
      queue: fromCallback(({ sendBack }) => {
        queue.onQueued = () => sendBack({ type: "EVENTS.QUEUED" });
        return () => {
          queue.onQueued = () => {};
        };
      }),
      record: fromPromise(({ signal }) => recordBatch(signal)),
    },
    actions: { requeueActiveWarnings: () => queue.repeat() },
  });
  return {
    components: [
      component("term", onBus(machine, [], bus, actors), () => ({ hasWork: () => queue.hasWork, backoffMs })),
    ],
  };
}
