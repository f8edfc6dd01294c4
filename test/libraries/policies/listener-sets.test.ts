/** Policies whose targetRefs name a ListenerSet. */
import * as assert from "uvu/assert";
import {
  backendRef,
  gateway,
  listener,
  podPort,
  problems,
  resource,
  route,
  rule,
  statusOf,
} from "../gateway/objects.ts";
import { everyNamespace, sharedGateway, sharedRoute, withSharedAddress } from "../gateway/shared-objects.ts";
import { explainedSuite, reasons, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { apiKey, KIND, policy, target } from "./fixtures.ts";

const HEADERS = ["gateway", "set", "listener"];
const requiring = (id, targets) => policy(id, { ...targets, request: { requiredHeaders: [id.split("/")[1]] } });
const onSet = (name, section?) => target(name, section, "ListenerSet");
const setWithRoute = (name, parent, ...hosts) => [
  resource("ListenerSet", `team/${name}`, {
    parentRef: { name: parent, namespace: "infra" },
    listeners: hosts.map((host) => listener(host, "HTTP", 80, { hostname: `${host}.test`, ...everyNamespace })),
  }),
  sharedRoute(name, "", [rule("/", "web")], [{ kind: "ListenerSet", name, namespace: "team" }]),
];
const web = workload(await startBackend("web"));
const objects = [
  web,
  [sharedGateway("infra/open"), requiring("infra/gateway", target("shared"))],
  setWithRoute("shop", "shared", "shop", "admin"),
  setWithRoute("blog", "shared", "blog"),
  setWithRoute("wiki", "open", "wiki"),
  setWithRoute("closed", "open", "closed"),
  requiring("team/set", { targetRefs: ["shop", "wiki"].flatMap((name) => onSet(name).targetRefs) }),
  requiring("team/listener", onSet("shop", "admin")),
  setWithRoute("renamed", "open", "renamed"),
  requiring("team/typo", onSet("renamed", "typo")),
  policy("team/tuning", { ...onSet("shop", "typo"), backend: { maxQueue: 5 } }),
  requiring("other/set", onSet("blog")),
  policy("team/invalid", { ...onSet("closed"), ...apiKey("absent") }),
];
const build = (version) => withSharedAddress({ version }).put(...objects);

explainedSuite("policies of ListenerSets", build, (test) => {
  test("a policy guards its set's listeners, in addition to the Gateway's", async ({ proxy }) => {
    const required = { admin: HEADERS, shop: ["gateway", "set"], blog: ["gateway"], wiki: ["set"] };
    for (const [host, names] of Object.entries(required)) {
      for (const omitted of [...HEADERS, "none"]) {
        const headers = Object.fromEntries(HEADERS.filter((name) => name !== omitted).map((name) => [name, "1"]));
        const { outcome } = await proxy.request({ host: `${host}.test`, headers });
        assert.is(outcome, names.includes(omitted) ? 400 : "web", `${host} without ${omitted}`);
      }
    }
  });

  test("an invalid policy closes its set", async ({ proxy }) =>
    assert.is((await proxy.request({ host: "closed.test" })).outcome, 503));

  test("a guard for a missing listener closes its set", async ({ proxy, rendered }) => {
    assert.is((await proxy.request({ host: "renamed.test" })).outcome, 503);
    assert.equal(reasons(rendered, "HTTPRoute default/renamed"), ["InvalidRoutePolicy"]);
  });

  test("the status names the set, and a missing set or listener is reported", ({ rendered }) => {
    const [entry] = statusOf(rendered, KIND, "listener", "team").ancestors;
    assert.equal(
      [entry.ancestorRef.kind, entry.ancestorRef.sectionName, problems(entry)],
      ["ListenerSet", "admin", ""],
    );
    for (const id of ["team/typo", "other/set"]) assert.equal(reasons(rendered, `${KIND} ${id}`), ["TargetNotFound"]);
  });
});

const streams = [
  gateway("edge", [listener("open", "TCP", 9000)], { allowedListeners: { namespaces: { from: "Same" } } }),
  resource("ListenerSet", "db", { parentRef: { name: "edge" }, listeners: [listener("db", "TCP", 9001)] }),
  route(
    "db",
    [{ backendRefs: [backendRef("web")] }],
    { parentRefs: [{ name: "edge" }, { kind: "ListenerSet", name: "db" }] },
    "TCPRoute",
  ),
  policy("db", { ...onSet("db"), sourceAddress: { allow: ["127.0.1.0/24"] } }),
];

trafficSuite(
  "policies of TCP ListenerSets",
  (version) => withSharedAddress({ version }).put(web, streams),
  (test) => {
    test("a route is guarded on the set's listener, and open on the Gateway's", async ({ proxy, rendered }) => {
      const connect = (port, from?) =>
        proxy.request({ host: "any", port: podPort(rendered, port), from }).then(
          ({ outcome }) => outcome,
          () => "closed",
        );
      assert.equal(
        [await connect(9000), await connect(9001), await connect(9001, "127.0.1.1")],
        ["web", "closed", "web"],
      );
    });
  },
);
