// runner: tier ci
// runner: limit 600 s
/** The index of a host's rules picks what trying them in turn picks, with work that does not grow with their number. */
import * as assert from "uvu/assert";
import { generator, whole } from "../../support/random.ts";
import { testSeed } from "../../support/tier.ts";
import { native } from "../annotations/fixtures.ts";
import { filter, rule } from "../gateway/objects.ts";
import { LINEAR_WALK, TRACE_CANDIDATES } from "../harness/candidates.ts";
import { forEachVersion, hasFullSize, ingress, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { serve } from "../harness/proxy.ts";
import { podSuite } from "../lifecycle/pod.ts";
import { clientOf, httpRoute, withEdge } from "./site.ts";

const NAMESPACES = ["default", "one", "two"];
const pods = (await Promise.all(NAMESPACES.map((name) => startBackend(`${name}/web`)))).map((pod) => workload(pod));
const times = (count, make) => Array.from({ length: count }, (_, i) => make(i));
const expressions = (id, host, patterns) => {
  const paths = Object.fromEntries(patterns.map((pattern) => [`~${host}.test${pattern}`, "web"]));
  return ingress(id, paths, {}, native({ "path-type": "regex" }));
};
const matches = (id, host, list, more = {}) =>
  httpRoute(
    id,
    `${host}.test`,
    list.map((match) => rule(match, "web", more)),
  );

/** A test gets `compare`, which sends a request to HAProxy with the index and with the linear walk. */
function comparingSuite(name, objects, budgets, define) {
  const snippets = { ...TRACE_CANDIDATES, ...LINEAR_WALK };
  const build = (version) =>
    withEdge({ version, extraContext: { budgets, nativeSteps: false }, snippets }).put(pods, objects);
  trafficSuite(name, build, (test) => {
    test("HAProxy starts with the linear walk", async (context) => {
      context.reference = await serve(context.rendered, { LINEAR_WALK: "1" });
    });
    test.after(({ reference }) => reference?.close());
    define((title, run) => test(title, (context) => run(comparerOf(context), context)));
  });
}

const comparerOf =
  ({ rendered, proxy, reference }) =>
  async (api, target, options) => {
    const ask = async (each) => {
      const { status, headers } = await clientOf({ rendered, proxy: each }, api)(target, options);
      return { status, route: headers["x-route"], work: Number(headers["x-conditions"]) + Number(headers["x-unions"]) };
    };
    const [indexed, linear] = await Promise.all([ask(proxy), ask(reference)]);
    const request = `${api} ${target} ${JSON.stringify(options)}`;
    assert.equal([request, indexed.status, indexed.route], [request, linear.status, linear.route]);
    return { ...indexed, linearWork: linear.work };
  };

const seed = testSeed(1);
const random = generator(seed);
const pick = (...items) => items[whole(random, items.length)];
const some = (limit, make) => times(whole(random, limit + 1), make);
const word = () => pick("a", "ab", "abc", "B", "v1", "v2", "x-1");
const start = () => pick("/", "/", "/a", "/a/", "/ab", "/v", `/${word()}/${word()}`);
const piece = () =>
  pick(word(), word(), word(), "/", "/", "[0-9]+", "[a-c]*", "(a|v1)", "(?i)b", "b?", "(/|$)", "(?P<id>[^/]+)/");
const ending = () => pick("", "$", "$", "$", "(/|$)(.*)", "\\Q.x", "$|/v2/v2", "(?P<last>B)", "\\141");
const pattern = () => start() + times(2 + whole(random, 3), piece).join("") + ending();
const path = () =>
  pick(start(), start().toUpperCase(), "//", "/%61") +
  some(3, () => pick(word(), "/", "1")).join("") +
  pick("", "", "", "", "", "/", ".x", "/../a", "/".padEnd(300, "a"));

const name = (host) => pick("x-a", "X-B", ...(host % 2 ? ["x-c", "x-d", "x-e", "x-f"] : []));
const value = () => pick("1", "2", "3", "a b", "1,2", "A");
const comparison = (host) => ({
  name: name(host),
  ...(random() < 0.9 ? { value: value() } : { type: "RegularExpression", value: "[12]" }),
});
const match = (host) => ({
  path: pick({ value: "/" }, { value: "/a" }, ...times(3, () => ({ type: "RegularExpression", value: pattern() }))),
  method: pick(undefined, undefined, undefined, "PUT"),
  headers: some(2, () => comparison(host)),
  queryParams: random() < 0.3 ? [comparison(host)] : [],
});
const cors = { filters: [filter("CORS", { allowOrigins: ["*"], allowMethods: ["PUT"], allowHeaders: ["*"] })] };

function randomHost(host) {
  const id = (i) => `${pick("default", ...NAMESPACES)}/h${host}-${i}`;
  return times(2 + whole(random, 5), (i) => [
    expressions(id(i), `h${host}`, some(40, pattern)),
    ingress(`${id(i)}-prefix`, { [`h${host}.test/${word()}`]: "web" }),
    matches(
      id(i),
      `h${host}`,
      times(16, () => match(host)),
      pick({}, cors),
    ),
  ]).flat();
}

function randomRequest(host) {
  const headers = Object.fromEntries(some(3, () => [name(host), pick(value(), value(), "", ["1", "2"])]));
  const encode = (text) => pick(encodeURIComponent(text), text.replace(" ", "+").replace("x", "%78"));
  const query = some(2, () => `${encode(name(host))}=${encode(value())}`).join("&");
  const preflight = {
    origin: "https://app.test",
    "access-control-request-method": "PUT",
    "access-control-request-headers": name(host),
  };
  const options = pick({ headers }, { headers }, { headers, method: "PUT" }, { headers: preflight, method: "OPTIONS" });
  return [`h${host}${path()}${query && "?"}${query}`, options];
}

forEachVersion((version) => {
  const hosts = hasFullSize(version) ? 16 : 2;
  const requests = hasFullSize(version) ? 400 : 150;
  comparingSuite("random rules", times(hosts, randomHost), {}, (test) => {
    for (const api of ["Ingress", "HTTPRoute"]) {
      test(`the index picks the same route as the linear walk, with less work (${api}, seed ${seed})`, async (compare) => {
        const results = [];
        for (let i = 0; i < hosts * requests; i++) results.push(await compare(api, ...randomRequest(i % hosts)));
        const total = (field) => results.reduce((sum, result) => sum + result[field], 0);
        assert.ok(new Set(results.map(({ route }) => route)).size > 5 * hosts, "few routes have won");
        assert.ok(total("work") < total("linearWork") / 1.5, `${total("work")} of ${total("linearWork")}`);
      });
    }
  });
});

const number = (i) => String(i).padStart(3, "0");
const common = (count) => times(count, (i) => `/v[0-9]+/svc${number(i)}(/|$)`);
const exactly = (field, make) => times(64, (i) => ({ [field]: [make(i)] }));
const BACKTRACKS = "/v([a-z]+-?)*[0-9]/svc(/|$)(.*)";
const large = [
  expressions(
    "starts",
    "starts",
    times(64, (i) => `/svc${i}/[a-z]+`),
  ),
  expressions("common", "common", common(110)),
  expressions("one/common", "common", ["/v1/other.*"]),
  expressions("backtracks", "backtracks", [BACKTRACKS, ...common(20)]),
  expressions("names", "names", ["/v(?P<a>1)/a", "/v(?P<b>1)/b", "/v(?P<c>1)/c", "/v(?P<d>1)/d"]),
  matches(
    "values",
    "values",
    exactly("headers", (i) => ({ name: "x-id", value: `${i}` })),
  ),
  matches(
    "names",
    "names",
    exactly("headers", (i) => ({ name: `x-${i}`, value: "on" })),
  ),
  matches(
    "parameters",
    "parameters",
    exactly("queryParams", (i) => ({ name: "id", value: `${i}` })),
  ),
];

comparingSuite("many rules", large, { expressions: 100 }, (test) => {
  test("a request tries only the rule with its literal start, header or query parameter", async (compare) => {
    const requests = [
      ["Ingress", "starts/svc1/a"],
      ["Ingress", "starts/other"],
      ["HTTPRoute", "values", { headers: { "x-id": 63 } }],
      ["HTTPRoute", "values", { headers: { "x-id": 64 } }],
      ["HTTPRoute", "names", { headers: { "X-63": "on" } }],
      ["HTTPRoute", "parameters/?id=63&id=1"],
    ];
    for (const request of requests) {
      const { status, work, linearWork } = await compare(...request);
      assert.equal([request, work, linearWork >= 50], [request, status === 200 ? 1 : 0, true]);
    }
  });

  test("expressions with a common start are skipped in branches", async (compare) => {
    const { status, work } = await compare("Ingress", "common/v1/svc095");
    assert.equal([status, work <= 16], [200, true]);
  });

  test("skipped expressions count for their namespace's budget, and for no other", async (compare) => {
    const statuses = [];
    for (const i of times(110, number)) statuses.push((await compare("Ingress", `common/v1/svc${i}`)).status);
    assert.is(statuses.filter((status) => status === 200).length, 100);
    assert.is((await compare("Ingress", "common/v1/other")).status, 200);
  });

  test("a branch is not skipped if its test backtracks too long, does not compile or has a long path", async (compare) => {
    const expected = {
      [`backtracks/v${"a".repeat(40)}!1/svc`]: 503,
      "backtracks/v1/svc019": 200,
      "names/v1/d": 200,
      [`common/v${"1".repeat(300)}/svc050`]: 200,
    };
    for (const [target, status] of Object.entries(expected)) {
      assert.equal([target, (await compare("Ingress", target)).status], [target, status]);
    }
  });

  test("the rules are tried in turn if their index does not fit the cache", async (_, context) => {
    const files = new Map(context.rendered.files);
    const settings = [...files.keys()].find((file) => file.endsWith("route-settings.lua"));
    files.set(settings, `${files.get(settings)}\nRoutes.budgets.cache_bytes = 16384\n`);
    const proxy = await serve({ ...context.rendered, files });
    const compared = comparerOf({ ...context, proxy })("Ingress", "common/v1/svc095");
    const { status, work, linearWork } = await compared.finally(() => proxy.close());
    assert.equal([status, work], [200, linearWork]);
  });
});

const snippets = { ...TRACE_CANDIDATES, "global-settings-900-threads": "    nbthread 1\n" };

podSuite("changing rules", { snippets }, (test) => {
  test("a change of one host's rules takes effect at once, and rebuilds only that host's index, once", async (pod) => {
    const ask = async (host) => {
      const { status, headers } = await pod.get(`${host}.test`, { path: "/v1/svc008" });
      return [status, Number(headers["x-indexes"])];
    };
    await pod.deploy(pods, expressions("a", "a", common(8)), expressions("b", "b", common(9)));
    assert.equal([await ask("a"), await ask("b"), await ask("a")].flat(), [404, 1, 200, 2, 404, 2]);
    assert.is(await pod.deploy(expressions("a", "a", common(9))), "runtime");
    assert.equal([await ask("b"), await ask("a"), await ask("b")].flat(), [200, 2, 200, 3, 200, 3]);

    await pod.deploy(expressions("a", "a", common(100)));
    const together = await Promise.all(times(20, () => ask("a")));
    assert.equal([new Set(together.map(([status]) => status)), await ask("a")], [new Set([200]), [200, 4]]);
  });
});
