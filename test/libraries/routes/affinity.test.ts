/** Tests cookie affinity by annotation and by policy, and the cookies that earlier releases have issued. */
import * as assert from "uvu/assert";
import { native } from "../annotations/fixtures.ts";
import { route, rule } from "../gateway/objects.ts";
import { endpointSlice, ingress, service, startBackend } from "../harness/index.ts";
import { type LivePod, podSuite } from "../lifecycle/pod.ts";
import { policy, target, uses } from "../policies/fixtures.ts";

function handle({ url }, response) {
  if (url === "/login") response.setHeader("set-cookie", ["pod=own", "b=1, 2"]);
  else response.setHeader("cache-control", "max-age=60");
}
const names = ["blue", "green"].flatMap((name) => [1, 2, 3].map((i) => `${name}-${i}`));
const pods = new Map(
  await Promise.all(names.map(async (name) => [name, await startBackend(name, { handle })] as const)),
);

function sliceOf(name, conditions = {}) {
  const { address, port } = pods.get(name)!;
  const endpoints = [{ addresses: [address], conditions, targetRef: { kind: "Pod", name } }];
  return endpointSlice(name.split("-")[0], { ports: [{ name: "http", port }], endpoints }, name);
}

/** Serves `paths` on NAME.test with annotations, and on NAME.gateway.test with a policy. */
function site(name, paths: Record<string, string>, annotations = {}, affinity = {}) {
  const targets = Object.fromEntries(Object.entries(paths).map(([path, backend]) => [`${name}.test${path}`, backend]));
  const rules = Object.entries(paths).map(([path, backend]) => rule(path, backend, uses(name)));
  return [
    ingress(name, targets, {}, native({ affinity: "cookie", "session-cookie-name": "pod", ...annotations })),
    policy(name, { backend: { affinity: { cookieName: "pod", ...affinity } } }),
    route(name, rules, { hostnames: [`${name}.gateway.test`] }),
  ];
}

const objects = [
  service("blue"),
  service("green"),
  names.map((name) => sliceOf(name)),
  site("one", { "/": "blue" }),
  site("two", { "/a": "blue", "/b": "green" }, { "session-cookie-path": "/" }),
  site("paths", { "/a": "blue", "/b": "green" }, {}, { path: "/a" }),
  site("named", { "/": "blue" }, { "session-cookie-dynamic": false }, { dynamic: false }),
  site("prefix", { "/": "blue" }, { "session-cookie-strategy": "prefix" }, { strategy: "prefix" }),
  site("post", { "/": "blue" }, { "session-cookie-keywords": "postonly" }, { keywords: ["postonly"] }),
  route(
    "mixed",
    [rule("/", "blue", uses("one")), rule("/b", "green", { sessionPersistence: { sessionName: "pod" } })],
    {
      hostnames: ["mixed.gateway.test"],
    },
  ),
  route("session", [rule("/", "blue", { sessionPersistence: { sessionName: "pod" } })], {
    hostnames: ["session.gateway.test"],
  }),
];

/** A client that keeps the cookie `pod`. Returns a function that requests a path and gives the pod's name. */
function browser(pod: LivePod, host: string, cookie = "") {
  const visit = async (path = "/") => {
    const { outcome, headers } = await pod.get(host, { path, headers: { cookie } });
    cookie = headers["set-cookie"]?.find((each) => each.startsWith("pod="))?.split(";")[0] ?? cookie;
    return String(outcome);
  };
  return Object.assign(visit, { cookie: () => cookie });
}

async function distinct(send: () => Promise<unknown>) {
  const seen = new Set<string>();
  for (let i = 0; i < 6; i++) seen.add(String(await send()));
  return [...seen].sort();
}

