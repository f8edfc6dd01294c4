/** Names objects in console output. */
import type { ApiObject } from "../api/index.ts";

/** For example `Ingress default/demo`. */
export const displayName = (object: ApiObject): string =>
  [object.kind, [object.metadata.namespace, object.metadata.name].filter(Boolean).join("/")].join(" ");
