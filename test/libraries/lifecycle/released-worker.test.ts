// runner: tier full
/** A worker that runs the rules and Lua of the last release enforces the guards in today's maps. */
import * as assert from "uvu/assert";
import { importReleased } from "../../support/last-release.ts";
import { LAST_RELEASE } from "../../support/releases.ts";
import { client, native, opaque, site } from "../annotations/fixtures.ts";
import { issue, Libraries, secret, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { basic } from "../routes/site.ts";

const released = await importReleased("test/libraries/harness/render.ts");

const objects = [
  workload(await startBackend("web")),
  secret("default-certificate", await issue(["default"])),
  opaque("users", { auth: "ann:{PLAIN}one" }),
  site("office", native({ "allowlist-source-range": "127.0.1.1" })),
  site("basic", native({ "auth-secret": "users", "cors-enable": true, "prefix-rewrite": "/v1/" })),
  site("body", native({ "max-request-body-size": "1" })),
];

async function serveWithReleasedRules({ version, files }) {
  const old = await new released.Libraries({ version }).put(...objects).render();
  const maps = [...files].filter(([path]) => path.startsWith("maps/"));
  return serve({ version, files: new Map([...old.files, ...maps]) });
}

trafficSuite(
  `a worker of ${LAST_RELEASE} with today's maps`,
  (version) => new Libraries({ version }).put(...objects),
  (test) =>
    test("routes with a native form keep their guards and filters", async ({ proxy }) => {
      const get = client(proxy);
      assert.is((await get("office")).outcome, 403);
      assert.is((await get("office", { from: "127.0.1.1" })).outcome, "web");
      assert.is((await get("basic")).outcome, 401);
      assert.is((await get("basic/a", basic("ann", "one"))).echo.url, "/v1/a");
      assert.is((await get("body", { method: "POST", body: "ab" })).outcome, 413);
    }),
  {},
  serveWithReleasedRules,
);
