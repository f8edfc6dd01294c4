/** Wires the three `writeBack` actors: `statusPatcher`, `resourceApplier` and `endpointUpdater`. */
import { writeBackMachine, writeBackReads } from "../../../../machines/controller/leader/writeBack.ts";
import type { WriteBackInput } from "../../../../machines/controller/leader/writeBack.ts";
import { candidateOf, failureOf } from "../../../../machines/controller/plans/queries.ts";
import { FIELD_MANAGER } from "../../../adapters/kube/index.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";
import { onBus } from "../../actors/component.ts";
import { type Component, component, type Feature } from "../../actors/feature.ts";
import { EndpointUpdater } from "./endpoint-updater.ts";
import { instanceName, MANAGED_BY } from "./instance.ts";
import { Inventory } from "./inventory.ts";
import { OwnerConditions } from "./owner-conditions.ts";
import { ResourceApplier } from "./resource-applier.ts";
import { createScopedWatchers, type ScopedWatcherDeps } from "./scoped-watcher.ts";
import { StatusPatcher } from "./status-patcher.ts";
import { Synchronizer, type SynchronizerDeps } from "./synchronizer.ts";
import type { WriteStrategy } from "./types.ts";
import { WorkQueue } from "./work-queue.ts";
import { WriteFailures } from "./write-failures.ts";
import type { RunningActors } from "../../actors/actor-registry.ts";
import type { BackgroundGate } from "../../actors/background-gate.ts";
import type { FaultReporter } from "../../faults/fault-reporter.ts";
import type { ConfigSource } from "../../config/source.ts";
import type { WatchPool } from "../../watch/watch-pool.ts";
import type { PlanState } from "../../../../machines/controller/plans/state.ts";

interface WriteBackDeps extends ScopedWatcherDeps {
  readonly actors: RunningActors;
  readonly background: BackgroundGate;
  readonly faultReporter: FaultReporter;
  readonly source: ConfigSource;
  readonly pool: WatchPool;
  readonly planState: () => PlanState;
  readonly backoffMs: (attempt: number) => number;
}

const CONCURRENCY = 8;

interface WriterContext {
  readonly queue: WorkQueue;
  readonly onError: (key: string, error: Error | undefined) => void;
  readonly onWrite: (key: string, action: "applied" | "removed") => void;
}

/** Queues writes to Kubernetes objects while this replica is the leader. */
interface Writer {
  readonly refresh: () => void;
  readonly start: () => void;
  readonly stop: () => void;
  readonly size: () => number;
  /** The written object. A failure is reported on its owner, or else on the configuration. */
  readonly objectOf?: (key: string) => KubeObject | undefined;
}

interface WriterDefinition {
  readonly name: string;
  /** Prefix of the log's `event` key. */
  readonly topic: "resources" | "statuses" | "endpoints";
  readonly faultReason: string;
  readonly create: (context: WriterContext) => Writer;
}

