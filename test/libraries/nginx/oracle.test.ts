import * as assert from "uvu/assert";
import { nginx, site } from "../annotations/fixtures.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { observe, oracleSuite } from "./oracle.ts";

const objects = [
  workload(await startBackend("web")),
  site("plain", {}),
  site("listed", nginx({ "whitelist-source-range": "127.0.0.9/32" })),
  ingress("rewritten", { "~rewritten.test/api/(.*)": "web" }, {}, nginx({ "rewrite-target": "/$1" })),
];

oracleSuite("the NGINX oracle", objects, (test) => {
  test("HAProxy and NGINX give the same responses for a plain route, an IP allow list and a rewrite", async ({
    same,
  }) => {
    assert.is((await same("plain.test/a?b=c")).outcome, "web");
    assert.is((await same("listed.test/")).status, 403);
    assert.is((await same("listed.test/", { from: "127.0.0.9" })).outcome, "web");
    assert.is((await same("rewritten.test/api/a?b")).echo.url, "/a?b");
  });

  test("the test helper that compares HAProxy with NGINX fails if only one of the two forwards a request header", async ({
    proxy,
    nginx: oracle,
  }) => {
    const expected = observe(await oracle.request({ host: "plain.test" }));
    assert.not.equal(observe(await proxy.request({ host: "plain.test", headers: { "x-more": "1" } })), expected);
  });
});
