/** Serves `http.Fetch` and `http.Pending` from a test's `httpResources`. Tests never use the network. */
import { hash } from "node:crypto";
import { ANY_URL, type TestHttpResource } from "../config/index.ts";
import { type ExternalSource, type HttpBody, type HttpRequest, redactUrl } from "../render/index.ts";
import { TemplateFault } from "../templating/index.ts";

const source = (respond: (request: HttpRequest) => unknown): ExternalSource => ({
  peek: (_, request) => respond(request as HttpRequest),
  load: () => Promise.resolve([]),
});

function bodyOf({ content = "", pending }: TestHttpResource, { call }: HttpRequest): HttpBody | null {
  if (pending === true && content === "") return null;
  return {
    digest: hash("sha256", content),
    data: call === "blob.Fetch" ? Buffer.from(content).toString("latin1") : content,
  };
}

/** Later entries win. A URL without an entry is an error with `strict`, and empty otherwise. */
export function mockHttp(
  resources: readonly TestHttpResource[],
  { strict }: { readonly strict: boolean },
): Record<string, ExternalSource> {
  const find = (url: string): TestHttpResource => {
    const found = resources.findLast((each) => each.url === url) ?? resources.findLast((each) => each.url === ANY_URL);
    if (found === undefined && strict)
      throw new TemplateFault(`no httpResources entry for ${redactUrl(url)}`, "mock the URL in the test or in _global");
    return found ?? { url };
  };
  return {
    http: source((request) => bodyOf(find(request.url), request)),
    httpPending: source(({ url }) => find(url).pending === true),
  };
}
