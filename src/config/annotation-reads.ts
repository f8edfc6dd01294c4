/** Warns about annotation hooks that read a setting which nothing sets. Such a read is always nil. */
import { describeChoices } from "../common/spelling.ts";
import { blankComments } from "./argument-checks.ts";
import type { Assembled } from "./assemble.ts";
import type { JsonMap } from "./merge.ts";
import type { ConfigProblem } from "./problems.ts";
import { readRouteCatalog } from "./route-catalog.ts";
import { type ConfigTemplate, toTemplateSources } from "./sources.ts";

const HOOK_PREFIX = "annotation-";
const STRING = String.raw`"(?:[^"\\\n]|\\.)*"|\x60[^\x60]*\x60`;
/** `s.name` or `s["name"]`, also on `settings` and `a.settings`. Strings match too, so that their text is skipped. */
const ACCESS = new RegExp(
  String.raw`(?<![\w.])(?<variable>s|settings|a\.settings)(?:\.(?<field>\w+)|\["(?<key>[^"\n]*)"\])` +
    String.raw`(?<assignment>\s*=(?!=))?|${STRING}`,
  "g",
);
const DERIVED = /(?<=\bDerive\([^,]+,[^,]+,\s*")[^"]+/g;

interface Access {
  readonly variable: string;
  readonly setting: string;
  readonly isAssignment: boolean;
  readonly offset: number;
}

const findAccesses = (code: string): Access[] =>
  [...code.matchAll(ACCESS)].flatMap(({ groups: { variable, field, key, assignment } = {}, index }) =>
    variable === undefined
      ? []
      : { variable, setting: field ?? key!, isAssignment: assignment !== undefined, offset: index },
  );

/** Whether the snippet has a variable of this name, which hides the inherited one. */
const declares = (code: string, variable: string): boolean =>
  new RegExp(String.raw`(?:\b(?:var|for) +|func\(|, *)${variable} +\w|\b${variable}(?:, *\w+)* *(?::=|=>)`).test(code);

/** The declared settings, and those that a template assigns. */
function listSettings({ spec }: Assembled, sources: readonly ConfigTemplate[]): string[] {
  const contexts = [
    spec.templatingSettings?.extraContext,
    spec.templatingSettings?.testExtraContext,
    ...Object.values(spec.validationTests ?? {}).map(({ extraContext }) => extraContext),
  ];
  const declared = contexts.flatMap((context = {}) => {
    const { features, dialects } = readRouteCatalog(context as JsonMap);
    const annotations = dialects.flatMap((dialect) => dialect.annotations);
    return [
      ...features.flatMap(({ settings }) => settings.map(({ name }) => name)),
      ...annotations.flatMap(({ setting, defaults = {} }) => [setting, ...Object.keys(defaults)]),
    ];
  });
  const assigned = sources.flatMap(({ text }) => [
    ...findAccesses(text).flatMap(({ setting, isAssignment }) => (isAssignment ? setting : [])),
    ...(text.match(DERIVED) ?? []),
  ]);
  return [...new Set([...declared, ...assigned])];
}

/** Checks the hooks of all objects except `skipped`. */
export function checkAnnotationReads(assembled: Assembled, skipped: ReadonlySet<string>): ConfigProblem[] {
  const sources = toTemplateSources(assembled);
  const hooks = sources.filter(({ name, origin }) => name.startsWith(HOOK_PREFIX) && !skipped.has(origin.object));
  if (hooks.length === 0 || assembled.spec.templatingSettings?.extraContext?.["annotationSettings"] === undefined)
    return [];
  const settings = listSettings(assembled, sources);
  return hooks.flatMap(({ text, origin: { object, field } }) => {
    const code = blankComments(text);
    return findAccesses(code)
      .filter(({ variable, setting }) => !settings.includes(setting) && !declares(code, variable))
      .map(({ setting, offset }): ConfigProblem => {
        const advice = describeChoices(setting, settings, "a setting that extraContext.annotationDialects declares");
        const message = `no annotation has the setting "${setting}"; ${advice}`;
        return { kind: "ignored", object, field, message, templateLine: text.slice(0, offset).split("\n").length };
      });
  });
}
