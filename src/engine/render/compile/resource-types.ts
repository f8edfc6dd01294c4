/** The static types of watched resources. */
import type { ObjectType, Schemas } from "../../templating/index.ts";
import type { RenderSpec } from "./spec.ts";

/**
 * Maps each key of `watchedResources`, in sorted order, to the type of its objects. The type is undefined if there is
 * no schema, or if the key is not an identifier.
 */
export function resourceTypes(
  spec: RenderSpec,
  schemas: Schemas | undefined,
): ReadonlyMap<string, ObjectType | undefined> {
  const types = new Map<string, ObjectType | undefined>();
  for (const alias of Object.keys(spec.watchedResources ?? {}).sort()) {
    const { apiVersion, resources } = spec.watchedResources?.[alias] ?? {};
    const known = schemas !== undefined && apiVersion !== undefined && resources !== undefined;
    const nameable = /^[\p{L}_][\p{L}\p{N}_]*$/u.test(alias);
    types.set(alias, known && nameable ? schemas.resource(apiVersion, resources, alias) : undefined);
  }
  return types;
}
