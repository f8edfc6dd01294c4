/** One tenant's changes do not disturb another's requests or counters. */
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { agentOpsForVersion } from "../../../src/agent/capabilities.ts";
import { diffPlans } from "../../../src/engine/plan/index.ts";
import { until } from "../../support/poll.ts";
import { native, repeat } from "../annotations/fixtures.ts";
import { route, rule } from "../gateway/objects.ts";
import { ingress, Libraries, service, startBackend, workload } from "../harness/index.ts";
import { podSuite } from "../lifecycle/pod.ts";
import { annotated } from "./site.ts";

const backends = await Promise.all(["web", "other", "tenant/web"].map((name) => startBackend(name)));
const onGateway = (name, rules) => route(name, rules, { hostnames: ["shared.gateway.test"] });
const byHeader = (values, backend) =>
  values.map((value) => rule({ headers: [{ name: "x-id", value: String(value) }] }, backend));
const site = (id, annotations) => ingress(id, { [`${id.split("/").at(-1)}.test/`]: "web" }, {}, native(annotations));
const range = (from, count) => Array.from({ length: count }, (_, i) => from + i);
const HOURLY = { "rate-limit-requests": 5, "rate-limit-period": "1h" };

/** The distinct outcomes of the requests that four clients send while `work` runs. */
async function outcomesDuring(send, work) {
  const seen = new Set();
  const state = { running: true, sent: 0 };
  const clients = range(0, 4).map(async () => {
    while (state.running) seen.add(await send(state.sent++));
  });
  await work().finally(() => (state.running = false));
  await Promise.all(clients);
  return [...seen];
}

