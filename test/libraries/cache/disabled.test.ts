// runner: needs haproxy
import * as assert from "uvu/assert";
import { reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { onBothApis, site, withEdge } from "../routes/site.ts";

const web = await startBackend("web");

trafficSuite(
  "the disabled cache",
  (version) => withEdge({ version }).put(workload(web), site("shop", { "cache-enable": "true", "cache-ttl": "60" })),
  (test) => {
    test("with the cache disabled, haproxy.cfg has no cache directives", ({ rendered }) => {
      assert.not.match(String(rendered.files.get("haproxy.cfg")), /(?<!no-?)cache(?!-control)/i);
    });

    onBothApis(test)(
      "with caching disabled globally, a route with cache annotations is served and gets a CacheDisabled Event",
      async (get, { rendered, api }) => {
        const { outcome, headers } = await get("shop");
        assert.equal([outcome, headers["x-cache"]], ["web", undefined]);
        assert.equal(reasons(rendered, `${api} default/shop`), ["CacheDisabled"]);
      },
    );
  },
);
