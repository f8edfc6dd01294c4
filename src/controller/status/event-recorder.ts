/** Writes queued Kubernetes Events, one at a time. */
import { fromPromise } from "xstate";
import { eventRecorderMachine, eventRecorderReads } from "../../../machines/controller/leader/eventRecorder.ts";
import { EventWriter } from "../../kube/index.ts";
import { component } from "../runtime/feature.ts";
import type { Feature } from "../runtime/feature.ts";
import type { ControllerServices } from "../services.ts";
import { onBus } from "../runtime/component.ts";

/** The object or its namespace is gone, the right is not given, the Event is refused as such: nobody can be told. */
const FINAL: ReadonlySet<number> = new Set([403, 404, 422]);
const statusOf = (error: unknown): number => (error as { status?: number }).status ?? 0;

export function eventRecorderFeature({
  ports,
  records: { ledger },
  bus,
  actors,
  backoffMs,
}: ControllerServices): Feature {
  const writer = new EventWriter({
    client: ports.kube,
    component: "haptic",
    instance: ports.identity,
    now: ports.wallClock,
    random: ports.random,
  });
  const machine = onBus(
    eventRecorderMachine.provide({
      actors: {
        record: fromPromise<number>(async ({ signal }) => {
          let count = 0;
          for (let write = ledger.next(); write !== undefined; write = ledger.next()) {
            signal.throwIfAborted();
            const { object: subject, type, reason, message } = write;
            const outcome = await writer.write({ subject, type, reason, message }, signal);
            if (outcome.written === "failed" && !FINAL.has(statusOf(outcome.error))) throw outcome.error;
            ledger.done(write);
            count += 1;
          }
          return count;
        }),
      },
    }),
    eventRecorderReads,
    bus,
    actors,
    { atLeisure: eventRecorderReads },
  );
  return { components: [component("term", machine, () => ({ hasWork: () => ledger.hasWork, backoffMs }))] };
}
