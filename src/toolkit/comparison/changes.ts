/**
 * Collects the differences between the rules that get the same requests, as one change for each route. If `/admin`
 * loses its allow list, one `RouteChange` has both its listeners, the removed setting, and a request whose 403 became
 * 200.
 */
import { nameOf } from "../../diagnosis/explain/index.ts";
import type { ExposureChanges } from "./exposure/changes.ts";
import type { ObjectChanges } from "./object-changes.ts";
import {
  allSettingsOf,
  forwardsToPods,
  gatewayOf,
  isGuarded,
  keyOfListener,
  type Rule,
  type RuleIndex,
} from "./rules/rules.ts";
import { compareSettings, PROTECTIONS, worstOf } from "./rules/setting-changes.ts";
import { ofKind, selectsClients, valueOf } from "./rules/setting.ts";
import type { Side } from "./sides.ts";
import { textGuardsOf } from "./text-guards/settings.ts";
import type { RequestDifference } from "./traffic/differences.ts";
import type { Listener, Probe } from "./traffic/probe.ts";
import type { Protection, RouteChange, SettingChange } from "./types.ts";

/** The rules that get a request which was made for `source`. */
export interface Pair {
  readonly source: Rule;
  readonly before: Rule | undefined;
  readonly after: Rule | undefined;
}

/** A `RouteChange` that is still being collected. */
interface Draft extends Pick<RouteChange, "route" | "host" | "before" | "after"> {
  readonly matcher: string;
  readonly listeners: Map<string, Listener>;
  readonly gateways: Set<string>;
  readonly settings: Map<string, SettingChange>;
  readonly requests: Map<string, RequestDifference>;
  isBroken: boolean;
}

const worstFirst = (a: { protection: Protection }, b: { protection: Protection }): number =>
  PROTECTIONS.indexOf(a.protection) - PROTECTIONS.indexOf(b.protection);

const changeOfRoute = (change: SettingChange["change"]): SettingChange => ({
  kind: "route",
  setting: "route",
  change,
  protection: "kept",
  fields: [],
});

/** An error or a missing route is no protection. The settings and `HiddenPaths` tell whether a redirect was one. */
function wasRefused(status = "", rule: Rule | undefined): boolean {
  if (rule === undefined || rule.isImplicit) return /^40[13]$/.test(status);
  return status.startsWith("4") || (status === "no response" && isGuarded(rule));
}

/** Examples cannot show that an expression or a condition still matches all that the former rule did. */
function mayEscapeGuards(before: Rule, after: Rule): boolean {
  if (before.conditions.length > 0 || before.match === "regex" || after.match === "regex") return isGuarded(before);
  return after.conditions.length > 0 && before.settings.some(selectsClients);
}

const lacksPods = ({ settings }: Rule): boolean =>
  ofKind(settings, "pods").some((each) => valueOf(each, "pod port") === "");

/** The same rule, if the index has it only with another priority. The id of such a rule covers its match. */
function findReordered({ priority, key, host, id, listener }: Rule, index: RuleIndex): Rule | undefined {
  if (priority === undefined || index.byKey.has(key)) return undefined;
  const isSame = (other: Rule): boolean => other.id === id && keyOfListener(other.listener) === keyOfListener(listener);
  return index.ofHost(host).find(isSame);
}

const changeOfPriority = (before: Rule, after: Rule): SettingChange => ({
  ...changeOfRoute("changed"),
  setting: "priority",
  fields: [{ name: "priority", before: String(before.priority ?? ""), after: String(after.priority ?? "") }],
});

export class Changes {
  readonly #before: RuleIndex;
  readonly #after: RuleIndex;
  readonly #exposure: ExposureChanges;
  readonly #objects: ObjectChanges;
  readonly #unserved: ReadonlySet<string>;
  readonly #drafts = new Map<string, Draft>();
  readonly #exposed = new Set<string>();
  readonly #compared = new Set<string>();

