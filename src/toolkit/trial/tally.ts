/** Sums up the answers of one side of a trial: the trial pod, or all other pods. */
import type { RouteEnding, RouteOutcome } from "../../agent/api.ts";

/** HAProxy puts each client address into one of eight groups. A ninth holds the answers whose client is unknown. */
const ADDRESS_GROUPS = 8;
export const GROUPS = ADDRESS_GROUPS + 1;

/** Stands for the route of the requests that match none. */
export const NO_ROUTE = "no route";

/** An answer that the operator has announced, such as the 403 of a new guard. */
export interface ExpectedAnswer {
  readonly status: number;
  readonly reason?: string | undefined;
}

export interface AnswerCount {
  readonly status: number;
  readonly isFromHAProxy: boolean;
  readonly reasons: Set<string | undefined>;
  readonly byGroup: number[];
  total: number;
}

export interface RouteCount {
  requests: number;
  /** The requests that HAProxy has answered itself. */
  answeredByHAProxy: number;
  /** All but plain successes and expected answers, by their description. */
  readonly answers: Map<string, AnswerCount>;
}

const isFromHAProxy = ({ server, state, reason }: RouteEnding): boolean =>
  server === undefined || state !== "--" || reason !== undefined;

/** Reasons and termination states may differ between versions, so they do not tell answers apart. */
function describeAnswer(ending: RouteEnding): string {
  if (ending.status === 0) return "an unfinished response";
  if ((ending.grpc_status ?? 0) > 0) return `gRPC status ${ending.grpc_status}`;
  return `${ending.status} from ${isFromHAProxy(ending) ? "HAProxy" : "the application"}`;
}

export class Tally {
  readonly routes = new Map<string, RouteCount>();
  /** The groups of addresses that have had any answer but a plain success. */
  readonly groups = new Set<number>();
  requests = 0;
  expectedAnswers = 0;
  readonly #expected: readonly ExpectedAnswer[];

  constructor(expected: readonly ExpectedAnswer[]) {
    this.#expected = expected;
  }

  add(outcomes: readonly RouteOutcome[]): void {
    for (const { route: name, successes, endings = [] } of outcomes) {
      const route = this.routes.get(name) ?? { requests: 0, answeredByHAProxy: 0, answers: new Map() };
      this.routes.set(name, route);
      route.requests += successes;
      this.requests += successes;
      for (const ending of endings) this.#addEnding(route, ending);
    }
  }

  #addEnding(route: RouteCount, ending: RouteEnding): void {
    const { status, reason, count, client_group: group } = ending;
    // An unfinished response has already been counted as a success.
    const requests = status === 0 ? 0 : count;
    const isProxyAnswer = requests > 0 && isFromHAProxy(ending);
    route.requests += requests;
    this.requests += requests;
    if (isProxyAnswer) route.answeredByHAProxy += requests;
    if (group !== undefined) this.groups.add(group);
    if (this.#expected.some((each) => each.status === status && (each.reason ?? reason) === reason)) {
      this.expectedAnswers += count;
      return;
    }
    const description = describeAnswer(ending);
    const answer = route.answers.get(description) ?? emptyAnswer(status, isProxyAnswer);
    route.answers.set(description, answer);
    answer.reasons.add(reason);
    answer.byGroup[group ?? ADDRESS_GROUPS]! += count;
    answer.total += count;
  }
}

export function emptyAnswer(status: number, isProxyAnswer: boolean): AnswerCount {
  const byGroup = Array.from({ length: GROUPS }, () => 0);
  return { status, isFromHAProxy: isProxyAnswer, reasons: new Set(), byGroup, total: 0 };
}
