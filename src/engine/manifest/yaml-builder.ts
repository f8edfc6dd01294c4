/** Builds JSON values from YAML events: anchors, merge keys, limits and, on request, line numbers. */
import { type AliasEvent, type Event, EVENT_ID, getScalarValue, SCALAR_STYLE, type ScalarEvent } from "js-yaml";
import { isRecord } from "../../common/json.ts";
import { MAX_ALIAS_BYTES, MAX_DEPTH, NODE_BYTES, TOO_DEEP } from "./limits.ts";
import { lineCounter, ParseError } from "./parse-error.ts";
import { resolvePlain, resolveTagged, type Scalar } from "./scalars.ts";
import { readEvents } from "./yaml-events.ts";

export interface Lines {
  /** The line of the key or list item. */
  readonly line: number;
  /** The first line of a scalar's text. For an alias, that is at its anchor. */
  readonly valueLine: number;
}

/** Lines of the members of each map and list. */
export type LineIndex = Map<unknown, Map<string, Lines>>;

/** Shared by the documents of a file. */
export interface AliasUsage {
  bytes: number;
}

interface Node extends Lines {
  readonly value: unknown;
  /** Size and depth with aliases expanded. */
  bytes: number;
  depth: number;
}

function setOwn(map: Record<string, unknown>, key: string, value: unknown): void {
  if (key !== "__proto__") map[key] = value;
  else Object.defineProperty(map, key, { value, enumerable: true, writable: true, configurable: true });
}

class Builder {
  readonly #source: string;
  readonly #events: readonly Event[];
  readonly #lineAt: (offset: number) => number;
  readonly #aliases: AliasUsage;
  readonly #index: LineIndex | undefined;
  readonly #anchors = new Map<string, Node | "open">();
  #next = 0;

  constructor(text: string, aliases: AliasUsage, index: LineIndex | undefined) {
    ({ source: this.#source, events: this.#events } = readEvents(text));
    this.#lineAt = lineCounter(this.#source);
    this.#aliases = aliases;
    this.#index = index;
  }

  documents(): Node[] {
    const nodes: Node[] = [];
    while (this.#events[this.#next++] !== undefined) while (this.#hasChild()) nodes.push(this.#node());
    return nodes;
  }

  /** Consumes the end of the current collection if it comes next. */
  #hasChild(): boolean {
    if (this.#events[this.#next]!.type !== EVENT_ID.POP) return true;
    this.#next++;
    return false;
  }

  #node(): Node {
    const event = this.#events[this.#next++] as Extract<Event, { anchorStart: number }>;
    const anchor = event.anchorStart < 0 ? "" : this.#source.slice(event.anchorStart, event.anchorEnd);
    if (event.type === EVENT_ID.ALIAS) return this.#alias(anchor, event);
    if (anchor !== "") this.#anchors.set(anchor, "open");
    let node: Node;
    if (event.type === EVENT_ID.SCALAR) node = this.#scalar(event);
    else node = event.type === EVENT_ID.SEQUENCE ? this.#list(event.start) : this.#map(event.start);
    if (anchor !== "") this.#anchors.set(anchor, node);
    return node;
  }

  #alias(name: string, event: AliasEvent): Node {
    const line = this.#lineAt(event.anchorStart);
    const node = this.#anchors.get(name);
    if (node === undefined) throw new ParseError(`unknown alias *${name}`, line, "quote values that start with *");
    if (node === "open") throw new ParseError(`anchor &${name} contains itself`, line);
    this.#aliases.bytes += node.bytes;
    if (this.#aliases.bytes > MAX_ALIAS_BYTES) {
      throw new ParseError(`aliases expand beyond the limit of ${MAX_ALIAS_BYTES / 2 ** 20} MiB per file`, line);
    }
    // Copy the aliased value, so that changing one occurrence leaves the others alone. When lines are indexed, share it
    // instead, because the index is keyed by identity.
    return { ...node, line, value: this.#index === undefined ? structuredClone(node.value) : node.value };
  }

  #scalar(event: ScalarEvent): Node {
    const line = this.#lineAt(event.valueStart);
    const text = getScalarValue(this.#source, event);
    // Text with escapes is a chain of parts, which takes ten times the memory. Reading a character flattens it.
    text.charCodeAt(0);
    let value: unknown = text;
    if (event.tagStart >= 0) {
      const tag = this.#source.slice(event.tagStart, event.tagEnd);
      value = resolveTagged(tag, text);
      if (value === undefined) throw new ParseError(`the value is not a valid ${tag}`, line);
    } else if (event.style === SCALAR_STYLE.PLAIN) {
      value = resolvePlain(text);
    }
    if (typeof value === "number" && !Number.isFinite(value)) {
      throw new ParseError(`${text} is not a JSON number`, line, "quote it to get a string");
    }
    return { value, line, valueLine: line, bytes: NODE_BYTES + text.length, depth: 0 };
  }

  #collection(value: object, offset: number): Node {
    const line = this.#lineAt(offset);
    this.#index?.set(value, new Map());
    return { value, line, valueLine: line, bytes: NODE_BYTES, depth: 1 };
  }

  #child(parent: Node): Node {
    const child = this.#node();
    parent.bytes += child.bytes;
    parent.depth = Math.max(parent.depth, child.depth + 1);
    if (parent.depth > MAX_DEPTH) throw new ParseError(TOO_DEEP, child.line);
    return child;
  }

  #list(offset: number): Node {
    const list: unknown[] = [];
    const node = this.#collection(list, offset);
    while (this.#hasChild()) {
      const item = this.#child(node);
      this.#index?.get(list)!.set(String(list.length), item);
      list.push(item.value);
    }
    return node;
  }

  #map(offset: number): Node {
    const map: Record<string, unknown> = {};
    const node = this.#collection(map, offset);
    const written = new Set<string>();
    while (this.#hasChild()) {
      const isPlain = (this.#events[this.#next] as ScalarEvent).style === SCALAR_STYLE.PLAIN;
      const { value: rawKey, line } = this.#child(node);
      if (typeof rawKey === "object") {
        throw new ParseError("a map key must be a string, number or boolean", line, "quote values that start with {{");
      }
      const key = (rawKey as NonNullable<Scalar>).toString();
      const { value, valueLine } = this.#child(node);
      if (key === "<<" && isPlain) {
        this.#merge(map, value, line);
        continue;
      }
      if (written.has(key)) throw new ParseError(`duplicate key ${JSON.stringify(key)}`, line);
      written.add(key);
      setOwn(map, key, value);
      this.#index?.get(map)!.set(key, { line, valueLine });
    }
    return node;
  }

  /** As in kubectl, a merge overrides the keys written above it, and the first of several merged maps wins. */
  #merge(map: Record<string, unknown>, sources: unknown, line: number): void {
    for (const source of [sources].flat().reverse()) {
      if (!isRecord(source)) throw new ParseError("<< requires a map or a list of maps", line);
      for (const [key, value] of Object.entries(source)) setOwn(map, key, value);
      for (const [key, lines] of this.#index?.get(source) ?? []) this.#index!.get(map)!.set(key, lines);
    }
  }
}

/** Throws ParseError. Fills `index` if one is given. */
export function buildYaml(
  text: string,
  aliases: AliasUsage,
  index?: LineIndex,
): readonly Pick<Node, "value" | "line">[] {
  return new Builder(text, aliases, index).documents();
}
