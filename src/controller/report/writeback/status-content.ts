/**
 * Builds the status to apply from the live status and a template's variants. A template gives one variant of the status
 * for each phase of a rollout, such as `rendered`, `deployed` (to one pod) or `enforced` (by all ready pods). Pure
 * functions.
 */
import { ControllerError } from "../../../common/errors.ts";
import { isRecord, asList, getPath } from "../../../common/json.ts";
import type { StatusPatch, StatusVariant } from "../../../engine/render/types.ts";
import { contains, withPath } from "./fields.ts";
import type { JsonObject } from "./types.ts";

/** Later layers replace top-level fields, and top-level conditions by type. */
function overlay(layers: readonly (JsonObject | undefined)[]): JsonObject {
  const merged = Object.fromEntries(layers.flatMap((layer) => Object.entries(layer ?? {})));
  const conditions = layers.flatMap((layer) => asList(layer?.["conditions"]));
  if (conditions.length === 0) return merged;
  return {
    ...merged,
    conditions: [...new Map(conditions.map((condition) => [getPath(condition, "type"), condition])).values()],
  };
}

/** The phases that a successful rollout passes through, in order. */
const SUCCESS_PHASES: readonly StatusVariant[] = ["rendered", "deployed", "enforced"];

/**
 * Returns the status for a phase, or undefined to leave the status as it is. The phase's variant is merged over
 * `rendered`, and `enforced` also over `deployed`. Fields that only a later phase of a successful rollout sets keep
 * their live value, because server-side apply would otherwise remove them.
 */
export function selectStatus(
  variants: StatusPatch["variants"],
  phase: Exclude<StatusVariant, "lagging">,
  live: unknown,
): JsonObject | undefined {
  const position = SUCCESS_PHASES.indexOf(phase);
  const isFailurePhase = position < 0;
  const reached: readonly StatusVariant[] = isFailurePhase
    ? ["rendered", phase]
    : SUCCESS_PHASES.slice(0, position + 1);
  const layers = reached.map((name) => variants[name]);
  const isFinal = phase === finalPhase(variants);
  const lacksVariant = isFailurePhase ? variants[phase] === undefined : !layers.some(isRecord);
  if (!isFinal && lacksVariant) return undefined;
  const later = overlay(SUCCESS_PHASES.filter((name) => !reached.includes(name)).map((name) => variants[name]));
  const laterConditionTypes = new Set(asList(later["conditions"]).map((condition) => getPath(condition, "type")));
  const retained = Object.entries(isRecord(live) ? live : {})
    .filter(([field]) => Object.hasOwn(later, field))
    .map(([field, value]): [string, unknown] => [
      field,
      field === "conditions"
        ? asList(value).filter((condition) => laterConditionTypes.has(getPath(condition, "type")))
        : value,
    ]);
  return overlay([Object.fromEntries(retained), ...layers]);
}

export const finalPhase = (variants: StatusPatch["variants"]): "deployed" | "enforced" =>
  variants.enforced === undefined ? "deployed" : "enforced";

/**
 * The status while some pods are behind: the live values of the fields that the template manages, plus the conditions
 * of the `lagging` variant at any depth. `suffix` is appended to their messages.
 */
export function laggingStatus(variants: StatusPatch["variants"], live: unknown, suffix: string): JsonObject {
  const current = selectStatus({ ...variants, rendered: variants.rendered ?? {} }, "rendered", live);
  return addConditions(variants.lagging, current, suffix) as JsonObject;
}

function addConditions(added: unknown, current: unknown, suffix: string): unknown {
  if (isRecord(added) && isCondition(added)) {
    return { ...added, message: [added["message"], suffix].filter(Boolean).join(": ") };
  }
  if (isRecord(added)) {
    const fields = Object.entries(added).map(([key, value]) => [
      key,
      addConditions(value, getPath(current, key), suffix),
    ]);
    return { ...(isRecord(current) && current), ...Object.fromEntries(fields) };
  }
  if (!Array.isArray(added) || !added.every(isRecord)) return added;
  const merged = [...asList(current)];
  for (const item of added) {
    const counterpart = findCounterpart(item, asList(current));
    const index = counterpart === undefined ? merged.length : asList(current).indexOf(counterpart);
    merged[index] = addConditions(item, counterpart, suffix);
  }
  return merged;
}

