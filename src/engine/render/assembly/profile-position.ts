/**
 * Implements `planRegistry.MoveProfileGroup`, which moves the profiles down if that keeps the file's meaning.
 *
 * The preloaded profiles are half of `haproxy.cfg`, and readers look for the frontends first. But HAProxy needs a
 * `defaults` section before its first use, and a section without `from` inherits the last one above it. Users may
 * declare backends and `defaults` sections among the frontends. The base library therefore names two positions, because
 * a fixed later one would break `Backend()` in a `frontends-*` snippet. An empty `defaults` section after the profiles
 * restores the implicit defaults.
 *
 * The position, the comments and the shared section `haptic-be-common` exist only in the printed file. The plan keeps
 * each profile's complete text, so they change no name and cause no reload.
 */
import { meaningfulLines, sectionKeyword } from "../../plan/index.ts";
import { TemplateFault, withoutMarks } from "../../templating/index.ts";
import { PROFILE_PREFIX } from "./profile-text.ts";
import type { Segment } from "./segments.ts";

const linesOf = (text: string): string[] => meaningfulLines(withoutMarks(text));

/** False if the segments may continue the section before them. Snippet output is not known yet, so it may. */
function startsSection(segments: readonly Segment[]): boolean {
  for (const segment of segments) {
    if (typeof segment !== "string") return segment.kind === "backend";
    const [first] = linesOf(segment);
    if (first !== undefined) return sectionKeyword(first) !== undefined;
  }
  return true;
}

/** Whether the segments use no profile, leave the implicit defaults alone, and close their conditionals. */
function isIndependent(segments: readonly Segment[]): boolean {
  if (!segments.every((segment) => typeof segment === "string")) return false;
  let openConditionals = 0;
  for (const line of linesOf(segments.join(""))) {
    if (line.includes(PROFILE_PREFIX) || sectionKeyword(line) === "defaults") return false;
    // ".e" covers .elif, .else and .endif. With no .if open here, they belong to one that started earlier.
    if (line.startsWith(".if")) openConditionals++;
    else if (line.startsWith(".e") && openConditionals === 0) return false;
    else if (line.startsWith(".endif")) openConditionals--;
  }
  return openConditionals === 0;
}

/** Returns the output of haproxy.cfg with the profile group in its final position. */
export function positionProfiles(segments: readonly Segment[]): readonly Segment[] {
  const indexesOf = (kind: string): number[] =>
    segments.flatMap((segment, index) => (typeof segment === "object" && segment.kind === kind ? index : []));
  const [to, secondTarget] = indexesOf("profile-target");
  if (to === undefined) return segments;
  const [from] = indexesOf("profiles");
  if (from === undefined || from > to || secondTarget !== undefined) {
    throw new TemplateFault(
      "planRegistry.MoveProfileGroup() has no profile group to move",
      "print it once, after planRegistry.ProfileGroup()",
    );
  }
  const between = segments.slice(from + 1, to);
  const canMove = isIndependent(between) && startsSection(between) && startsSection(segments.slice(to + 1));
  // Either way, the placeholder at the target leaves the output.
  return canMove ? segments.with(to, segments[from]!).toSpliced(from, 1) : segments.toSpliced(to, 1);
}
