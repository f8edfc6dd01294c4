/** Keeps what the agents report about the requests of backends and routes, and the findings that follow from it. */
import { isDeepStrictEqual } from "node:util";
import type { OutcomeReport } from "../../../agent/api.ts";
import type { BackendFinding, FailingBackend } from "../../../engine/config/index.ts";
import type { PlanBackend, RenderPlan } from "../../../engine/plan/types.ts";
import { isReady, objectOf } from "./failing-backends.ts";
import { isPartlyWorking, judgeRequests } from "./request-findings.ts";
import { failuresOf, HISTORY_MS, type Minute, RequestHistory } from "./request-history.ts";
import { classifyEnding } from "./route-endings.ts";
import { type FindObject, RouteOutcomes } from "./route-outcomes.ts";

/** A change of a finding writes the status, so counts alone change it at most this often. */
const RECOUNT_MS = 30_000;
/** Readings of different pods that are this close count as simultaneous. */
const POLL_MS = 5_000;

/** For each name with requests in the last 15 minutes, whether one succeeded. */
type Evidence = ReadonlyMap<string, boolean>;

export interface Traffic {
  readonly backends: Evidence;
  /** By route id. Undefined unless all reporting pods count by route. */
  readonly routes: Evidence | undefined;
  /** The backends and routes with a request in the last 15 minutes that reached no pod, and no success since. */
  readonly undelivered: ReadonlySet<string>;
  /** For a backend with a warning: the routes that had the failures, if their own counts explain them. */
  readonly warnedRoutes: ReadonlyMap<string, ReadonlySet<string> | undefined>;
  /** False if a pod does not report, so that other backends may have had requests too. */
  readonly isComplete: boolean;
  /** A backend's or route's requests in each of the last 15 minutes, oldest first. */
  minutes(name: string): Minute[];
  failedServers(backend: string): ReadonlySet<string>;
}

/** Returns `known` if it still holds. */
function listEvidence<T>(all: ReadonlyMap<string, T>, hasSucceeded: (each: T) => boolean, known?: Evidence): Evidence {
  const isSame =
    known?.size === all.size && all.entries().every(([name, each]) => known.get(name) === hasSucceeded(each));
  return isSame ? known : new Map(all.entries().map(([name, each]) => [name, hasSucceeded(each)]));
}

const withoutCounts = (finding: BackendFinding | undefined): object | undefined =>
  finding && { ...finding, message: finding.message.replaceAll(/\d+ (?=of |recent |got )/g, "") };

export class RequestOutcomes {
  /** By backend name or route id, errors first. A change replaces the map. */
  findings: ReadonlyMap<string, BackendFinding> = new Map();
  /** Undefined while no agent reports. A change of its fields replaces it. */
  traffic: Traffic | undefined;
  readonly #now: () => number;
  readonly #histories = new Map<string, RequestHistory>();
  readonly #routes = new RouteOutcomes();
  #hasRoutes = false;
  #recountAt = -Infinity;

  constructor(now: () => number) {
    this.#now = now;
  }

