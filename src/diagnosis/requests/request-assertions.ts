/** Evaluates the `request` assertions of one validation test. */
import { ConfigError, UsageError } from "../../common/errors.ts";
import type { TestAssertion, TestExpectation } from "../../engine/config/index.ts";
import type { Failure, RequestSubject } from "../../adapters/validation/index.ts";
import { checkAssertion } from "./definition.ts";
import { type Exchange, RequestSession } from "./request-session.ts";
import { decodeHeader, describeError, formatTrace } from "./trace.ts";

const NO_POD = "but no pod answered";

/** With `masksInput`, the result omits the text that HAProxy sent, which may come from a setting with a credential. */
function listDifferences(expect: TestExpectation, exchange: Exchange, masksInput: boolean): string[] {
  const { status, reason, forwarded, backend } = exchange;
  const differences: string[] = [];
  const compare = (subject: string, expected: string, actual: string | undefined): void => {
    if (expected === actual) return;
    const got = masksInput ? "got something else" : `got ${actual ? JSON.stringify(actual) : "none"}`;
    const wanted = expected === "" ? `no ${subject}` : `${subject} ${JSON.stringify(expected)}`;
    differences.push(`expected ${wanted}, ${actual === undefined ? NO_POD : got}`);
  };
  const valueOf = (headers: Exchange["headers"], name: string): string =>
    decodeHeader(new Map(Object.entries(headers)).get(name.toLowerCase()));

  if (expect.status !== undefined && expect.status !== status) {
    differences.push(`expected status ${expect.status}, got ${status || "no response"}`);
  }
  if (expect.reason !== undefined && expect.reason !== (reason ?? "")) {
    differences.push(`expected reason ${expect.reason || "none"}, got ${reason ?? "none"}`);
  }
  if (expect.backend !== undefined && !backend.includes(expect.backend)) {
    differences.push(`expected backend ${expect.backend}, ${backend.length > 0 ? `got ${backend[0]}` : NO_POD}`);
  }
  if (expect.path !== undefined) compare("path", expect.path, forwarded?.target);
  for (const [name, value] of Object.entries(expect.requestHeaders ?? {})) {
    compare(`request header ${name}`, value, forwarded && valueOf(forwarded.headers, name));
  }
  for (const [name, value] of Object.entries(expect.responseHeaders ?? {})) {
    compare(`response header ${name}`, value, valueOf(exchange.headers, name));
  }
  if (expect.body === "" && exchange.body !== "") differences.push("expected an empty body");
  if (expect.body !== undefined && !exchange.body.includes(expect.body)) {
    differences.push(`expected a body that contains ${JSON.stringify(expect.body)}`);
  }
  return differences;
}

function findError({ expect = {}, verdicts = [] }: TestAssertion, exchange: Exchange, masksInput: boolean): string {
  const needsNoResponse = exchange.isStream && Object.keys(expect).every((field) => field === "backend");
  if (exchange.doubt !== undefined && !needsNoResponse) return `not evaluated: ${exchange.doubt}`;
  if (exchange.isSplit && expect.backend !== undefined) {
    return "not evaluated: the route chooses its backend at random; remove expect.backend";
  }
  const unused = verdicts.filter((verdict) => !exchange.verdicts.includes(verdict));
  return [
    ...listDifferences(expect, exchange, masksInput),
    ...unused.map(({ service }) => `${service} is listed in verdicts, but was not asked`),
  ].join("; ");
}

function checkDefinition(assertion: TestAssertion): Failure | undefined {
  try {
    return void checkAssertion(assertion);
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { error: describeError(error) };
  }
}

function notJudged(error: unknown): Failure {
  if (!(error instanceof UsageError || error instanceof ConfigError)) throw error;
  return { error: `not evaluated: ${describeError(error)}` };
}

async function evaluate(
  session: RequestSession,
  assertion: TestAssertion,
  { masksInput, now }: RequestSubject,
): Promise<Failure | undefined> {
  const exchange = await session.send(assertion.request!, assertion.verdicts ?? []);
  const error = findError(assertion, exchange, masksInput);
  if (error === "") return undefined;
  return masksInput ? { error } : { error, excerpt: await formatTrace(exchange, now) };
}

/** Sends the requests in order to one HAProxy. Returns the failure of each assertion, or undefined if it passed. */
export async function evaluateRequests(
  subject: RequestSubject,
  assertions: readonly TestAssertion[],
  onEvaluated?: (index: number) => void,
): Promise<(Failure | undefined)[]> {
  const failures = assertions.map(checkDefinition);
  const valid = [...assertions.entries()].filter(([index]) => failures[index] === undefined);
  if (valid.length === 0) return failures;
  let session: RequestSession;
  try {
    const verdicts = valid.flatMap(([, assertion]) => assertion.verdicts ?? []);
    session = await RequestSession.start(subject, verdicts);
  } catch (error) {
    return failures.map((failure) => failure ?? notJudged(error));
  }
  try {
    for (const [index, assertion] of valid) {
      subject.signal.throwIfAborted();
      failures[index] = await evaluate(session, assertion, subject).catch(notJudged);
      onEvaluated?.(index);
    }
    return failures;
  } finally {
    await session.close();
  }
}

export interface Trial {
  readonly exchange?: Exchange;
  /** Why the request was not judged. */
  readonly doubt?: string | undefined;
  readonly trace: string;
}

/** Sends one request without expectations. */
export async function tryRequest(subject: RequestSubject, assertion: TestAssertion): Promise<Trial> {
  const invalid = checkDefinition({ ...assertion, expect: { status: 0 } });
  if (invalid !== undefined) return { doubt: invalid.error, trace: "" };
  const { request, verdicts = [] } = assertion;
  let session: RequestSession | undefined;
  try {
    session = await RequestSession.start(subject, verdicts);
    const exchange = await session.send(request!, verdicts);
    const doubt = exchange.doubt && `not evaluated: ${exchange.doubt}`;
    return { exchange, doubt, trace: await formatTrace(exchange, subject.now) };
  } catch (error) {
    return { doubt: notJudged(error).error, trace: "" };
  } finally {
    await session?.close();
  }
}