podSuite("route changes", { extraContext: { budgets: { rateLimitClients: 16 } } }, (test) => {
  test("while one HTTPRoute's rules change without a reload, HTTPRoutes that share its host and path serve every request", async (pod) => {
    const oldest = onGateway("oldest", byHeader([1000], "other"));
    const others = range(0, 8).map((i) => onGateway(`route${i}`, byHeader(range(16 * i, 16), "web")));
    await pod.deploy(...backends.map((each) => workload(each)), oldest, others, site("plain", {}));
    const send = (i) => pod.outcome("shared.gateway.test", { headers: { "x-id": i % 128 } });
    const seen = await outcomesDuring(send, async () => {
      for (const round of range(0, 10)) {
        const rules = byHeader(range(1000, round % 2 ? 1 : 15), "other");
        assert.is(await pod.deploy({ ...oldest, spec: { ...oldest.spec, rules } }), "runtime");
      }
    });
    assert.equal(seen, ["web"]);
  });

  test("a header match keeps its requests while its path moves between rules and Lua", async (pod) => {
    const onHost = (name, rules) => route(name, rules, { hostnames: ["moving.gateway.test"] });
    const byMethod = onHost("by-method", [rule({ method: "PUT" }, "other")]);
    const matches = range(0, 4).map((i) => onHost(`moving${i}`, byHeader(range(16 * i, 16), "web")));
    await pod.deploy(matches, onHost("rest", [rule("/", "other")]));
    const send = (i) => pod.outcome("moving.gateway.test", { headers: { "x-id": i % 64 } });
    const seen = await outcomesDuring(send, async () => {
      for (const _ of range(0, 3)) {
        assert.is(await pod.deploy(byMethod), "runtime");
        pod.libraries.remove(byMethod);
        assert.is(await pod.deploy(), "runtime");
      }
    });
    assert.equal(seen, ["web"]);
  });

  test("IP allow and deny lists change without a reload, and never admit a denied client during the change", async (pod) => {
    const object = ingress("guarded", { "~guarded.test/a": "web" });
    const allowed = "127.0.1.1";
    const variants = [
      { "allowlist-source-range": allowed },
      { "allowlist-source-range": ["127.0.1.0/29", ...range(0, 40).map((i) => `10.0.${i}.0/24`)] },
      { "denylist-source-range": `0.0.0.0/0,!${allowed}` },
      { "allowlist-source-range": allowed, "path-type": "regex" },
      { "allowlist-source-range": allowed, "path-type": "begin", "response-set-header": `X-A: ${"a".repeat(5900)}` },
      { "denylist-source-range": "127.0.2.0/24" },
    ].map((annotations) => annotated(object, native(annotations)));
    await pod.deploy(variants[0], site("guarded-root", {}), ingress("root", { "guarded.test/": "other" }));
    const send = async (i) => {
      const from = i % 2 ? allowed : "127.0.2.1";
      return `${from} ${await pod.outcome("guarded.test", { path: "/a", from })}`;
    };
    const seen = await outcomesDuring(send, async () => {
      for (const variant of [...variants.slice(1), ...variants]) assert.is(await pod.deploy(variant), "runtime");
    });
    // A request that is being routed while its address list is deleted is rejected with 403 or 503.
    const served = seen.filter((each) => !/ [45]03$/.test(each));
    assert.equal([served, seen.includes("127.0.2.1 403")], [["127.0.1.1 web"], true]);
  });

  test("expression paths come and go without a reload, and an open one never serves the paths of a guarded one", async (pod) => {
    const expression = (name, path, more = {}) =>
      ingress(name, { [`~nested.test${path}(/|$)(.*)`]: "web" }, {}, native({ "path-type": "regex", ...more }));
    const open = expression("open", "/a", { "prefix-rewrite": "/", "cors-enable": true });
    const guarded = expression("closed", "/a/admin", { "allowlist-source-range": "10.0.0.0/8" });
    const send = () => pod.outcome("nested.test", { path: "/a/admin" });
    await pod.deploy(open);
    assert.is(await send(), "web");
    assert.equal([await pod.deploy(guarded), await send()], ["runtime", 403]);
    const seen = await outcomesDuring(send, async () => {
      for (const _ of range(0, 3)) {
        pod.libraries.remove(open, guarded);
        assert.equal([await pod.deploy(), await pod.deploy(open, guarded)], ["runtime", "runtime"]);
      }
    });
    assert.not.ok(seen.includes("web"));
  });

  test("a client that has exceeded a rate limit keeps getting 429 after HAProxy reloads", async (pod) => {
    const limited = annotated(
      route("limited", [rule("/", "web")], { hostnames: ["limited.gateway.test"] }),
      native(HOURLY),
    );
    const flood = site("tenant/flood", { ...HOURLY, "rate-limit-key": "$arg_key", "rate-limit-size": 1024 });
    await pod.deploy(site("limited", HOURLY), limited, flood);
    const hosts = ["limited.test", "limited.gateway.test"];
    const answers = async () => await Promise.all(hosts.map((host) => pod.outcome(host)));
    for (const host of hosts) assert.equal(await repeat(6, () => pod.get(host)), [...Array(5).fill("web"), 429]);

    await repeat(200, (i) => pod.get("flood.test", { path: `/?key=${i}` }));
    assert.equal(await answers(), [429, 429]);

    // HAProxy hands its tables over only after its own first synchronization, ten seconds after they appeared.
    const isSynchronized = async () => /id=haptic-limits \S+ flags=0x\w*[37bf] /.test(await pod.runtime("show peers"));
    await until("the worker has synchronized", isSynchronized, 60_000);
    assert.is(await pod.deploy(site("tenant/sticky", { affinity: "cookie" })), "reload");
    await until("the new worker has the counters", async () =>
      /-86400s,.* used:[2-9]\b/.test(await pod.runtime("show table")),
    );
    assert.equal(await answers(), [429, 429]);
  });

  test("rate limits are added, changed and removed without a reload", async (pod) => {
    const limits = [{ "rate-limit-rps": 3 }, { "rate-limit-connections": 2 }, { ...HOURLY, "rate-limit-period": "7d" }];
    for (const limit of limits) assert.is(await pod.deploy(site("second", limit)), "runtime");
    assert.is(await pod.deploy(site("tenant/flood", {})), "runtime");
    assert.is(await pod.deploy(site("second", {}), site("limited", {}), onGateway("limited", [])), "runtime");
    assert.equal(await repeat(6, () => pod.get("limited.test")), Array(6).fill("web"));

    assert.is(await pod.deploy(site("tenant/flood", HOURLY)), "runtime");
    assert.equal(await repeat(6, () => pod.get("flood.test")), [...Array(5).fill("tenant/web"), 429]);
  });
});

plain(
  "when an Ingress changes without a reload, its new IP allow list is added to HAProxy's maps before its new path",
  async () => {
    const object = ingress("a", { "~a.test/a": "web" });
    const live = new Libraries().put(service("web"));
    const planOf = async (annotations) => (await live.put(annotated(object, native(annotations))).render()).result.plan;
    const before = await planOf({ "denylist-source-range": "10.0.0.0/8" });
    const after = await planOf({ "allowlist-source-range": "10.0.0.0/8", "path-type": "regex" });
    const { ops } = diffPlans(after, before, { haproxyVersion: "3.4", agentOps: new Set(agentOpsForVersion("3.4")) });
    assert.equal(
      [...new Set(ops.map(({ kind, path }) => `${kind} ${path}`))],
      [
        "map_add maps/address-lists.map",
        "map_add maps/candidate-entries.map",
        "map_add maps/candidate-lists.map",
        "map_del maps/path-prefix.map",
        "map_del maps/address-lists.map",
        "map_add maps/expression-starts.map",
      ],
    );
  },
);

plain.run();
