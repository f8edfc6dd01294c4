/** Shell patterns over names: `*` (not across `/`), `?`, `[a-z]`, `[^a]`, `\` escapes. In time O(pattern × name). */

const CARET = 0x5e;
const BACKSLASH = 0x5c;
const DASH = 0x2d;
const CLOSING_BRACKET = 0x5d;
const SLASH = 0x2f;

/** One element of a pattern. A literal character is a set with one member. */
type Atom =
  | { readonly kind: "star" | "any" }
  | { readonly kind: "set"; readonly negated: boolean; readonly ranges: readonly (readonly [number, number])[] };

function parsePattern(pattern: string): Atom[] | undefined {
  const points = [...pattern].map((c) => c.codePointAt(0)!);
  const atoms: Atom[] = [];
  for (let i = 0; i < points.length; i++) {
    const c = String.fromCodePoint(points[i]!);
    if (c === "*") {
      atoms.push({ kind: "star" });
    } else if (c === "?") {
      atoms.push({ kind: "any" });
    } else if (c === "[") {
      const set = parseSet(points, i + 1);
      if (set === undefined) return undefined;
      atoms.push(set.atom);
      i = set.closedAt;
    } else {
      if (c === "\\" && ++i >= points.length) return undefined;
      atoms.push({ kind: "set", negated: false, ranges: [[points[i]!, points[i]!]] });
    }
  }
  return atoms;
}

/** Parses `[a-z]` or `[^a]`, from the character after its "[". Returns undefined if it is malformed. */
function parseSet(points: readonly number[], start: number): { atom: Atom; closedAt: number } | undefined {
  const negated = points[start] === CARET;
  const ranges: [number, number][] = [];
  let i = negated ? start + 1 : start;
  // "-" and "]" are members only if they are escaped.
  const readMember = (): number | undefined => {
    const escaped = points[i] === BACKSLASH;
    if (escaped) i++;
    const point = points[i++];
    return !escaped && (point === DASH || point === CLOSING_BRACKET) ? undefined : point;
  };
  for (;;) {
    if (points[i] === CLOSING_BRACKET && ranges.length > 0) break;
    const low = readMember();
    if (low === undefined) return undefined;
    let high: number | undefined = low;
    if (points[i] === DASH) {
      i++;
      high = readMember();
      if (high === undefined) return undefined;
    }
    ranges.push([low, high]);
    if (i >= points.length) return undefined;
  }
  return { atom: { kind: "set", negated, ranges }, closedAt: i };
}

function matchesAtom(atom: Atom, point: number): boolean {
  if (atom.kind !== "set") return point !== SLASH;
  const inside = atom.ranges.some(([low, high]) => point >= low && point <= high);
  return atom.negated ? !inside && point !== SLASH : inside;
}

/** Whether the pattern has a range such as `[z-a]`, which is well-formed but matches nothing. */
export function hasReversedRange(pattern: string): boolean {
  const ranges = (parsePattern(pattern) ?? []).flatMap((atom) => (atom.kind === "set" ? atom.ranges : []));
  return ranges.some(([low, high]) => low > high);
}

/** A matcher for the pattern; undefined when the pattern is malformed. */
export function globMatcher(pattern: string): ((name: string) => boolean) | undefined {
  const atoms = parsePattern(pattern);
  if (atoms === undefined) return undefined;
  const literalPrefix = pattern.split(/[*?[\\]/, 1)[0]!;
  return (name) => {
    if (!name.startsWith(literalPrefix)) return false;
    const points = [...name].map((c) => c.codePointAt(0)!);
    let atomIndex = 0;
    let pointIndex = 0;
    // The latest star, and the end of the text that it has matched so far.
    let starAtom = -1;
    let starPoint = 0;
    while (pointIndex < points.length) {
      const atom = atoms[atomIndex];
      if (atom?.kind === "star") {
        starAtom = atomIndex++;
        starPoint = pointIndex;
      } else if (atom !== undefined && matchesAtom(atom, points[pointIndex]!)) {
        atomIndex++;
        pointIndex++;
      } else if (starAtom >= 0 && points[starPoint] !== SLASH) {
        // Backtrack: the star takes one more character, and the atoms after it start again.
        atomIndex = starAtom + 1;
        pointIndex = ++starPoint;
      } else {
        return false;
      }
    }
    while (atoms[atomIndex]?.kind === "star") atomIndex++;
    return atomIndex === atoms.length;
  };
}

/** Returns the matching names in their original order, or undefined if the pattern is malformed. */
export function globMatches(pattern: string, names: readonly string[]): string[] | undefined {
  const matches = globMatcher(pattern);
  return matches === undefined ? undefined : names.filter(matches);
}
