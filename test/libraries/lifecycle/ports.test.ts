/** The listeners of a Gateway's port become valid and invalid while HAProxy runs. */
import * as assert from "uvu/assert";
import { caBundle, gateway, listener, podPort, route, rule } from "../gateway/objects.ts";
import {
  annotate,
  checkPort,
  DEFAULT_CERTIFICATE,
  https,
  listenerSet,
  OFFLOAD,
  OPEN,
  validating,
} from "../gateway/port-objects.ts";
import { ingress, issue, secret, startBackend, workload } from "../harness/index.ts";
import { agent, defer } from "./pending.ts";
import { type LivePod, podSuite } from "./pod.ts";

const identity = await issue(["shop.test"]);
const site = secret("site", identity);
const own = secret("team/own", await issue(["team.test"]));
const common = [workload(await startBackend("web")), route("shop", [rule("/", "web")])];
const listeners = [listener("http", "HTTP", 80), listener("lb", "HTTP", 8443), https("shop", 443, "shop.test")];
const edge = (annotations = {}, spec = {}) => annotate(gateway("edge", listeners, { ...OPEN, ...spec }), annotations);

const portOf = async (pod: LivePod, port: number) => podPort(await pod.libraries.render(), port);
const ask = async (pod: LivePod, port: number, tls?) =>
  pod.outcome("shop.test", { port: await portOf(pod, port), tls }).catch(() => "closed");
const schemeOf = async (pod: LivePod, port: number) =>
  (await pod.get("shop.test", { port: await portOf(pod, port) })).echo.headers["x-forwarded-proto"];

podSuite("a port's listeners change", { extraContext: { http3: { enabled: true } } }, (test) => {
  test("no health check is refused and no other request fails while a certificate comes and goes", async (pod) => {
    await pod.deploy(...common, edge());
    const plain = await portOf(pod, 80);
    const secure = await portOf(pod, 443);
    const seen = new Set();
    const done = new AbortController();
    const load = (async () => {
      while (!done.signal.aborted) {
        seen.add(await checkPort(pod.address, secure));
        seen.add(await pod.outcome("shop.test", { port: plain }).catch(String));
      }
    })();
    try {
      assert.is(await ask(pod, 443, true), "closed");
      assert.equal([await pod.deploy(site), await ask(pod, 443, true)], ["reload", "web"]);
      pod.libraries.remove(site);
      assert.equal([await pod.deploy(), await ask(pod, 443, true)], ["reload", "closed"]);
    } finally {
      done.abort();
      await load;
    }
    assert.equal(seen, new Set(["closed", "web"]));
  });

  test("a ListenerSet's invalid listeners on existing ports need no reload", async (pod) => {
    const pid = await pod.workerPid();
    await pod.deploy(listenerSet("team/set", [https("a", 443, "team.test", "own"), listener("b", "TCP", 80)]));
    assert.is(await pod.workerPid(), pid);
  });

  test("with a default certificate, renewals and a ListenerSet's certificates need no reload", async (pod) => {
    await pod.deploy(site, edge({ [DEFAULT_CERTIFICATE]: "shop" }));
    const pid = await pod.workerPid();
    await pod.deploy(own, secret("site", await issue(["renewed.test", "shop.test"])));
    await pod.deploy(listenerSet("team/any", [https("any", 443, undefined, "own")]));
    const port = await portOf(pod, 443);
    const certificateFor = async (servername) =>
      (await pod.get("shop.test", { port, tls: { servername } })).certificate;
    assert.equal([await certificateFor(""), await certificateFor("team.test")], ["renewed.test", "team.test"]);
    pod.libraries.remove(own);
    await pod.deploy();
    assert.equal([await ask(pod, 443, { servername: "" }), await pod.workerPid()], ["web", pid]);
  });
});

podSuite("a port's options change during a pending reload", { agent }, (test) => {
  const options = { [DEFAULT_CERTIFICATE]: "shop", [OFFLOAD]: "lb" };

  test("the ports serve as before, and no new route waits for the options", async (pod) => {
    await pod.deploy(...common, site, edge({ [DEFAULT_CERTIFICATE]: "shop" }));
    const waiting = listenerSet("team/set", [https("waiting", 9443, "team.test", "absent")]);
    await defer(pod, edge(options), waiting, ingress("new", { "new.test/": "web" }));
    assert.equal([await schemeOf(pod, 8443), await pod.outcome("new.test")], ["http", "web"]);
    assert.is(await ask(pod, 443, { servername: "" }), "web");
  });

  test("ports that start to require client certificates stop serving without one at once", async (pod) => {
    await defer(pod, caBundle("ca", identity.ca), edge(options, validating("ca", 443, 8443)));
    assert.equal([await ask(pod, 443, { servername: "" }), await ask(pod, 443, true)], [503, 503]);
    assert.equal([await ask(pod, 8443), await ask(pod, 80)], [404, "web"]);
  });

  test("a port that loses its last valid listener stops serving at once, and still accepts connections", async (pod) => {
    pod.libraries.remove(site);
    await defer(pod, edge(options));
    assert.equal([await ask(pod, 443, true), await checkPort(pod.address, await portOf(pod, 443))], [404, "closed"]);
  });
});
