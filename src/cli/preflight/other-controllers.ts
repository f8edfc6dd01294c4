/** Tells the objects of other controllers from this release's, without a render. */
import type { KubeObject } from "../../engine/stores/index.ts";
import { classOf } from "../../toolkit/input/model/classes.ts";

interface Settings {
  readonly ingressController?: string;
  readonly classlessIngresses?: string;
  readonly gatewayClass?: { readonly controllerName?: string };
}

const DEFAULT_CLASS = "ingressclass.kubernetes.io/is-default-class";

/** An object whose class is not among `objects` may be ours. */
export function isForOtherController(object: KubeObject, objects: readonly KubeObject[], settings: Settings): boolean {
  const isForeign = ({ spec }: KubeObject): boolean => {
    const { controller, controllerName } = spec as Record<string, string | undefined>;
    return ![settings.ingressController, settings.gatewayClass?.controllerName].includes(controller ?? controllerName);
  };
  const named = classOf(object);
  if (named !== undefined) {
    return objects.some((each) => each.kind === named.kind && each.metadata.name === named.name && isForeign(each));
  }
  if (object.kind !== "Ingress") return false;
  if (settings.classlessIngresses !== "auto") return settings.classlessIngresses === "ignore";
  const defaults = objects.filter(({ metadata }) => metadata.annotations?.[DEFAULT_CLASS] === "true");
  return defaults.length > 0 && defaults.every(isForeign);
}
