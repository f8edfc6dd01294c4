/**
 * Compares the settings of two routes, and decides whether the second admits more. If an allow list goes from
 * 10.0.0.0/16 to 10.0.0.0/8, protection is `lost`, and in the other direction `kept`. A new password is `unverified`.
 */
import type { Protection, SettingChange } from "../types.ts";
import { containsAll } from "../../../diagnosis/route-table/index.ts";
import { gainsAuthExemption, keepsSnippetGuards } from "./nginx-snippets.ts";
import { type Field, hasKind, ofKind, type Setting, shown, TEXT_GUARD, valueOf } from "./setting.ts";

/** Rates the change of one field. Each rating below is named after what the field holds. */
type Rating = (before: Field, after: Field) => Protection;

export const PROTECTIONS: readonly Protection[] = ["lost", "unverified", "kept"];
const MAX_ITEMS = 4;
const IDENTITY = /user|auth(?!orization)|email|role|group|tenant|admin/;

export const worstOf = (parts: readonly { readonly protection: Protection }[]): Protection =>
  PROTECTIONS.find((level) => parts.some(({ protection }) => protection === level)) ?? "kept";

const lostIf = (condition: boolean): Protection => (condition ? "lost" : "kept");
const wordsOf = ({ items }: Field): Set<string> => new Set(items.flatMap((item) => item.split(" ")));
const hasNewItem = (before: Field, after: Field): boolean => !new Set(after.items).isSubsetOf(new Set(before.items));

const harmless: Rating = () => "kept";
const maximum: Rating = (before, after) => {
  const increase = Number(after.items[0] ?? 0) - Number(before.items[0] ?? 0);
  return Number.isNaN(increase) ? "unverified" : lostIf(increase > 0);
};
const minimum: Rating = (before, after) => maximum(after, before);
const admitted: Rating = (before, after) => lostIf(!wordsOf(after).isSubsetOf(wordsOf(before)));
const required: Rating = (before, after) => admitted(after, before);
const admittedNetworks: Rating = ({ networks: before }, { networks: after }) =>
  before || after ? lostIf(!containsAll(before ?? [], after ?? [])) : "unverified";
const admittedOrigins: Rating = (before, after) => (wordsOf(before).has("*") ? "kept" : admitted(before, after));
const admittedGroups: Rating = (before, after) => lostIf(hasNewItem(before, after));
/** This list has several sections, and an empty one admits everyone. */
const signInGroups: Rating = (before, after) =>
  hasNewItem(before, after) && !after.items.includes("") ? "lost" : "unverified";
const credentials: Rating = (before, after) => (hasNewItem(before, after) ? "unverified" : "kept");
const verifyMode: Rating = (before, after) =>
  lostIf(after.items[0] !== "required" && before.items[0] !== "optional_no_ca");
const unknown: Rating = () => "unverified";
/** For a restriction that applies only while it has a value. */
const optional =
  (rate: Rating): Rating =>
  (before, after) => {
    if (before.items.length === 0) return "kept";
    return after.items.length === 0 ? "lost" : rate(before, after);
  };

/** By the direction in which a step's catalog entry says that a field gets `looser`. */
const DIRECTIONS: ReadonlyMap<string | undefined, Rating> = new Map([
  ["higher", maximum],
  ["lower", minimum],
  ["more", admitted],
  ["fewer", required],
  ["wider", admittedNetworks],
  ["narrower", (before, after) => admittedNetworks(after, before)],
  ["empty", optional(unknown)],
  ["never", harmless],
]);

/** By `KIND.FIELD`, for settings that are no steps and for fields that no direction describes. */
const RATINGS: readonly (readonly [RegExp, Rating])[] = [
  [/^hsts\.max-age$/, minimum],
  [/^(waf\.exceptions|client_ca\.ignored|any\.any of)$/, admitted],
  [/^hsts\.directives$|^pod_tls\.checks$/, required],
  [/^pod_tls\.CA$/, optional(unknown)],
  [/cors\.origins$/, admittedOrigins],
  [/jwt\.emails$/, optional(admitted)],
  [/jwt\.groups$/, optional(admittedGroups)],
  [/^sign_in\.groups$/, optional(signInGroups)],
  [/^(basic_auth|api_key)\.list$/, credentials],
  [/^client_(certificate|ca)\.mode$/, verifyMode],
];

/** A change to a guard is unverified unless its direction is known. */
function ratingOf({ kind, isGuard, looser = "" }: Setting, field: string): Rating {
  const directions = new Map(looser.split(/\s+/).map((pair) => pair.split(":") as [string, string]));
  const declared = DIRECTIONS.get(directions.get(field) ?? directions.get("*"));
  const known = declared ?? RATINGS.find(([pattern]) => pattern.test(`${kind}.${field}`))?.[1];
  return known ?? (isGuard || kind === "client_header" ? unknown : harmless);
}

/** The settings that weaken a route's guards by being there. */
function rateAddition(added: Setting, former: readonly Setting[]): Protection {
  const { kind, fields } = added;
  // It may switch another guard off, as an exception to a WAF does.
  if (kind === TEXT_GUARD) return "unverified";
  if (kind === "any") return lostIf(former.some(({ label }) => fields["any of"]!.items.includes(label)));
  if (kind === "client_header") return lostIf(hasKind(former, /^(allow|deny)$|_limit$/));
  if (kind === "path_as_sent" || gainsAuthExemption([], added)) {
    return lostIf(former.some(({ label }) => label === "external auth"));
  }
  return "kept";
}

