/**
 * Compares two versions. Each rule gets probes, which are generated requests that go to both versions' HAProxy. The
 * logs tell which rule of each version served a probe, and those two rules' settings and outcomes are then compared. If
 * the guarded rule `/admin` is deleted, its probe reaches the open rule `/`, and that pair shows the lost guard.
 */
import { isDeepStrictEqual } from "node:util";
import { Changes, type Pair } from "./changes.ts";
import { ExposureChanges } from "./exposure/changes.ts";
import { type Delivery, deliveryOf, HiddenPaths } from "./exposure/hidden-paths.ts";
import { Gaps } from "./gaps.ts";
import { maskComparison } from "./masking.ts";
import { ObjectChanges, withoutDuplicates } from "./object-changes.ts";
import { compareInherited } from "./rules/inherited-settings.ts";
import { behaviorProbes, plainProbe, routingProbes } from "./rules/probes.ts";
import { allSettingsOf, coversHost, type Rule, type RuleIndex, sharesListener } from "./rules/rules.ts";
import { worstOf } from "./rules/setting-changes.ts";
import { hasKind, selectsClients, type Setting } from "./rules/setting.ts";
import { type Side, type SideOptions, withSides } from "./sides.ts";
import { listDifferences, type RequestDifference } from "./traffic/differences.ts";
import type { Probe } from "./traffic/probe.ts";
import type { Observed } from "./traffic/proxy.ts";
import type { Comparison, RouteChange, Unverified, Version } from "./types.ts";

export interface ComparisonOptions extends SideOptions {
  /** Selects the rules that get requests, for a caller that expects the others to change. */
  readonly examines?: (rule: Pick<Rule, "host" | "object" | "listener">) => boolean;
  /** The differences in what the versions' renders did not get. */
  readonly inputGaps?: readonly Unverified[];
  /** The Gateways, as `NAMESPACE/NAME`, and the classes that only trusted clients reach. */
  readonly internal?: readonly string[];
}

/** What both versions did with a probe. */
interface ProbeResult {
  readonly before: Observed["log"];
  readonly after: Observed["log"];
  readonly deliveries: readonly [Delivery, Delivery];
  readonly differences: readonly RequestDifference[];
}

const sharesHosts = (a: Rule, b: Rule): boolean =>
  (coversHost(a, b.host) || coversHost(b, a.host)) && sharesListener(a, b);
const contentOf = (rule?: Rule): unknown => rule && [rule.settings, rule.handshake, rule.isClosed, rule.server];
const guardsOf = (rule: Rule): Setting[] => allSettingsOf(rule).filter(({ isGuard }) => isGuard);
const matchersOf = (rules: readonly Rule[]): Set<string> => new Set(rules.map(({ matcher }) => matcher));

/** An Ingress has a rule on the HTTPS port even if no certificate serves its host. */
const lacksCertificate = ({ listener, handshake, passesThrough, match }: Rule): boolean =>
  listener.scheme === "https" && handshake.length === 0 && !passesThrough && match !== "stream";

/** Whether an HTTPS rule has an equal one for HTTP. Handshakes take most of the time, so only that gets all probes. */
function hasHttpEquivalent({ listener, host, matcher, settings }: Rule, rules: RuleIndex): boolean {
  const dependsOnTls = hasKind(settings, /^(https_redirect|client_certificate|passthrough)$/);
  if (listener.scheme === "http" || dependsOnTls) return false;
  const isEqual = (other: Rule): boolean => other.matcher === matcher && isDeepStrictEqual(other.settings, settings);
  return rules.ofHost(host).some((other) => other.listener.scheme === "http" && isEqual(other));
}