export function writeBackFeature(deps: WriteBackDeps): Feature {
  const { ports, bus, actors, source, iterations, pool, planState, faultReporter, backoffMs } = deps;
  const { kube, namespace, log, wallClock } = ports;
  const instance = instanceName(namespace, ports.configName);
  const now = (): number => ports.clock.now();
  const statistics = new Map<string, () => object>();
  const watchers = createScopedWatchers(deps);
  const ownerConditions = new OwnerConditions();
  let resourceKinds = new Inventory(kube, source, "resources");
  let endpoints: EndpointUpdater | undefined;

  function isComplete(): boolean {
    const failure = failureOf(planState());
    return (
      planState().validated !== undefined &&
      failure !== "render" &&
      failure !== "validation" &&
      iterations.serving?.watchIds.every((id) => pool.isCurrent(id)) === true
    );
  }

  function synchronize<Desired>(
    strategy: WriteStrategy<Desired> & { refresh(objects: Synchronizer<Desired>): void },
    inventory: Inventory,
    context: WriterContext & Pick<SynchronizerDeps<Desired>, "watcherOf">,
  ): Writer & { readonly objects: Synchronizer<Desired> } {
    const refresh = (): void => strategy.refresh(objects);
    const objects: Synchronizer<Desired> = new Synchronizer({
      ...context,
      kube,
      strategy,
      inventory,
      now,
      isComplete: () => {
        // Refresh the desired objects first. The writer may not have received the bus event for the latest render yet.
        refresh();
        return isComplete();
      },
      // Both renders count, because resources come from the validated one and statuses from the newest.
      withheld: () => [planState().validated, candidateOf(planState())].flatMap((render) => render?.withheld ?? []),
      pollIntervalMs: () => iterations.serving?.driftIntervalMs ?? 60_000,
    });
    return { objects, refresh, start: () => objects.start(), stop: () => objects.stop(), size: () => objects.size };
  }

  function createStatusPatcher(context: WriterContext): Writer {
    const patcher = new StatusPatcher({
      kube,
      planState,
      events: faultReporter.term.events,
      ownerConditions,
      isQuarantined: (object) => iterations.serving?.inputs.quarantine.holds(object) === true,
      now,
      wallClock,
      fieldManager: `${FIELD_MANAGER}/${instance}`,
    });
    const writer = synchronize(patcher, new Inventory(kube, source, "statuses"), {
      ...context,
      watcherOf: ({ namespaced }) => (namespaced ? watchers.statuses : watchers.objects),
    });
    const stop = (): void => {
      writer.stop();
      patcher.stop();
    };
    return { ...writer, stop };
  }

  function createResourceApplier(context: WriterContext): Writer {
    const configMetadata = () => source.config?.metadata;
    const applier = new ResourceApplier({ kube, planState, namespace, instance, configMetadata });
    resourceKinds = new Inventory(kube, source, "resources");
    const writer = synchronize(applier, resourceKinds, {
      ...context,
      watcherOf: () => watchers.objects,
      onWrite: (key, action) => {
        context.onWrite(key, action);
        // This write may have created the first EndpointSlice, which then needs a watch.
        endpoints?.refresh();
      },
    });
    return { ...writer, objectOf: (key) => writer.objects.desiredOf(key)?.object };
  }

  function createEndpointUpdater({ queue, onWrite }: WriterContext): Writer {
    const updater = new EndpointUpdater({
      kube,
      watcher: watchers.objects,
      queue,
      namespace,
      managedBy: `${MANAGED_BY}=${instance}`,
      scopes: () => resourceKinds.load(),
      podSelector: () => {
        const accepted = iterations.serving?.config.assembled.spec;
        const labels = (accepted ?? source.config?.spec)?.podSelector?.matchLabels ?? {};
        return { labels, isAccepted: accepted !== undefined };
      },
      onWrite: (key) => onWrite(key, "applied"),
    });
    endpoints = updater;
    return {
      refresh: () => updater.refresh(),
      start: () => updater.start(),
      stop: () => updater.stop(),
      size: () => updater.size,
      objectOf: (key) => updater.sliceOf(key),
    };
  }

  function createInput({ name, topic, faultReason, create }: WriterDefinition): WriteBackInput {
    const failures = new WriteFailures(faultReporter, ownerConditions, name, faultReason);
    const counts = { applied: 0, removed: 0 };
    const onError: WriterContext["onError"] = (key, error) => failures.set(key, error, writer.objectOf?.(key));
    // Resources and endpoints carry traffic, so only statuses wait for changes.
    const { pause } = topic === "statuses" ? deps.background : ports;
    const queue = new WorkQueue({ concurrency: CONCURRENCY, now, backoffMs, pause, onError });
    const writer = create({
      queue,
      onError,
      onWrite: (object, action) => {
        counts[action] += 1;
        log[topic === "resources" ? "info" : "debug"]({ event: `${topic}.${action}`, object }, "Wrote to the cluster");
      },
    });
    return {
      refresh: writer.refresh,
      dueInMs: () => queue.dueInMs(),
      drain: (signal) => queue.drain(signal),
      watch: (onQueued) => {
        queue.onQueued = onQueued;
        writer.start();
        statistics.set(name, () => ({ objects: writer.size(), queued: queue.size, failing: failures.size, ...counts }));
        return () => {
          writer.stop();
          statistics.delete(name);
          failures.clear();
        };
      },
    };
  }

  function createComponent(definition: WriterDefinition): Component {
    const { name } = definition;
    const machine = writeBackMachine.provide({
      actions: {
        reportFailure: (_, { message }) =>
          log.error({ event: "writeback.failed", component: name, message }, "Write-back failed; restarting it"),
      },
    });
    const options = { name: `writeBack:${name}`, deferred: writeBackReads };
    return {
      ...component("term", onBus(machine, writeBackReads, bus, actors, options), () => createInput(definition)),
      name: options.name,
    };
  }

  const writers: readonly WriterDefinition[] = [
    { name: "statusPatcher", topic: "statuses", faultReason: "StatusPatchFailed", create: createStatusPatcher },
    { name: "resourceApplier", topic: "resources", faultReason: "ResourceApplyFailed", create: createResourceApplier },
    { name: "endpointUpdater", topic: "endpoints", faultReason: "ResourceApplyFailed", create: createEndpointUpdater },
  ];
  return {
    components: writers.map(createComponent),
    variables: { writeBack: () => Object.fromEntries([...statistics].map(([name, read]) => [name, read()])) },
  };
}
