/**
 * Compares which pods anonymous clients reach in two versions. If only `shop.example.com/admin` led to some pods, and
 * it needed a password, then a new rule `beta.example.com/` without one is reported as a `bypass`. `old` is a row of
 * the old version's `ExposureTable`, `now` one of the new version's, and `key` identifies some pods.
 */
import { isDeepStrictEqual } from "node:util";
import { nameOf } from "../../../diagnosis/explain/index.ts";
import { coversHost, coversByPrefix, gatewayOf, isGuarded, type Rule, sharesListener } from "../rules/rules.ts";
import { type Setting, TEXT_GUARD, valueOf } from "../rules/setting.ts";
import type { Side } from "../sides.ts";
import { textGuardsOf } from "../text-guards/settings.ts";
import type { Unverified } from "../types.ts";
import { type Exposure, ExposureTable, sharesGatewayOrClass, wasOpenFor } from "./table.ts";

type Finding = Pick<Unverified, "cause" | "subject" | "object" | "detail">;

function mayRewrite(setting: Setting): boolean {
  if (setting.label.startsWith("rewrite")) return true;
  return setting.kind === TEXT_GUARD && /rewrite|replacePath|(add|strip)Prefix/i.test(valueOf(setting, "text"));
}

const rewritesOf = ({ rule }: Exposure): Setting[] => rule.settings.filter(mayRewrite);
const podKeysOf = (row: Exposure | undefined): string[] => [...(row?.pods.keys() ?? [])];

/** HAPTIC cannot run a text guard and does not know whom it admits, so only the same guard can stand in for it. */
function keepsTextGuards(old: Exposure, now: Exposure): boolean {
  const isKept = (guard: Setting): boolean => now.rule.settings.some((each) => isDeepStrictEqual(each, guard));
  return textGuardsOf(old.rule).every(isKept);
}

/** Whether the rule's own path does not tell which paths its pods get. */
const hasUnknownPaths = (row: Exposure): boolean =>
  /^(regex|stream)$/.test(row.rule.match) || rewritesOf(row).length > 0;

const hasSamePaths = (a: Exposure, b: Exposure): boolean =>
  a.rule.match === b.rule.match && a.rule.path === b.rule.path && isDeepStrictEqual(rewritesOf(a), rewritesOf(b));

const describeGatewayOrClass = ({ rule, className }: Exposure): string =>
  gatewayOf(rule) ?? (className === undefined ? "default IngressClass" : `IngressClass ${className}`);

function describeMove(now: Exposure, former: readonly Exposure[]): string {
  const names = [...new Set(former.map(describeGatewayOrClass))].sort().join(" and the ");
  return `It was reached through the ${names}, and now through the ${describeGatewayOrClass(now)}.`;
}

/** The candidate with the same match as the rule, or else the one with the longest prefix that covers it. */
function findClosest(rule: Rule, candidates: readonly Rule[]): Rule | undefined {
  const same = candidates.find(({ matcher }) => matcher === rule.matcher);
  if (same !== undefined) return same;
  const covering = candidates.filter((each) => coversHost(each, rule.host) && coversByPrefix(each, rule.path));
  return covering.sort((a, b) => b.path.length - a.path.length)[0];
}

export class ExposureChanges {
  readonly #before: ExposureTable;
  readonly #after: ExposureTable;
  /** The names of the objects that the input lacks. */
  readonly #assumed: ReadonlySet<string>;

  constructor(before: Side, after: Side, internal: readonly string[]) {
    const former = before.version.objects;
    this.#before = new ExposureTable(before.rules, former, former, internal);
    this.#after = new ExposureTable(after.rules, after.version.objects, former, internal);
    this.#assumed = new Set([before, after].flatMap(({ version }) => version.assumed ?? []).map(nameOf));
  }

  /** The hosts and rules through which the new version may admit more clients. */
  listOpenings(): Unverified[] {
    const ofRules = this.#after.rows.flatMap((now) => this.#checkRule(now));
    const ofSnippets = this.#after.proxyLocations.flatMap((now) => this.#checkProxyLocation(now) ?? []);
    return [...ofRules, ...ofSnippets].map((finding) => ({ ...finding, isAffected: true, protection: "unverified" }));
  }

