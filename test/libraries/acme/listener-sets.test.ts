/** With reserveHosts, a ListenerSet's solver needs an exemption from a wildcard on the Gateway's HTTP listener. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { gateway, listener, withGatewayClass } from "../gateway/objects.ts";
import { everyNamespace, httpsListenerSet, sharedRoute } from "../gateway/shared-objects.ts";
import { solverRoute } from "./solvers.ts";

const HOST = "x.apps.test";
const parent = { name: "edge", namespace: "default" };

async function admit({
  consent = "true",
  set = httpsListenerSet("team/set", HOST, parent),
  reserved = "*.apps.test",
  token = "token",
} = {}) {
  const edge = gateway("edge", [listener("http", "HTTP", 80, everyNamespace)], {
    allowedListeners: { namespaces: { from: "All" } },
  });
  edge.metadata.annotations = { "gateway.haproxy-haptic.org/listener-set-challenges": consent };
  const platform = sharedRoute("platform", reserved, [{}], [parent]);
  const solver = solverRoute({ host: HOST, token, pod: { address: "127.0.0.1", port: 8089 } }, "team", parent);
  return withGatewayClass({ extraContext: { reserveHosts: true } })
    .put(edge, set, platform, solver)
    .render({ alias: "httpRoutes", id: `team/${solver.at(-1).metadata.name}` })
    .then(() => "admitted", String);
}

test("a solver for a ListenerSet's exact hostname is admitted if the Gateway consents", async () =>
  assert.is(await admit(), "admitted"));

for (const [name, options] of Object.entries({
  "without the Gateway's consent": { consent: "false" },
  "for a wildcard listener": { set: httpsListenerSet("team/set", "*.apps.test", parent) },
  "for another namespace's listener": { set: httpsListenerSet("other/set", HOST, parent) },
  "for a listener on another port": { set: httpsListenerSet("team/set", HOST, parent, 8443) },
  "for a host that is reserved by name": { reserved: HOST },
  "for a path that is no challenge": { token: "a/b" },
})) {
  test(`a solver is denied ${name}`, async () => assert.match(await admit(options), "reserved for another namespace"));
}

test.run();
