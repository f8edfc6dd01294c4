/** The runtime's slice and map operations, which emitted code calls. */
import { bytesOfText } from "./bytes.ts";
import { LimitFault, TemplateFault } from "./faults.ts";
import { ownMember, setMember } from "./guards.ts";
import { MAX_ENTRIES, MAX_LIST, MAX_MAP } from "./limits.ts";
import { isMap } from "./matching.ts";
import { Operations, runeOf } from "./operations.ts";
import * as text from "./text.ts";
import { FloatValue, fixedArray, numberIn, PointerValue, StructValue, isFixedArray } from "./values.ts";
import { isView, makeView, partOf } from "./views.ts";
import { isTypedNil, TypeTag } from "./type-tags.ts";

const EMPTY: readonly never[] = Object.freeze([]);

const LONG_LIST = 256;
/** The items of long lists that cannot change, such as `templateSnippets`, which is searched for each watched object. */
const itemSets = new WeakMap<readonly unknown[], ReadonlySet<unknown>>();

const nameOf = (key: unknown): string => (typeof key === "string" ? key : text.textOf(key));

export abstract class Collections extends Operations {
  #compositeKeys: Map<string, unknown> | undefined;

  /** Equal structs and arrays resolve to one instance, because a JavaScript Map compares keys by identity. */
  #key(key: unknown): unknown {
    if (typeof key !== "object" || key === null || PointerValue.is(key)) return key;
    if (FloatValue.is(key)) return FloatValue.number(key);
    const id = keyIdentity(key);
    this.charge(8 + (id.length >> 4));
    this.#compositeKeys ??= new Map();
    if (!this.#compositeKeys.has(id)) this.#compositeKeys.set(id, this.copy(key));
    return this.#compositeKeys.get(id);
  }

  /** The items of `for x in v`: keys for a map, otherwise elements. */
  iterated(v: unknown): readonly unknown[] {
    return isMap(v) ? this.pairs(v).keys! : this.list(v);
  }

  isList(v: unknown): boolean {
    return Array.isArray(v);
  }

  list(v: unknown): readonly unknown[] {
    if (Array.isArray(v)) return v;
    if (v === null) return EMPTY;
    return this.pairs(v).values;
  }

  /** The keys and values for a `range` loop. Null keys stand for the indexes 0, 1, 2 …. */
  pairs(v: unknown): { readonly keys: readonly unknown[] | null; readonly values: readonly unknown[] } {
    if (Array.isArray(v)) return { keys: null, values: v };
    if (v === null) return { keys: null, values: EMPTY };
    if (typeof v === "string") {
      this.charge(v.length);
      const keys: number[] = [];
      const values: number[] = [];
      let offset = 0;
      for (const c of this.inspectText(v)) {
        const point = runeOf(c);
        keys.push(offset);
        values.push(point);
        // An invalid UTF-8 byte counts as one byte.
        if (point < 0x80 || point !== c.codePointAt(0)) offset += 1;
        else if (point < 0x800) offset += 2;
        else if (point < 0x10000) offset += 3;
        else offset += 4;
      }
      return { keys, values };
    }
    if (isMap(v)) {
      const keys = text.sortedKeys(v);
      this.charge(keys.length * 4);
      return { keys, values: keys.map((key) => text.entryOf(v, key)) };
    }
    throw new TemplateFault(`cannot range over ${text.kindOf(v)}`);
  }

  keyAt(pairs: { readonly keys: readonly unknown[] | null }, i: number): unknown {
    return pairs.keys === null ? i : pairs.keys[i];
  }

  /**
   * The slow path of one key lookup of the template function `dig`: a non-string key, `__proto__`, or a JavaScript Map.
   * realm.ts has the fast path.
   */
  dug(map: object, key: unknown): unknown {
    return text.entryOf(map, nameOf(key));
  }

