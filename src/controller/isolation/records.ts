/** Serializes rejected objects and their replacements, so that another controller process can restore them. */
import { canonicalJson, sha256 } from "../../engine/plan/index.ts";
import type { KubeObject, ObjectKey, StoreSnapshot } from "../../engine/stores/types.ts";
import type { Rejection } from "./attribution.ts";
import { entriesOf, findObject, type Input, type InputCatalog, isClosed, isRetained } from "./inputs.ts";
import type { Attempt } from "./quarantine.ts";

export interface QuarantineRecord extends Pick<Rejection, "reason" | "message" | "related"> {
  readonly at: ObjectKey;
  readonly uid: string;
  readonly isDeletion: boolean;
  readonly isClosed: boolean;
  /** The earlier revision that is served in place of the rejected one, by `watchedResources` key. */
  readonly retained: Readonly<Record<string, KubeObject>>;
  /** A digest of the object and its related objects at the time of the rejection. */
  readonly digest: string;
}

/**
 * Returns the content to digest. It omits the resourceVersion, which can differ between replicas, except for an object
 * that is fetched on demand, whose content is not in memory.
 */
function contentOf(object: KubeObject | undefined): unknown {
  if (object === undefined) return null;
  const { resourceVersion, ...metadata } = object.metadata;
  return "stubRevision" in object ? [metadata.uid, resourceVersion] : { ...object, apiVersion: "", kind: "", metadata };
}

const digestOf = (objects: readonly (KubeObject | undefined)[]): string =>
  sha256(canonicalJson(objects.map(contentOf)));

export function toRecord({ rejection: { input, reason, message, related }, seen }: Attempt): QuarantineRecord {
  const { alias, id } = input.fallback[0]!;
  const retained = isRetained(input) ? input.fallback.filter(({ object }) => object !== undefined) : [];
  return {
    at: { alias, id },
    uid: input.object.metadata.uid ?? "",
    isDeletion: input.isDeletion,
    isClosed: isClosed(input),
    retained: Object.fromEntries(retained.map((entry) => [entry.alias, entry.object!])),
    digest: digestOf(seen),
    reason,
    message,
    related: related.map((key) => ({ alias: key.alias, id: key.id })),
  };
}

/** Equal for two records that serve the same thing in place of the same object. */
export const replacementOf = (record: QuarantineRecord): string =>
  canonicalJson([record.at, record.uid, record.isClosed, digestOf(Object.values(record.retained))]);

const digestInputs = ({ at, related }: QuarantineRecord, catalog: InputCatalog, observed: StoreSnapshot): string =>
  digestOf(entriesOf(observed, [...catalog.keysOf(at), ...related]).map((entry) => entry.object));

/** The same rejection for the objects as they are now, so that it is restored without another try. */
export function renewRecord(
  record: QuarantineRecord,
  catalog: InputCatalog,
  observed: StoreSnapshot,
): QuarantineRecord {
  return { ...record, digest: digestInputs(record, catalog, observed) };
}

/**
 * Restores a rejection; undefined if its object was deleted or replaced. `isCurrent` is true if neither it nor its
 * related objects have changed.
 */
export function fromRecord(
  record: QuarantineRecord,
  catalog: InputCatalog,
  observed: StoreSnapshot,
): { readonly rejection: Rejection; readonly isCurrent: boolean } | undefined {
  const { at, isDeletion, reason, message, related } = record;
  const keys = catalog.keysOf(at);
  const current = findObject(observed, keys);
  const retained = catalog.retainable(
    keys.map(({ alias, id }) => ({ alias, id, stored: true, object: record.retained[alias] })),
  );
  const earlier = retained.find(({ object }) => object !== undefined)?.object;
  const object = isDeletion ? earlier : current;
  if (object === undefined || (object.metadata.uid ?? "") !== record.uid) return undefined;
  if (isDeletion && (current !== undefined || catalog.failsClosed(at))) return undefined;
  // A closed form that failed to render gets another try, because this release or configuration may render it. Unlike
  // one that HAProxy rejects, it cannot reach the pods if it fails again.
  const isLeftOut = !record.isClosed && Object.keys(record.retained).length === 0 && reason !== "TemplateFailed";
  const fallback = earlier !== undefined || isLeftOut ? retained : catalog.input(at, observed)!.fallback;
  const input: Input = { key: catalog.key(at), object, isDeletion, fallback };
  const isCurrent = digestInputs(record, catalog, observed) === record.digest;
  return { rejection: { input, reason, message, related }, isCurrent };
}
