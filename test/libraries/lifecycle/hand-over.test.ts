/** A host moves between its Ingresses and a Gateway on the shared address, in a running HAProxy. */
import * as assert from "uvu/assert";
import { native } from "../annotations/fixtures.ts";
import { rule } from "../gateway/objects.ts";
import { handingOver, httpsListenerSet, sharedGateway, sharedRoute } from "../gateway/shared-objects.ts";
import { ingress, issue, secret, startBackend, workload } from "../harness/index.ts";
import { policy } from "../policies/fixtures.ts";
import { podSuite } from "./pod.ts";

const parents = [{ kind: "ListenerSet", name: "shop" }];
const extensionRef = { group: "haproxy-haptic.org", kind: "HAProxyRoutePolicy", name: "office" };
const office = policy("office", { sourceAddress: { allow: ["10.0.0.0/8"] } });
const homeIngress = ingress("home", { "shop.test/": "old" }, { tls: [{ secretName: "ingress" }] });
const adminIngress = ingress(
  "admin",
  { "shop.test/admin": "old" },
  {},
  native({ "allowlist-source-range": "10.0.0.0/8" }),
);
const home = sharedRoute("home", "shop.test", [rule("/", "new")], parents);
const admin = sharedRoute(
  "admin",
  "shop.test",
  [rule("/admin", "new", { filters: [{ type: "ExtensionRef", extensionRef }] })],
  parents,
);
const objects = [
  [workload(await startBackend("old")), workload(await startBackend("new"))].flat(),
  secret("default-certificate", await issue(["default"])),
  secret("ingress", await issue(["ingress", "shop.test"])),
  secret("shop", await issue(["gateway", "shop.test"])),
  [homeIngress, adminIngress, sharedGateway(), httpsListenerSet("shop", "shop.test"), office, home, admin],
];

async function answers(pod) {
  const { outcome, certificate } = await pod.get("shop.test", { tls: true });
  return [outcome, certificate, await pod.outcome("shop.test", { tls: true, path: "/admin" })];
}

podSuite(
  "hand-over",
  { libraries: ["shared-address"], extraContext: { sharedAddress: { namespaces: ["infra"] } } },
  (test) => {
    test("the host and its certificate move in both directions without a reload", async (pod) => {
      await pod.deploy(objects);
      assert.is(await pod.deploy(handingOver(home)), "runtime", pod.reasons());
      assert.equal(await answers(pod), ["new", "gateway", 403]);
      assert.is(await pod.deploy(home), "runtime", pod.reasons());
      assert.equal(await answers(pod), ["old", "ingress", 403]);
    });

    test("a route that breaks later does not return the host to its remaining Ingress", async (pod) => {
      await pod.deploy(handingOver(home));
      for (const deleted of [adminIngress, office, homeIngress]) {
        pod.libraries.remove(deleted);
        await pod.deploy();
        assert.equal(await answers(pod), ["new", "gateway", deleted === adminIngress ? 403 : 503]);
      }
    });
  },
);
