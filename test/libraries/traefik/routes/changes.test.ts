import { test as plainTest } from "uvu";
import * as assert from "uvu/assert";
import { native } from "../../annotations/fixtures.ts";
import { ingress, service } from "../../harness/index.ts";
import { podSuite } from "../../lifecycle/pod.ts";
import { probeEachOperation } from "../../lifecycle/stepwise.ts";
import { withTraefik } from "../differential.ts";
import { ingressRoute } from "../objects.ts";
import { site, startPods, when } from "./fixtures.ts";

const pods = await startPods("web", "api");
const office = native({ "allowlist-source-range": "10.0.0.0/8" });
const admin = (matcher, priority) =>
  ingressRoute("admin", [when(`Host('shop.test') && ${matcher}`, "api", { priority })], {}, office);

podSuite("changing IngressRoutes", { libraries: ["traefik"] }, (test) => {
  test("edits of rules need no reload, and neither open a guard nor fail a request meanwhile", async (pod) => {
    await pod.deploy(pods, site("shop"), admin("PathPrefix('/admin')"));
    const seen = new Set();
    const probe = async () => {
      for (const path of ["/", "/admin/users"]) seen.add(`${path} ${await pod.outcome("shop.test", { path })}`);
    };
    const edits = [
      admin("PathPrefix('/admin')", 500),
      admin("PathPrefix('/adm')"),
      admin("PathRegexp('users$')"),
      admin("Path('/admin/users')"),
      site("shop", "web", { entryPoints: ["web"] }),
      ingress("docs", { "shop.test/docs": "web" }),
      admin("PathPrefix('/admin') && Method('GET')"),
    ];
    await probeEachOperation(async () => {
      for (const edit of edits) assert.is(await pod.deploy(edit), "runtime", pod.reasons());
    }, probe);
    assert.equal([...seen].sort(), ["/ web", "/admin/users 403"]);
    pod.libraries.remove(edits.at(-1));
    await pod.deploy();
    assert.is(await pod.outcome("shop.test", { path: "/admin/users" }), "web");
  });
});

plainTest("a new IngressRoute runs the same number of snippets in a larger cluster", async () => {
  const costs = [];
  for (const size of [3, 30]) {
    const live = withTraefik().put(
      service("web"),
      Array.from({ length: size }, (_, index) => site(`s${index}`)),
    );
    await live.render();
    await live.render();
    costs.push((await live.put(site("zone")).render()).result.stats.executed);
  }
  assert.is(costs[1], costs[0]);
});

plainTest.run();
