/** Decides whether failed or rejected requests are a finding, and names their causes. It does no I/O. */
import type { BackendFinding } from "../../../engine/config/index.ts";
import {
  type Failure,
  failuresOf,
  type RequestHistory,
  sum,
  type Tally,
  UNKNOWN_CLIENT,
  WINDOW_MS,
} from "./request-history.ts";

export type Verdict = Pick<BackendFinding, "reason" | "severity" | "message">;

const MIN_FAILURES = 3;
/** A backend that also answers requests has a finding from this share of failures. */
const MIN_SHARE = 0.05;
/** Clients that send credentials only when asked get half of their requests rejected. */
const MIN_REJECTED_SHARE = 2 / 3;
const MIN_PARTIAL_REJECTIONS = 10;
/** Some clients always leave before the response. */
const MIN_ABANDONED_SHARE = 2 / 3;
/** Between the responses to long polls, only the clients that leave are seen. */
const LONG_POLL_MS = 90_000;
/** A pod hangs before that if this many clients have left, and this many times the number of its latest responses. */
const MIN_SUDDEN_ABANDONED = 50;
const SUDDEN_ABANDONED_FACTOR = 5;
const LEFT_BEFORE_RESPONSE = /^[Cc]. [^0]/;
const MAX_STATUSES = 3;

interface Cause {
  readonly reason: string;
  readonly ending: RegExp;
  readonly text: string;
}

interface Kind {
  readonly count: Failure;
  /** What the clients got, if that is no status. */
  readonly result?: string;
  readonly source: string;
  /** The first one that HAProxy has noted gives the reason. Without any note, all are named. */
  readonly causes: readonly Cause[];
}

/** The messages are fixed words, counts and statuses, because tenants and the live page show them. */
const BACKEND_KINDS: readonly Kind[] = [
  {
    count: "connection",
    source: "HAProxy",
    causes: [
      { reason: "ConnectionFailed", ending: /^[SsR]C/, text: "the connection to the pod or its TLS handshake failed" },
      { reason: "QueueTimeout", ending: /^sQ/, text: "the pods were at their connection limit for too long" },
    ],
  },
  {
    count: "response",
    source: "HAProxy",
    causes: [
      { reason: "ResponseTimeout", ending: /^sH/, text: "the pod took longer than the server timeout" },
      {
        reason: "InvalidResponse",
        ending: /^PH/,
        text: "the response headers exceed buffers.size or buffers.headers, or the response is not valid HTTP",
      },
      {
        reason: "ConnectionClosed",
        ending: /^SH/,
        text: "the pod closed the connection without a response, as it does if it expects TLS, HTTP/2 or the PROXY protocol, or crashes",
      },
    ],
  },
  { count: "pod", source: "the pods", causes: [{ reason: "PodErrors", ending: /^-- 5/, text: "" }] },
  {
    count: "rejected",
    source: "the pods",
    causes: [
      {
        reason: "PodRejectsRequests",
        ending: /^-- 400/,
        text: "they expect TLS, they do not expect the PROXY protocol, or the requests are invalid",
      },
    ],
  },
];

const RULES: Kind = {
  count: "rule",
  source: "HAProxy",
  causes: [{ reason: "RouteErrors", ending: /^rule/, text: "" }],
};

const KINDS: readonly Kind[] = [
  ...BACKEND_KINDS,
  RULES,
  { count: "grpc", source: "the pods", causes: [{ reason: "GRPCErrors", ending: /^grpc/, text: "" }] },
  {
    count: "unfinished",
    result: "an incomplete response",
    source: "the pods",
    causes: [{ reason: "ResponseUnfinished", ending: /^[SsP]D/, text: "it broke off or stalled" }],
  },
  {
    count: "abandoned",
    result: "no complete response",
    source: "the pods",
    causes: [
      {
        reason: "RequestsUnanswered",
        ending: LEFT_BEFORE_RESPONSE,
        text: "the clients stopped waiting before the pod answered",
      },
      {
        reason: "ResponseUnfinished",
        ending: /^[Cc]D 0/,
        text: "the clients stopped waiting partway through the response",
      },
    ],
  },
];

/** Whether a backend's counters show this cause too. */
export const isBackendCause = (code: string): boolean =>
  BACKEND_KINDS.some(({ causes }) => causes.some(({ reason }) => reason === code));

/** Whether the pods or the way to them cause this, and not one of the route's rules. */
export const isPodCause = (code: string): boolean =>
  KINDS.some((kind) => kind !== RULES && kind.causes.some(({ reason }) => reason === code));

export const canAnyoneCause = ({ reason }: Pick<Verdict, "reason">): boolean =>
  ["OnlyRejections", "MostlyRejections", "OnlyRedirects", "OnlyNotFound"].includes(reason);

