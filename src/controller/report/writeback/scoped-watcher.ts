/**
 * Watches written objects only in the namespaces in which the configuration watches their resource, so that Roles
 * suffice.
 */
import { distinctUntilChanged, map, startWith, Subject, switchMap } from "rxjs";
import { type HAProxyTemplateConfigSpec, watchedNamespaces, watchSpecs } from "../../../engine/config/index.ts";
import type { KubeClient, ResourceTarget } from "../../../adapters/kube/types.ts";
import { sameJson } from "../../../engine/stores/index.ts";
import type { ControllerPorts } from "../../ports.ts";
import type { Bus } from "../../actors/bus.ts";
import type { IterationManager } from "../../config/iteration-manager.ts";

export interface ScopedWatcherDeps {
  readonly ports: ControllerPorts;
  readonly bus: Bus;
  readonly iterations: IterationManager;
}

type Watcher = Pick<KubeClient, "listWatch">;
/** Undefined stands for all namespaces. */
type NamespacesOf = (spec: HAProxyTemplateConfigSpec, target: ResourceTarget) => readonly string[] | undefined;

/**
 * For the status of a namespaced resource. One that is no longer watched is cleaned up in the namespaces of the
 * remaining watches, if these are all limited.
 */
const patchedNamespaces: NamespacesOf = (spec, target) => {
  const watches = watchSpecs(spec);
  if (watches.some((watch) => watch.target.resource === target.resource)) return watchedNamespaces(spec, target);
  const limits = watches.filter(({ indexBy }) => indexBy[0] === "metadata.namespace").map((watch) => watch.namespaces);
  if (limits.length === 0 || limits.includes(undefined)) return undefined;
  return [...new Set(limits.flatMap((namespaces) => namespaces!))].sort();
};

export function createScopedWatchers(deps: ScopedWatcherDeps): { objects: Watcher; statuses: Watcher } {
  const { ports, bus, iterations } = deps;
  const activated = new Subject<void>();
  let serving = iterations.serving;
  bus.observe("writeBackScope", () => {
    if (iterations.serving === serving) return;
    serving = iterations.serving;
    if (serving !== undefined) activated.next();
  });
  const createWatcher = (namespacesOf: NamespacesOf): Watcher => ({
    listWatch: (target, options) =>
      activated.pipe(
        startWith(undefined),
        map(() => namespacesOf(iterations.serving?.config.assembled.spec ?? {}, target)),
        distinctUntilChanged((before, after) => sameJson(before, after)),
        switchMap((namespaces) => ports.kube.listWatch(target, { ...options, namespaces })),
      ),
  });
  return { objects: createWatcher(watchedNamespaces), statuses: createWatcher(patchedNamespaces) };
}
