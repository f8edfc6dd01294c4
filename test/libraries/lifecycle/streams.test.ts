// runner: tier full
/** A configuration change ends no stream. */
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { ingress } from "../harness/index.ts";
import { httpRoute, type LivePod, podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const [blue, green] = await startApps("app", 2);
const HOSTS = ["site.test", "site.gateway.test"];
const site = (service: string, annotations = {}) => ingress("site", { "site.test/": service }, {}, annotations);
const base = () => [serving("app", [blue]), serving("other", [green]), site("app"), httpRoute("site", "app")];

const draining = async (pod: LivePod) => Object.values((await pod.client.state()).pending_deletes).flat();
const outcomes = (pod: LivePod) => Promise.all(HOSTS.map((host) => pod.outcome(host)));

/** Waits until the agent has tried to delete what is draining, and has deleted a server that was removed later. */
async function awaitRemovals(pod: LivePod): Promise<void> {
  const spare = ingress("spare", { "spare.test/": "spare" });
  await pod.deploy(serving("spare", [blue, green]), spare);
  await pod.deploy(serving("spare", [blue]));
  await until("the idle server is deleted", async () => !(await draining(pod)).join().includes("spare"));
}

const changes: Record<string, { objects: () => object[]; outcome: string | number }> = {
  "its backend is renamed": {
    objects: () => [
      site("app", { "haproxy-haptic.org/timeout-server": "5m", "haproxy-haptic.org/maxconn-server": "200" }),
      httpRoute("site", "app", { timeouts: { request: "5m" } }),
    ],
    outcome: "app-1",
  },
  "its route moves to another Service": {
    objects: () => [site("other"), httpRoute("site", "other")],
    outcome: "app-2",
  },
  "its endpoint is replaced": { objects: () => serving("app", [green]), outcome: "app-2" },
  "its Service has no endpoints": { objects: () => serving("app", []), outcome: 503 },
};

podSuite("streams", {}, (test) => {
  for (const [name, { objects, outcome }] of Object.entries(changes)) {
    test(`an open stream is not interrupted when ${name}, or when that change is reverted`, async (pod, version) => {
      await pod.deploy(...base());
      await awaitRemovals(pod);
      const pid = await pod.workerPid();
      const streams = await Promise.all(HOSTS.map((host) => pod.openStream(host)));
      const areOpen = () => Promise.all(streams.map((stream) => stream.isOpen()));
      for (let round = 0; round < 2; round++) {
        await pod.deploy(...objects());
        await awaitRemovals(pod);
        assert.equal(
          [await outcomes(pod), await areOpen()],
          [
            [outcome, outcome],
            [true, true],
          ],
        );
        await pod.deploy(...base());
        await awaitRemovals(pod);
        assert.equal(
          [await outcomes(pod), await areOpen()],
          [
            ["app-1", "app-1"],
            [true, true],
          ],
        );
      }
      if (version === "3.4" || name.includes("endpoint")) assert.is(await pod.workerPid(), pid, pod.reasons());
      await pod.deploy(...objects());
      for (const stream of streams) stream.close();
      await until("everything has drained", async () => (await draining(pod)).length === 0);
    });
  }

  test("a request waiting in HAProxy's queue is served even if its Ingress's maxconn-server annotation changes meanwhile", async (pod) => {
    const limited = (limit: string) =>
      site("app", { "haproxy-haptic.org/maxconn-server": limit, "haproxy-haptic.org/timeout-queue": "1m" });
    await pod.deploy(...base(), limited("1"));
    const stream = await pod.openStream("site.test");
    const queued = pod.outcome("site.test");
    await until("the request is queued", async () => /,BACKEND,1,/.test(await pod.runtime("show stat -1 2 -1")));
    const mode = await pod.deploy(limited("2"));
    assert.is(await pod.outcome("site.test"), "app-1");
    if (mode === "runtime") {
      await until("the backend is unpublished", async () => (await pod.runtime("show stat -1 2 -1")).includes("UNPUB"));
    }
    stream.close();
    assert.is(await queued, "app-1");
    await until("everything has drained", async () => (await draining(pod)).length === 0);
  });

  test("a request waiting for external auth is served even if its Ingress's maxconn-server annotation changes meanwhile", async (pod) => {
    const authUrl = { "haproxy-haptic.org/auth-url": "http://other.default.svc.cluster.local/check" };
    await pod.deploy(...base(), site("app", authUrl));
    green.isHanging = true;
    const outcome = pod.outcome("site.test");
    await until("the subrequest runs", async () => (await pod.runtime("show sess")).includes("srv=app-2"));
    await pod.deploy(site("app", { ...authUrl, "haproxy-haptic.org/maxconn-server": "200" }));
    await green.recover();
    assert.is(await outcome, "app-1");
  });

  test("a request that is being authenticated is served after its route is deleted", async (pod) => {
    const annotations = {
      "haproxy-haptic.org/auth-url": "http://other.default.svc.cluster.local/check",
      "haproxy-haptic.org/maxconn-server": "300",
    };
    const admin = (rules) => ingress("admin", { "admin.test/": "other", ...rules }, {}, annotations);
    await pod.deploy(...base(), admin({ "old.test/": "app" }));
    green.isHanging = true;
    const outcome = pod.outcome("old.test");
    await until("the subrequest runs", async () => (await pod.runtime("show sess")).includes("srv=app-2"));
    await pod.deploy(admin({}));
    await green.recover();
    assert.equal([await outcome, await pod.outcome("old.test")], ["app-1", 404]);
  });

  test("a streaming response stays open when its endpoint is removed and then added back with a changed appProtocol", async (pod) => {
    await pod.deploy(...base());
    const stream = await pod.openStream("site.test");
    await pod.deploy(serving("app", []));
    assert.is(await pod.deploy(serving("app", [blue], { appProtocol: "https" })), "reload");
    assert.match(pod.reasons(), "app-1 is added again while the removed one is draining", pod.reasons());
    assert.ok(await stream.isOpen());
    stream.close();
  });
});

podSuite("an explicit grace period", { agent: { removalGraceMs: 300 } }, (test) => {
  test("open streams to a removed endpoint are closed once --removal-grace has passed", async (pod) => {
    await pod.deploy(...base());
    const stream = await pod.openStream("site.gateway.test");
    await pod.deploy(serving("app", [green]));
    await until("the server is deleted", async () => (await draining(pod)).length === 0);
    assert.not.ok(await stream.isOpen());
  });
});
