/** HTTP content for commands that render once: the render waits for each download. */
import { mapConcurrently } from "../../common/concurrency.ts";
import { messageOf } from "../../common/errors.ts";
import { type ExternalSource, type HttpBody, type HttpRequest, redactUrl } from "../../engine/render/index.ts";
import type { AllowList } from "./allow-list.ts";
import { download, StatusError } from "./download.ts";

const CONCURRENCY = 8;

/** Without an allow-list, nothing is fetched. `note` receives a message for each source that has no content. */
export function directSources(
  allowList: AllowList | undefined,
  note: (message: string) => void,
): Record<string, ExternalSource> {
  const bodies = new Map<string, HttpBody | null>();
  const fetchBody = async (request: HttpRequest, signal: AbortSignal): Promise<HttpBody | null> => {
    let cause = "pass --fetch to download it";
    for (let left = allowList === undefined ? 0 : request.retries + 1; left > 0; left--) {
      try {
        return (await download(request, { allowList: allowList!, signal })).body;
      } catch (error) {
        cause = messageOf(error);
        if (error instanceof StatusError && error.retryAfterMs > 0) break;
      }
    }
    note(`no content for ${redactUrl(request.url)}: ${cause}`);
    return null;
  };
  const http: ExternalSource = {
    peek: (_, request) => bodies.get((request as HttpRequest).source),
    async load(reads, signal) {
      const requests = reads.map(({ request }) => request as HttpRequest);
      const distinct = [...new Map(requests.map((request) => [request.source, request])).values()];
      await mapConcurrently(distinct, CONCURRENCY, async (each) =>
        bodies.set(each.source, await fetchBody(each, signal)),
      );
      return requests.map(({ source }) => bodies.get(source));
    },
  };
  const httpPending: ExternalSource = {
    peek: (source) => allowList === undefined || bodies.get(source) === null,
    load: () => Promise.resolve([]),
  };
  return { http, httpPending };
}

/** Serves only these bodies, which are keyed by `HttpRequest.source`. `onMissing` receives each other URL, redacted. */
export function storedSources(
  bodies: ReadonlyMap<string, HttpBody>,
  onMissing: (url: string) => void,
): Record<string, ExternalSource> {
  const read = ({ source, url }: HttpRequest): HttpBody | null => {
    if (!bodies.has(source)) onMissing(redactUrl(url));
    return bodies.get(source) ?? null;
  };
  const load = (): Promise<never[]> => Promise.resolve([]);
  return {
    http: { peek: (_, request) => read(request as HttpRequest), load },
    httpPending: { peek: (source) => !bodies.has(source), load },
  };
}