  constructor(before: Side, after: Side, exposure: ExposureChanges, objects: ObjectChanges) {
    this.#objects = objects;
    this.#before = before.rules;
    this.#after = after.rules;
    this.#exposure = exposure;
    const served = new Set(after.rules.all.map(({ object }) => object));
    this.#unserved = new Set(after.version.objects.map(nameOf)).difference(served);
  }

  #draftOf({ source, before, after }: Pair): Draft {
    // The change belongs to the rule that came or went, and not to the one that gets its requests otherwise.
    const isGone = before !== undefined && !this.#after.byKey.has(before.key);
    const { matcher, route, host } = (isGone ? before : (after ?? before)) ?? source;
    // A new priority can hand a rule's requests to several others, each with its own guards.
    const successor = isGone && findReordered(before, this.#after) ? after?.matcher : undefined;
    const key = JSON.stringify([matcher, before?.object, after?.object, successor]);
    const draft: Draft = this.#drafts.get(key) ?? {
      matcher,
      route,
      host,
      before: before?.object,
      after: after?.object,
      isBroken: false,
      listeners: new Map(),
      gateways: new Set(),
      settings: new Map(),
      requests: new Map(),
    };
    this.#drafts.set(key, draft);
    draft.listeners.set(keyOfListener(source.listener), source.listener);
    for (const gateway of [before, after].map((rule) => rule && gatewayOf(rule))) {
      if (gateway) draft.gateways.add(gateway);
    }
    return draft;
  }

  /** The guards that a new rule lacks, although the rules that it succeeds had them. */
  #compareWithPredecessors(before: Rule | undefined, after: Rule): SettingChange[] {
    const wasServedHere = before?.host === after.host && !before.isImplicit && !before.alwaysAnswers;
    if (this.#before.byKey.has(after.key) || !forwardsToPods(after) || wasServedHere) return [];
    const predecessors = this.#exposure.listPredecessors(after);
    const changes = predecessors.flatMap((old) => compareSettings(allSettingsOf(old), allSettingsOf(after)));
    const isNeedless = (setting: string): boolean => setting === "HTTPS redirect" && after.listener.scheme === "https";
    return changes.filter(({ protection, setting }) => protection !== "kept" && !isNeedless(setting));
  }

  /** Why another rule now gets the requests. Undefined if both versions have both rules. */
  #compareMatches(before: Rule, after: Rule): SettingChange | undefined {
    const isGone = !this.#after.byKey.has(before.key);
    const isNew = !this.#before.byKey.has(after.key);
    const protection = isGone && isNew && mayEscapeGuards(before, after) ? "unverified" : "kept";
    const fields = [{ name: "match", before: before.route, after: after.route }];
    const reordered = findReordered(after, this.#before);
    if (reordered?.key === before.key) return { ...changeOfPriority(before, after), protection };
    if (reordered !== undefined || findReordered(before, this.#after) !== undefined) {
      return { ...changeOfRoute("changed"), setting: "winning rule", protection, fields };
    }
    if (isGone && isNew) return { ...changeOfRoute("changed"), protection, fields };
    if (isGone) return changeOfRoute("removed");
    return isNew ? changeOfRoute("added") : undefined;
  }

  #compareRules({ before, after }: Pair): SettingChange[] {
    if (after === undefined) return before === undefined ? [] : [changeOfRoute("removed")];
    const inherited = this.#compareWithPredecessors(before, after);
    if (before === undefined || (before.isImplicit && !after.isImplicit)) {
      const reordered = findReordered(after, this.#before);
      return [reordered === undefined ? changeOfRoute("added") : changeOfPriority(reordered, after), ...inherited];
    }
    if (before.isClosed || after.isClosed) return [];
    const changes = [...compareSettings(allSettingsOf(before), allSettingsOf(after)), ...inherited];
    const ofMatch = this.#compareMatches(before, after);
    if (ofMatch !== undefined) changes.push(ofMatch);
    // A rule that reaches no pod needs no guard.
    return forwardsToPods(after) ? changes : changes.map((change) => ({ ...change, protection: "kept" }));
  }

  addSettings(pair: Pair): void {
    const { before, after } = pair;
    const key = JSON.stringify([before?.key, before?.id, after?.key, after?.id]);
    if (this.#compared.has(key)) return;
    this.#compared.add(key);
    for (const change of this.#compareRules(pair)) this.#draftOf(pair).settings.set(JSON.stringify(change), change);
    if (before === undefined || after === undefined) return;
    // The requests were sent without the guards that HAPTIC cannot run, but in a cluster they close the rule.
    const gainsTextGuard = textGuardsOf(before).length === 0 && textGuardsOf(after).length > 0;
    if (forwardsToPods(before) && gainsTextGuard) this.#draftOf(pair).isBroken = true;
  }

  /** Keeps the first example of a path that the old rule kept from the pods. */
  addExposedPath(pair: Pair, path: string): void {
    this.#exposed.add(pair.source.key);
    const { settings } = this.#draftOf(pair);
    const kind = "exposed_path";
    if (settings.has(kind)) return;
    const fields = [{ name: "path", before: "", after: path }];
    settings.set(kind, { kind, setting: "exposed path", change: "added", protection: "lost", fields });
  }

  /** Whether a request that a pod answered now fails, although its route was not deleted or given a fixed response. */
  #breaks({ before, after }: Pair, { field, before: old, after: now = "" }: RequestDifference): boolean {
    if (field !== "status" || old !== "200" || before === undefined) return false;
    if (after === undefined || after.isImplicit) return this.#unserved.has(before.object);
    if (after.isClosed) return true;
    return !after.alwaysAnswers && (now.startsWith("5") || (now === "no response" && lacksPods(after)));
  }

  /** Keeps the first example for each field, and the first that exposes a pod or fails. */
  addRequest(pair: Pair, probe: Probe, difference: RequestDifference): void {
    const isExposed = difference.isExposed && wasRefused(difference.before, pair.before);
    if (isExposed) this.#exposed.add(pair.source.key);
    const isBroken = !probe.withoutPods && probe.upstreamStatus === undefined && this.#breaks(pair, difference);
    const draft = this.#draftOf(pair);
    draft.isBroken ||= isBroken;
    const { requests } = draft;
    const key = `${difference.field} ${isExposed} ${isBroken}`;
    if (!requests.has(key)) requests.set(key, { ...difference, isExposed });
  }

  isExposed({ key }: Rule): boolean {
    return this.#exposed.has(key);
  }

  get matchers(): Set<string> {
    return new Set(this.#drafts.values().map(({ matcher }) => matcher));
  }

  #listOtherOwners({ host, route, before }: Draft): string[] {
    const serving = this.#after.ofHost(host).filter((rule) => rule.route === route && forwardsToPods(rule));
    const owners = new Set(serving.map(({ object }) => object));
    return [...owners].filter((object) => object !== before);
  }

  #toRouteChange(draft: Draft): RouteChange {
    const { route, host, before, after, isBroken } = draft;
    const settings = [...draft.settings.values()].sort(worstFirst);
    const requests = [...draft.requests.values()].sort((a, b) => Number(b.isExposed) - Number(a.isExposed));
    const protection = requests[0]?.isExposed ? "lost" : worstOf(settings);
    const listeners = [...draft.listeners.values()];
    const gateways = [...draft.gateways];
    const change = { route, host, protection, isBroken, before, after, listeners, gateways, settings, requests };
    const servedBy = after === undefined ? this.#listOtherOwners(draft) : [];
    if (servedBy.length > 0) return { ...change, servedBy };
    if (protection === "kept" || before === undefined || before !== after) return change;
    return { ...change, annotations: this.#objects.listAnnotations(before) };
  }

  list(): RouteChange[] {
    const changes = [...this.#drafts.values()].map((draft) => this.#toRouteChange(draft));
    return changes.sort((a, b) => worstFirst(a, b) || a.route.localeCompare(b.route, "en"));
  }
}
