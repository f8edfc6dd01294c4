/** One route's recent requests, from all HAProxy pods, and the finding that follows from them. */
import type { RouteEnding, RouteOutcome } from "../../../agent/api.ts";
import { readTermination } from "../../../common/request-ending.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";
import { LostPages } from "./lost-pages.ts";
import { judgeRejections, judgeRequests, type Verdict } from "./request-findings.ts";
import { HISTORY_MS, RequestHistory, sum, type Tally, UNKNOWN_CLIENT, WINDOW_MS } from "./request-history.ts";
import { classifyEnding, isExpectedError, labelEnding } from "./route-endings.ts";

const MAX_RUNNING_SHARE = 0.1;

const labelStatus = ({ status, reason }: RouteEnding): string =>
  reason === undefined ? String(status) : `${status} (${reason})`;

export class RouteHistory {
  readonly requests = new RequestHistory();
  /** The backends of its latest failures. */
  backends: readonly string[] = [];
  #succeededAt = -Infinity;
  /** All successes, less those that were aborted later. */
  #successes = 0;
  /** Aborted responses that an earlier reading counted as successes. Negative for successes that wait. */
  #overcounted = 0;
  #abortedAt = -Infinity;
  /** Each reading since the first recent rejection. */
  #rejections: { readonly at: number; readonly tally: Tally }[] = [];
  readonly #lostPages = new LostPages();

  /** Adds one poll. `metadata` is that of the route's object. */
  add(outcomes: readonly RouteOutcome[], at: number, metadata?: KubeObject["metadata"]): void {
    this.#lostPages.add(outcomes, at, metadata);
    const tally = sum([]);
    const denials = sum([]);
    const backends = new Set<string>();
    let intended = 0;
    let aborted = 0;
    for (const { successes, endings = [] } of outcomes) {
      tally.requests += successes;
      tally.answered += successes;
      this.requests.countStatus("2xx or 3xx", successes, at);
      for (const ending of endings) {
        const meaning = classifyEnding(ending);
        const { count } = ending;
        tally.requests += count;
        if (ending.status === 0) {
          aborted += count;
        } else if (readTermination(ending.state).side !== "client") {
          this.requests.countStatus(labelStatus(ending), count, at);
        }
        if (isExpectedError(ending, meaning)) this.requests.countErrors(count, at);
        if (meaning === "intended") {
          intended += count;
        } else if (meaning === "answered") {
          tally.answered += count;
        } else if (meaning === "denied") {
          denials.rule += count;
          denials.endings.add(labelEnding(ending, meaning));
        } else if (meaning !== "neutral") {
          tally[meaning] += count;
          tally.endings.add(labelEnding(ending, meaning));
          tally.clientGroups |= ending.client_group === undefined ? UNKNOWN_CLIENT : 1 << ending.client_group;
          backends.add(ending.backend);
        }
      }
    }
    this.#successes = Math.max(0, this.#successes + tally.answered + intended - aborted);
    this.#deductAborted(tally, aborted, at);
    if (backends.size > 0) this.backends = [...backends];
    // An intended response ends a guard's failures, but does not show that the pods work.
    const failed = intended > 0 ? this.requests.failures(at)?.all : undefined;
    if (backends.size === 0 && (failed?.rule ?? 0) > 0) tally.answered += intended;
    this.requests.addTally(tally, at);
    const hasSucceeded = tally.answered + intended > 0;
    if (hasSucceeded) this.#succeededAt = Math.max(this.#succeededAt, at);
    if (denials.rule === 0 && hasSucceeded) {
      this.#rejections = [];
    } else if (denials.rule > 0) {
      const answered = tally.answered + intended;
      this.#rejections.push({ at, tally: { ...denials, answered, requests: denials.rule + answered } });
    }
  }

  hasSucceeded(now: number): boolean {
    return this.#successes > 0 && now - this.#succeededAt < HISTORY_MS;
  }

  judge(now: number): Verdict | undefined {
    while (now - (this.#rejections[0]?.at ?? now) > WINDOW_MS) this.#rejections.shift();
    return (
      judgeRequests(this.requests, now) ??
      judgeRejections(this.#rejections.map(({ tally }) => tally)) ??
      this.#lostPages.judge(now)
    );
  }

  /**
   * A response counts as a success when it begins. If it is aborted in a later reading, the next success is deducted
   * instead. Otherwise each stalling response would end the failure of the one before it. A few successes among many
   * broken responses may still be running, so they wait for the next reading.
   */
  #deductAborted(tally: Tally, aborted: number, at: number): void {
    const excess = aborted + (at - this.#abortedAt > WINDOW_MS ? 0 : this.#overcounted);
    const mayBeRunning = tally.answered - excess <= tally.unfinished * MAX_RUNNING_SHARE;
    const deducted = mayBeRunning ? tally.answered : excess;
    tally.answered -= deducted;
    tally.requests -= deducted;
    this.#overcounted = excess - deducted;
    if (aborted > 0) this.#abortedAt = at;
  }
}
