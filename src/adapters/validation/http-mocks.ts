/** Serves `http.Fetch` and `http.Pending` from a test's `httpResources`. Tests never use the network. */
import { hash } from "node:crypto";
import { ANY_URL, type Assembled, GLOBAL_TEST, type TestHttpResource } from "../../engine/config/index.ts";
import { type ExternalSource, type HttpBody, type HttpRequest, redactUrl } from "../../engine/render/index.ts";
import { readAddressList, TemplateFault } from "../../engine/templating/index.ts";

const source = (respond: (request: HttpRequest) => unknown): ExternalSource => ({
  peek: (_, request) => respond(request as HttpRequest),
  load: () => Promise.resolve([]),
});

function bodyOf({ content = "", pending }: TestHttpResource, { call }: HttpRequest): HttpBody | null {
  if (pending === true && content === "") return null;
  const digest = hash("sha256", content);
  if (call === "http.AddressList") return { digest, data: readAddressList(content).networks };
  return { digest, data: call === "blob.Fetch" ? Buffer.from(content).toString("latin1") : content };
}

const findMock = (resources: readonly TestHttpResource[], url: string): TestHttpResource | undefined =>
  resources.findLast((each) => each.url === url) ?? resources.findLast((each) => each.url === ANY_URL);

const serve = (find: (request: HttpRequest) => TestHttpResource): Record<string, ExternalSource> => ({
  http: source((request) => bodyOf(find(request), request)),
  httpPending: source((request) => find({ ...request, critical: false }).pending === true),
});

/** Later entries win. A URL without an entry is not pending. Fetching it is an error with `strict`, or else empty. */
export function mockHttp(
  resources: readonly TestHttpResource[],
  { strict }: { readonly strict: boolean },
): Record<string, ExternalSource> {
  return serve(({ url, call }) => {
    const found = findMock(resources, url);
    // Only the request of `http.Pending` has no `call`.
    if (found === undefined && strict && call !== undefined) {
      throw new TemplateFault(`no httpResources entry for ${redactUrl(url)}`, "mock the URL in the test or in _global");
    }
    return found ?? { url };
  });
}

/**
 * Mocks for a render outside any test. A URL gets its entry in `extra`, else in `_global`, else in the first of the
 * user's tests that has content for it. `note` receives a message for each URL that is read, unless `extra` has it.
 */
export function mockSources(
  { spec, isolatedTests }: Pick<Assembled, "spec" | "isolatedTests">,
  extra: readonly TestHttpResource[] = [],
  note: (message: string) => void = () => {},
): Record<string, ExternalSource> {
  const { [GLOBAL_TEST]: global, ...tests } = spec.validationTests ?? {};
  const ofTests = Object.entries(tests)
    .filter(([name]) => !isolatedTests.names.includes(name))
    .flatMap(([, { httpResources = [] }]) => httpResources.filter(({ content }) => content));
  const inherited = [...ofTests.reverse(), ...(global?.httpResources ?? [])];
  const noted = new Set<string>();
  return serve(({ url, call, critical }) => {
    const own = findMock(extra, url);
    if (own !== undefined) return own;
    const found = findMock(inherited, url);
    const message = found
      ? `assuming that ${redactUrl(url)} has the content of a validation test's httpResources`
      : `no content for ${redactUrl(url)}: mock it in the httpResources of a test`;
    if (!noted.has(url)) note(message);
    noted.add(url);
    if (found === undefined && critical) {
      throw new TemplateFault(
        `${call}: ${redactUrl(url)} is critical and has no content yet`,
        "mock it in the httpResources of a test",
      );
    }
    return found ?? { url, pending: true };
  });
}