/** Keeps each condition's live `lastTransitionTime` while its status is unchanged, and sets it to `now` otherwise. */
export function withTransitionTimes(desired: unknown, live: unknown, now: string): unknown {
  if (Array.isArray(desired)) {
    return desired.map((item) => withTransitionTimes(item, findCounterpart(item, asList(live)), now));
  }
  if (!isRecord(desired)) return desired;
  if (isCondition(desired)) {
    const since = getPath(live, "status") === desired["status"] ? getPath(live, "lastTransitionTime") : undefined;
    return { ...desired, lastTransitionTime: since ?? now };
  }
  return Object.fromEntries(
    Object.entries(desired).map(([key, value]) => [key, withTransitionTimes(value, getPath(live, key), now)]),
  );
}

const isCondition = (value: JsonObject): boolean =>
  "type" in value && "status" in value && ("lastTransitionTime" in value || "observedGeneration" in value);

/** Finds the live list entry for `item`: a condition by its type, any other by its name or else by its fields. */
function findCounterpart(item: unknown, live: readonly unknown[]): unknown {
  if (!isRecord(item)) return undefined;
  if (isCondition(item)) return live.find((other) => getPath(other, "type") === item["type"]);
  const withoutConditions = (entry: unknown): JsonObject => {
    const { conditions: _, ...fields } = entry as JsonObject;
    return fields;
  };
  const identity = "name" in item ? { name: item["name"] } : withoutConditions(item);
  // The server may have added defaults, so take the closest superset.
  const size = (entry: unknown): number => JSON.stringify(withoutConditions(entry)).length;
  return live.filter((other) => isRecord(other) && contains(other, identity)).sort((a, b) => size(a) - size(b))[0];
}

const isSelector = (value: unknown): boolean => isRecord(value) && Object.keys(value).length > 0;

/** Throws when an entry could not be recognized as ours once it is written. */
export function checkOwnership({ variants, ownership = {} }: Pick<StatusPatch, "variants" | "ownership">): void {
  for (const [path, selector] of Object.entries(ownership)) {
    if (!isSelector(selector)) {
      throw new ControllerError(
        `statusPatch: the ownership of ${path} must be a map of the fields that identify this controller's entries`,
      );
    }
    const entries = Object.values(variants).flatMap((variant) => asList(getPath(variant, ...path.split("."))));
    if (!entries.every((entry) => contains(entry, selector))) {
      throw new ControllerError(
        `statusPatch: every entry of ${path} must match its ownership ${JSON.stringify(selector)}. Pass only this controller's entries.`,
      );
    }
  }
}

export function hasOwnedEntries(live: unknown, ownership: JsonObject): boolean {
  return Object.entries(ownership).some(
    ([path, selector]) =>
      isSelector(selector) && asList(getPath(live, ...path.split("."))).some((entry) => contains(entry, selector)),
  );
}

/**
 * Adds other controllers' entries to each shared list. They keep their positions, so that controllers do not fight over
 * the order.
 */
export function withForeignEntries(desired: unknown, live: unknown, ownership: JsonObject): unknown {
  return Object.entries(ownership).reduce((status, [dotted, selector]) => {
    const path = dotted.split(".");
    const liveList = getPath(live, ...path);
    if (liveList === undefined) return status;
    const isOurs = (entry: unknown): boolean => isSelector(selector) && contains(entry, selector);
    const ours = asList(getPath(desired, ...path)).filter(isOurs);
    // Each of our live entries is replaced by the next desired one. Any that are left over go at the end.
    const merged = asList(liveList).flatMap((entry) => (isOurs(entry) ? ours.splice(0, 1) : [entry]));
    return withPath(status, path, [...merged, ...ours]);
  }, desired);
}
