import * as assert from "uvu/assert";
import { luaActions, TRACE_LUA, trafficSuite } from "../harness/index.ts";
import { serviceOf, startPod } from "../policies/fixtures.ts";
import { onBothApis, site, withEdge } from "./site.ts";

const objects = [serviceOf("web", await startPod("web")), site("office", { "allowlist-source-range": "127.0.0.0/8" })];

for (const nativeSteps of [true, false])
  trafficSuite(
    `nativeSteps: ${nativeSteps}`,
    (version) => withEdge({ version, snippets: TRACE_LUA, extraContext: { nativeSteps } }).put(...objects),
    (test) => {
      onBothApis(test)("an allow list enters Lua only without native steps", async (get, { proxy, api }) => {
        assert.is((await get(`office/${api}`)).outcome, "web");
        assert.equal(luaActions(await proxy.logLine(`/${api}`)), nativeSteps ? [] : ["route_access"]);
      });
    },
  );
