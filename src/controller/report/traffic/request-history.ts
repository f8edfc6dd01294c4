/** The recent requests of a backend or route: a count for each minute, and the failures that still matter. */
import type { Outcome } from "../../../agent/api.ts";

const MINUTE_MS = 60_000;
const MINUTES = 15;
export const HISTORY_MS = MINUTES * MINUTE_MS;
/** A failure matters for this long, and so does a success. */
export const WINDOW_MS = 300_000;
/** Failures are over after this many times the number of successes that used to lie between two of them. */
const RECOVERY_FACTOR = 5;
/** Further statuses of a minute are counted by their class. */
const MAX_STATUSES = 12;
/** The bit of `clientGroups` for a client that may be in any group. */
export const UNKNOWN_CLIENT = 1 << 8;

export interface Minute {
  requests: number;
  /** 5xx responses, and for a route also gRPC errors and responses that broke off. */
  errors: number;
  /** A backend's responses by class, such as `4xx`. A route's by status and reason, such as `413 (body_size)`. */
  statuses?: Record<string, number>;
  /** For a backend: HAProxy's latest average and longest time to the response headers. */
  averageMs?: number;
  longestMs?: number;
}

/** What a number of requests got. */
export interface Tally {
  requests: number;
  /** Responses that show that the backend works. */
  answered: number;
  /** The failures: HAProxy's for lack of a connection or a usable response, and the pods' own 5xx and 400. */
  connection: number;
  response: number;
  pod: number;
  rejected: number;
  /** Only for routes: a rule's 5xx, a gRPC error, a response that broke off, and a client that stopped waiting. */
  rule: number;
  grpc: number;
  unfinished: number;
  abandoned: number;
  /** Only the sum of `response` and `pod` is exact. HAProxy's count of response errors includes retried attempts. */
  isMixed: boolean;
  /** Termination states with their statuses, such as `sH 504`. */
  readonly endings: Set<string>;
  /** A bit for each group of client addresses that had a failure. */
  clientGroups: number;
}

const FAILURES = ["connection", "response", "pod", "rejected", "rule", "grpc", "unfinished", "abandoned"] as const;
const COUNTS = ["requests", "answered", ...FAILURES] as const;

export type Failure = (typeof FAILURES)[number];

export const failuresOf = (tally: Tally): number => FAILURES.reduce((total, name) => total + tally[name], 0);

export function sum(tallies: readonly Tally[]): Tally {
  const endings = new Set(tallies.flatMap((each) => Array.from(each.endings)));
  const total = {
    requests: 0,
    answered: 0,
    connection: 0,
    response: 0,
    pod: 0,
    rejected: 0,
    rule: 0,
    grpc: 0,
    unfinished: 0,
    abandoned: 0,
    isMixed: tallies.some(({ isMixed }) => isMixed),
    endings,
    clientGroups: 0,
  };
  for (const each of tallies) {
    for (const name of COUNTS) total[name] += each[name];
    total.clientGroups |= each.clientGroups;
  }
  return total;
}

/** HAProxy notes only a backend's last status for each state, and the pods may have sent others before it. */
const endingsOf = ({ endings = [] }: Outcome): string[] => endings.map((each) => each.replace(/^-- 5.*/, "-- 5xx"));

function toTally(outcome: Outcome, hasEndings: boolean, earlier: ReadonlySet<string> | undefined): Tally {
  const { requests, successes, client_errors: clientErrors = 0, errors } = outcome;
  const endings = endingsOf(outcome);
  // HAProxy notes a response when it begins, and counts it when it ends, which can be one reading later.
  const known = [...endings, ...(earlier ?? [])];
  const rejected = successes === 0 && known.includes("-- 400") ? clientErrors : 0;
  // Other 5xx come from rules, or stand for clients that left.
  const hasPodErrors = !hasEndings || known.some((ending) => ending.startsWith("-- 5"));
  return {
    requests,
    answered: successes + clientErrors - rejected,
    connection: errors?.connection ?? 0,
    response: errors?.response ?? 0,
    pod: hasPodErrors ? (errors?.other ?? 0) : 0,
    rejected,
    rule: 0,
    grpc: 0,
    unfinished: 0,
    abandoned: 0,
    isMixed: hasEndings && hasPodErrors && (errors?.response ?? 0) > 0,
    endings: new Set(endings),
    clientGroups: outcome.client_groups ?? 0,
  };
}

export class RequestHistory {
  /** When a request last showed that the backend works. */
  answeredAt = -Infinity;
  /** How many did in that reading. */
  lastAnswered = 0;
  /** When a request last failed without reaching a pod. */
  undeliveredAt = -Infinity;
  /** The current minute first. */
  #minutes: Minute[] = [];
  #minute = 0;
  /** Each reading since the first recent failure. */
  #episode: { readonly at: number; readonly tally: Tally }[] = [];
  #failedAt = -Infinity;
  #lastEndings: ReadonlySet<string> | undefined;

