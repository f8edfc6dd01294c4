/**
 * Rejects a configuration that relies on a snippet or pattern in `extraContext.removedSnippets`. The list is part of
 * the libraries, not of the controller, so it also fits them during an upgrade or a rollback.
 */
import { globMatcher } from "../templating/index.ts";
import type { Assembled } from "./assemble.ts";
import { Outline } from "./interface/outline.ts";
import { isMap, type JsonMap } from "./merge.ts";
import { type ConfigProblem, fieldPath } from "./problems.ts";
import { type ConfigTemplate, toTemplateSources, warningAt } from "./sources.ts";

export interface Removal {
  /** A snippet's name, or a pattern with `*`. */
  readonly name: string;
  /** The snippet or pattern that does its job now. */
  readonly successor: string;
  /** Users may have a snippet of this name if their own templates render it. */
  readonly allowsOwn: boolean;
  readonly matches: (snippet: string) => boolean;
}

export const isPattern = (name: string): boolean => name.includes("*");

/** An entry is the successor's name. The form `{to: SUCCESSOR}` also sets `allowsOwn`. */
export function readRemovals(settings: JsonMap | undefined): Removal[] {
  const declared = settings?.["removedSnippets"];
  return Object.entries(isMap(declared) ? declared : {}).flatMap(([name, entry]) => {
    const successor = isMap(entry) ? entry["to"] : entry;
    const matches = isPattern(name) ? globMatcher(name) : (snippet: string) => snippet === name;
    if (typeof successor !== "string" || matches === undefined) return [];
    return { name, successor, allowsOwn: isMap(entry), matches };
  });
}

/** A snippet's own entry is more precise than that of its pattern. */
export const findRemoval = (removals: readonly Removal[], snippet: string): Removal | undefined =>
  removals.find(({ name }) => name === snippet) ?? removals.find(({ matches }) => matches(snippet));

const MANUAL = "docs/reference/libraries.md#former-snippet-names";

function describe({ name, successor }: Removal, fix: string): string {
  const subject = isPattern(name) ? "pattern" : "snippet";
  return `the libraries no longer have the ${subject} ${name}, whose successor is ${successor}; ${fix} (${MANUAL})`;
}

export function checkRemovedSnippets(assembled: Assembled): ConfigProblem[] {
  const { templateSnippets = {}, templatingSettings } = assembled.spec;
  const removals = readRemovals(templatingSettings?.extraContext as JsonMap | undefined);
  if (removals.length === 0) return [];
  const own = toTemplateSources(assembled)
    .filter(({ isBundled }) => isBundled !== true)
    .map((source) => ({ source, references: new Outline(source.text).references }));
  const referenced = new Set(own.flatMap(({ references }) => references.map(({ snippet }) => snippet)));
  const isOwnSnippet = (name: string): boolean =>
    own.some(({ source }) => source.name === name) && Object.hasOwn(templateSnippets, name);

  function findViolated(name: string): Removal | undefined {
    const removal = findRemoval(removals, name);
    return removal?.allowsOwn === true && isOwnSnippet(name) && referenced.has(name) ? undefined : removal;
  }

  function rejectSnippet({ name, origin }: ConfigTemplate, removal: Removal): ConfigProblem {
    const target = isPattern(removal.successor) ? "a snippet for that pattern" : "a copy of that";
    const message = describe(
      removal,
      `move your change to ${target} and delete this snippet, or rename it if it is unrelated`,
    );
    return { kind: "structure", object: origin.object, field: fieldPath("spec", "templateSnippets", name), message };
  }

  return own.flatMap(({ source, references }) => {
    const replaced = isOwnSnippet(source.name) ? findViolated(source.name) : undefined;
    if (replaced !== undefined) return rejectSnippet(source, replaced);
    const fix =
      source.origin.overrode === undefined
        ? "use that in the way that the libraries do"
        : `apply your change to a new copy of ${source.name}`;
    return references.flatMap(({ snippet, offset }): ConfigProblem | [] => {
      const removal = findViolated(snippet);
      if (removal === undefined) return [];
      return { ...warningAt(source, offset, describe(removal, fix)), kind: "structure" };
    });
  });
}
