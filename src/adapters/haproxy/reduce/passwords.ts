/**
 * Leaves known password hashes out of a configuration check. HAProxy computes every hash of a userlist when it reads
 * the list, which takes a quarter of a second for one bcrypt hash of cost 12.
 */
import { linesOf, type Section } from "./sections.ts";

const isUserlist = ({ keyword }: Section): boolean => keyword === "userlist";

/**
 * Returns a function that gives a section's text without the password hashes that were already in the validated
 * `baseline`. The users themselves remain.
 */
export function omitKnownHashes(baseline: readonly Section[]): (section: Section) => string {
  const known = new Set(baseline.filter(isUserlist).flatMap(linesOf));
  return (section) =>
    isUserlist(section)
      ? section.text.replace(
          /^([ \t]*user[ \t]+\S+[ \t]+)password[ \t]+\S+(.*)/gm,
          (line, user: string, rest: string) =>
            known.has(line.trim()) ? `${user}insecure-password omitted${rest}` : line,
        )
      : section.text;
}
