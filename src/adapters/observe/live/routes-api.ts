/** The HTTP API behind the controller's web page. docs/reference/cluster-access.md has its limits. */
import type { IncomingMessage, ServerResponse } from "node:http";
import { json } from "node:stream/consumers";
import { isView, parseViewQuery, type ViewQuery } from "./view-query.ts";

export interface ExplainQuery {
  readonly url: string;
  readonly method: string;
}

export interface RouteReply {
  readonly status: number;
  /** `{ error, hint? }` unless the status is 200. */
  readonly body: object;
}

/** Routes are defined by the templates, not by the controller, so the code that starts the controller supplies this. */
export interface RouteSource {
  read(query: ViewQuery): Promise<RouteReply>;
  explain(query: ExplainQuery, signal: AbortSignal): Promise<RouteReply>;
  close(): Promise<void>;
}

const MAX_BODY_BYTES = 4_096;

export const failure = (status: number, error: string, hint?: string): RouteReply => ({
  status,
  body: { error, hint },
});

async function readQuery(request: IncomingMessage): Promise<ExplainQuery | undefined> {
  try {
    const { url, method = "GET", ...others } = (await json(request)) as Record<string, unknown>;
    const isValid = typeof url === "string" && typeof method === "string" && Object.keys(others).length === 0;
    return isValid ? { url, method } : undefined;
  } catch {
    return undefined;
  }
}

async function explain(source: RouteSource, request: IncomingMessage, response: ServerResponse): Promise<RouteReply> {
  const { origin, host, "content-type": type, "content-length": length } = request.headers;
  // Accept only requests whose Origin matches their Host. The scheme is not compared, because a local proxy may add
  // TLS.
  if (host === undefined || URL.parse(origin ?? "")?.host !== host) {
    return failure(403, "Only the web UI can ask for an explanation.", "Use haptic explain.");
  }
  // This blocks cross-site requests. No form can send this type, and a script of another origin needs a CORS preflight,
  // which is never answered.
  if (type !== "application/json") return failure(415, "The content type must be application/json.");
  if (!(Number(length) <= MAX_BODY_BYTES)) {
    return failure(413, `The request needs a Content-Length of at most ${MAX_BODY_BYTES} bytes.`);
  }
  const left = new AbortController();
  response.once("close", () => left.abort());
  const query = await readQuery(request);
  if (query === undefined) {
    return failure(400, 'The body must be {"url": "…", "method": "…"}.', "To send headers, use haptic explain.");
  }
  return source.explain(query, left.signal);
}

/** Answers the paths below `/live/api/`. */
export async function serveRoutes(
  source: RouteSource | undefined,
  { pathname, searchParams }: URL,
  request: IncomingMessage,
  response: ServerResponse,
): Promise<RouteReply> {
  // Reject requests from other sites. They could not read the response, but they could cause load.
  if (request.headers["sec-fetch-site"]?.endsWith("-site") === true) {
    return failure(403, "Other sites cannot use this API.");
  }
  const name = pathname.slice("/live/api/".length);
  if (source === undefined || !(isView(name) || name === "explain")) return failure(404, `not found: ${pathname}`);
  const method = name === "explain" ? "POST" : "GET";
  if (request.method !== method) return failure(405, `Use ${method}.`);
  if (name === "explain") return explain(source, request, response);
  const query = parseViewQuery(name, searchParams);
  return "error" in query ? failure(400, query.error) : source.read(query);
}
