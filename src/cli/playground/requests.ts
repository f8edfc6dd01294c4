/** Sends the request of the playground's form, and writes the validation test that repeats it. */
import { UsageError } from "../../common/errors.ts";
import { isRecord } from "../../common/json.ts";
import { parseStrictTimestamp } from "../../common/timestamps.ts";
import type { TestAssertion, TestVerdict } from "../../engine/config/index.ts";
import { formatRows } from "../../diagnosis/client/index.ts";
import { tryRequest } from "../../diagnosis/requests/index.ts";
import { formatYaml } from "../../engine/manifest/index.ts";
import type { RequestSubject } from "../../adapters/validation/index.ts";
import type { RequestForm, RequestResult } from "./request-protocol.ts";

export type FormSubject = RequestSubject & { readonly assumed: readonly string[] };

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
  const problem = "write each verdict as SERVICE: allow, SERVICE: deny or SERVICE: unavailable";
  return readPairs(text, /,/, problem).map(([service, verdict]) => {
    if (verdict !== "allow" && verdict !== "deny" && verdict !== "unavailable") throw new UsageError(problem);
    return { service, verdict };
  });
}

/** Throws UsageError. */
function toAssertion({ url, method, client, ...form }: RequestForm): TestAssertion {
  const headers = readPairs(form.headers, /\n/, "write each header on its own line, as NAME: VALUE");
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
export async function sendForm(
  form: RequestForm,
  render: (now: number) => Promise<FormSubject>,
): Promise<RequestResult> {
  try {
    // oxlint-disable-next-line haptic/no-ambient-time -- the default of the form's clock
    const now = form.now === "" ? Date.now() : parseStrictTimestamp(form.now);
    if (now === undefined || now < 0) throw new UsageError("write the time with its zone, as in 2030-01-31T22:00:00Z");
    const assertion = toAssertion(form);
    const subject = await render(now);
    const { exchange, doubt, trace: ofRequest } = await tryRequest(subject, assertion);
    const trace = ofRequest && `${ofRequest}\n${formatRows({ Assumed: subject.assumed })}`.trimEnd();
    if (exchange?.isStream === true && !exchange.isSplit) {
      const [backend] = exchange.backend;
      return {
        summary: `Connected to ${backend}`,
        trace,
        assertion: formatYaml([{ ...assertion, expect: { backend } }]),
      };
    }
    if (exchange === undefined || doubt !== undefined) {
      return { summary: doubt!.replace(/add \{service: (\S+), .*/, 'add "$1: allow" to the verdicts'), trace };
    }
    const { status, reason, forwarded, isSplit } = exchange;
    const backend = exchange.backend[0];
    const expect = {
      status,
      ...(reason !== undefined && { reason }),
      ...(forwarded !== undefined && !isSplit && { backend, path: forwarded.target }),
    };
    return {
      summary: backend === undefined ? `${status || "No response"} from HAProxy` : `${status} from ${backend}`,
      trace,
      assertion: formatYaml([{ ...assertion, expect }]),
    };
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    return { summary: `not sent: ${error.message}`, trace: "" };
  }
}
