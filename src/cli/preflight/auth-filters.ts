/** Finds the routes, Gateways and ListenerSets by what their ExternalAuth filters copy from an HTTP response. */
import { asList, getPath, isRecord } from "../../common/json.ts";
import type { KubeObject } from "../../engine/stores/index.ts";

/** The `allowedResponseHeaders` of each filter. */
function listHeaderLists(value: unknown): (readonly unknown[])[] {
  if (Array.isArray(value)) return value.flatMap(listHeaderLists);
  if (!isRecord(value)) return [];
  if (getPath(value, "externalAuth", "protocol") !== "HTTP") return Object.values(value).flatMap(listHeaderLists);
  return [asList(getPath(value, "externalAuth", "http", "allowedResponseHeaders"))];
}

/** The objects that list one of these lower-case names. Without names, those that have an empty list. */
export function findAuthFilters(objects: readonly KubeObject[], names: readonly string[]): KubeObject[] {
  const isNamed = (header: unknown): boolean => names.includes(String(header).toLowerCase().replaceAll(/[_.]/g, "-"));
  const isMatch = (headers: readonly unknown[]): boolean =>
    names.length === 0 ? headers.length === 0 : headers.some(isNamed);
  return objects.filter(({ spec }) => listHeaderLists(spec).some(isMatch));
}
