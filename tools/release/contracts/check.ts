/**
 * Compares today's libraries with the last release's. Each snippet and pattern either keeps its contract, so that
 * users' copies of it and of its callers work, or is listed as removed, so that they do not load. The comparison sees
 * names and types, not behavior.
 */
import { globMatches } from "../../../src/engine/templating/runtime/glob.ts";
import type { Call } from "./compile.ts";
import type { Libraries } from "./libraries.ts";
import type { Release } from "./release.ts";
import { checkRemovals, isCopyAccepted } from "./removals.ts";
import { describeChange, isKept, structOf } from "./types.ts";

const passes = (variable: string) => (call: Call) => call.variables.has(variable);

/** Today's callers must pass the variables that old code under this name or pattern uses. */
function comparePassedVariables(name: string, used: Set<string>, release: Release, today: Libraries): string[] {
  const before = release.callsOf(name);
  const after = today.callsOf(name);
  return [...used].flatMap((variable) => {
    const isOptional = !before.every(passes(variable));
    const isPassed = isOptional ? after.some(passes(variable)) : after.every(passes(variable));
    if (!isPassed) return `no longer inherits ${variable}`;
    const typesIn = (calls: readonly Call[]) => calls.flatMap(({ variables }) => variables.get(variable)?.type ?? []);
    const old = typesIn(before);
    const changed = typesIn(after).find((type) => !old.some((each) => isKept(each, type)));
    return changed === undefined ? [] : `inherits ${variable}, which ${describeChange(old[0]!, changed)}`;
  });
}

/** A copy of this template must pass the variables that today's snippets need. */
function compareCalls(caller: string, release: Release, today: Libraries): string[] {
  const inherits = (variable: string): boolean =>
    today.callsOf(caller).length > 0 && today.callsOf(caller).every(passes(variable));

  function findLacking({ variables }: Call, snippet: string): string[] {
    const calls = today.callsOf(snippet);
    return [...today.variablesNeededBy(snippet)].flatMap((variable) => {
      // The snippet reads it with `default`.
      if (!calls.every(passes(variable))) return [];
      const given = variables.get(variable);
      if (given?.isLocal !== true) return inherits(variable) ? [] : `does not pass ${variable} to ${snippet}`;
      const needed = calls.map((call) => call.variables.get(variable)!.type);
      if (needed.some((type) => isKept(given.type, type))) return [];
      return `passes ${variable} to ${snippet}, which ${describeChange(given.type, needed[0]!)}`;
    });
  }

  const calls = release.compiled.calls.filter((call) => call.caller === caller);
  const lacking = calls.flatMap((call) =>
    globMatches(call.target, [...today.snippets])!.flatMap((snippet) => findLacking(call, snippet)),
  );
  return lacking.map((text) => `a copy ${text}`);
}

/** Copies of the importers must find the old exports, and today's importers must still use those of a copy. */
function compareOldExports(snippet: string, release: Release, today: Libraries): string[] {
  const current = today.compiled.exports.get(snippet);
  if (current === undefined) return [];
  return [...(release.compiled.exports.get(snippet) ?? [])].flatMap(([name, { type }]) => {
    const isPublic = release.publicNames.has(`export ${snippet} ${name}`);
    const wasUsed = release.usedExports.has(`${snippet}.${name}`);
    const isUsed = today.usedExports.has(`${snippet}.${name}`);
    if (!isPublic && !wasUsed && !isUsed) return [];
    const after = current.get(name)?.type;
    if (after === undefined) return `no longer exports ${name}`;
    if (!isKept(type, after)) return `exports ${name}, which ${describeChange(type, after)}`;
    const isBypassed = !isPublic && !isUsed && !today.usesOwnExport(snippet, name);
    return isBypassed ? `nothing uses ${name} any more, so a change to it would be lost` : [];
  });
}

/** A copy must have the exports and fields that today's importers use. */
function compareNewExports(snippet: string, release: Release, today: Libraries): string[] {
  const old = release.compiled.exports.get(snippet);
  return [...(today.compiled.exports.get(snippet) ?? [])].flatMap(([name, { kind, type }]) => {
    if (old === undefined || !today.usedExports.has(`${snippet}.${name}`)) return [];
    const before = old.get(name)?.type;
    if (before === undefined) return `a copy lacks the new export ${name}`;
    const fields = kind === "type" ? [...(structOf(type)?.fields.keys() ?? [])] : [];
    return fields
      .filter((field) => structOf(before)?.fields.has(field) !== true)
      .map((field) => `a copy lacks the new field ${name}.${field}`);
  });
}

/** A replacement that has only a `template` keeps the bundled snippet's `incremental`. */
function compareIncremental(snippet: string, release: Release, today: Libraries): string[] {
  const [before, after] = [release, today].map(({ spec }) => spec.templateSnippets?.[snippet]?.incremental);
  const changed = (["source", "group", "mode"] as const).filter((field) => before?.[field] !== after?.[field]);
  const [old, current] = [before, after].map(
    (each) => new Set([...(each?.effects ?? []), ...(each?.consumes ?? []), ...(each?.optionalConsumes ?? [])]),
  );
  return [
    ...changed.map((field) => `has another incremental.${field}`),
    ...[...old!.difference(current!)].map((name) => `no longer has ${name} in its effects or consumes`),
  ];
}

function compareUse(snippet: string, release: Release, today: Libraries): string[] {
  const isRendered = (libraries: Libraries): boolean => libraries.callsOf(snippet).length > 0;
  const isImported = (libraries: Libraries): boolean => libraries.compiled.exports.has(snippet);
  return Object.entries({ rendered: isRendered, imported: isImported })
    .filter(([, isUsed]) => isUsed(release) && !isUsed(today))
    .map(([use]) => `is no longer ${use}, so a change to it would be lost`);
}

function compareTemplate(name: string, release: Release, today: Libraries): string[] {
  const isEdited = release.templates.get(name) !== today.templates.get(name);
  const isCopied = isEdited && isCopyAccepted(name, release, today);
  return [
    ...compareUse(name, release, today),
    ...compareIncremental(name, release, today),
    ...comparePassedVariables(name, release.variablesUsedBy(name), release, today),
    ...compareOldExports(name, release, today),
    ...(isCopied ? [...compareNewExports(name, release, today), ...compareCalls(name, release, today)] : []),
  ];
}

export function checkContracts(release: Release, today: Libraries): string[] {
  // Types are unreliable after a compile error.
  if (today.compiled.errors.size > 0) return [...today.compiled.errors];

  function report(name: string, changes: readonly string[]): string[] {
    if (changes.length === 0) return [];
    const fix = release.frozen.has(name) ? "Restore its contract" : "Restore its contract, or rename it";
    return [`${name}: ${[...new Set(changes)].join("; ")}. ${fix}`];
  }

  const templates = [...release.templates.keys()].filter((name) => today.templates.has(name));
  const patterns = [...release.patterns.intersection(today.patterns)];
  return [
    ...checkRemovals(release, today),
    ...templates.flatMap((name) => report(name, compareTemplate(name, release, today))),
    ...patterns.flatMap((name) =>
      report(name, comparePassedVariables(name, release.variablesOf(name), release, today)),
    ),
  ];
}