function describeKind({ source, result, causes }: Kind, endings: readonly string[]): { reason: string; text: string } {
  const noted = causes.filter(({ ending }) => endings.some((each) => ending.test(each)));
  const fitting = noted.length > 0 ? noted : causes;
  const own = endings.filter((each) => fitting.some(({ ending }) => ending.test(each)));
  const statuses = [...new Set(own.map((each) => each.slice(each.indexOf(" ") + 1)))].filter((each) => each !== "5xx");
  if (statuses.sort().length > MAX_STATUSES) statuses.splice(MAX_STATUSES, Infinity, "another status");
  const why = fitting.map(({ text }) => text).join("; or ");
  return {
    reason: fitting[0]!.reason,
    text: `${result ?? (statuses.join(" or ") || "a 5xx")} from ${source}${why === "" ? "" : `: ${why}`}`,
  };
}

function describe(tally: Tally): Pick<Verdict, "reason" | "message"> {
  const all = KINDS.map((kind) => ({ ...describeKind(kind, [...tally.endings]), kind, count: tally[kind.count] }));
  if (tally.isMixed) {
    const response = all.find(({ kind }) => kind.count === "response")!;
    const pod = all.find(({ kind }) => kind.count === "pod")!;
    pod.text += `, or ${response.text}`;
    pod.count += response.count;
    response.count = 0;
  }
  const parts = all.filter(({ count }) => count > 0).sort((a, b) => b.count - a.count);
  const sentences = parts.map(
    ({ count, text }, index) => `${count} ${index === 0 ? `of ${tally.requests} recent requests ` : ""}got ${text}.`,
  );
  return { reason: parts[0]!.reason, message: sentences.join(" ") };
}

const isOneClient = ({ clientGroups }: Tally): boolean =>
  clientGroups !== 0 && (clientGroups & (clientGroups - 1) & ~UNKNOWN_CLIENT) === 0;

/** Whether requests still succeed beside those that fail. */
export function isPartlyWorking(history: RequestHistory, now: number): boolean {
  const failures = history.failures(now);
  return failures !== undefined && failures.all.answered > 0 && failuresOf(failures.unanswered) < MIN_FAILURES;
}

export function judgeRequests(history: RequestHistory, now: number): Verdict | undefined {
  const failures = history.failures(now);
  if (failures === undefined) return undefined;
  const { all, unanswered, lastAt } = failures;
  const suddenly = Math.max(MIN_SUDDEN_ABANDONED, history.lastAnswered * SUDDEN_ABANDONED_FACTOR);
  const mayBeLongPoll = unanswered.endings.values().some((ending) => LEFT_BEFORE_RESPONSE.test(ending));
  if (mayBeLongPoll && now - history.answeredAt < LONG_POLL_MS && unanswered.abandoned < suddenly) {
    all.abandoned -= unanswered.abandoned;
    unanswered.abandoned = 0;
  }
  if (failuresOf(unanswered) >= MIN_FAILURES) {
    // A client can choose requests that fail, but cannot make a connection to the pod fail.
    const mayBeClient = isOneClient(unanswered) && unanswered.connection < MIN_FAILURES;
    const hasWorked = lastAt - history.answeredAt <= WINDOW_MS;
    const isOnlyRejected = unanswered.rejected + unanswered.abandoned === failuresOf(unanswered);
    if (!mayBeClient || !(hasWorked || isOnlyRejected)) return { ...describe(unanswered), severity: "error" };
    if (!hasWorked || unanswered.abandoned >= MIN_FAILURES) return { ...describe(unanswered), severity: "warning" };
  }
  const haveMostLeft = all.abandoned >= (all.abandoned + all.answered) * MIN_ABANDONED_SHARE;
  const errors = { ...all, rejected: 0, abandoned: haveMostLeft ? all.abandoned : 0 };
  if (failuresOf(errors) < Math.max(MIN_FAILURES, errors.requests * MIN_SHARE)) return undefined;
  const { reason, message } = describe(errors);
  return {
    reason,
    severity: "warning",
    message: isOneClient(errors) ? `${message} The failed requests may all be from one client.` : message,
  };
}

/** `rule` counts the rejections of each reading. Anyone can cause them, so they are never an error. */
export function judgeRejections(readings: readonly Tally[]): Verdict | undefined {
  if (readings.length === 0) return undefined;
  const latest = sum(readings.slice(readings.findLastIndex(({ answered }) => answered > 0) + 1));
  const isOnly = latest.rule >= MIN_FAILURES;
  const { rule, requests, endings } = isOnly ? latest : sum(readings);
  if (!isOnly && rule < Math.max(MIN_PARTIAL_REJECTIONS, requests * MIN_REJECTED_SHARE)) return undefined;
  return {
    reason: isOnly ? "OnlyRejections" : "MostlyRejections",
    severity: "warning",
    message: `${rule} of ${requests} recent requests were rejected with ${describeKind(RULES, [...endings]).text}.`,
  };
}
