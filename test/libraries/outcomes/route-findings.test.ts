/** Which routes of the live page show a finding, and what it may quote. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { findProblems } from "../../../src/diagnosis/routes/index.ts";
import { pods, SECRET, startRoutesServer } from "../../support/routes-server.ts";
import { backendRef, gateway, listener, route, rule, withGatewayClass } from "../gateway/objects.ts";
import { ingress, Libraries, serviceBackend } from "../harness/index.ts";
import { ingressRoute, rule as traefikRule } from "../traefik/objects.ts";

const server = await startRoutesServer();
const pattern = (value: string) => [{ name: "x-key", type: "RegularExpression", value }];
const site = withGatewayClass().put(
  pods("web", 1),
  gateway("edge", [listener("http", "HTTP", 80)]),
  ingress("paths", { "paths.test/a": "one", "paths.test/b/": "two", "paths.test/c": "web" }),
  route("rules", [rule("/a", "one"), rule("/c", "web")], { hostnames: ["rules.test"] }),
  route("header", [rule({ headers: pattern(`("\`${SECRET}`) }, "web")], { hostnames: ["header.test"] }),
  route("query", [rule({ queryParams: pattern("a{,4711}") }, "web"), rule("/", "web")], { hostnames: ["query.test"] }),
);
const { plan, effects } = await server.show(site);
test.after(() => server.close());

const causesOf = async (host: string) =>
  (await server.list(`search=${host}`)).rows.map(({ health, findings }) => [
    health,
    ...findings.map(({ cause }) => cause.split(".")[0]),
  ]);

test("a missing Service is a finding only of the paths and rules that name it", async () => {
  const missing = (name: string) => ["failing", `Service "${name}" does not exist`];
  assert.deepEqual(await causesOf("paths.test"), [missing("one"), missing("two"), ["healthy"]]);
  assert.deepEqual(await causesOf("rules.test"), [missing("one"), ["healthy"]]);
});

test("the routes of missing Services alert, without a second Event", async () => {
  const render = { plan, faults: [], settings: {}, snapshot: site.snapshot() };
  const { routes } = await findProblems(render, effects, Date.now(), async () => {});
  assert.deepEqual(routes.slice(0, 2), [
    { object: "Ingress default/paths", reason: "ServiceNotFound", count: 2 },
    { object: "HTTPRoute default/rules", reason: "BackendNotFound", count: 1 },
  ]);
});

test("a finding does not quote the invalid expression of a header or query match", async () => {
  const text = JSON.stringify([await server.get("health"), await server.list()]);
  assert.match(text, /rules\[0\]: invalid regular expression \(not shown here\)/);
  assert.match(text, /rules\[0\]: the expression contains the unsupported form \(not shown here\)/);
  assert.ok(!text.includes(SECRET) && !text.includes("{,4711}"));
  assert.equal((await server.list(`search=${SECRET}`)).matches, 0);
});

/** The routes that have a finding about the port 81, by their matches. */
async function listBlamed(libraries) {
  const own = await startRoutesServer();
  await own.show(libraries.put(pods("web", 1)));
  const { rows } = await own.list().finally(own.close);
  const isBlamed = ({ findings }) => findings.some(({ cause }) => cause.includes('no TCP port "81"'));
  return rows.filter(isBlamed).map(({ host, path, match }) => `${host}${path} ${match}`);
}

test("a wrong port is a finding only of the path, rule or default backend that names it", async () => {
  const withDefault = (name, path, fallback) =>
    ingress(name, { [`${name}.test/own`]: path }, { defaultBackend: serviceBackend(fallback) });
  const split = { backendRefs: [backendRef("web"), backendRef("web", { port: 81 })] };
  const blamed = await listBlamed(
    withGatewayClass().put(
      gateway("edge", [listener("http", "HTTP", 80)]),
      ingress("paths", { "a.test/": "web", "a.test/a": "web:http", "=a.test/a": "web:81", "a.test/b/": "web:81" }),
      withDefault("b", "web:81", "web"),
      route("rules", [rule("/a", "web", split), rule("/b", "web")], { hostnames: ["d.test"] }),
    ),
  );
  assert.deepEqual(blamed, ["a.test/a exact", "a.test/b prefix", "b.test/own prefix", "d.test/a prefix"]);
  const defaults = await listBlamed(new Libraries().put(withDefault("c", "web", "web:81")));
  assert.deepEqual(new Set(defaults.map((each) => each.split(" ")[1])), new Set(["default"]));
});

test("a wrong port in one of Traefik's rules is no finding of those that work", async () => {
  const rules = [traefikRule("Host(`a.test`)"), traefikRule("Host(`b.test`)", { name: "web", port: 81 })];
  const libraries = new Libraries({ libraries: ["traefik"] }).put(ingressRoute("rules", rules));
  assert.deepEqual(await listBlamed(libraries), ["b.test/ prefix"]);
});

test.run();
