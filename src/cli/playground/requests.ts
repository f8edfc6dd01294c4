/** Sends the request of the playground's form. */
import { UsageError } from "../../common/errors.ts";
import { isRecord } from "../../common/json.ts";
import { parseStrictTimestamp } from "../../common/timestamps.ts";
import type { TestAssertion, TestExpectation, TestVerdict } from "../../engine/config/index.ts";
import { formatRows } from "../../diagnosis/client/index.ts";
import { tryRequest } from "../../diagnosis/requests/index.ts";
import { type FormSubject, offerTest } from "./offered-test.ts";
import type { RequestForm, RequestResult } from "./protocol.ts";

export function readForm(value: unknown): RequestForm {
  const text = (name: string): string => (isRecord(value) && typeof value[name] === "string" ? value[name].trim() : "");
  const names = ["method", "url", "headers", "client", "now", "verdicts"];
  return Object.fromEntries(names.map((name) => [name, text(name)])) as RequestForm;
}

/** Throws UsageError. */
function readPairs(text: string, separator: RegExp, problem: string): [string, string][] {
  return text
    .split(separator)
    .filter((each) => each.trim() !== "")
    .map((each) => {
      const [, name, value = ""] = /^\s*([^:\s]+)\s*:(.*)$/.exec(each) ?? [];
      if (name === undefined) throw new UsageError(problem);
      return [name, value.trim()];
    });
}

function readVerdicts(text: string): TestVerdict[] {
  const problem = "write each answer as SERVICE: allow, SERVICE: deny or SERVICE: unavailable";
  return readPairs(text, /,/, problem).map(([service, verdict]) => {
    if (verdict !== "allow" && verdict !== "deny" && verdict !== "unavailable") throw new UsageError(problem);
    return { service, verdict };
  });
}

/** A header that is repeated gets one line for each value. Throws UsageError. */
function readHeaders(text: string): [string, string][] {
  const pairs = readPairs(text, /\n/, "write each header on its own line, as NAME: VALUE");
  const byName = Map.groupBy(pairs, ([name]) => name.toLowerCase());
  if (byName.get("host")?.[1] !== undefined) throw new UsageError("write only one Host header");
  return [...byName.values()].map((same) => [same[0]![0], same.map(([, value]) => value).join("\n")]);
}

/** Throws UsageError. */
function toAssertion({ url, method, client, ...form }: RequestForm): TestAssertion {
  const headers = readHeaders(form.headers);
  const verdicts = readVerdicts(form.verdicts);
  return {
    type: "request",
    request: {
      url,
      ...(method !== "" && method !== "GET" && { method }),
      ...(headers.length > 0 && { headers: Object.fromEntries(headers) }),
      ...(client !== "" && { client }),
    },
    ...(verdicts.length > 0 && { verdicts }),
  };
}

/** `render` throws UsageError if there is no output. */
export async function* sendForm(
  form: RequestForm,
  render: (now: number) => Promise<FormSubject>,
): AsyncGenerator<RequestResult> {
  try {
    // oxlint-disable-next-line haptic/no-ambient-time -- the default of the form's clock
    const now = form.now === "" ? Date.now() : parseStrictTimestamp(form.now);
    if (now === undefined || now < 0) throw new UsageError("write the time with its zone, as in 2030-01-31T22:00:00Z");
    const assertion = toAssertion(form);
    const subject = await render(now);
    const { exchange, doubt, trace: ofRequest } = await tryRequest(subject, assertion);
    const trace = ofRequest && `${ofRequest}\n${formatRows({ Assumed: subject.assumed })}`.trimEnd();
    const isConnected = exchange?.isStream === true && !exchange.isSplit;
    if (exchange === undefined || (doubt !== undefined && !isConnected)) {
      return yield { summary: doubt!.replace(/add \{service: (\S+), .*/, 'add "$1: allow" to the answers'), trace };
    }
    const { status, reason, forwarded, isSplit } = exchange;
    const backend = exchange.backend[0];
    const response: TestExpectation = {
      status,
      ...(reason !== undefined && { reason }),
      ...(forwarded !== undefined && !isSplit && { ...(backend && { backend }), path: forwarded.target }),
    };
    const answer = backend === undefined ? `${status || "No response"} from HAProxy` : `${status} from ${backend}`;
    const result = { summary: isConnected ? `Connected to ${backend}` : answer, trace };
    yield { ...result, advice: "Writing a validation test…" };
    const expect = isConnected ? { backend: backend! } : response;
    yield { ...result, ...(await offerTest(subject, { ...assertion, expect })) };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    yield { summary: `not sent: ${error.message}`, trace: "" };
  }
}