  add(reports: readonly OutcomeReport[], findObject?: FindObject): void {
    const now = this.#now();
    const all = reports.flatMap(({ readings, has_endings: hasEndings }) =>
      readings.flatMap(({ age_ms: ageMs, backends }) => backends.map((outcome) => ({ outcome, hasEndings, ageMs }))),
    );
    const byPoll = Map.groupBy(all, ({ ageMs }) => Math.floor(ageMs / POLL_MS));
    for (const [polls, outcomes] of [...byPoll].sort(([a], [b]) => b - a)) {
      for (const [name, own] of Map.groupBy(outcomes, ({ outcome }) => outcome.backend)) {
        if (!this.#histories.has(name)) this.#histories.set(name, new RequestHistory());
        this.#histories.get(name)!.add(own, now - polls * POLL_MS);
      }
    }
    if (reports.length > 0) this.#hasRoutes = reports.every((report) => report.has_routes);
    const readings = Map.groupBy(
      reports.flatMap((report) => report.readings),
      (each) => Math.floor(each.age_ms / POLL_MS),
    );
    for (const [polls, own] of [...readings].sort(([a], [b]) => b - a)) {
      const outcomes = own.flatMap(({ routes = [] }) => routes);
      this.#routes.add(outcomes, now - polls * POLL_MS, findObject);
      for (const ending of outcomes.flatMap(({ endings = [] }) => endings)) {
        if (classifyEnding(ending) === "pod") this.#histories.get(ending.backend)?.notePodStatus(ending.status);
      }
    }
  }

  /** Returns whether the findings have changed. `reporting` has a flag for each HAProxy pod. */
  judge(
    plan: Pick<RenderPlan, "backends">,
    failing: ReadonlyMap<string, FailingBackend> | undefined,
    reporting: readonly boolean[],
  ): boolean {
    const now = this.#now();
    const isRecount = now >= this.#recountAt;
    if (isRecount) this.#recountAt = now + RECOUNT_MS;
    // The failures of other backends have a more exact finding, which ends with its cause.
    const usable = (name: string): PlanBackend | undefined => {
      const backend = plan.backends.get(name);
      const isUsable = backend?.record.servers.some(isReady) && failing?.get(name)?.reason !== "BackendUnavailable";
      return isUsable === true ? backend : undefined;
    };
    const ofBackends = new Map<string, BackendFinding>();
    const warnedRoutes = new Map<string, ReadonlySet<string> | undefined>();
    for (const [name, history] of this.#histories) {
      if (history.isEmpty(now)) this.#histories.delete(name);
      const verdict = judgeRequests(history, now);
      if (verdict === undefined) continue;
      const failures = failuresOf(history.failures(now)!.all);
      if (verdict.severity === "warning") warnedRoutes.set(name, this.#routes.findFailedRoutes(name, failures));
      const backend = usable(name);
      if (backend === undefined) {
        history.forgetFailures();
        continue;
      }
      const refined = this.#routes.refine(verdict, backend, isPartlyWorking(history, now));
      ofBackends.set(name, { name, object: objectOf(backend), ...refined });
    }
    // An internal hop's backend declares no servers, and stands for no Service.
    const isDown = (name: string): boolean =>
      usable(name) === undefined && plan.backends.get(name)?.record.upstream !== undefined;
    const found = this.#routes.judge(now, ofBackends, usable, isDown, warnedRoutes).map((finding) => {
      const known = this.findings.get(finding.name);
      return !isRecount && isDeepStrictEqual(withoutCounts(finding), withoutCounts(known)) ? known! : finding;
    });
    this.#updateTraffic(reporting, warnedRoutes);
    found.sort((a, b) => (a.severity + a.name < b.severity + b.name ? -1 : 1));
    if (isDeepStrictEqual(found, [...this.findings.values()])) return false;
    this.findings = new Map(found.map((finding) => [finding.name, finding]));
    return true;
  }

  /** Returns the known set if it still holds. */
  #listUndelivered(now: number): ReadonlySet<string> {
    const names = new Set<string>();
    const check = ({ undeliveredAt, answeredAt }: RequestHistory, name: string): void => {
      if (now - undeliveredAt < HISTORY_MS && undeliveredAt >= answeredAt) names.add(name);
    };
    this.#histories.forEach(check);
    for (const [id, { requests }] of this.#routes.histories) check(requests, id);
    const known = this.traffic?.undelivered;
    return known?.size === names.size && known.isSubsetOf(names) ? known : names;
  }

  #updateTraffic(reporting: readonly boolean[], warnedRoutes: Traffic["warnedRoutes"]): void {
    if (!reporting.includes(true)) {
      this.traffic = undefined;
      return;
    }
    const now = this.#now();
    const isComplete = !reporting.includes(false);
    const known = this.traffic;
    const { histories } = this.#routes;
    const backends = listEvidence(this.#histories, ({ answeredAt }) => now - answeredAt < HISTORY_MS, known?.backends);
    const routes = this.#hasRoutes
      ? listEvidence(histories, (each) => each.hasSucceeded(now), known?.routes)
      : undefined;
    const undelivered = this.#listUndelivered(now);
    const hasSameEvidence = known?.backends === backends && known.routes === routes;
    const hasSameFailures = known?.undelivered === undelivered && isDeepStrictEqual(known.warnedRoutes, warnedRoutes);
    if (hasSameEvidence && hasSameFailures && known.isComplete === isComplete) return;
    this.traffic = {
      backends,
      routes,
      undelivered,
      warnedRoutes,
      isComplete,
      minutes: (name) =>
        (this.#histories.get(name) ?? histories.get(name)?.requests ?? new RequestHistory()).minutes(this.#now()),
      failedServers: (backend) => this.#routes.failedServers(backend),
    };
  }
}