  #checkRule(now: Exposure): Finding[] {
    const ofHost = this.#checkHost(now);
    const keys = podKeysOf(now).filter((key) => this.#isNewlyOpen(now, key));
    const ofPods = keys.flatMap((key) => this.#checkPods(now, key) ?? []);
    const bypass = ofPods.find(({ cause }) => cause === "bypass");
    const findings = bypass ? [bypass, ofHost] : [ofHost ?? ofPods[0]];
    return findings.filter((finding) => finding !== undefined);
  }

  #checkProxyLocation(now: Exposure): Finding | undefined {
    const isSame = (old: Exposure): boolean =>
      old.rule.host === now.rule.host && hasSamePaths(old, now) && sharesGatewayOrClass(old, now);
    const knownKeys = new Set(this.#before.proxyLocations.filter(isSame).flatMap(podKeysOf));
    const newKeys = podKeysOf(now).filter((key) => !knownKeys.has(key));
    const [finding] = newKeys.flatMap((key) => this.#checkPods(now, key) ?? []);
    return finding && { ...finding, detail: `${finding.detail} A proxy_pass in a snippet now leads there.` };
  }

  /** The files do not say who can connect to a Gateway, so a host that gains one may gain clients. */
  #checkHost(now: Exposure): Finding | undefined {
    const { host, alwaysAnswers, isImplicit, object } = now.rule;
    const former = this.#before.ofHost(host);
    if (alwaysAnswers || former.length === 0) return undefined;
    if (now.isInternal && former.every(({ isInternal }) => !isInternal)) return undefined;
    const hasSameClients = (old: Exposure): boolean => sharesGatewayOrClass(old, now);
    const gateways = [now, ...former].map(({ rule }) => `Gateway ${rule.listener.gateway}`);
    const assumed = gateways.find((name) => this.#assumed.has(name));
    if (assumed !== undefined && !former.some(({ rule }) => sharesListener(rule, now.rule))) {
      const detail = former.some(hasSameClients) ? undefined : describeMove(now, former);
      return { cause: "assumed", subject: host || "*", object: assumed, detail };
    }
    // Routes without a host, such as TCPRoutes, have nothing in common unless they share pods.
    if (now.isInternal || isImplicit || host === "") return undefined;
    const serving = former.filter(({ rule }) => !rule.alwaysAnswers && !rule.isImplicit);
    if (serving.length === 0 || serving.some(hasSameClients)) return undefined;
    return { cause: "gateway", subject: host, object, detail: describeMove(now, serving) };
  }

  /** Checks whether an open rule leads to paths of the pods that were guarded, refused, or served to other clients. */
  #checkPods(now: Exposure, key: string): Finding | undefined {
    const { route: subject, object } = now.rule;
    const service = now.pods.get(key);
    const { open = [], restricted = [] } = Object.groupBy(this.#before.ofPods(key), (old) =>
      wasOpenFor(old, now) && keepsTextGuards(old, now) ? "open" : "restricted",
    );
    const guarded = this.#findOverlap(now, restricted, open);
    if (guarded !== undefined) {
      const oldService = guarded.pods.get(key);
      const alias = oldService === service ? "" : ` The Service ${service} leads to the same pods.`;
      const detail = `${guarded.rule.route} admitted only some clients to the Service ${oldService}.${alias}`;
      return { cause: "bypass", subject, object, detail };
    }
    const refused = this.#findRefused(now, open);
    if (refused !== undefined) {
      return { cause: "bypass", subject, object, detail: `${refused} did not reach the Service ${service}.` };
    }
    if (now.isInternal) return undefined;
    const forSameClients = open.filter((old) => sharesGatewayOrClass(old, now));
    const forOtherClients = open.filter((old) => !sharesGatewayOrClass(old, now));
    const moved = this.#findOverlap(now, forOtherClients, forSameClients);
    if (moved === undefined) return undefined;
    const detail = `${describeMove(now, [moved])} ${moved.rule.route} led to the same pods.`;
    return { cause: "gateway", subject, object, detail };
  }

  /** The first of the old `candidates` with a path that `now` may serve, and that none of the `open` rules served. */
  #findOverlap(now: Exposure, candidates: readonly Exposure[], open: readonly Exposure[]): Exposure | undefined {
    const wasOpen = (path: string): boolean => open.some((each) => this.#before.serves(each, path));
    const mayServeAnyPath = hasUnknownPaths(now) && !open.some((each) => hasSamePaths(each, now));
    return candidates.find((old) => {
      if (open.length === 0 && hasUnknownPaths(old)) return true;
      if (mayServeAnyPath && !wasOpen(old.rule.path)) return true;
      const longerPath = old.rule.path.length > now.rule.path.length ? old.rule.path : now.rule.path;
      return this.#before.serves(old, longerPath) && this.#after.serves(now, longerPath) && !wasOpen(longerPath);
    });
  }

  /** A host and path that the old `open` rules refused, and that `now` may serve. */
  #findRefused(now: Exposure, open: readonly Exposure[]): string | undefined {
    const former = open.map((old) => ({ old, refused: this.#before.listRefusedPaths(old) }));
    const stillRefused = this.#after.listRefusedPaths(now);
    const isUnknown = hasUnknownPaths(now);
    const wasServedBy = (old: Exposure, path: string): boolean =>
      this.#before.serves(old, path) || (isUnknown && hasSamePaths(old, now));
    const wasOpen = (path: string): boolean =>
      former.some(({ old, refused }) => wasServedBy(old, path) && !refused.includes(path));
    const isOpen = (path: string): boolean =>
      !stillRefused.includes(path) && (isUnknown || this.#after.serves(now, path));
    for (const { old, refused } of former) {
      const opened = refused.find((path) => isOpen(path) && !wasOpen(path));
      if (opened !== undefined) return old.rule.host + opened;
    }
    return undefined;
  }

  /** Whether the rule is open, and its old version did not bring the same clients to the same paths of these pods. */
  #isNewlyOpen(now: Exposure, key: string): boolean {
    if (!now.isOpen) return false;
    const old = this.#before.findCounterpart(now.rule);
    return !(old?.pods.has(key) && hasSamePaths(old, now) && sharesGatewayOrClass(old, now));
  }

  /** Whether the pods of an old rule get a new open rule. False for a rule of the new version. */
  gainsOpenRule(rule: Rule): boolean {
    const isOpened = (key: string): boolean => this.#after.ofPods(key).some((now) => this.#isNewlyOpen(now, key));
    return podKeysOf(this.#before.byRule.get(rule)).some(isOpened);
  }

  /** Whether the new version of an old rule leads to pods that another route kept from some of its clients. */
  mayBypassOthers(rule: Rule): boolean {
    const now = this.#after.findCounterpart(rule);
    if (now === undefined) return false;
    const restricts = (old: Exposure): boolean => {
      if (old.rule.object === rule.object) return false;
      const admitsSameClients = wasOpenFor(old, now) && keepsTextGuards(old, now) && sharesGatewayOrClass(old, now);
      return !admitsSameClients || this.#before.listRefusedPaths(old).length > 0;
    };
    return podKeysOf(now).some((key) => this.#before.ofPods(key).some(restricts));
  }

  /** Whether no route of the old version names the pods of a new rule. */
  hasOnlyNewPods(rule: Rule): boolean {
    const keys = podKeysOf(this.#after.ofRule(rule));
    return keys.length > 0 && !keys.some((key) => this.#before.namesPods(key));
  }

  /** Whether an old rule has pods, and shares none of them with the other old rule. */
  leadsToOtherPods(rule: Rule, other: Rule): boolean {
    const keys = podKeysOf(this.#before.ofRule(rule));
    return keys.length > 0 && !keys.some((key) => this.#before.ofRule(other).pods.has(key));
  }

  /** Whether an old rule's new version shares no pods with the other old rule. Both must have some. */
  nowLeadsToOtherPods(rule: Rule, other: Rule): boolean {
    const keys = podKeysOf(this.#after.findCounterpart(rule));
    const others = this.#before.ofRule(other).pods;
    return keys.length > 0 && others.size > 0 && !keys.some((key) => others.has(key));
  }

  /** The old rules that led the clients of a new one to its pods. */
  listFormerRules(rule: Rule): Rule[] {
    const now = this.#after.ofRule(rule);
    const former = new Set(podKeysOf(now).flatMap((key) => this.#before.ofPods(key)));
    const hadItsClients = (old: Exposure): boolean =>
      (now.isInternal || sharesGatewayOrClass(old, now)) && keepsTextGuards(old, now);
    return [...former].filter(hadItsClients).map((old) => old.rule);
  }

  #isGone({ key }: Rule): boolean {
    return !this.#after.rules.byKey.has(key);
  }

  /** The old rules that served the requests of a new rule on other listeners. */
  #listMovedRules(rule: Rule): Rule[] {
    const keys = podKeysOf(this.#after.ofRule(rule));
    const isNewApplication = keys.length > 0 && keys.every((key) => this.#before.ofPods(key).length === 0);
    const elsewhere = this.#before.rules.ofHost(rule.host).filter((old) => !sharesListener(old, rule));
    const candidates = elsewhere.filter((old) => !old.isImplicit && (this.#isGone(old) || !isNewApplication));
    const siblings = this.#after.rules.ofHost(rule.host).filter((each) => sharesListener(each, rule));
    const closest = findClosest(rule, candidates);
    return candidates.filter((old) => old.matcher === closest?.matcher || findClosest(old, siblings) === rule);
  }

  /** The old rules whose guards a new one must keep: its own on other listeners, or else its object's former ones. */
  listPredecessors(rule: Rule): Rule[] {
    const isRenamed = (old: Rule): boolean =>
      old.object === rule.object && this.#isGone(old) && (old.path === rule.path || old.backend === rule.backend);
    const moved = this.#listMovedRules(rule);
    const former = moved.length > 0 ? moved : this.#before.rules.all.filter(isRenamed);
    // A listener that only redirects says nothing about the guards of the application.
    const found = former.filter((old) => !old.alwaysAnswers || isGuarded(old));
    const sameScheme = found.filter(({ listener }) => listener.scheme === rule.listener.scheme);
    return sameScheme.length > 0 ? sameScheme : found;
  }
}