  get(map: unknown, key: unknown, zero: unknown): unknown {
    if (map === null) return zero;
    if (map instanceof Map) return (map as Map<unknown, unknown>).get(this.#key(key)) ?? zero;
    if (PointerValue.is(map)) return this.get(PointerValue.target(map), key, zero);
    if (!isMap(map) && !StructValue.is(map)) throw new TemplateFault(`cannot read a member of ${text.kindOf(map)}`);
    return ownMember(map, nameOf(key)) ?? zero;
  }

  /** Reads from a map of structs or arrays. A missing key yields a new zero value. */
  entry(map: unknown, key: unknown, zero: () => unknown): unknown {
    return this.get(map, key, null) ?? zero();
  }

  at(list: unknown, i: unknown): unknown {
    const length = Array.isArray(list) ? list.length : 0;
    if (typeof i === "number" && i >= 0 && i < length && Number.isInteger(i)) return (list as unknown[])[i];
    return this.#outside(i, length);
  }

  #outside(i: unknown, length: number): never {
    const index = FloatValue.is(i) ? undefined : numberIn(i);
    if (index === undefined || (typeof index === "number" && !Number.isInteger(index))) {
      throw new TemplateFault(`invalid index: ${text.kindOf(i)} is not an integer`);
    }
    throw new TemplateFault(`index out of range [${index}] with length ${length}`);
  }

  index(v: unknown, key: unknown): unknown {
    if (Array.isArray(v)) return this.at(v, key);
    if (typeof v === "string") return this.byteAt(v, key);
    return this.get(v, key, null);
  }

  lookup(map: unknown, key: unknown, zero: unknown): [unknown, boolean] {
    if (map === null) return [zero, false];
    if (Array.isArray(map)) {
      const inside = typeof key === "number" && Number.isInteger(key) && key >= 0 && key < map.length;
      return inside ? [map[key], true] : [zero, false];
    }
    if (map instanceof Map) {
      const known = this.#key(key);
      return map.has(known) ? [map.get(known) ?? zero, true] : [zero, false];
    }
    if (!isMap(map) && !StructValue.is(map)) throw new TemplateFault(`cannot read a member of ${text.kindOf(map)}`);
    const name = nameOf(key);
    return Object.hasOwn(map, name) ? [ownMember(map, name) ?? zero, true] : [zero, false];
  }

  set(target: unknown, key: unknown, value: unknown): void {
    if (target === null || (isTypedNil(target) && isMap(target))) {
      throw new TemplateFault("assignment to entry in nil map", "initialize it first: map[string]any{}");
    }
    if (Array.isArray(target)) {
      this.at(target, key);
      this.#writable(partOf(target).base);
      target[key as number] = value;
    } else if (target instanceof Map) {
      const known = this.#key(key);
      if (!target.has(known)) this.#newEntry(target);
      (target as Map<unknown, unknown>).set(known, value);
    } else if (isMap(target)) {
      this.#writable(target);
      const name = nameOf(key);
      if (!Object.hasOwn(target, name)) this.#newEntry(target);
      setMember(target, name, value);
    } else if (PointerValue.is(target)) {
      this.setField(PointerValue.target(target), nameOf(key), value);
    } else {
      throw new TemplateFault(`cannot assign to a member of ${text.kindOf(target)}`);
    }
  }

  #entries = 0;
  #growing: object | undefined;
  #grown = 0;

  /**
   * Counts a new map entry against the limits. Only consecutive inserts count toward one map's limit, which catches
   * most runaway loops.
   */
  #newEntry(map: object): void {
    this.charge(2);
    if (map !== this.#growing) {
      this.#growing = map;
      this.#grown = 0;
    }
    if (++this.#grown > MAX_MAP) throw new LimitFault(`a map has more than ${MAX_MAP} entries`);
    if (++this.#entries > MAX_ENTRIES) {
      throw new LimitFault(`the template creates more than ${MAX_ENTRIES} map entries`);
    }
  }

