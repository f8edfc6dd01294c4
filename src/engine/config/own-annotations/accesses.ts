/** Finds and renames the uses of annotation settings in a template's text. */

const STRING = String.raw`"(?:[^"\\\n]|\\.)*"|\x60[^\x60]*\x60`;
/** `s.name` or `s["name"]`, also on `settings` and `a.settings`. Strings match too, so that their text is skipped. */
const ACCESS = new RegExp(
  String.raw`(?<![\w.])(?<variable>s|settings|a\.settings)(?:\.(?<field>\w+)|\["(?<key>[^"\n]*)"\])` +
    String.raw`(?<assignment>\s*=(?!=))?|${STRING}`,
  "g",
);
const DERIVED = /(?<=\bDerive\([^,]+,[^,]+,\s*")[^"]+/g;
/** A setting's name in an access, in `a.sources`, or as the argument after the context, as in `Invalid(a, "name", …)`. */
const NAME = /(?<=(?:(?<![\w.])s|\bsettings|\bsources)\["|\(a,\s*")[\w-]+(?=")/g;
const FIELD = /(?<=(?:(?<![\w./-])s|\bsettings|\bsources)\.)\w+/g;
const CONTEXT_KEY = /(?<=\bextraContext(?:\.\w+)*\.(?:settings|sources)(?:\.|\["))[\w-]+/g;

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

export const findInheritedAccesses = (code: string): Access[] =>
  findAccesses(code).filter(({ variable }) => !declares(code, variable));

/** Whether the variable gets a loop's items, a part of `extraContext`, or a value that is not made from settings. */
function holdsOtherMap(code: string, variable: string): boolean {
  const asItem = String.raw`\bfor +(?:\w+, *)?${variable}\b|\b${variable} *=>`;
  const declaration = String.raw`(?:\bvar +${variable} *=|\b${variable} *:=) *`;
  return new RegExp(String.raw`${asItem}|${declaration}(?:extraContext|(?![^\n;%]*(?:[sS]ettings|\bs\b)))`).test(code);
}

/** The keys of other maps that `renameSettings` would take for settings, as after `settings := extraContext.shop`. */
export const listOtherKeys = (code: string): string[] => [
  ...findAccesses(code).flatMap(({ variable, setting }) => (holdsOtherMap(code, variable) ? setting : [])),
  ...(code.match(CONTEXT_KEY) ?? []),
];

export const listAssignedSettings = (code: string): string[] => [
  ...findAccesses(code).flatMap(({ setting, isAssignment }) => (isAssignment ? setting : [])),
  ...(code.match(DERIVED) ?? []),
];

/** The name under which a user's setting is kept apart. It has the same length, so positions in templates stay. */
export const toOwnSetting = (name: string): string => name.toUpperCase();

export function renameSettings(text: string, names: readonly string[]): string {
  const rename = (name: string): string => (names.includes(name) ? toOwnSetting(name) : name);
  return text.replaceAll(NAME, rename).replaceAll(FIELD, rename);
}
