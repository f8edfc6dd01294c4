/** Typed access to the input's Ingresses and Services, and the IDs of objects. */
import type { ServicePort } from "../../../diagnosis/findings/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import type { IngressSpec, Reference } from "./types.ts";

/** `NAMESPACE/NAME`, as `objectId` gives it for an object. */
export const referenceId = ({ namespace, name }: Partial<Reference>): string => `${namespace}/${name}`;

export const specOf = ({ spec }: KubeObject): IngressSpec => spec ?? {};
export const portsOf = (service: KubeObject | undefined): readonly ServicePort[] =>
  (service?.spec as { ports?: ServicePort[] } | undefined)?.ports ?? [];
