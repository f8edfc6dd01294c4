/** Finds where each character of a YAML string is written, in any scalar style. Editors need this. */
import { type Event, EVENT_ID, getScalarValue, SCALAR_STYLE, type ScalarEvent } from "js-yaml";
import { ParseError } from "./parse-error.ts";
import { readEvents } from "./yaml-events.ts";

/** Offsets in the file. `to` is exclusive. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** The span is that of the scalar, without its quotes or block header. */
export interface LocatedString extends Span {
  readonly path: readonly (string | number)[];
  readonly value: string;
  /** For each UTF-16 unit of `value`, its start and end in the file. An escape is longer than its unit. */
  readonly starts: readonly number[];
  readonly ends: readonly number[];
}

const ESCAPE = /\\(?:x(\w{2})|u(\w{4})|U(\w{8})|[^])/y;
const isBlank = (character: string): boolean => " \t\n\r".includes(character);

/** Yields the span of each unit that is not white space. Folding and indentation change only white space. */
function* readVisibleUnits(source: string, { valueStart, valueEnd, style }: ScalarEvent): Generator<Span> {
  for (let from = valueStart, to = from + 1; from < valueEnd; from = to++) {
    if (style === SCALAR_STYLE.DOUBLE_QUOTED && source[from] === "\\") {
      ESCAPE.lastIndex = from;
      const [escape = "\\", ...digits] = ESCAPE.exec(source) ?? [];
      const hex = digits.find(Boolean);
      const text = hex === undefined ? escape.slice(1).replace(/[tnr]/, " ") : String.fromCodePoint(parseInt(hex, 16));
      to = from + escape.length;
      if (!isBlank(text)) yield* Array.from({ length: text.length }, () => ({ from, to }));
    } else if (style === SCALAR_STYLE.SINGLE_QUOTED && source[from] === "'") {
      yield { from, to: ++to };
    } else if (!isBlank(source[from]!)) {
      yield { from, to };
    }
  }
}

function alignScalar(source: string, event: ScalarEvent): Omit<LocatedString, "path"> {
  const value = getScalarValue(source, event);
  const units = [...readVisibleUnits(source, event)];
  const starts: number[] = [];
  const ends: number[] = [];
  let next = 0;
  for (let index = 0; index < value.length; index++) {
    const limit = units[next]?.from ?? event.valueEnd;
    // White space follows the previous unit directly.
    const from = ends.at(-1) ?? event.valueStart;
    const unit = isBlank(value[index]!) ? undefined : units[next++];
    starts.push(unit?.from ?? from);
    ends.push(unit?.to ?? Math.min(from + 1, limit));
  }
  return { value, starts, ends, from: event.valueStart, to: event.valueEnd };
}

/** Converts offsets in `padded`, which has extra spaces at the start of some lines, to offsets in `text`. */
function removePadding(text: string, padded: string): (offset: number) => number {
  if (padded.length === text.length) return (offset) => offset;
  const lines = text.split("\n");
  const paddings: Span[] = [];
  let from = 0;
  for (const [index, line] of padded.split("\n").entries()) {
    if (line.length > lines[index]!.length) paddings.push({ from, to: from + line.length - lines[index]!.length });
    from += line.length + 1;
  }
  return (offset) => paddings.reduce((rest, each) => rest - Math.max(0, Math.min(offset, each.to) - each.from), offset);
}

function* walkScalars(source: string, events: readonly Event[]): Generator<[LocatedString["path"], ScalarEvent]> {
  const anchors = new Map<string, ScalarEvent>();
  let next = 0;
  function* walkNode(path: LocatedString["path"]): Generator<[LocatedString["path"], ScalarEvent]> {
    const event = events[next++] as Extract<Event, { anchorStart: number }>;
    const anchor = event.anchorStart < 0 ? "" : source.slice(event.anchorStart, event.anchorEnd);
    if (event.type === EVENT_ID.SCALAR || event.type === EVENT_ID.ALIAS) {
      const scalar = event.type === EVENT_ID.SCALAR ? event : anchors.get(anchor);
      if (scalar === undefined || scalar.valueStart < 0) return;
      anchors.set(anchor, scalar);
      return yield [path, scalar];
    }
    for (let index = 0; events[next]!.type !== EVENT_ID.POP; index++) {
      const key = event.type === EVENT_ID.SEQUENCE ? undefined : [...walkNode([])][0]?.[1];
      yield* walkNode([...path, key === undefined ? index : getScalarValue(source, key)]);
    }
    next++;
  }
  // Each document has an event at its start and one at its end.
  for (; events[next++] !== undefined; next++) while (events[next]!.type !== EVENT_ID.POP) yield* walkNode([]);
}

/** The scalars at the wanted paths, or undefined if `text` is not valid YAML. Its lines must end with a line feed. */
export function locateStrings(
  text: string,
  isWanted: (path: LocatedString["path"]) => boolean,
): LocatedString[] | undefined {
  try {
    const { source, events } = readEvents(text);
    const toOffset = removePadding(text, source);
    const wanted = walkScalars(source, events).filter(([path]) => isWanted(path));
    return [...wanted].map(([path, event]) => {
      const { value, starts, ends, from, to } = alignScalar(source, event);
      return {
        path,
        value,
        starts: starts.map(toOffset),
        ends: ends.map(toOffset),
        from: toOffset(from),
        to: toOffset(to),
      };
    });
  } catch (error) {
    if (error instanceof ParseError) return undefined;
    throw error;
  }
}
