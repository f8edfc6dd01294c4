/** Checks that `removedSnippets` lists what is gone since the last release, and only that. */
import { findRemoval, isPattern, type Removal } from "../../../src/engine/config/removed-snippets.ts";
import { type Libraries, removalsIn } from "./libraries.ts";
import type { Release } from "./release.ts";

/** Public snippets import these, so their names stay. A copy would keep a security fault, and must not compile. */
const UNSAFE_COPIES = new Set(["util-route-limits"]);

/** Whether a verbatim copy of the release's template is meant to load. */
export const isCopyAccepted = (template: string, release: Libraries, today: Libraries): boolean =>
  today.templates.has(template) &&
  !UNSAFE_COPIES.has(template) &&
  [template, ...release.referencesOf(template)].every((name) => findRemoval(today.removals, name) === undefined);

/** An entry counts only while its library is on. */
function isListedFor(library: string, name: string, today: Libraries): boolean {
  const { spec, requires = [] } = today.all.find((each) => each.name === library)!;
  const isListed = findRemoval(removalsIn(spec), name) !== undefined;
  return isListed || requires.some((required) => isListedFor(required, name, today));
}

function checkGone(name: string, release: Release, today: Libraries): string[] {
  if (release.frozen.has(name)) return [`${name} is gone, but the manual or a public snippet needs it. Restore it`];
  const library = release.findOwner(name)!.name;
  if (!isListedFor(library, name, today)) {
    return [`${name} is gone. Give its successor under removedSnippets in the library ${library}`];
  }
  if (findRemoval(release.removals, name) !== undefined) return [];
  // A copy that renders the pattern still loads, so it must still get to the code.
  const { successor } = findRemoval(today.removals, name)!;
  const bypassed = release.callsOf(name).find(({ caller, target }) => {
    if (!isCopyAccepted(caller, release, today)) return false;
    const reached = today.reach(target);
    return successor !== target && !today.resolve(successor).some((snippet) => reached.has(snippet));
  });
  if (bypassed === undefined) return [];
  const { caller, target } = bypassed;
  return [`${name} has moved to ${successor}, which ${target} does not reach, so a copy of ${caller} would lose it`];
}

function checkEntry({ name, successor, allowsOwn, matches }: Removal, release: Release, today: Libraries): string[] {
  const entry = `removedSnippets.${name}`;
  const problems = today.has(successor) ? [] : [`${entry} names ${successor}, which is no snippet or pattern`];
  const isReleased = release.removals.some((each) => each.name === name);
  if (!isReleased && !release.has(name)) problems.push(`${entry} is no snippet or pattern of the last release`);
  if (!isReleased && allowsOwn) problems.push(`${entry} must be only the name of the successor`);
  const existing = allowsOwn ? undefined : [...today.snippets, ...today.patterns].find(matches);
  if (existing !== undefined) {
    problems.push(`${entry} covers ${existing}, which exists. ${isPattern(name) ? "Rename it" : "Delete one of them"}`);
  }
  return problems;
}

export function checkRemovals(release: Release, today: Libraries): string[] {
  const gone = [...release.patterns, ...release.snippets].filter((name) => !today.has(name));
  const forgotten = release.removals.filter(({ name }) => findRemoval(today.removals, name) === undefined);
  return [
    ...gone.flatMap((name) => checkGone(name, release, today)),
    ...forgotten.map(({ name }) => `removedSnippets.${name} is gone. Restore it, because users can skip releases`),
    ...today.removals.flatMap((removal) => checkEntry(removal, release, today)),
  ];
}
