/** Wires the two `writeBack` actors: `statusPatcher` and `resourceApplier`. */
import { hash } from "node:crypto";
import { writeBackMachine, writeBackReads } from "../../../machines/controller/leader/writeBack.ts";
import type { WriteBackInput } from "../../../machines/controller/leader/writeBack.ts";
import { FIELD_MANAGER } from "../../kube/index.ts";
import { onBus } from "../runtime/component.ts";
import { type Component, component, type Feature } from "../runtime/feature.ts";
import type { ControllerServices } from "../services.ts";
import { Inventory } from "./inventory.ts";
import { RenderProgress } from "./render-progress.ts";
import { ResourceApplier } from "./resource-applier.ts";
import { StatusPatcher } from "./status-patcher.ts";
import { Synchronizer } from "./synchronizer.ts";
import type { WriteStrategy } from "./types.ts";
import { WorkQueue } from "./work-queue.ts";

const CONCURRENCY = 8;
/** One missing RBAC rule fails every object of a kind; a few examples are enough. */
const MAX_FAULTS = 20;

interface Writer<Desired> {
  readonly name: string;
  readonly inventoryField: "resources" | "statuses";
  readonly faultReason: string;
  readonly createStrategy: () => WriteStrategy<Desired> & { refresh(objects: Synchronizer<Desired>): void };
}

/** `NAMESPACE.NAME`, shortened with a hash to fit a label value. */
function instanceName(namespace: string, name: string): string {
  const full = `${namespace}.${name}`;
  return full.length <= 63 ? full : `${full.slice(0, 50)}-${hash("sha256", full).slice(0, 12)}`;
}

export function writeBackFeature(services: ControllerServices): Feature {
  const { ports, bus, actors, source, term, verdicts, iterations, pool, faults, backoffMs } = services;
  const { kube, namespace, log, wallClock, pause } = ports;
  const instance = instanceName(namespace, ports.configName);
  const now = (): number => ports.clock.now();
  const statistics = new Map<string, () => object>();

  let progress = new RenderProgress();
  bus.observe("renderProgress", (event) => {
    if (event.type === "TERM.ENDED") progress = new RenderProgress();
    else if (event.type !== "PLAN.RENDERED") progress.observe(event);
    else if (term.lastRender !== undefined)
      progress.addRender(term.lastRender, verdicts.of(term.lastRender.planId)?.passed);
  });
  const isComplete = (): boolean =>
    progress.validated?.isComplete === true &&
    progress.failure !== "render" &&
    progress.failure !== "validation" &&
    iterations.serving?.watchIds.every((id) => pool.isCurrent(id)) === true;

  function createInput<Desired>({
    name,
    inventoryField,
    faultReason,
    createStrategy,
  }: Writer<Desired>): WriteBackInput {
    const errors = new Map<string, string>();
    const onError = (key: string, message: string | undefined): void => {
      if (message === undefined) errors.delete(key);
      else errors.set(key, message);
      const listed = errors.entries().take(MAX_FAULTS).toArray();
      faults.state(
        name,
        listed.map(([object, text]) => ({ object, reason: faultReason, message: text })),
      );
    };
    const counts = { applied: 0, removed: 0 };
    const strategy = createStrategy();
    const queue = new WorkQueue({ concurrency: CONCURRENCY, now, backoffMs, pause, onError });
    const refresh = (): void => strategy.refresh(objects);
    const objects: Synchronizer<Desired> = new Synchronizer({
      kube,
      strategy,
      queue,
      inventory: new Inventory(kube, source, inventoryField),
      now,
      isComplete: () => {
        // The actor receives bus events later than `progress` does.
        refresh();
        return isComplete();
      },
      pollIntervalMs: () => iterations.serving?.driftIntervalMs ?? 60_000,
      onError,
      onWrite: (object, action) => {
        counts[action] += 1;
        log[inventoryField === "resources" ? "info" : "debug"](
          { event: `${inventoryField}.${action}`, object },
          "Wrote to the cluster",
        );
      },
    });
    return {
      refresh,
      dueInMs: () => queue.dueInMs(),
      drain: (signal) => queue.drain(signal),
      watch: (onQueued) => {
        queue.onQueued = onQueued;
        objects.start();
        statistics.set(name, () => ({ objects: objects.size, queued: queue.size, failing: errors.size, ...counts }));
        return () => {
          objects.stop();
          statistics.delete(name);
          faults.state(name, []);
        };
      },
    };
  }

  function createComponent<Desired>(writer: Writer<Desired>): Component {
    const { name } = writer;
    const machine = writeBackMachine.provide({
      actions: {
        reportFailure: (_, { message }) =>
          log.error({ event: "writeback.failed", component: name, message }, "Write-back failed; restarting it"),
      },
    });
    const options = { name: `writeBack:${name}`, atLeisure: writeBackReads };
    return {
      ...component("term", onBus(machine, writeBackReads, bus, actors, options), () => createInput(writer)),
      name: options.name,
    };
  }

  return {
    components: [
      createComponent({
        name: "statusPatcher",
        inventoryField: "statuses",
        faultReason: "StatusPatchFailed",
        createStrategy: () =>
          new StatusPatcher({ kube, progress, wallClock, fieldManager: `${FIELD_MANAGER}/${instance}` }),
      }),
      createComponent({
        name: "resourceApplier",
        inventoryField: "resources",
        faultReason: "ResourceApplyFailed",
        createStrategy: () =>
          new ResourceApplier({ kube, progress, namespace, instance, configMetadata: () => source.config?.metadata }),
      }),
    ],
    variables: { writeBack: () => Object.fromEntries([...statistics].map(([name, read]) => [name, read()])) },
  };
}
