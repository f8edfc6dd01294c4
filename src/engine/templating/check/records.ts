/**
 * Records: maps with declared keys, such as published values. At run time a record is a `map[string]any`, so typed and
 * untyped templates can exchange it without a conversion.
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
