/** Keeps what the agents report about each backend's requests, and the findings that follow from it. */
import { isDeepStrictEqual } from "node:util";
import type { OutcomeReport } from "../../agent/api.ts";
import type { BackendFinding, FailingBackend } from "../../config/index.ts";
import type { RenderPlan } from "../../plan/types.ts";
import { isReady, objectOf } from "./failing-backends.ts";
import { judgeRequests } from "./request-findings.ts";
import { type Minute, RequestHistory } from "./request-history.ts";

/** A change of a finding writes the status, so counts alone change it at most this often. */
const RECOUNT_MS = 30_000;
/** Readings of different pods that are this close count as simultaneous. */
const POLL_MS = 5_000;

export interface Traffic {
  /** The backends that had requests in the last 15 minutes. */
  readonly active: ReadonlySet<string>;
  /** False if a pod does not report, so that other backends may have had requests too. */
  readonly isComplete: boolean;
  /** A backend's requests in each of the last 15 minutes, oldest first. */
  minutes(backend: string): Minute[];
}

const withoutCounts = (finding: BackendFinding | undefined): object | undefined =>
  finding && { ...finding, message: finding.message.replaceAll(/\d+ (?=of |recent |got )/g, "") };

export class RequestOutcomes {
  /** By backend name, errors first. A change replaces the map. */
  findings: ReadonlyMap<string, BackendFinding> = new Map();
  /** Undefined while no agent reports. A change of its fields replaces it. */
  traffic: Traffic | undefined;
  readonly #now: () => number;
  readonly #histories = new Map<string, RequestHistory>();
  #recountAt = -Infinity;

  constructor(now: () => number) {
    this.#now = now;
  }

  add(reports: readonly OutcomeReport[]): void {
    const now = this.#now();
    const all = reports.flatMap(({ readings, has_endings: hasEndings }) =>
      readings.flatMap(({ age_ms: ageMs, backends }) => backends.map((outcome) => ({ outcome, hasEndings, ageMs }))),
    );
    const byPoll = Map.groupBy(all, ({ ageMs }) => Math.floor(ageMs / POLL_MS));
    for (const [polls, outcomes] of [...byPoll].sort(([a], [b]) => b - a))
      for (const [name, own] of Map.groupBy(outcomes, ({ outcome }) => outcome.backend)) {
        if (!this.#histories.has(name)) this.#histories.set(name, new RequestHistory());
        this.#histories.get(name)!.add(own, now - polls * POLL_MS);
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
    const found: BackendFinding[] = [];
    for (const [name, history] of this.#histories) {
      if (history.isEmpty(now)) this.#histories.delete(name);
      const verdict = judgeRequests(history, now);
      const backend = verdict && plan.backends.get(name);
      if (verdict === undefined) continue;
      // These failures have a more exact finding, which ends with its cause.
      if (backend?.record.servers.some(isReady) !== true || failing?.get(name)?.reason === "BackendUnavailable") {
        history.forgetFailures();
        continue;
      }
      const [finding, known] = [{ name, object: objectOf(backend), ...verdict }, this.findings.get(name)];
      found.push(!isRecount && isDeepStrictEqual(withoutCounts(finding), withoutCounts(known)) ? known! : finding);
    }
    this.#updateTraffic(reporting);
    found.sort((a, b) => (a.severity + a.name < b.severity + b.name ? -1 : 1));
    if (isDeepStrictEqual(found, [...this.findings.values()])) return false;
    this.findings = new Map(found.map((finding) => [finding.name, finding]));
    return true;
  }

  #updateTraffic(reporting: readonly boolean[]): void {
    const isComplete = !reporting.includes(false);
    const known = this.traffic;
    const isSame =
      known?.isComplete === isComplete &&
      known.active.size === this.#histories.size &&
      known.active.isSubsetOf(this.#histories);
    if (!reporting.includes(true)) this.traffic = undefined;
    else if (!isSame)
      this.traffic = {
        active: new Set(this.#histories.keys()),
        isComplete,
        minutes: (backend) => (this.#histories.get(backend) ?? new RequestHistory()).minutes(this.#now()),
      };
  }
}
