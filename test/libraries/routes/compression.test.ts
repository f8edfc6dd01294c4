/** The media types that are compressed, and the Vary header that keeps caches from mixing up the copies. */
import * as assert from "uvu/assert";
import { native, nginx, site as ingressSite } from "../annotations/fixtures.ts";
import { startBackend, trafficSuite, workload } from "../harness/index.ts";
import { policy, routeTarget } from "../policies/fixtures.ts";
import { clientOf, site, withEdge } from "./site.ts";

const web = await startBackend("web", {
  handle({ headers }, response) {
    response.setHeader("content-type", headers["x-type"]);
    response.statusCode = Number(headers["x-status"] ?? 200);
    if (headers["x-cache-control"]) response.setHeader("cache-control", headers["x-cache-control"]);
    if (headers["x-vary"]) response.setHeader("vary", headers["x-vary"]);
    response.end("text ".repeat(400));
  },
});
const manyTypes = Array.from({ length: 100 }, (_, i) => `text/x-${i}-type`);
const build = (version) =>
  withEdge({ version, libraries: ["nginx-ingress"] }).put(
    workload(web),
    ingressSite("annotated", native({ "compress-enable": true })),
    ingressSite("many", native({ "compress-enable": true, "compress-types": manyTypes.join(" ") })),
    ingressSite("cors", native({ "compress-enable": true, "cors-enable": true })),
    ingressSite("snippet", nginx({ "configuration-snippet": "gzip on;" })),
    site("policy"),
    policy("compressed", { ...routeTarget("policy"), backend: { compression: { enabled: true } } }),
  );

/** The encoding and the sorted names in Vary. */
async function answer(get, name, type, headers = {}, options = {}) {
  const response = await get(name, { headers: { "x-type": type, ...headers }, ...options });
  const vary = response.headers.vary?.toLowerCase().split(/, */).toSorted().join(" ");
  return [response.headers["content-encoding"], vary];
}
const GZIP = { "accept-encoding": "gzip" };

trafficSuite("compression", build, (test) => {
  for (const [api, name] of Object.entries({ Ingress: "annotated", HTTPRoute: "policy" })) {
    test(`the default types are compressed, and vary by encoding for every client (${api})`, async (context) => {
      const get = clientOf(context, api);
      const types = ["text/xml", "Text/XML; charset=utf-8", "application/rss+xml", "application/ld+json", "text/html"];
      for (const type of types) {
        assert.equal(await answer(get, name, type, GZIP), ["gzip", "accept-encoding"], type);
        assert.equal(await answer(get, name, type), [undefined, "accept-encoding"], type);
      }
      for (const options of [{ method: "HEAD" }, { http2: true }]) {
        const headers = { "accept-encoding": "br" };
        assert.equal(await answer(get, name, "text/css", headers, options), [undefined, "accept-encoding"]);
      }
      assert.equal(await answer(get, name, "image/png", GZIP), [undefined, undefined]);
    });

    test(`errors, no-transform and other XML types are not compressed (${api})`, async (context) => {
      const encoding = async (type, headers) =>
        (await answer(clientOf(context, api), name, type, { ...GZIP, ...headers }))[0];
      assert.is(await encoding("text/xml", { "x-status": "203" }), "gzip");
      assert.is(await encoding("text/xml", { "x-status": "404" }), undefined);
      assert.is(await encoding("text/xml", { "x-cache-control": "no-transform" }), undefined);
      assert.is(await encoding("application/soap+xml"), undefined);
    });

    test(`a pod's Vary is kept, and names Accept-Encoding once (${api})`, async (context) => {
      const vary = async (value, headers) =>
        (await answer(clientOf(context, api), name, "text/css", { "x-vary": value, ...headers }))[1];
      for (const headers of [{}, GZIP]) {
        assert.is(await vary("Cookie", headers), "accept-encoding cookie");
        assert.is(await vary("Cookie, accept-encoding", headers), "accept-encoding cookie");
      }
      assert.is(await vary("*"), "*");
    });
  }

  test("Vary follows the route's own types, and joins that of CORS", async (context) => {
    const get = clientOf(context, "Ingress");
    for (const type of manyTypes) assert.equal(await answer(get, "many", type), [undefined, "accept-encoding"], type);
    assert.equal(await answer(get, "many", "text/html"), [undefined, undefined]);
    assert.equal(await answer(get, "snippet", "text/html"), [undefined, "accept-encoding"]);
    assert.equal(await answer(get, "cors", "text/html"), [undefined, "accept-encoding origin"]);
    assert.equal(await answer(get, "policy", "text/html"), [undefined, undefined]);
  });
});