/** The rules that have other settings in the other version, or another place among expressions and conditions. */
function listChangedRules(own: RuleIndex, other: RuleIndex): Rule[] {
  const dependsOnOrder = ({ match, conditions }: Rule): boolean => match === "regex" || conditions.length > 0;
  const orderOf = (rules: RuleIndex, host: string): string[] => {
    const inBoth = rules.ofHost(host).filter(({ key }) => own.byKey.has(key) && other.byKey.has(key));
    return inBoth.filter(dependsOnOrder).map(({ key }) => key);
  };
  const isReordered = (host: string): boolean => !isDeepStrictEqual(orderOf(own, host), orderOf(other, host));
  const reorderedHosts = new Set(own.byHost.keys().filter(isReordered));
  return [...own.byKey.values()].filter((rule) => {
    if (reorderedHosts.has(rule.host) && dependsOnOrder(rule)) return true;
    return !isDeepStrictEqual(contentOf(rule), contentOf(other.byKey.get(rule.key)));
  });
}

/** The version's rule for the same requests as a rule of the other version. */
function findCounterpart({ rules }: Side, rule: Rule | undefined): Rule | undefined {
  const same = rule && rules.byKey.get(rule.key);
  return same && !lacksCertificate(same) ? same : undefined;
}

function markAsFormer(gap: Unverified): Unverified {
  const reason = "That was in the old version, where it may have had an access check or kept requests from other pods.";
  const detail = gap.detail?.replace(/\.$/, "");
  return { ...gap, detail: detail ? `${detail}. ${reason}` : reason };
}

class Run {
  readonly #before: Side;
  readonly #after: Side;
  readonly #exposure: ExposureChanges;
  readonly #changes: Changes;
  readonly #hiddenPaths: HiddenPaths;
  readonly #gaps: Gaps;
  readonly #changed: ReadonlySet<Rule>;
  readonly #results = new Map<string, ProbeResult>();
  readonly #reached = new Set<Rule | undefined>();
  readonly #examines: (rule: Rule) => boolean;

