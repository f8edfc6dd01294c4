/** The one reader of map files. test/e2e/plan/map-file.test.ts compares it with HAProxy. */

export interface MapEntry {
  readonly key: string;
  readonly value: string;
}

/** Only spaces and tabs separate words. `trim` and `\s` would also take a no-break space, which is data to HAProxy. */
function isBlankAt(line: string, index: number): boolean {
  const code = line.charCodeAt(index);
  return code === 0x20 || code === 0x09;
}

/** The first word is the key, and the rest is the value. Undefined for an empty line or a comment. */
export function parseMapLine(line: string): MapEntry | undefined {
  const carriageReturn = line.indexOf("\r");
  let end = carriageReturn < 0 ? line.length : carriageReturn;
  let start = 0;
  while (start < end && isBlankAt(line, start)) start++;
  // HAProxy loads an indented comment as an entry. It stays a comment here, because the runtime API takes a key that
  // starts with # for an entry's id, so editing a comment would cause a reload.
  if (start === end || line[start] === "#") return undefined;
  while (isBlankAt(line, end - 1)) end--;

  // Two indexOf calls are faster than a loop or a regular expression.
  const space = line.indexOf(" ", start);
  const tab = line.indexOf("\t", start);
  const keyEnd = Math.min(end, space < 0 ? end : space, tab < 0 ? end : tab);
  let valueStart = keyEnd;
  while (valueStart < end && isBlankAt(line, valueStart)) valueStart++;
  return { key: line.slice(start, keyEnd), value: line.slice(valueStart, end) };
}

/** All entries, in the order of the text. */
export function parseMapText(text: string): MapEntry[] {
  const entries: MapEntry[] = [];
  for (const line of text.split("\n")) {
    const entry = parseMapLine(line);
    if (entry !== undefined) entries.push(entry);
  }
  return entries;
}

/** The value that a lookup of each key gives: that of its first line. */
export function indexMap(text: string): ReadonlyMap<string, string> {
  const values = new Map<string, string>();
  for (const { key, value } of parseMapText(text)) {
    if (!values.has(key)) values.set(key, value);
  }
  return values;
}