podSuite("cookie affinity", {}, (test) => {
  const both = (title, run: (pod: LivePod, hostOf: (name: string) => string) => Promise<void>) => {
    test(`${title} (Ingress)`, (pod) => run(pod, (name) => `${name}.test`));
    test(`${title} (HTTPRoute)`, (pod) => run(pod, (name) => `${name}.gateway.test`));
  };

  test("affinity cookies issued by 0.2.0 still select the same pod and are not replaced", async (pod) => {
    await pod.deploy(...objects);
    const issued = [
      ["one.test", "d06a250108526736"],
      ["one.gateway.test", "d06a250108526736"],
      ["named.test", "blue-2"],
      ["prefix.test", "d06a250108526736~own"],
      ["session.gateway.test", "miKRO5QMMMWLF9pfw_Lvo8VViwon3PpBkx1WSqLrJTqmIb6LbAK6eYLvlQrTRJVQTTN9_H-p1PCA"],
    ];
    for (const [host, value] of issued) {
      const visit = browser(pod, host, `pod=${value}`);
      assert.equal([await distinct(visit), visit.cookie()], [["blue-2"], `pod=${value}`], host);
    }
  });

  test("a client stays on one pod per path if one path uses cookie affinity and a second uses sessionPersistence", async (pod) => {
    for (const paths of [
      ["/", "/b"],
      ["/b", "/"],
    ]) {
      const visit = browser(pod, "mixed.gateway.test");
      const first = [await visit(paths[0]), await visit(paths[1])];
      const cookie = visit.cookie();
      assert.equal(await distinct(async () => [await visit(paths[0]), await visit(paths[1])]), [String(first)]);
      assert.is(visit.cookie(), cookie);
    }
  });

  both("two Services with the same affinity cookie name each keep the client on its pod", async (pod, hostOf) => {
    const visit = browser(pod, hostOf("two"));
    const first = `${await visit("/a")} ${await visit("/b")}`;
    assert.equal(await distinct(async () => `${await visit("/a")} ${await visit("/b")}`), [first]);
  });

  both(
    "when a client with cookie affinity to two Services loses its pod in the first, it keeps its pod in the second",
    async (pod, hostOf) => {
      const visit = browser(pod, hostOf("two"));
      const green = await visit("/b");
      let blue = await visit("/a");
      const { length } = visit.cookie();
      for (let i = 0; i < 3; i++) {
        await pod.deploy(names.map((name) => sliceOf(name, { ready: name !== blue })));
        const moved = await visit("/a");
        assert.is.not(moved, blue);
        blue = moved;
      }
      await pod.deploy(names.map((name) => sliceOf(name)));
      assert.equal(await distinct(async () => `${await visit("/a")} ${await visit("/b")}`), [`${blue} ${green}`]);
      assert.is(visit.cookie().length, length);
    },
  );

  both("a terminating pod keeps its sessions and gets no new ones", async (pod, hostOf) => {
    for (const name of ["one", "prefix"]) {
      const visit = browser(pod, hostOf(name));
      const own = await visit(name === "prefix" ? "/login" : "/");
      assert.is(await pod.deploy(sliceOf(own, { ready: false, serving: true, terminating: true })), "runtime");
      assert.equal(await distinct(visit), [own]);
      const others = ["blue-1", "blue-2", "blue-3"].filter((each) => each !== own);
      assert.equal(await distinct(() => pod.outcome(hostOf(name))), others);
      await pod.deploy(sliceOf(own));
    }
  });

  both(
    "a response that sets the affinity cookie gives it a single Path and adds Cache-Control: private",
    async (pod, hostOf) => {
      const { headers } = await pod.get(hostOf("paths"), { path: "/a" });
      assert.match(headers["set-cookie"]!.join(), /^pod=\w{16}; Path=\/a; HttpOnly$/);
      assert.is(headers["cache-control"], "max-age=60, private");
    },
  );

  both(
    "a pod can neither read nor overwrite the affinity cookie, while other cookies pass both ways",
    async (pod, hostOf) => {
      const { headers, outcome } = await pod.get(hostOf("one"), { path: "/login" });
      const [other, own] = headers["set-cookie"]!;
      assert.equal([headers["set-cookie"]!.length, other], [2, "b=1, 2"]);
      const cookie = own!.split(";")[0];
      const resumed = await pod.get(hostOf("one"), { path: "/login", headers: { cookie: `a=1; ${cookie}; xpod=2` } });
      assert.equal(
        [resumed.outcome, resumed.echo!.headers.cookie, resumed.headers["set-cookie"]],
        [outcome, "a=1; xpod=2", ["b=1, 2"]],
      );
      assert.is((await pod.get(hostOf("one"), { headers: { cookie } })).echo!.headers.cookie, undefined);
    },
  );

  both(
    "a request with several affinity cookies goes to the first named pod that belongs to the route's Service",
    async (pod, hostOf) => {
      const cookie = "pod=green-1; pod=blue-3; pod=blue-1";
      assert.equal(await distinct(() => pod.outcome(hostOf("named"), { headers: { cookie } })), ["blue-3"]);
    },
  );

  both(
    "a malformed or oversized affinity cookie is replaced by a new one that pins the client to a pod",
    async (pod, hostOf) => {
      for (const cookie of ["pod=", "pod=%|:|", `pod=${"a".repeat(9000)}`, `pod=${"a|".repeat(3000)}`]) {
        const visit = browser(pod, hostOf("one"), cookie);
        const own = await visit();
        assert.match(own, /^blue/);
        assert.equal(await distinct(visit), [own]);
        assert.ok(visit.cookie().length < 100);
      }
    },
  );

  both(
    "with HAProxy's postonly cookie keyword, the affinity cookie is set in response to a POST but not to a GET",
    async (pod, hostOf) => {
      assert.is((await pod.get(hostOf("post"))).headers["set-cookie"], undefined);
      const { headers } = await pod.get(hostOf("post"), { method: "POST" });
      assert.match(headers["set-cookie"]!.join(), /^pod=\w{16}; Path=\/$/);
      const cookie = headers["set-cookie"]![0]!.split(";")[0];
      assert.is((await pod.get(hostOf("post"), { headers: { cookie } })).echo!.headers.cookie, cookie);
    },
  );

  test("cookie affinity in a Gateway's policy pins a client to one pod for each Service of a host", async (pod) => {
    await pod.deploy(
      policy("all", { ...target("edge"), backend: { affinity: { cookieName: "pod" } } }),
      route("inherited", [rule("/a", "blue"), rule("/b", "green")], { hostnames: ["inherited.gateway.test"] }),
    );
    const visit = browser(pod, "inherited.gateway.test");
    assert.is((await distinct(async () => `${await visit("/a")} ${await visit("/b")}`)).length, 1);
  });
});
