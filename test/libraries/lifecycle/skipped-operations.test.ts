/** The agent skips the rest of an update after a rejected certificate. Later updates must not build on what it skipped. */
import * as assert from "uvu/assert";
import { keySecret, tlsSecret } from "../../e2e/system/objects.ts";
import { ingress } from "../harness/index.ts";
import { agent, annotated } from "./pending.ts";
import { podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const [one, two] = await startApps("app", 2);
const weak = await tlsSecret("default", "weak.test", { name: "weak", isWeak: true });
const guarded = (more = {}) => annotated("api", "web", { "api-key-secret": "keys", ...more });

podSuite("a rejected certificate", { agent }, (test) => {
  test("API keys and endpoints that arrived with a rejected certificate apply with the route's next edit", async (pod) => {
    const other = ingress("other", { "weak.test/": "web" }, { tls: [{ hosts: ["weak.test"], secretName: "weak" }] });
    await pod.deploy(serving("web", [one]), keySecret("default", "valid"), annotated("api", "web", {}), other);
    assert.is(await pod.deploy(weak, guarded(), serving("web", [two])), "scheduled");
    assert.is(await pod.outcome("api.test"), "app-1", "the update was not skipped");
    for (const value of ["first", "second"]) {
      assert.is(await pod.deploy(guarded({ "response-set-header": `X-Edit ${value}` })), "scheduled");
      const { outcome, headers } = await pod.get("api.test", { headers: { "x-api-key": "valid" } });
      assert.equal([outcome, headers["x-edit"], await pod.outcome("api.test")], ["app-2", value, 401]);
    }
  });
});
