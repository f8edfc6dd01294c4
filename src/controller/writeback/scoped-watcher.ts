/**
 * Watches written objects only in the namespaces in which the configuration watches their resource, so that Roles
 * suffice.
 */
import { distinctUntilChanged, map, startWith, Subject, switchMap } from "rxjs";
import { watchedNamespaces } from "../../config/index.ts";
import type { KubeClient } from "../../kube/types.ts";
import { sameJson } from "../../stores/index.ts";
import type { ControllerServices } from "../services.ts";

export function createScopedWatcher({ ports, bus, iterations }: ControllerServices): Pick<KubeClient, "listWatch"> {
  const activated = new Subject<void>();
  let serving = iterations.serving;
  bus.observe("writeBackScope", () => {
    if (iterations.serving === serving) return;
    serving = iterations.serving;
    if (serving !== undefined) activated.next();
  });
  return {
    listWatch: (target, options) =>
      activated.pipe(
        startWith(undefined),
        map(() => watchedNamespaces(iterations.serving?.config.assembled.spec ?? {}, target)),
        distinctUntilChanged((before, after) => sameJson(before, after)),
        switchMap((namespaces) => ports.kube.listWatch(target, { ...options, namespaces })),
      ),
  };
}
