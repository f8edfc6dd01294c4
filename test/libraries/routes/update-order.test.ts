/** HAProxy serves requests between the operations of an update. None of them may fall to a wider rule. */
import assert from "node:assert/strict";
import { gateway, listener, route, rule } from "../gateway/objects.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { httpRoute, podSuite } from "../lifecycle/pod.ts";
import { probeEachOperation } from "../lifecycle/stepwise.ts";
import { editsOf, REQUEST, SITES } from "./match-forms.ts";

const pods = [workload(await startBackend("web")), workload(await startBackend("admin"))].flat();
// These keep the backends loaded, so that no edit needs a reload.
const others = ["web", "admin"].flatMap((name) => [
  httpRoute(`other-${name}`, name),
  ingress(`other-${name}`, { [`${name}.test/`]: name }),
]);

/** The distinct outcomes of REQUEST after each operation that deploys the objects. */
async function outcomesDuring(pod, host, ...objects) {
  const outcomes = new Set();
  await probeEachOperation(
    async () => assert.equal(await pod.deploy(...objects), "runtime", pod.reasons()),
    async () => void outcomes.add(await pod.outcome(host, REQUEST)),
  );
  return [...outcomes];
}

podSuite("the order of an update", { libraries: ["nginx-ingress"] }, (test) => {
  for (const [kind, site] of Object.entries(SITES)) {
    for (const [beside, neighbours] of Object.entries(site.neighbours)) {
      test(`an ${kind} keeps its requests while its match is edited beside ${beside}`, async (pod) => {
        const lost = [];
        for (const { title, before, after } of editsOf(site)) {
          await pod.deploy(pods, others, neighbours, before);
          const outcomes = await outcomesDuring(pod, site.host, after);
          if (outcomes.join() !== "admin") lost.push(`${title}: ${outcomes.join()}`);
        }
        for (const each of [...neighbours, site.forms.prefix]) pod.libraries.remove(each);
        assert.deepEqual(lost, []);
      });

      test(`an ${kind} that comes and goes together with ${beside} leaves it no request`, async (pod) => {
        const lost = [];
        await pod.deploy();
        for (const [title, form] of Object.entries(site.forms)) {
          if ((await outcomesDuring(pod, site.host, neighbours, form)).includes("web")) lost.push(`new ${title}`);
          for (const each of [...neighbours, form]) pod.libraries.remove(each);
          if ((await outcomesDuring(pod, site.host)).includes("web")) lost.push(`deleted ${title}`);
        }
        assert.deepEqual(lost, []);
      });
    }
  }

  test("a path keeps its Service while the rest of its host moves to another and back", async (pod) => {
    const whole = ingress("moving", { "moving.test/": "admin" });
    const split = ingress("moving", { "moving.test/": "web", "moving.test/admin": "admin" });
    await pod.deploy(whole);
    for (const edit of [split, whole]) assert.deepEqual(await outcomesDuring(pod, "moving.test", edit), ["admin"]);
  });

  test("a new hostname's rule comes before a wider rule for its wildcard", async (pod) => {
    const onGet = (name, service, path, hostname) =>
      route(name, [rule({ path: { value: path }, method: "GET" }, service)], { hostnames: [hostname] });
    const earlier = onGet("earlier", "web", "/other", "*.new.gateway.test");
    const added = [
      onGet("own", "admin", "/admin", "a.new.gateway.test"),
      onGet("wide", "web", "/", "*.new.gateway.test"),
    ];
    await pod.deploy(earlier);
    assert.deepEqual(await outcomesDuring(pod, "a.new.gateway.test", added), [404, "admin"]);
    for (const each of [earlier, ...added]) pod.libraries.remove(each);
  });

  const { host } = SITES.HTTPRoute;
  const http = (name, hostname) => listener(name, "HTTP", 80, hostname && { hostname });
  const LISTENERS = {
    renamed: [http("any")],
    "split by a hostname": [http("any"), http("own", host)],
    "renamed beside another": [http("any"), http("shop", host)],
    merged: [http("any")],
    "split by a wildcard": [http("any"), http("wide", "*.gateway.test")],
    "merged and renamed": [http("http")],
  };
  for (const hostnames of [[host], ["*.gateway.test"], []]) {
    test(`a route for ${hostnames[0] ?? "any host"} keeps its requests while its listeners change`, async (pod) => {
      await pod.deploy(route("shop", [rule("/", "web"), rule("/admin", "admin")], { hostnames }));
      const lost = [];
      for (const [title, listeners] of Object.entries(LISTENERS)) {
        const outcomes = await outcomesDuring(pod, host, gateway("edge", listeners));
        if (outcomes.join() !== "admin") lost.push(`${title}: ${outcomes.join()}`);
      }
      assert.deepEqual(lost, []);
    });
  }

  test("a listener that comes and goes with a route on a wider listener leaves that route no request", async (pod) => {
    const onListener = (name, sectionName) =>
      route(name, [rule("/", name)], { parentRefs: [{ name: "edge", sectionName }] });
    const routes = [onListener("admin", "own"), onListener("web", "http")];
    pod.libraries.remove(route("shop", []));
    await pod.deploy();
    const split = gateway("edge", [http("http"), http("own", host)]);
    assert.deepEqual(await outcomesDuring(pod, host, split, routes), [404, "admin"]);
    for (const each of routes) pod.libraries.remove(each);
    assert.deepEqual(await outcomesDuring(pod, host, gateway("edge", [http("http")])), ["admin", 404]);
  });
});
