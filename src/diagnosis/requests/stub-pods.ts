/** Stands in for every server of a private HAProxy: pods answer 200, and auth services give their stated verdicts. */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { TestVerdict } from "../../engine/config/index.ts";
import type { RenderPlan } from "../../engine/plan/index.ts";
import { BACKEND_HEADER, type Observation, STUB_HEADERS } from "../explain/index.ts";
import { MAX_FILLER_BYTES, parseHeaders } from "./definition.ts";

/** Marks the requests that the bundled Lua sends: `auth`, or `other` for an error page. */
const KIND_HEADER = "haptic-test-subrequest";
/** Tells the client which of the requests to pods was its own, and not a mirrored one. */
const INDEX_HEADER = "haptic-test-index";

const STATUSES: Readonly<Record<TestVerdict["verdict"], number>> = { allow: 200, deny: 403, unavailable: 503 };

/** Marks subrequests, and turns the stub's HTTP response into the message of Envoy's authorization API. */
export const STUB_LUA = String.raw`
core.register_init(function()
  if type(Routes) ~= "table" or not Routes.open_subrequest then return end
  local R = Routes
  local AUTH = "${KIND_HEADER}: auth\r\n"
  local open_subrequest, subrequest = R.open_subrequest, R.subrequest
  function R.open_subrequest(backend, method, target, lines, ...)
    if lines:sub(1, #AUTH) ~= AUTH then lines = "${KIND_HEADER}: other\r\n" .. lines end
    return open_subrequest(backend, method, target, lines, ...)
  end
  function R.subrequest(backend, method, target, lines, ...)
    return subrequest(backend, method, target, AUTH .. lines, ...)
  end

  local bytes, integer = R.protobuf.bytes, R.protobuf.integer
  function R.call_grpc(backend, authority, method)
    local response = R.subrequest(backend, "POST", method, "host: " .. authority .. "\r\n", function() end)
    if not response or response.status >= 500 then return nil, response end
    local headers = {}
    for _, header in ipairs(R.select_headers(response, "*")) do
      headers[#headers + 1] = bytes(2, bytes(1, bytes(1, header[1]), bytes(2, header[2])))
    end
    if response.status < 300 then return bytes(3, table.concat(headers)), response end
    return bytes(2, bytes(1, integer(1, response.status)), table.concat(headers)), response
  end
end)
`;

export interface PodRequest {
  /** The names by which a test can refer to the backend, the preferred one first. Empty in TCP mode. */
  readonly backend: readonly string[];
  readonly target: string;
  readonly headers: IncomingMessage["headersDistinct"];
}

export interface AuthCall {
  readonly service: string;
  /** Undefined if the test states none. */
  readonly verdict: TestVerdict | undefined;
}

/** A Service as NAMESPACE/NAME and NAME, and then HAProxy's name of the backend. */
export function namesOf(plan: RenderPlan, backend: string): string[] {
  const [, namespace, name] = /^Service ([^/]+)\/(\S+)$/.exec(plan.backends.get(backend)?.origin ?? "") ?? [];
  return name === undefined ? [backend] : [`${namespace}/${name}`, name, backend];
}

export class StubPods {
  readonly #plan: RenderPlan;
  readonly #requests: PodRequest[] = [];
  #verdicts: readonly TestVerdict[] = [];
  #authCalls: AuthCall[] = [];

  constructor(plan: RenderPlan) {
    this.#plan = plan;
  }

  /** Returns a list that collects the calls of auth services from now on. */
  expect(verdicts: readonly TestVerdict[]): readonly AuthCall[] {
    this.#verdicts = verdicts;
    return (this.#authCalls = []);
  }

  /** The request whose response reached the client. */
  findRequest({ headers }: Observation): PodRequest | undefined {
    return this.#requests[Number(headers?.[INDEX_HEADER]?.[0])];
  }

  respond(request: IncomingMessage, response: ServerResponse): void {
    const { [BACKEND_HEADER]: route, [KIND_HEADER]: kind, ...headers } = request.headersDistinct;
    const backend = route === undefined ? [] : namesOf(this.#plan, route[0]!.split(" ")[0]!);
    const host = request.headers.host ?? "";
    const target = request.url ?? "";
    response.sendDate = false;
    response.shouldKeepAlive = false;
    if (kind?.[0] === "auth") {
      this.#authorize(backend, host.replace(/:\d+$/, ""), response);
    } else if (kind === undefined) {
      response.writeHead(200, {
        [INDEX_HEADER]: this.#requests.push({ backend, target, headers }) - 1,
        [STUB_HEADERS.target]: target,
        [STUB_HEADERS.host]: host,
      });
    }
    request.resume().on("end", () => response.end());
    // The rest of such a body may never be sent.
    if (Number(request.headers["content-length"]) > MAX_FILLER_BYTES) response.end();
  }

  #authorize(backend: readonly string[], host: string, response: ServerResponse): void {
    const names = backend.length > 1 ? [...backend, host] : [host, ...backend];
    const verdict = this.#verdicts.find(({ service }) => names.includes(service));
    this.#authCalls.push({ service: names[0]!, verdict });
    const headers = parseHeaders("headers", verdict?.headers).flat();
    response.writeHead(verdict?.status ?? STATUSES[verdict?.verdict ?? "unavailable"], headers);
  }
}

/** The headers of a response, without those that the stub added. */
export function withoutStubHeaders(headers: PodRequest["headers"] = {}): PodRequest["headers"] {
  const own = new Set<string>([INDEX_HEADER, ...Object.values(STUB_HEADERS)]);
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !own.has(name)));
}
