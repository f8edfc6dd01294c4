/** The ways in which applications read a path, as base/lua/route-readings.lua lists them. A character is a byte here. */

export interface Readings {
  /** As map keys. Undefined if there are too many, or if one climbs above the root. */
  readonly paths: readonly string[] | undefined;
  /** The path that the dot segments lead to. Undefined if no reading has any. */
  readonly resolved: string | undefined;
}

type Reader = (path: string) => string;

const MAX_READINGS = 24;
const MAX_DECODINGS = 2;
const AMBIGUOUS = /[;\\]|%(?!20|[89A-F])|[^!-~]|\/\.\.(\/|$)/;
const ENCODED_DOT = /\/%2e(\/|$)/i;

const toBytes = (text: string): string => Buffer.from(text).toString("latin1");
const encodeByte = (byte: string): string => `%${Buffer.from(byte, "latin1").toString("hex").toUpperCase()}`;

export const decodeEscapes: Reader = (path) =>
  path.replaceAll(/%[\da-f]{2}/gi, (escape) => Buffer.from(escape.slice(1), "hex").toString("latin1"));

const dropParameters: Reader = (path) => path.replaceAll(/;[^/]*/g, "");
const truncate: Reader = (path) => path.split(/[;?#]/)[0]!.split("\0")[0]!;
const convertBackslashes: Reader = (path) => path.replaceAll("\\", "/");
const mergeSlashes: Reader = (path) => path.replaceAll(/\/+/g, "/");
const toMapKey: Reader = (path) => mergeSlashes(path).replaceAll(/[^!-~]/g, encodeByte);

/** RFC 3986, section 5.2.4. `climbs` is true if the path leads above the root. */
function removeDotSegments(path: string): { result: string; climbs: boolean } {
  const segments: string[] = [];
  let climbs = false;
  for (const segment of path.split("/").slice(1)) {
    if (segment === "..") climbs = segments.pop() === undefined || climbs;
    else if (segment !== ".") segments.push(segment);
  }
  if (/\/\.\.?$/.test(path)) segments.push("");
  return { result: `/${segments.join("/")}`, climbs };
}

const resolve: Reader = (path) => removeDotSegments(path).result;

const READERS = [decodeEscapes, dropParameters, truncate, convertBackslashes];
const DOT_READERS = [mergeSlashes, resolve, ...READERS];

/** What any sequence of the readers makes of the path, starting with the path itself. Undefined if that is too much. */
function applyReaders(path: string, readers: readonly Reader[]): string[] | undefined {
  const decodings = new Map([[toBytes(path), 0]]);
  for (const [current, earlier] of decodings) {
    if (decodings.size > MAX_READINGS) return undefined;
    for (const read of readers) {
      const reading = read(current);
      const count = earlier + Number(read === decodeEscapes);
      if (!decodings.has(reading) && count <= MAX_DECODINGS) decodings.set(reading, count);
    }
  }
  return [...decodings.keys()];
}

function listDotReadings(sent: string): Readings {
  const all = applyReaders(sent, DOT_READERS);
  const climbs = all?.some((reading) => removeDotSegments(reading).climbs) === true;
  const resolved = resolve(mergeSlashes(convertBackslashes(dropParameters(decodeEscapes(toBytes(sent))))));
  return {
    paths: climbs ? undefined : all?.map(toMapKey),
    resolved: toMapKey(resolved.replaceAll(/[%?#]/g, encodeByte)),
  };
}

/** `path` is the normal form of the path that was `sent`. Undefined if all applications read it alike. */
export function listReadings(sent: string, path: string): Readings | undefined {
  if (ENCODED_DOT.test(sent)) return listDotReadings(sent);
  if (!AMBIGUOUS.test(path)) return undefined;
  const all = applyReaders(path, READERS);
  if (all?.some((reading) => `${reading}/`.includes("/../")) === true) return listDotReadings(sent);
  return { paths: all?.map((reading) => toMapKey(resolve(reading))), resolved: undefined };
}
