/** Serves `http.Fetch` and `http.Pending` from a test's `httpResources`. Tests never use the network. */
import type { TestHttpResource } from "../config/index.ts";
import type { ExternalSource } from "../render/index.ts";
import { TemplateFault } from "../templating/index.ts";

const source = (peek: (url: string) => unknown): ExternalSource => ({
  peek,
  load: (reads) => Promise.resolve(reads.map(({ key }) => peek(key))),
});

/** Later entries win. A URL without an entry is an error with `strict`, and empty otherwise. */
export function mockHttp(
  resources: readonly TestHttpResource[],
  { strict }: { readonly strict: boolean },
): Record<string, ExternalSource> {
  const find = (url: string): TestHttpResource => {
    const found = resources.findLast((each) => each.url === url);
    if (found === undefined && strict)
      throw new TemplateFault(`no httpResources entry for ${url}`, "mock the URL in the test or in _global");
    return found ?? { url };
  };
  return { http: source((url) => find(url).content ?? ""), httpPending: source((url) => find(url).pending === true) };
}
