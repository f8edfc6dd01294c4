import { once } from "node:events";
import { createServer } from "node:http";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { countReloadsOnceDeployed } from "../../../../../src/toolkit/devcluster/smoke/reloads.ts";

/** Asks controllers in these states about a fleet of two pods. */
async function ask(...states: { deployed: number; reloads: number }[]) {
  const server = createServer(({ url }, response) => {
    const [, replica, path] = url.split("/");
    const { deployed, reloads } = states[replica];
    response.end(path === "metrics" ? `haptic_haproxy_fleet_converged ${deployed}\n` : JSON.stringify({ reloads }));
  }).listen(0, "127.0.0.1");
  await once(server, "listening");
  const controllers = states.map((_, replica) => {
    const debugUrl = `http://127.0.0.1:${server.address().port}/${replica}`;
    return { debugUrl, metricsUrl: `${debugUrl}/metrics` };
  });
  const count = await countReloadsOnceDeployed({ controllers, pods: ["haproxy-1", "haproxy-2"] });
  server.close();
  return count;
}

test("the smoke test waits while a pod lacks the first configuration", async () => {
  assert.is(await ask({ deployed: 1, reloads: 2 }), undefined);
});

test("the smoke test starts although the controller missed a pod's first reload", async () => {
  assert.is(await ask({ deployed: 2, reloads: 1 }), 1);
});

test("a standby controller does not hold up the smoke test", async () => {
  assert.is(await ask({ deployed: 0, reloads: 0 }, { deployed: 2, reloads: 2 }), 2);
});

test.run();