  constructor(before: Side, after: Side, { examines = () => true, internal = [] }: ComparisonOptions) {
    this.#examines = examines;
    this.#before = before;
    this.#after = after;
    this.#exposure = new ExposureChanges(before, after, internal);
    this.#hiddenPaths = new HiddenPaths(before, this.#exposure);
    const objects = new ObjectChanges(before.version, after.version);
    this.#changes = new Changes(before, after, this.#exposure, objects);
    this.#gaps = new Gaps(before.version, after.version, objects, this.#exposure);
    this.#changed = new Set([
      ...listChangedRules(before.rules, after.rules),
      ...listChangedRules(after.rules, before.rules),
    ]);
  }

  async #send(probe: Probe): Promise<ProbeResult> {
    const [before, after] = await Promise.all([this.#before.proxy.observe(probe), this.#after.proxy.observe(probe)]);
    const all = listDifferences(probe, before.outcome, after.outcome);
    // If only one version asks a pod, every header differs as a result.
    const cause = all.find((each) => each.field === "upstream Service" && !(each.before && each.after));
    const deliveries = [deliveryOf(before.outcome), deliveryOf(after.outcome)] as const;
    return { before: before.log, after: after.log, deliveries, differences: cause ? [cause] : all };
  }

  /** A header that both versions send may hold the time or a random value, so it must differ in the same way twice. */
  async #sendAndConfirm(probe: Probe): Promise<ProbeResult> {
    const result = await this.#send(probe);
    const mayVary = ({ field, before, after }: RequestDifference): boolean =>
      field.includes(" header ") && Boolean(before && after);
    if (!result.differences.some(mayVary)) return result;
    const { differences: again } = await this.#send(probe);
    const isStable = (each: RequestDifference): boolean => again.some((other) => isDeepStrictEqual(each, other));
    return { ...result, differences: result.differences.filter((each) => !mayVary(each) || isStable(each)) };
  }

  /** Sends a probe that was made for `source`, records the differences, and returns the rules that got it. */
  async #try(probe: Probe, source: Rule): Promise<Pair> {
    const key = JSON.stringify(probe);
    const result = this.#results.get(key) ?? (await this.#sendAndConfirm(probe));
    this.#results.set(key, result);
    const before = this.#before.rules.findReached(probe, source, result.before);
    const after = this.#after.rules.findReached(probe, source, result.after);
    this.#reached.add(before).add(after);
    // A request may be refused before it is routed, as in a TLS handshake. That does not make its rule a new one.
    const pair = {
      source,
      before: before ?? findCounterpart(this.#before, after),
      after: after ?? findCounterpart(this.#after, before),
    };
    // A wildcard Ingress that was handed over has no rule, but still serves the other paths of the hosts that stay.
    const isStillServed = !pair.after && before !== undefined && before.id === result.after["route_id"];
    if (!probe.guardOnly && !isStillServed) this.#changes.addSettings(pair);
    for (const difference of result.differences) this.#changes.addRequest(pair, probe, difference);
    if (!this.#changes.isExposed(source)) {
      const path = await this.#hiddenPaths.findExposed(probe, pair, result.deliveries);
      if (path !== undefined) this.#changes.addExposedPath(pair, path);
    }
    return pair;
  }

  /** The changed rules, of either version, that can get requests for the same host and listener. */
  #changedNeighbors(rule: Rule): Rule[] {
    return [...this.#changed].filter((each) => sharesHosts(each, rule));
  }

  /** A rule gets one request if nothing has changed on its host, and all its variants if it has changed itself. */
  async #examine({ name, rules }: Side, rule: Rule): Promise<void> {
    // A new, closed rule answers all its requests alike, and a rejected object can have thousands of them.
    const isNewlyClosed = name === "after" && rule.isClosed && !this.#before.rules.byKey.has(rule.key);
    if (isNewlyClosed && (await this.#try(plainProbe(rule), rule)).after === rule) return;
    const neighbors = this.#changedNeighbors(rule);
    const hasChanged = this.#changed.has(rule) || this.#gaps.shared.length > 0;
    const needsFewProbes = hasHttpEquivalent(rule, rules);
    let reachingProbe: Probe | undefined;
    for (const probe of routingProbes(rule, neighbors)) {
      // Other spellings of a path add nothing once the usual one is exposed.
      if (probe.guardOnly && (needsFewProbes || this.#changes.isExposed(rule))) break;
      const reached = await this.#try(probe, rule);
      if (reached[name] === rule) reachingProbe ??= probe;
      if (reachingProbe && !hasChanged && neighbors.length === 0) return;
    }
    // A wildcard may serve the other paths of this host, which its own requests do not always show.
    const isUntried = (each: Rule): boolean => !this.#examines(each) || each.server !== rule.server;
    const wildcards = neighbors.filter((each) => isUntried(each) && !coversHost(rule, each.host));
    for (const wildcard of wildcards) await this.#try({ ...plainProbe(wildcard), host: plainProbe(rule).host }, rule);
    if (hasChanged || !reachingProbe) {
      const probes = behaviorProbes(rule, reachingProbe ?? plainProbe(rule));
      for (const probe of needsFewProbes ? probes.slice(0, 1) : probes) await this.#try(probe, rule);
    }
    const before = this.#before.rules.byKey.get(rule.key);
    const after = this.#after.rules.byKey.get(rule.key);
    if ((before && after) || !reachingProbe) this.#changes.addSettings({ source: rule, before, after });
  }

  #describeUnreached(rule: Rule): Unverified {
    const isAffected = this.#gaps.shared.length > 0 || this.#changedNeighbors(rule).length > 0;
    // A redirect to HTTPS is kept, whichever rule gets a request, if all of the host's rules have it.
    const current = this.#after.rules.all.filter((each) => sharesHosts(each, rule) && !each.isImplicit);
    const hasGuard = (owner: Rule, guard: Setting): boolean =>
      guardsOf(owner).some((own) => isDeepStrictEqual(own, guard));
    const isKeptByAll = (guard: Setting): boolean =>
      !selectsClients(guard) && current.every((each) => hasGuard(each, guard));
    const former = this.#before.rules.all.filter((each) => sharesHosts(each, rule));
    const mayProtect = isAffected && !former.flatMap(guardsOf).every(isKeptByAll);
    const { route: subject, object } = rule;
    return { cause: "unreached", subject, object, isAffected, protection: mayProtect ? "unverified" : "kept" };
  }

  /** The closed rules and the objects without a rule, in either version. */
  #listInactive(): Unverified[] {
    const hasChanged = (rule: Rule): boolean => this.#changed.has(rule);
    const former = this.#gaps.listInactive(this.#before, hasChanged);
    const current = this.#gaps.listInactive(this.#after, hasChanged);
    const remaining = new Set(current.map((gap) => JSON.stringify(gap)));
    const onlyFormer = former.filter((gap) => !remaining.has(JSON.stringify(gap)));
    return [...onlyFormer.map(markAsFormer), ...current];
  }

  /** The hosts and rules that may admit more clients, except a bypass whose route is already reported as lost. */
  #listOpenings(changes: readonly RouteChange[]): Unverified[] {
    const lost = new Set(changes.filter(({ protection }) => protection === "lost").map(({ route }) => route));
    return this.#exposure.listOpenings().filter(({ cause, subject }) => cause !== "bypass" || !lost.has(subject));
  }

  /** Returns the examined rules that users wrote. */
  async #examineAll(onProgress: SideOptions["onProgress"]): Promise<Rule[]> {
    const all = [this.#before, this.#after].flatMap((side) => side.rules.all.map((rule) => ({ side, rule })));
    const work = all.filter(({ rule }) => !lacksCertificate(rule) && this.#examines(rule));
    work.sort((a, b) => a.rule.host.localeCompare(b.rule.host, "en"));
    for (const [index, { side, rule }] of work.entries()) {
      await this.#examine(side, rule);
      onProgress?.(index + 1, work.length);
    }
    return work.map(({ rule }) => rule).filter(({ isImplicit }) => !isImplicit);
  }

  async compare({ onProgress, inputGaps = [] }: ComparisonOptions): Promise<Comparison> {
    const rules = await this.#examineAll(onProgress);
    const changes = this.#changes.list();
    const unreached = rules.filter((rule) => !this.#reached.has(rule));
    const isNearChange = (rule: Rule): boolean =>
      this.#changedNeighbors(rule).length > 0 || this.#exposure.gainsOpenRule(rule);
    const ignored = this.#gaps.listIgnored(rules, isNearChange);
    const gaps = [
      this.#listOpenings(changes),
      inputGaps.map((gap) => this.#gaps.withSharedChanges(gap)),
      ignored,
      this.#gaps.shared,
      this.#gaps.listChangedServices(),
      changes.length === 0 ? this.#gaps.listUnexplained() : [],
      this.#listInactive(),
      unreached.map((rule) => this.#describeUnreached(rule)),
    ];
    const unverified = withoutDuplicates(gaps.flat()).sort((a, b) => a.subject.localeCompare(b.subject, "en"));
    const partlyRead = new Set(ignored.map(({ subject }) => subject));
    const uncompared = rules.filter((rule) => !this.#reached.has(rule) || rule.isClosed || partlyRead.has(rule.object));
    const routes = matchersOf(rules);
    const { inherited, matchers: inheriting } = compareInherited(this.#before, this.#after, rules);
    const withoutChange = routes.difference(matchersOf(uncompared)).difference(this.#changes.matchers);
    return {
      protection: worstOf([...changes, ...unverified]),
      changes,
      inherited,
      unverified,
      warnings: this.#gaps.newWarnings,
      routes: routes.size,
      unchanged: withoutChange.difference(inheriting).size,
      inheriting: withoutChange.intersection(inheriting).size,
      requests: this.#results.size,
    };
  }
}

/** Throws ConfigError if HAProxy cannot run a version. */
export async function compareVersions(
  before: Version,
  after: Version,
  options: ComparisonOptions,
): Promise<Comparison> {
  const comparison = await withSides(before, after, { ...options, guards: "stubbed" }, (old, now) =>
    new Run(old, now, options).compare(options),
  );
  return maskComparison(comparison, [...before.objects, ...after.objects]);
}
