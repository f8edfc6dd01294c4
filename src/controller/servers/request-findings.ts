/** Decides whether a backend's failed requests are a finding, and names their causes. It does no I/O. */
import type { BackendFinding } from "../../config/index.ts";
import { failuresOf, type RequestHistory, type Tally, WINDOW_MS } from "./request-history.ts";

export type Verdict = Pick<BackendFinding, "reason" | "severity" | "message">;

const MIN_FAILURES = 3;
/** A backend that also answers requests has a finding from this share of failures. */
const MIN_SHARE = 0.05;
const MAX_STATUSES = 3;

interface Cause {
  readonly reason: string;
  readonly ending: RegExp;
  readonly text: string;
}

interface Kind {
  readonly count: "connection" | "response" | "pod" | "rejected";
  readonly source: string;
  /** The first one that HAProxy has noted gives the reason. Without any note, all are named. */
  readonly causes: readonly Cause[];
}

/** The messages are fixed words, counts and statuses, because tenants and the live page show them. */
const KINDS: readonly Kind[] = [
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

function describeKind({ source, causes }: Kind, endings: readonly string[]): { reason: string; text: string } {
  const noted = causes.filter(({ ending }) => endings.some((each) => ending.test(each)));
  const fitting = noted.length > 0 ? noted : causes;
  const own = endings.filter((each) => fitting.some(({ ending }) => ending.test(each)));
  const statuses = [...new Set(own.map((each) => each.slice(3)))].sort().slice(0, MAX_STATUSES);
  const why = fitting.map(({ text }) => text).join("; or ");
  return {
    reason: fitting[0]!.reason,
    text: `${statuses.join(" or ") || "a 5xx"} from ${source}${why === "" ? "" : `: ${why}`}`,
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
  clientGroups !== 0 && (clientGroups & (clientGroups - 1)) === 0;

export function judgeRequests(history: RequestHistory, now: number): Verdict | undefined {
  const failures = history.failures(now);
  if (failures === undefined) return undefined;
  const { all, unanswered, lastAt } = failures;
  if (failuresOf(unanswered) >= MIN_FAILURES) {
    // A client can choose requests that fail, but cannot make a connection to the pod fail.
    const mayBeClient = isOneClient(unanswered) && unanswered.connection < MIN_FAILURES;
    const hasWorked = lastAt - history.answeredAt <= WINDOW_MS;
    const isOnlyRejected = unanswered.rejected === failuresOf(unanswered);
    if (!mayBeClient || !(hasWorked || isOnlyRejected)) return { ...describe(unanswered), severity: "error" };
    if (!hasWorked) return { ...describe(unanswered), severity: "warning" };
  }
  const errors = { ...all, rejected: 0 };
  if (failuresOf(errors) < Math.max(MIN_FAILURES, errors.requests * MIN_SHARE)) return undefined;
  const { reason, message } = describe(errors);
  return {
    reason,
    severity: "warning",
    message: isOneClient(errors) ? `${message} The failed requests may all be from one client.` : message,
  };
}
