/** Checks the request, the verdicts and the expectations that a test describes. */
import { UsageError } from "../../common/errors.ts";
import type { TestAssertion, TestRequest, TestVerdict } from "../../engine/config/index.ts";
import { parseClient, parseHeader, parseMethod, parseRequest, type Probe } from "../explain/index.ts";

const STATUS_RANGES = { allow: [200, 299], deny: [300, 499], unavailable: [500, 599] } as const;
const TEXT_ASSERTION_FIELDS = ["target", "pattern", "patterns", "expected", "jsonpath"] as const;
/** These go into haproxy.cfg and into commands of the runtime API. */
const VARIABLE = /^(txn|sess|req|res)\.[\w.]+$/;
const WORD = /^[\w.:/-]+$/;
const TCP = /^tcp:\/\//i;
/** More than HAProxy buffers, and less than a socket does, so that an early response is not lost to a failed write. */
export const MAX_FILLER_BYTES = 64 * 1024;

/** Each line of a value is a header of its own. Throws UsageError. */
export const parseHeaders = (field: string, headers: TestRequest["headers"] = {}): (readonly [string, string])[] =>
  Object.entries(headers).flatMap(([name, value]) => {
    const lines = value.replace(/\n$/, "").split("\n");
    // A colon in the name would start the value.
    return lines.map((line) => parseHeader(`${field}.${name}`, `${name.replace(":", " ")}: ${line}`));
  });

/** Adds spaces up to the stated length, because HAProxy and the pod would wait for the missing bytes. */
function fillBody(body: string | undefined, header: readonly (readonly [string, string])[]): string | undefined {
  const length = Number(header.find(([name]) => name === "content-length")?.[1]);
  const missing = Math.min(length, MAX_FILLER_BYTES) - Buffer.byteLength(body ?? "");
  return missing > 0 ? (body ?? "") + " ".repeat(missing) : body;
}

/** Throws UsageError. */
export function toProbe(request: TestRequest): Probe & { readonly port: number } {
  const { url, method = "GET", client = "192.0.2.1", body } = request;
  const header = parseHeaders("request.headers", request.headers);
  if (body !== undefined && !header.some(([name]) => name === "content-length" || name === "transfer-encoding")) {
    header.push(["content-length", String(Buffer.byteLength(body))]);
  }
  const options = { request: parseMethod("request.method", method), client: parseClient("request.client", client) };
  const isRaw = TCP.test(url);
  if (isRaw && (!/^[^/?#]+:\d+\/?$/.test(url.replace(TCP, "")) || (request.method ?? request.headers) !== undefined)) {
    throw new UsageError(
      "a TCP request needs a port, and has no path, method or headers",
      "Use a URL such as tcp://db:5432.",
    );
  }
  return { ...parseRequest(url.replace(TCP, "http://"), { ...options, header }), body: fillBody(body, header), isRaw };
}

/** Throws UsageError. */
export function checkVerdicts(verdicts: readonly TestVerdict[]): void {
  for (const [index, { service, verdict, status, headers, variables = {} }] of verdicts.entries()) {
    const field = `verdicts[${index}]`;
    const [min, max] = STATUS_RANGES[verdict];
    if (!WORD.test(service)) throw new UsageError(`${field}.service must name a Service, a host or an agent`);
    if (verdicts.findIndex((other) => other.service === service) < index) {
      throw new UsageError(`${field}: ${service} is already listed`);
    }
    if (status !== undefined && (status < min || status > max)) {
      throw new UsageError(`${field}.status must be from ${min} to ${max} for the verdict ${verdict}`);
    }
    parseHeaders(`${field}.headers`, headers);
    if (!Object.entries(variables).every(([name, value]) => VARIABLE.test(name) && WORD.test(value))) {
      throw new UsageError(`${field}.variables needs names such as txn.agent.score, and values of one word`);
    }
  }
}

/** Rejects mistakes that would let an assertion pass without checking what it states. Throws UsageError. */
export function checkAssertion(assertion: TestAssertion): void {
  const { request, expect = {}, verdicts = [] } = assertion;
  if (request === undefined) throw new UsageError("request.url is required");
  const ignored = TEXT_ASSERTION_FIELDS.find((field) => assertion[field] !== undefined);
  if (ignored !== undefined) throw new UsageError(`${ignored} does not apply to type: request; use expect`);
  if (Object.values(expect).every((value) => typeof value === "object" && Object.keys(value).length === 0)) {
    throw new UsageError("expect needs at least one field, such as status or backend");
  }
  if (expect.backend === "") throw new UsageError("expect.backend must name a Service or a backend");
  parseHeaders("expect.requestHeaders", expect.requestHeaders);
  parseHeaders("expect.responseHeaders", expect.responseHeaders);
  toProbe(request);
  checkVerdicts(verdicts);
}
