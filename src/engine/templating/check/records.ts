/**
 * Records: maps with declared keys, such as published values. At run time a record is a `map[string]any`, so typed and
 * untyped templates can exchange it without a conversion.
 *
 * Users' snippets and their copies of released ones read and write the same values without types, and may add keys of
 * their own. A template that does not import the record sees an `any`. A cell has no declared type: a library wraps
 * `shared.Publish` and `shared.Select` in typed functions. A library can type a released value or parameter without
 * breaking a caller, and the published JSON stays the same. A snippet that omits the import is not checked. A value of
 * the wrong type fails where it is read, not where it was published.
 *
 * Rejected alternatives:
 * - Convert published values to structs. Each read would copy the value and drop unknown keys, and released functions
 *   that change a map in place would lose their effect.
 * - Declare a type for each cell. `shared.Select` would return it to users' snippets too, and one that reads its own
 *   key or compares a port with a string would no longer compile.
 */
import { ANY, type RecordType, type Type } from "./types.ts";

export const isRecordType = (type: Type): type is RecordType => type.kind === "map" && type.record !== undefined;

/** The type of the innermost elements of a list or map. A record counts as an element. */
export function innermost(type: Type): Type {
  return (type.kind === "slice" || type.kind === "map") && !isRecordType(type) ? innermost(type.element) : type;
}

/** Adds the id of the record that `type` is or holds, and those of the records in its fields. */
export function collectRecords(type: Type, ids: Set<string>): void {
  const inner = innermost(type);
  if (!isRecordType(inner) || ids.has(inner.record.id)) return;
  ids.add(inner.record.id);
  for (const field of inner.record.fields.values()) collectRecords(field, ids);
}

/** Replaces each record that is not among `known` with `any`. Returns `type` itself if there is none. */
export function eraseRecords(type: Type, known?: ReadonlySet<string>): Type {
  if (isRecordType(type)) return known?.has(type.record.id) === true ? type : ANY;
  if ("element" in type) {
    const element = eraseRecords(type.element, known);
    return element === type.element ? type : { ...type, element };
  }
  if (type.kind !== "func") return type;
  const erase = (each: Type): Type => eraseRecords(each, known);
  const isKept = (each: Type): boolean => erase(each) === each;
  if (type.params.every(isKept) && type.results.every(isKept)) return type;
  return { ...type, params: type.params.map(erase), results: type.results.map(erase) };
}
