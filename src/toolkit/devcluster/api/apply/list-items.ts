/** Identifies the items of lists with x-kubernetes-list-type `set` or `map`. */
import { isRecord } from "../../../../common/json.ts";
import { type Fields, type ListNode, own, type TypeNode } from "../../../../engine/schema/index.ts";
import { keyElement, valueElement } from "./field-set.ts";

const builtinKeyDefaults: Readonly<Record<string, unknown>> = { protocol: "TCP" };

function keyDefault(items: TypeNode, key: string): unknown {
  if (items.kind !== "struct") return undefined;
  const field = items.fields.get(key);
  if (field === undefined) return undefined;
  // The built-in types have no schema defaults here, so they come from a table. `protocol` is the only list key that
  // needs one.
  return field.default ?? (field.number > 0 ? builtinKeyDefaults[key] : undefined);
}

/** The field-set path element that identifies an item. Undefined if it has none of the keys. */
export function itemElement(list: ListNode, item: unknown): string | undefined {
  if (list.list === "set") return valueElement(item);
  if (!isRecord(item)) return undefined;
  const keys: Fields = {};
  let found = false;
  for (const key of list.keys.toSorted()) {
    const value = own(item, key) ?? keyDefault(list.items, key);
    if (value === undefined) continue;
    keys[key] = value;
    found = true;
  }
  return found ? keyElement(keys) : undefined;
}