/** Of a long list, it shows only the items that the other version lacks. */
function describeField(own: Field, other: Field): string {
  if (own.items.length === 0) return "";
  if (!own.isPublic) return "***";
  if (Math.max(own.items.length, other.items.length) <= MAX_ITEMS) return own.items.join(", ");
  const differing = [...new Set(own.items).difference(new Set(other.items))];
  return [...differing, ...(differing.length < own.items.length ? ["…"] : [])].join(", ");
}

function compareFields(before?: Setting, after?: Setting): Pick<SettingChange, "fields" | "protection"> {
  const setting = (before ?? after)!;
  const { kind } = setting;
  const pairs = Object.keys({ ...before?.fields, ...after?.fields })
    .map((name) => ({ name, old: before?.fields[name] ?? shown(), now: after?.fields[name] ?? shown() }))
    .filter(({ old, now }) => JSON.stringify(old.items) !== JSON.stringify(now.items));
  if (before && after && kind !== after.kind) pairs.push({ name: "kind", old: shown(kind), now: shown(after.kind) });
  const ratings = pairs.map(({ name, old, now }) => {
    // After an upgrade, only the newer catalog knows the direction of a field that it has added.
    const isNewField = after?.kind === kind && !(name in setting.fields);
    return { protection: ratingOf(isNewField ? { ...setting, looser: after.looser } : setting, name)(old, now) };
  });
  return {
    protection: worstOf(ratings),
    fields: pairs.map(({ name, old, now }) => ({
      name,
      before: describeField(old, now),
      after: describeField(now, old),
    })),
  };
}

/** Removes the first setting that passes the test, and returns it. */
function take(settings: Setting[], test: (setting: Setting) => boolean): Setting | undefined {
  const index = settings.findIndex(test);
  return index < 0 ? undefined : settings.splice(index, 1)[0];
}

/** Removing one of several sufficient checks admits fewer clients, as long as another remains. */
function wasAlternative({ label }: Setting, before: readonly Setting[], after: readonly Setting[]): boolean {
  const choices = before.find(({ kind }) => kind === "any")?.fields["any of"]!.items ?? [];
  const isUnique = choices.every((choice) => before.filter((each) => each.label === choice).length === 1);
  return isUnique && choices.includes(label) && after.some((each) => choices.includes(each.label));
}

/** The request header that a step keeps clients from sending to the pods, if they may trust it. */
function blockedHeader(setting: Setting): string | undefined {
  const operation = setting.kind === "header" ? valueOf(setting, "operation") : setting.kind;
  const name = valueOf(setting, "name").toLowerCase();
  const isBlocked =
    operation === "remove_request_header" || (operation === "set_request_header" && IDENTITY.test(name));
  return isBlocked ? name : undefined;
}

function rateRemoval(old: Setting, before: readonly Setting[], after: readonly Setting[]): Protection {
  const header = blockedHeader(old);
  if (header !== undefined && !after.some((each) => blockedHeader(each) === header)) return "unverified";
  if (!old.isGuard || wasAlternative(old, before, after)) return "kept";
  // An NGINX snippet, a backend's rules or another controller's filter may only have set headers.
  return old.kind === TEXT_GUARD || /^(nginx_|pod_rules$|flag$)/.test(old.kind) ? "unverified" : "lost";
}

function reordersTextGuards(before: readonly Setting[], after: readonly Setting[]): boolean {
  const orderOf = (own: readonly Setting[], other: readonly Setting[]): string => {
    const labels = ofKind(own, TEXT_GUARD).map(({ label }) => label);
    return labels.filter((label) => other.some((each) => each.label === label)).join();
  };
  return orderOf(before, after) !== orderOf(after, before);
}

function changeOfOrder(setting: string, protection: Protection): SettingChange {
  return { kind: "order", setting, change: "changed", protection, fields: [] };
}

const isEqual = (a: Setting, b: Setting): boolean => a.label === b.label && compareFields(a, b).fields.length === 0;
const isOfSnippet = ({ kind }: SettingChange): boolean => /^nginx_(server|location|access)$/.test(kind);

/** Pairs equal settings first, and then the others by their labels. What remains was removed or added. */
export function compareSettings(before: readonly Setting[], after: readonly Setting[]): SettingChange[] {
  const unpaired = [...after];
  const differing = before.filter((old) => take(unpaired, (each) => isEqual(old, each)) === undefined);
  const changes = differing.map((old): SettingChange => {
    const now = take(unpaired, ({ label }) => label === old.label);
    const change = { kind: old.kind, setting: old.label, ...compareFields(old, now) };
    if (now === undefined) return { ...change, change: "removed", protection: rateRemoval(old, before, after) };
    return { ...change, change: "changed", protection: gainsAuthExemption([old], now) ? "lost" : change.protection };
  });
  for (const now of unpaired) {
    const { fields } = compareFields(undefined, now);
    const protection = rateAddition(now, before);
    changes.push({ kind: now.kind, setting: now.label, change: "added", protection, fields });
  }
  if (reordersTextGuards(before, after)) changes.push(changeOfOrder("order of guards", "unverified"));
  if (changes.length === 0) {
    const hasSameOrder = before.every((old, index) => isEqual(old, after[index]!));
    return hasSameOrder ? [] : [changeOfOrder("order of steps", "kept")];
  }
  if (!changes.some(isOfSnippet) || !keepsSnippetGuards(before, after)) return changes;
  return changes.map((change) => (isOfSnippet(change) ? { ...change, protection: "kept" } : change));
}
