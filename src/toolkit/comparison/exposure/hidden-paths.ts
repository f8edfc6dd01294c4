/** Finds the paths that a response, a redirect or a rewrite kept from the pods, and that now reach them. */
import type { Pair } from "../changes.ts";
import { pathsOf } from "../rules/probes.ts";
import { coversHost, type Rule } from "../rules/rules.ts";
import type { Side } from "../sides.ts";
import type { Probe } from "../traffic/probe.ts";
import type { Outcome } from "../traffic/proxy.ts";
import { encodePath, exampleHost } from "../traffic/requests.ts";
import type { ExposureChanges } from "./changes.ts";

/** What became of a request. */
export interface Delivery {
  readonly status: string;
  /** Undefined if no pod got it. */
  readonly podPath: string | undefined;
}

const MAX_RULES = 16;

const pathOf = ({ target }: Probe): string => target.split("?")[0]!;

export const deliveryOf = (outcome: Outcome): Delivery => ({
  status: outcome["status"]!,
  podPath: outcome["upstream request"]?.split(/[ ?]/)[1],
});

/** The paths that the rule may turn into `podPath`: that path, and the rule's prefix with each of its endings. */
function listOrigins(rule: Rule, podPath: string): Set<string> {
  const prefix = /\/[-\w./]*/.exec(rule.path)?.[0].replace(/[./]+$/, "") ?? "";
  const endings = [...podPath.matchAll(/\//g)].map(({ index }) => podPath.slice(index));
  return new Set([podPath, ...endings.map((ending) => prefix + ending), encodePath(pathsOf(rule)[0]!)]);
}

/** A 4xx status and the redirect to HTTPS are left out, because they are rated as guards. */
function wasDiverted(probe: Probe, before: Rule, [old, now]: readonly [Delivery, Delivery]): boolean {
  if (old.podPath === undefined) {
    if (probe.scheme === "http" && before.settings.some(({ label }) => label === "HTTPS redirect")) return false;
    const hasResponse = before.alwaysAnswers || before.specialPaths.includes(probe.target);
    return (hasResponse ? /^[235]/ : /^[23]/).test(old.status);
  }
  return old.podPath !== pathOf(probe) && old.podPath !== now.podPath;
}

/** Whether `path` is `former` without some of its segments, as when the target /app/public becomes /app. */
function isWider(path: string, former: string): boolean {
  const segments = path.split("/").filter(Boolean);
  const formerSegments = former.split("/").filter(Boolean);
  return segments.length < formerSegments.length && segments.every((each) => formerSegments.includes(each));
}

export class HiddenPaths {
  readonly #old: Side;
  readonly #exposure: ExposureChanges;

  constructor(old: Side, exposure: ExposureChanges) {
    this.#old = old;
    this.#exposure = exposure;
  }

  /** Whether one of the old rules brought this client to the path, which takes requests to find out. */
  async #wasReachable(probe: Probe, podPath: string, rules: readonly Rule[]): Promise<boolean> {
    for (const rule of rules.slice(0, MAX_RULES)) {
      const host = coversHost(rule, probe.host) ? probe.host : exampleHost(rule.host);
      for (const path of listOrigins(rule, podPath)) {
        const target = path + probe.target.replace(/^[^?]*/, "");
        const attempt = { ...probe, gateway: undefined, ...rule.listener, host, target };
        const { outcome, log } = await this.#old.proxy.observe(attempt);
        const reached = this.#old.rules.findReached(attempt, rule, log);
        if (deliveryOf(outcome).podPath === podPath && reached && rules.includes(reached)) return true;
      }
    }
    return false;
  }

  /** A rewrite's new target is like any new path, unless it contains the old target or an old rule took its requests. */
  async #isNewTarget(probe: Probe, rule: Rule, former: string, podPath: string): Promise<boolean> {
    if (isWider(podPath, former)) return false;
    const attempt = { ...probe, target: podPath };
    const { log } = await this.#old.proxy.observe(attempt);
    const reached = this.#old.rules.findReached(attempt, rule, log);
    return reached === undefined || reached.isImplicit || this.#exposure.leadsToOtherPods(reached, rule);
  }

  /** Returns the path that the pods now get, if it was hidden. */
  async findExposed(
    probe: Probe,
    { before, after }: Pair,
    deliveries: readonly [Delivery, Delivery],
  ): Promise<string | undefined> {
    const { status, podPath } = deliveries[1];
    const isOrdinary = !probe.guardOnly && !probe.withoutPods && !("access-control-request-method" in probe.headers);
    if (!isOrdinary || status !== "200" || podPath === undefined) return undefined;
    if (!before || !after || before.isImplicit || before.isClosed) return undefined;
    if (!wasDiverted(probe, before, deliveries) || this.#exposure.hasOnlyNewPods(after)) return undefined;
    const former = deliveries[0].podPath;
    const hasOtherTarget = former !== undefined && before.key === after.key && podPath !== pathOf(probe);
    if (hasOtherTarget && (await this.#isNewTarget(probe, before, former, podPath))) return undefined;
    // A host that was redirected as a whole is an alias. One that hid a single path may have other clients.
    const isAlias = before.alwaysAnswers && before.match === "prefix" && before.path === "/";
    const rules = this.#exposure.listFormerRules(after).filter((rule) => isAlias || coversHost(rule, probe.host));
    return (await this.#wasReachable(probe, podPath, rules)) ? undefined : podPath;
  }
}
