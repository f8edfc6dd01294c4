/** Gives rules the guards that were set aside, as settings that hold only text. */
import type { Rule } from "../rules/rules.ts";
import { hidden, type Setting, TEXT_GUARD, valueOf } from "../rules/setting.ts";
import type { TextGuard } from "../types.ts";

const toSetting = ({ label, text, isIgnored }: TextGuard): Setting => ({
  kind: isIgnored ? "ignored_text" : TEXT_GUARD,
  label: isIgnored ? `ignored ${label}` : label,
  isGuard: !isIgnored,
  fields: { text: hidden(text) },
});

export const textGuardsOf = ({ settings }: Rule): Setting[] => settings.filter(({ kind }) => kind === TEXT_GUARD);

export function addTextGuards(rules: readonly Rule[], guards: readonly TextGuard[] = []): Rule[] {
  const byObject = Map.groupBy(guards, ({ object }) => object);
  const byMarker = new Map(guards.map((guard) => [guard.marker, toSetting(guard)]));
  const ownGuards = ({ object, id }: Rule): TextGuard[] =>
    // The fourth part of a route's id is the index of its rule.
    (byObject.get(object) ?? []).filter(({ filter }) => !filter || String(filter.rule) === id.split("/")[3]);
  // A server snippet applies to every Ingress of its host.
  const isHostWide = ({ annotation = "", isIgnored }: TextGuard): boolean =>
    !isIgnored && annotation.endsWith("/server-snippet");
  const withServerSnippet = Map.groupBy(
    rules.filter((rule) => ownGuards(rule).some(isHostWide)),
    ({ host }) => host,
  );
  return rules.map((rule) => {
    if (rule.isImplicit) return rule;
    const neighbors = rule.object.startsWith("Ingress ") ? (withServerSnippet.get(rule.host) ?? []) : [];
    const all = new Set([...ownGuards(rule), ...neighbors.flatMap(ownGuards).filter(isHostWide)]);
    const settings = rule.settings.map((each) => byMarker.get(valueOf(each, "name").toLowerCase()) ?? each);
    return { ...rule, settings: [...settings, ...all.values().map(toSetting)] };
  });
}
