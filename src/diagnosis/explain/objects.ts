/** Finds the Kubernetes object that a route comes from, and the warnings about such objects. */
import { parseRouteId } from "../../common/route-format.ts";
import type { RenderOutcome } from "../../engine/render/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { failedConditions } from "../findings/index.ts";
import { wildcardOf } from "../route-table/hosts.ts";
import { namesHost } from "./declared.ts";

export interface Warning {
  readonly object: string;
  readonly reason: string;
  readonly message: string;
  /** Declared by the template, if the problem closes routes. */
  readonly severity?: "error";
}

const format = (kind: string, namespace: string | undefined, name: string): string =>
  `${kind} ${namespace ? `${namespace}/` : ""}${name}`;

export const nameOf = ({ kind, metadata }: KubeObject): string => format(kind, metadata.namespace, metadata.name);

/** The object that declares the route. */
export function findOwner(objects: readonly KubeObject[], routeId: string): KubeObject | undefined {
  const { kind, namespace, name } = parseRouteId(routeId);
  return objects.find(
    (each) => each.metadata.name === name && each.metadata.namespace === namespace && each.kind.toLowerCase() === kind,
  );
}

/** The objects whose spec names the host or its wildcard. */
export function findMentions(objects: readonly KubeObject[], host: string): KubeObject[] {
  const names = [host, wildcardOf(host)].map((name) => JSON.stringify(name));
  return objects.filter((object) => {
    const text = JSON.stringify(object.spec ?? null);
    return namesHost(object, host) || names.some((name) => text.includes(name));
  });
}

export const listRejections = ({ isolated }: Pick<RenderOutcome, "isolated">): Warning[] =>
  isolated.map(({ object, problem }) => ({ object: nameOf(object), reason: "Rejected", message: problem.message }));

/** The Events, failed status conditions and render errors of the named objects, in the order of the names. */
export function listWarnings({ result, isolated }: RenderOutcome, names: ReadonlySet<string>): Warning[] {
  const { events, statusPatches } = result!.effects;
  const all = [
    ...events.values().map(({ object: { kind, namespace, name }, ...event }) => {
      return { object: format(kind, namespace, name), ...event };
    }),
    ...statusPatches.values().flatMap(({ object: { kind, namespace, name }, variants }) => {
      const object = format(kind, namespace, name);
      if (!names.has(object)) return [];
      return failedConditions(variants.enforced ?? variants.deployed).map((each) => ({ object, ...each }));
    }),
    ...listRejections({ isolated }),
  ];
  const distinct = new Map(all.map((each) => [JSON.stringify(each), each]));
  const byObject = Map.groupBy(distinct.values(), ({ object }) => object);
  return [...names].flatMap((name) => byObject.get(name) ?? []);
}

/** Only a cluster gives a Gateway its address, so this warning says nothing about files. */
export const needsCluster = ({ reason }: Pick<Warning, "reason">): boolean =>
  ["AddressNotAssigned", "PartiallyAssigned"].includes(reason);
