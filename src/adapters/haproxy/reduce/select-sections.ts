/**
 * Chooses the sections of haproxy.cfg whose validity a change can affect, and those that they refer to. A profile is a
 * named `defaults` section that backends share.
 *
 * For example, a changed profile selects the backends that inherit it, and each of those the sections that it names. A
 * change to `global` mostly selects everything.
 */
import { closesConditionals, findClaims, IMPLICIT_DEFAULTS, linesOf, referencesOf } from "./sections.ts";
import type { Section, Span } from "./sections.ts";
import { intersects } from "./words.ts";

export interface SectionChanges {
  readonly added: readonly Section[];
  readonly removed: readonly Section[];
  /** Base names of the maps whose entries changed. */
  readonly maps: ReadonlySet<string>;
  /** The words of the map entries that appeared or disappeared. */
  readonly mapWords: ReadonlySet<string>;
  /** Base names of the other files that changed, appeared or disappeared. */
  readonly files: ReadonlySet<string>;
  /** Those of `files` that the previously validated configuration had too. */
  readonly replacedFiles: ReadonlySet<string>;
}

/**
 * Global directives that no backend or certificate needs. A route change can add or alter them, and that must not
 * cause a check of all of those. Only a Lua script reads HAPTIC_PRIVATE_PORTS.
 */
export const INDEPENDENT = /^(?:set-var|set-var-fmt|maxconn|fd-hard-limit|setenv HAPTIC_PRIVATE_PORTS)\s/;

/** `wordsInFiles` returns the words of the files that some words name, since an SPOE file can refer to a backend. */
export function selectSections(
  index: readonly Span[],
  changes: SectionChanges,
  wordsInFiles: (words: ReadonlySet<string>) => ReadonlySet<string>,
): Set<Section> {
  const required = index.flatMap((span) => span.required);
  if (affectsAll(changes, required)) return new Set(index.flatMap(({ sections }) => sections));
  const selected = new Set([...required, ...changes.added, ...findDependents(index, changedNames(changes))]);
  // Add the sections that name a changed map. HAProxy loads the map while it parses that line, so the backends that
  // inherit such a profile are not needed.
  for (const section of findReferrers(index, changes.maps)) selected.add(section);
  // A new route can use an unchanged backend that is invalid, if the baseline has not been validated. Removed entries
  // count too, so that the reverse comparison shows that the baseline has the same fault.
  for (const section of findNamed(index, changes.mapWords)) selected.add(section);

  // Follow references until every section that a selected one names is selected too.
  for (let pending = [...selected]; pending.length > 0;) {
    const references = pending.map(referencesOf);
    const names = new Set<string>();
    for (const words of references) for (const word of words) names.add(word);
    const inFiles = new Set(references.map(wordsInFiles).filter(({ size }) => size > 0));
    const named = new Set([names, ...inFiles].flatMap((words) => findNamed(index, words)));
    pending = [...named.difference(selected)];
    for (const section of pending) selected.add(section);
  }
  return selected;
}

/** Backends depend on global settings, Lua files, defaults and enclosing conditionals without naming them. */
function affectsAll({ added, removed, replacedFiles }: SectionChanges, required: readonly Section[]): boolean {
  const isGlobal = ({ keyword }: Section): boolean => keyword === "global";
  const setsContext = ({ keyword, text, isDeclared }: Section): boolean =>
    !isDeclared && (keyword === "" || keyword === "defaults" || !closesConditionals(text));
  if ([...added, ...removed].some(setsContext)) return true;

  const oldGlobals = new Set(removed.filter(isGlobal).flatMap(linesOf));
  const newGlobals = new Set(added.filter(isGlobal).flatMap(linesOf));
  const losesSetting = [...oldGlobals.difference(newGlobals)].some((line) => !INDEPENDENT.test(line));
  const gainsSetting = [...newGlobals.difference(oldGlobals)].some(
    (line) => !INDEPENDENT.test(line) && !line.startsWith("lua-load"),
  );
  const namesReplacedFile = (section: Section): boolean => intersects(referencesOf(section), replacedFiles);
  return losesSetting || gainsSetting || required.filter(isGlobal).some(namesReplacedFile);
}

function changedNames({ added, removed, files }: SectionChanges): Set<string> {
  const names = new Set([...files, ...added.flatMap(findClaims)]);
  // Ignore a changed frontend whose name and stick table stay the same. Backends can use nothing else of it, and names
  // such as "http" are also common words.
  const interfaceOf = (section: Section): string =>
    [section.name, ...linesOf(section).filter((line) => line.startsWith("stick-table"))].join("\n");
  const frontends = new Set(added.filter(({ keyword }) => keyword === "frontend").map(interfaceOf));
  for (const section of removed) {
    if (section.keyword !== "frontend" || !frontends.has(interfaceOf(section))) names.add(section.name);
  }
  for (const { keyword } of [...added, ...removed]) if (keyword === "defaults") names.add(IMPLICIT_DEFAULTS);
  return names;
}

/**
 * Finds the sections that refer to these names, and the backends that inherit such a profile. HAProxy resolves a
 * profile's references only for the backends that inherit it.
 */
function findDependents(index: readonly Span[], changed: ReadonlySet<string>): Set<Section> {
  const found = new Set<Section>();
  for (let names = changed; names.size > 0;) {
    const sections = findReferrers(index, names).filter((section) => !found.has(section));
    for (const section of sections) found.add(section);
    names = new Set(sections.filter(({ keyword }) => keyword === "defaults").map(({ name }) => name));
  }
  return found;
}

function findNamed(index: readonly Span[], names: ReadonlySet<string>): Section[] {
  const spans = index.filter((span) => intersects(span.names, names));
  return spans.flatMap(({ sections }) => sections.filter(({ name }) => names.has(name)));
}

/** The backends and profiles that refer to one of these names. */
function findReferrers(index: readonly Span[], names: ReadonlySet<string>): Section[] {
  const isReferrer = (section: Section): boolean => section.isDeclared && intersects(referencesOf(section), names);
  const spans = index.filter(({ references }) => intersects(references, names));
  return spans.flatMap(({ sections }) => sections.filter(isReferrer));
}
