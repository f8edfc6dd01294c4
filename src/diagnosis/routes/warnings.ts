/**
 * Collects the warnings of all objects: Events, failed status conditions and the controller's unresolved problems
 * (faults).
 */
import { isDefaultRouteId, parseRouteId } from "../../common/route-format.ts";
import type { DeployedRender } from "../../controller/index.ts";
import type { RenderEffects } from "../../engine/render/types.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { type DeclaredService, declaredServices, placeOfPath } from "../explain/declared.ts";
import { listWarnings, type Warning } from "../explain/objects.ts";
import { formatObject, mergeRepeats } from "../findings/index.ts";
import { partialOutcome } from "./partial-result.ts";
import type { Route } from "../route-table/index.ts";
import { type ForEach } from "../route-table/maps/plan-text.ts";

type Warnings = readonly Omit<Warning, "object">[];

export interface ObjectWarnings {
  /** By `Kind namespace/name`. */
  readonly byObject: ReadonlyMap<string, Warnings>;
  /** Maps the lowercase kinds in route IDs back to their proper spelling. */
  readonly kinds: ReadonlyMap<string, string>;
  /** The objects with warnings. They can hold credentials. */
  readonly declarations: ReadonlyMap<string, KubeObject>;
}

export type WarningSources = Pick<DeployedRender, "plan" | "quarantined" | "snapshot"> & {
  readonly faults: readonly Warning[];
};

const MAX_PER_OBJECT = 10;
const MAX_MESSAGE_LENGTH = 1_000;
/** The expression may be the value that a header or query must have. Where its quotation ends is not certain. */
const QUOTED_EXPRESSION = /(?<=invalid regular expression|contains the unsupported form) ".*/s;

/** How the bundled libraries report a reference to a Service, or to one of its ports, that they cannot use. */
const BROKEN_REFERENCE = /(?:^|: |^The externalName of the )Service "([^"]+)" (?:has no TCP port "([^"]*)")?/;

/** An object's warnings, without those about a Service or port that only its other paths or rules name. */
export function selectWarnings(
  { byObject, declarations }: ObjectWarnings,
  object: string,
  { host, path, match, id }: Route,
  hasBackend: boolean,
): Warnings {
  const warnings = byObject.get(object) ?? [];
  const declaration = declarations.get(object);
  if (declaration === undefined) return warnings;
  const places = isDefaultRouteId(id)
    ? ["default"]
    : [placeOfPath(host, path, match === "exact"), parseRouteId(id).position ?? ""];
  return warnings.filter(({ message }) => {
    const [, service, port] = BROKEN_REFERENCE.exec(message) ?? [];
    if (service === undefined) return true;
    const isBroken = (each: DeclaredService): boolean => each.name === service && each.port === (port ?? each.port);
    const all = declaredServices(declaration);
    // The Service of a mirror or an access check may concern any route.
    if (!all.some(isBroken)) return true;
    const own = all.filter(({ place }) => place !== undefined && places.includes(place));
    return own.length === 0 ? !hasBackend : own.some(isBroken);
  });
}

export async function collectWarnings(
  { plan, faults, quarantined = [], snapshot }: WarningSources,
  effects: RenderEffects | undefined,
  forEach: ForEach,
): Promise<ObjectWarnings> {
  const byObject = new Map<string, Omit<Warning, "object">[]>();
  const kinds = new Map<string, string>();
  const add = ({ object, reason, message: whole, severity }: Warning): void => {
    const known = byObject.get(object) ?? [];
    const message = whole.replace(QUOTED_EXPRESSION, " (not shown here)").slice(0, MAX_MESSAGE_LENGTH);
    if (known.length < MAX_PER_OBJECT && !known.some((each) => each.message === message)) {
      byObject.set(object, [...known, { reason, message, ...(severity && { severity }) }]);
    }
  };
  const nameOf = ({ kind, namespace, name }: { kind: string; namespace: string; name: string }): string => {
    kinds.set(kind.toLowerCase(), kind);
    return `${kind} ${namespace ? `${namespace}/` : ""}${name}`;
  };
  await forEach(effects?.events.values() ?? [], (event) => add({ ...event, object: nameOf(event.object) }));
  await forEach(effects?.statusPatches.values() ?? [], (patch) => {
    listWarnings(partialOutcome(plan, { statusPatches: [patch] }), new Set([nameOf(patch.object)])).forEach(add);
  });
  const noteKind = (object: string): void => {
    const [kind = ""] = object.split(" ", 1);
    kinds.set(kind.toLowerCase(), kind);
  };
  await forEach(plan.backends.values(), ({ origin = "" }) => noteKind(origin));
  // If every object of a kind is quarantined, nothing else names that kind.
  await forEach(quarantined, ({ object }) => noteKind(object));
  // Skip faults of pods, watches and the configuration, which the Health view shows.
  await forEach(faults, (fault) => {
    const [kind = "", name] = fault.object.split(" ", 2);
    if (name !== undefined && kinds.has(kind.toLowerCase())) add(fault);
  });
  await forEach(byObject, ([object, own]) => void byObject.set(object, mergeRepeats(own)));
  const declarations = new Map<string, KubeObject>();
  const warnedKinds = new Set(byObject.keys().map((object) => object.split(" ", 1)[0]));
  for (const alias of byObject.size === 0 ? [] : (snapshot?.aliases() ?? [])) {
    const objects = snapshot?.alias(alias)?.list() ?? [];
    await forEach(warnedKinds.has(objects[0]?.kind) ? objects : [], (object) => {
      const name = formatObject({ ...object.metadata, kind: object.kind });
      if (byObject.has(name)) declarations.set(name, object);
    });
  }
  return { byObject, kinds, declarations };
}
