/**
 * Runs the `heapShrinker` machine, and decides for it whether a pause would delay other work.
 *
 * A start or a new configuration leaves about a quarter of a controller's memory empty, in pages that V8 and glibc
 * keep. V8's memory reducer would release its share, but it pauses the thread after every burst of work, and knows
 * nothing of admission or the Lease.
 *
 * - The heapShrinker runs one compacting garbage collection after each activation. Every ten minutes, it repeats that
 *   if the heap has grown by a quarter.
 * - It waits for ten seconds without a change or an admission request, in which the thread used at most 2 % of a core.
 *   No check or deployment may be pending. The thread may have waited for a core at most half as long as it ran: on an
 *   overloaded node, the pause took up to two seconds with 1,000 Ingresses.
 * - It skips heaps above 192 MiB, because the pause grows with the heap. That includes standbys, which answer admission
 *   requests too. It also skips if the Lease's `renewDeadline` exceeds its `retryPeriod` by less than five seconds, and
 *   under a CPU limit below one core, which would stretch the pause. After a pause of over 750 ms, the process runs no
 *   further one.
 * - The amd64 image preloads jemalloc into the controller, but not into its child processes. On arm64, jemalloc depends
 *   on the kernel's page size, so glibc stays.
 * - The code and source maps of shipped templates stay in their file, which is kept open. Each read verifies a
 *   checksum.
 *
 * A change or a request that arrives during the collection waits for it. The log event `heap.shrunk` has its duration.
 * A controller that is large or never idle keeps its empty heap pages.
 *
 * V8 could compile each template on its first use instead of at activation. For the Gateway API's snippets, that saves
 * at most 1.3 MiB, and adds up to 56 ms of CPU time to the first admissions that need them.
 */
import { matchesState, type StateValue } from "xstate";
import { admissionMachine } from "../../../machines/controller/admission.ts";
import {
  heapShrinkerMachine,
  heapShrinkerReads,
  type ShrinkConditions,
} from "../../../machines/controller/heapShrinker.ts";
import { nextCheck } from "../../../machines/controller/plans/queries.ts";
import type { PlanState } from "../../../machines/controller/plans/state.ts";
import type { RunningActors } from "../actors/actor-registry.ts";
import type { Bus } from "../actors/bus.ts";
import { onBus } from "../actors/component.ts";
import { component, type Feature } from "../actors/feature.ts";
import type { ControllerPorts } from "../ports.ts";

interface HeapShrinkerDeps {
  readonly ports: Pick<ControllerPorts, "heap" | "clock" | "log">;
  readonly bus: Bus;
  readonly actors: RunningActors;
  readonly planState: () => PlanState;
}

const MIB = 2 ** 20;
/** The pause grows with the heap. The limit holds for standbys too, because they answer admission requests. */
const MAX_HEAP_BYTES = 192 * MIB;
/** With less time to spare for a renewal, a pause on a busy node could end the term. */
const MIN_LEASE_MARGIN_MS = 5_000;
/** An idle controller uses under 1 % of a core. Status writes and publishing use far more. */
const MAX_IDLE_CPU_SHARE = 0.02;
/** A lower limit would throttle the collection. An idle thread never reaches it, so its waiting time does not show it. */
const MIN_CPU_LIMIT = 1;

export function heapShrinkerFeature({ ports, bus, actors, planState }: HeapShrinkerDeps): Feature {
  const { heap, clock, log } = ports;
  if (heap === undefined) return {};
  let leaseMarginMs = Infinity;
  bus.subscribe("leaseMargin", ["ELECTION.CONFIGURED"], ({ settings }) => {
    leaseMarginMs = settings.enabled ? settings.renewDeadlineMs - settings.retryPeriodMs : Infinity;
  });

  // The admission machine replaces its context whenever a request arrives or ends.
  const measureActivity = (): { at: number; cpuMs: number; waitMs: number; admission: unknown } => ({
    at: clock.now(),
    cpuMs: heap.threadCpuMs(),
    waitMs: heap.threadWaitMs(),
    admission: actors.context(admissionMachine.id),
  });
  let start = measureActivity();
  const wasBusy = (): boolean => {
    const end = measureActivity();
    const plans = planState();
    const admissionState = (actors.states()[admissionMachine.id] ?? {}) as StateValue;
    const wasComputing = end.cpuMs - start.cpuMs > (end.at - start.at) * MAX_IDLE_CPU_SHARE;
    const wasReviewing = end.admission !== start.admission || matchesState("serving.queue.reviewing", admissionState);
    // On a node without a free core, the pause would be several times as long.
    const wasNodeBusy = end.waitMs - start.waitMs > (end.cpuMs - start.cpuMs) / 2;
    const isChangePending = nextCheck(plans).planId !== "" || plans.deployment.progress === "running";
    return wasComputing || wasNodeBusy || wasReviewing || isChangePending;
  };

  const machine = heapShrinkerMachine.provide({
    actions: {
      startMeasuringActivity: () => {
        start = measureActivity();
      },
      shrinkHeap: ({ self }) => {
        const startedAt = clock.now();
        const fromMiB = Math.round(heap.residentBytes() / MIB);
        heap.shrink();
        const shrunkBytes = heap.residentBytes();
        const ms = Math.round(clock.now() - startedAt);
        log.info({ event: "heap.shrunk", fromMiB, toMiB: Math.round(shrunkBytes / MIB), ms }, "Released unused memory");
        self.send({ type: "HEAP.SHRUNK", pauseMs: ms, shrunkBytes });
      },
    },
  });
  const conditions: ShrinkConditions = {
    wasBusy,
    isPauseTolerable: () =>
      heap.usedBytes() <= MAX_HEAP_BYTES && leaseMarginMs >= MIN_LEASE_MARGIN_MS && heap.cpuLimit() >= MIN_CPU_LIMIT,
    residentBytes: () => heap.residentBytes(),
  };
  return { components: [component("process", onBus(machine, heapShrinkerReads, bus, actors), () => conditions)] };
}
