/** Names objects in console output, and identifies those whose changes are not reported. */
import type { ApiObject } from "../api/index.ts";

/** For example `Ingress default/demo`. */
export const displayName = (object: ApiObject): string =>
  [object.kind, [object.metadata.namespace, object.metadata.name].filter(Boolean).join("/")].join(" ");

/** Whether the controller created the object, such as a certificate's Secret. Such changes cause no rollout. */
export const isPublished = ({ metadata }: ApiObject): boolean =>
  metadata.ownerReferences?.some(({ kind }) => kind === "HAProxyCfg" || kind === "HAProxyTemplateConfig") ?? false;