  /** Adds what the pods have reported in one poll. */
  add(reports: readonly { readonly outcome: Outcome; readonly hasEndings: boolean }[], at: number): void {
    const tally = sum(reports.map(({ outcome, hasEndings }) => toTally(outcome, hasEndings, this.#lastEndings)));
    this.addTally(tally, at);
    this.#addResponses(
      reports.map(({ outcome }) => outcome),
      at,
    );
    this.#lastEndings = reports.some(({ outcome }) => outcome.endings !== undefined)
      ? new Set(reports.flatMap(({ outcome }) => endingsOf(outcome)))
      : undefined;
  }

  addTally(tally: Tally, at: number): void {
    this.#count(tally, at);
    if (tally.answered > 0) {
      this.answeredAt = Math.max(this.answeredAt, at);
      this.lastAnswered = tally.answered;
      // A backend that also answers requests is right to reject some, and some clients always leave.
      const haveMostWaited = tally.answered > tally.abandoned;
      for (const each of [tally, ...this.#episode.map((earlier) => earlier.tally)]) {
        each.rejected = 0;
        if (haveMostWaited) each.abandoned = 0;
      }
    }
    if (tally.connection + tally.rule > 0) this.undeliveredAt = Math.max(this.undeliveredAt, at);
    const hasFailures = failuresOf(tally) > 0;
    if (hasFailures) {
      for (const ending of this.#lastEndings ?? []) tally.endings.add(ending);
      this.#failedAt = Math.max(this.#failedAt, at);
    }
    if (!hasFailures && this.#episode.length === 0) return;
    this.#episode = [...this.#episode.filter((each) => at - each.at <= WINDOW_MS), { at, tally }];
    if (this.#hasRecovered()) this.forgetFailures();
  }

  /** Adds a status that a route has counted to a backend's recent failures. */
  notePodStatus(status: number): void {
    this.#episode.at(-1)?.tally.endings.add(`-- ${status}`);
  }

  /** `label` starts with a status or its class. */
  countStatus(label: string, count: number, at: number): void {
    if (count === 0) return;
    const statuses = (this.#bucketAt(at).statuses ??= {});
    const key = label in statuses || Object.keys(statuses).length < MAX_STATUSES ? label : `${label[0]}xx`;
    statuses[key] = (statuses[key] ?? 0) + count;
  }

  /** Counts failed requests that are in no tally's failures, because they lead to no finding. */
  countErrors(count: number, at: number): void {
    this.#bucketAt(at).errors += count;
  }

  forgetFailures(): void {
    this.#episode = [];
  }

  /** The requests since the first recent failure, and those since the last sign that the backend works. */
  failures(now: number): { readonly all: Tally; readonly unanswered: Tally; readonly lastAt: number } | undefined {
    if (now - this.#failedAt > WINDOW_MS) this.forgetFailures();
    if (this.#episode.length === 0) return undefined;
    const tallies = this.#episode.map(({ tally }) => tally);
    const unanswered = tallies.slice(tallies.findLastIndex(({ answered }) => answered > 0) + 1);
    return { all: sum(tallies), unanswered: sum(unanswered), lastAt: this.#failedAt };
  }

  /** The last 15 minutes, oldest first. */
  minutes(now: number): Minute[] {
    const idle = Math.floor(now / MINUTE_MS) - this.#minute;
    const none = { requests: 0, errors: 0 };
    return Array.from({ length: MINUTES }, (_, age) => ({ ...(this.#minutes[age - idle] ?? none) })).reverse();
  }

  isEmpty(now: number): boolean {
    return Math.floor(now / MINUTE_MS) - this.#minute >= MINUTES;
  }

  #addResponses(outcomes: readonly Outcome[], at: number): void {
    let requests = 0;
    let totalMs = 0;
    let longestMs = 0;
    for (const { http, successes, client_errors: clientErrors = 0, errors, requests: own } of outcomes) {
      if (http === undefined) continue;
      const serverErrors = errors === undefined ? 0 : errors.connection + errors.response + errors.other;
      for (const [index, count] of [successes - http.redirects, http.redirects, clientErrors, serverErrors].entries()) {
        this.countStatus(`${index + 2}xx`, count, at);
      }
      requests += own;
      totalMs += own * http.average_ms;
      longestMs = Math.max(longestMs, http.longest_ms);
    }
    if (requests > 0) Object.assign(this.#bucketAt(at), { averageMs: Math.round(totalMs / requests), longestMs });
  }

  #bucketAt(at: number): Minute {
    const minute = Math.floor(at / MINUTE_MS);
    const passed = this.#minutes.length === 0 ? 1 : Math.min(MINUTES, minute - this.#minute);
    if (passed > 0) {
      const added = Array.from({ length: passed }, () => ({ requests: 0, errors: 0 }));
      [this.#minutes, this.#minute] = [[...added, ...this.#minutes].slice(0, MINUTES), minute];
    }
    return this.#minutes[this.#minute - minute] ?? this.#minutes.at(-1)!;
  }

  #count({ requests, connection, response, pod, rule, grpc, unfinished }: Tally, at: number): void {
    const bucket = this.#bucketAt(at);
    bucket.requests += requests;
    bucket.errors += connection + response + pod + rule + grpc + unfinished;
  }

  #hasRecovered(): boolean {
    const tallies = this.#episode.map(({ tally }) => tally);
    const end = tallies.findLastIndex((tally) => failuresOf(tally) > 0) + 1;
    const during = sum(tallies.slice(0, end));
    const since = sum(tallies.slice(end));
    return end === 0 || since.answered * failuresOf(during) > RECOVERY_FACTOR * during.answered;
  }
}