  #writable(target: object): void {
    if (Object.isFrozen(target)) {
      throw new TemplateFault(
        "this value belongs to a watched resource or a setting and cannot be changed",
        "copy it first: merge(value, map[string]any{…})",
      );
    }
  }

  /** Returns a pointer to a list element or a struct field. */
  place(target: unknown, key: unknown): PointerValue {
    if (Array.isArray(target)) {
      this.at(target, key);
      return this.pointer(
        () => this.at(target, key),
        (value) => this.set(target, key, value),
      );
    }
    if (!StructValue.is(target)) throw new TemplateFault(`cannot take the address of a part of ${text.kindOf(target)}`);
    const name = nameOf(key);
    return this.pointer(
      () => ownMember(target, name),
      (value) => this.setField(target, name, value),
    );
  }

  remove(map: unknown, key: unknown): void {
    if (map === null) return;
    if (map instanceof Map) {
      map.delete(this.#key(key));
    } else if (isMap(map)) {
      this.#writable(map);
      delete (map as Record<string, unknown>)[nameOf(key)];
    } else {
      throw new TemplateFault(`cannot delete from ${text.kindOf(map)}`);
    }
  }

  map(entries: readonly (readonly [unknown, unknown])[]): Map<unknown, unknown> {
    return new Map(entries.map(([key, value]) => [this.#key(key), value]));
  }

  make(zero: () => unknown, length: unknown, capacity: unknown = length): unknown[] {
    if (typeof length !== "number" || length < 0) throw new TemplateFault("makeslice: len out of range");
    if ((capacity as number) < length) throw new TemplateFault("makeslice: cap out of range");
    if (length > MAX_LIST) throw new LimitFault(`a list of ${length} elements is too long`);
    this.charge(length);
    const list: unknown[] = [];
    for (let i = 0; i < length; i++) list.push(zero());
    return list;
  }

  /** Creates a fixed-length array. Missing elements get the zero value. */
  array(length: number, zero: () => unknown, items: readonly unknown[] = EMPTY): unknown[] {
    this.charge(length);
    const list: unknown[] = [...items];
    while (list.length < length) list.push(zero());
    return fixedArray(list);
  }

  len(v: unknown): number {
    if (typeof v === "string") {
      this.charge(v.length >> 4);
      return text.byteLength(this.inspectText(v));
    }
    if (Array.isArray(v)) return v.length;
    if (v === null) return 0;
    if (v instanceof Map) return v.size;
    if (isMap(v)) return this.members(v);
    throw new TemplateFault(`${text.kindOf(v)} has no length`);
  }

  cap(v: unknown): number {
    if (v === null) return 0;
    if (!Array.isArray(v)) throw new TemplateFault(`${text.kindOf(v)} has no capacity`);
    return partOf(v).capacity;
  }

  /** Go's append: writes in place if the list is a sub-slice with spare capacity, and copies otherwise. */
  append(list: unknown, items: readonly unknown[], type?: string): unknown[] {
    const result = this.#append(list, items);
    return type === undefined ? result : TypeTag.attach(result, type);
  }

  #append(list: unknown, items: readonly unknown[]): unknown[] {
    if (!Array.isArray(list)) return [...items];
    if (isView(list)) {
      const { base, offset, length, capacity } = partOf(list);
      if (length + items.length <= capacity && !Object.isFrozen(base)) {
        items.forEach((item, i) => {
          base[offset + length + i] = item;
        });
        return makeView(base, offset, length + items.length, capacity);
      }
    }
    this.bounded(list.length + items.length);
    this.charge(list.length >> 2);
    // Spreading is slow for a list from the templates' VM context.
    const result: unknown[] = [];
    for (let i = 0; i < list.length; i++) result.push(list[i]);
    for (let i = 0; i < items.length; i++) result.push(items[i]);
    return result;
  }

  bounded(length: number): void {
    if (length > MAX_LIST) throw new LimitFault(`a list has more than ${MAX_LIST} elements`);
  }

  /** Appends in place. The list must have no other reference and must not be a sub-slice. */
  push(list: unknown[], items: readonly unknown[]): void {
    this.charge(items.length);
    for (const item of items) this.bounded(list.push(item));
  }

  /** Whether `push` may be used on a new list. A sub-slice would overwrite the elements that follow it. */
  owned(list: unknown[]): boolean {
    return !isView(list);
  }

  copyItems(target: unknown, from: unknown): number {
    if (target === null || from === null) return 0;
    if (!Array.isArray(target)) throw new TemplateFault(`copy: ${text.kindOf(target)} is not a slice`);
    const source = typeof from === "string" ? this.textBytes(from) : from;
    if (!Array.isArray(source)) throw new TemplateFault(`copy: ${text.kindOf(from)} is not a slice`);
    const count = Math.min(target.length, source.length);
    this.charge(count);
    if (count > 0) this.#writable(partOf(target).base);
    // Copy the source first, because the two slices may overlap.
    const items = source.slice(0, count) as unknown[];
    items.forEach((item, i) => {
      target[i] = this.copy(item);
    });
    return count;
  }

  slice_(v: unknown, low: unknown, high: unknown, max: unknown = null): unknown {
    const bound = (given: unknown, otherwise: number): number => {
      const value = given === null ? otherwise : this.asInt(given);
      if (typeof value === "bigint") return value < 0n ? -1 : Number.MAX_SAFE_INTEGER;
      return value;
    };
    const from = bound(low, 0);
    if (typeof v === "string") {
      this.charge(v.length >> 4);
      return text.sliceBytes(this.inspectText(v), from, high === null ? null : bound(high, 0));
    }
    if (v !== null && !Array.isArray(v)) throw new TemplateFault(`cannot slice ${text.kindOf(v)}`);
    const list: unknown[] = v ?? [];
    const { base, offset, length, capacity } = partOf(list);
    const to = bound(high, length);
    const end = bound(max, capacity);
    if (from < 0 || from > to || to > end || end > capacity) {
      throw new TemplateFault(`slice bounds out of range [${from}:${to}] with ${describe(length, capacity)}`);
    }
    if (v === null) return null;
    // A sub-slice that is sliced in full is returned as it is. Any other list gets a Proxy over its elements even then,
    // because it may be a fixed-length array and the result must be a slice.
    if (from === 0 && to === length && end === capacity && isView(list)) return list;
    return makeView(base, offset + from, to - from, end - from);
  }

  contains(searched: unknown, item: unknown): boolean {
    // A map is searched by its keys, which were resolved when they were stored.
    const container = typeof searched === "string" || Array.isArray(searched) ? this.inspect(searched) : searched;
    if (typeof container === "string") {
      this.charge(container.length >> 4);
      if (typeof item === "number") return container.includes(this.toText(item));
      if (typeof item === "string") {
        if (item.isWellFormed() && container.isWellFormed()) return container.includes(item);
        // A string contains invalid UTF-8, so compare bytes.
        this.charge(container.length);
        return bytesOfText(container).includes(bytesOfText(item));
      }
      throw new TemplateFault(`operator contains not defined on string and ${text.kindOf(item)}`);
    }
    if (Array.isArray(container)) {
      if (typeof item === "string" && container.length > LONG_LIST && Object.isFrozen(container)) {
        return this.#itemsOf(container).has(item);
      }
      this.charge(container.length >> 1);
      // A sub-slice is a Proxy with slow element access, so search a copy.
      const { base, offset, length } = partOf(container);
      const items: readonly unknown[] = isView(container) ? base.slice(offset, offset + length) : container;
      if (items.includes(item)) return true;
      if (typeof item !== "object" && typeof item !== "number" && typeof item !== "bigint") return false;
      if (item === null) return false;
      for (const other of items) {
        // `includes` has already compared plain numbers.
        if (typeof other === "number" && typeof item === "number") continue;
        if (other !== null && this.#scalarEqual(other, item)) return true;
      }
      return false;
    }
    if (container === null) return false;
    return this.lookup(container, item, null)[1];
  }

  #itemsOf(list: readonly unknown[]): ReadonlySet<unknown> {
    let items = itemSets.get(list);
    if (items === undefined) itemSets.set(list, (items = new Set(list)));
    return items;
  }

  /** Like `equal`, but returns false for lists and maps instead of throwing. */
  #scalarEqual(a: unknown, b: unknown): boolean {
    const comparable = typeof a !== "object" || numberIn(a) !== undefined || StructValue.is(a);
    return comparable && this.equal(a, b);
  }
}

const describe = (length: number, capacity: number): string =>
  length === capacity ? `length ${length}` : `capacity ${capacity}`;

function keyIdentity(key: unknown): string {
  if (typeof key === "string") return JSON.stringify(key);
  if (typeof key !== "object" || key === null || FloatValue.is(key)) return text.format(key);
  if (StructValue.is(key)) return `${StructValue.id(key)}{${Object.values(key).map(keyIdentity).join()}}`;
  if (isFixedArray(key)) return `[${key.map(keyIdentity).join()}]`;
  throw new TemplateFault(`hash of unhashable type ${text.kindOf(key)}`, "use a string or a number as key");
}
