// runner: limit 400 s
/** A long list of users, keys or addresses is served, or refused by a limit of its own. */
import { hash } from "node:crypto";
import * as assert from "uvu/assert";
import { isFullTier } from "../../support/tier.ts";
import { opaque } from "../annotations/fixtures.ts";
import { filter, rule, statusOf } from "../gateway/objects.ts";
import { ingress, startBackend, trafficSuite, workload } from "../harness/index.ts";
import { apiKey, immutable, immutableMap, policy, routeTarget } from "../policies/fixtures.ts";
import { basic, BCRYPT, clientOf, httpRoute, onBothApis, site, withEdge } from "../routes/site.ts";
import { middleware, traefikAnnotations, traefikCrds } from "../traefik/objects.ts";

const LIMITS = { users: 20_000, keys: 60_000, addresses: 25_000 };
/** The full tier takes the limits themselves. */
const served = isFullTier ? LIMITS : { users: 10_000, keys: 10_000, addresses: 16_000 };
const CLIENT = "127.0.1.9";
const PASSWORD = "correct horse battery";
const HASHES = ["$apr1$saltsalt$ZdO9ajrUOSz9es9I0fQZB.", `{SHA}${hash("sha1", PASSWORD, "base64")}`];

const web = await startBackend("web");
const times = (count: number, make: (index: number) => string): string[] =>
  Array.from({ length: count }, (_, i) => make(i));
const userOf = (index: number): string => `u${String(index).padStart(5, "0")}`;
const users = (count: number, hashes = HASHES) => ({
  auth: times(count, (i) => `${userOf(i)}:${hashes[i % hashes.length]}\n`).join(""),
});
const keys = (count: number) => ({ keys: times(count, (i) => `k${i}:c${i % 10}\n`).join("") });
/** Short enough that an annotation can hold the limit. */
const addresses = (count: number): string[] => [
  ...times(
    count - 1,
    (i) => `${1 + (i % 9)}.${Math.floor(i / 9) % 10}.${Math.floor(i / 90) % 10}.${Math.floor(i / 900)}`,
  ),
  CLIENT,
];

const withMiddleware = (name: string, spec: object) => [
  middleware(name, spec),
  ingress(
    name,
    { [`${name}.test/`]: "web" },
    {},
    traefikAnnotations({ "router.middlewares": `default-${name}@kubernetescrd` }),
  ),
];
const withPolicy = (name: string, spec: object) => [
  policy(name, { ...routeTarget(name), ...spec }),
  httpRoute(name, `${name}.test`, [rule("/", "web")]),
];

/** Headers of 4 kB, within the limits of the Gateway API's schema. */
const headers = (type: string) => {
  const list = times(16, (i) => `x-${i}`).map((name) => ({ name, value: "v".repeat(4_080) }));
  return filter(type, { set: list, add: list });
};
const filters = [headers("RequestHeaderModifier"), headers("ResponseHeaderModifier")];
const largeRule = { ...rule("/", "web", { filters }), backendRefs: [{ name: "web", port: 80, filters: [filters[0]] }] };

const build = (version) =>
  withEdge({ version, libraries: ["traefik"], crds: traefikCrds }).put(
    workload(web),
    opaque("users", users(served.users)),
    opaque("bcrypt", users(10_000, [BCRYPT, ...times(9_999, (i) => `$2y$04$${String(i).padStart(53, "a")}`)])),
    opaque("keys", keys(served.keys)),
    immutable("too-many-users", users(LIMITS.users + 1)),
    immutable("too-many-keys", keys(LIMITS.keys + 1)),
    immutableMap("long", {
      "source-address.yaml": `allow:\n${times(50_000, (i) => `- 10.0.${i >> 8}.${i & 255}\n`).join("")}`,
    }),
    ...["users", "bcrypt", "too-many-users"].map((name) => site(name, { "auth-secret": name })),
    ...["keys", "too-many-keys"].map((name) => site(name, { "api-key-secret": name })),
    site("addresses", { "allowlist-source-range": addresses(served.addresses).join(",") }),
    site("too-many-addresses", { "allowlist-source-range": addresses(LIMITS.addresses + 1).join(",") }),
    withMiddleware("traefik-users", { basicAuth: { secret: "users" } }),
    withMiddleware("traefik-excess", { basicAuth: { secret: "too-many-users" } }),
    withPolicy("policy-users", { authentication: { basic: { secretRef: { name: "too-many-users" } } } }),
    withPolicy("policy-keys", apiKey("too-many-keys")),
    withPolicy("policy-addresses", { sourceAddress: { configMapRef: { name: "long" } } }),
    httpRoute("large-rule", "large-rule.test", [largeRule, rule("/small", "web")]),
  );

const outcomesOf = async (get, name: string, ...requests: object[]) =>
  Promise.all(requests.map(async (options) => (await get(name, options)).outcome));
const eventsOf = ({ events }, name: string): string => events.filter((each) => each.includes(`/${name}: `)).join("\n");
const signIns = [basic(userOf(0)), basic(userOf(served.users - 1)), basic(userOf(0), "wrong")];

trafficSuite("long lists", build, (suite) => {
  const test = onBothApis(suite);

  test("thousands of users, keys and addresses are served", async (get) => {
    assert.equal(await outcomesOf(get, "users", ...signIns), ["web", "web", 401]);
    const [last, unknown] = [served.keys - 1, served.keys].map((i) => ({ headers: { "x-api-key": `k${i}` } }));
    assert.equal(await outcomesOf(get, "keys", last, unknown), ["web", 401]);
    assert.equal(await outcomesOf(get, "addresses", { from: CLIENT }, {}), ["web", 403]);
  });

  test("of 10,000 users with bcrypt, those within the budget sign in", async (get, { rendered }) => {
    assert.equal(await outcomesOf(get, "bcrypt", basic(userOf(0)), basic(userOf(0), "wrong")), ["web", 401]);
    assert.match(eventsOf(rendered, "bcrypt"), /PasswordBudgetExceeded.* 8976 of the users/);
  });

  test("a longer list closes its routes, and the Event names it and the limit", async (get, { rendered }) => {
    for (const [name, message] of [
      ["too-many-users", "Secret default/too-many-users has more than 20000 users"],
      ["too-many-keys", "Secret default/too-many-keys has more than 60000 API keys"],
      ["too-many-addresses", /allowlist-source-range.* at most 25000 addresses/],
    ]) {
      assert.equal(await outcomesOf(get, name, { ...basic(userOf(0)), from: CLIENT }), [503]);
      assert.match(eventsOf(rendered, name), message);
    }
  });

  suite("Traefik's basicAuth has the same limit", async (context) => {
    const get = clientOf(context, "Ingress");
    assert.equal(await outcomesOf(get, "traefik-users", ...signIns), ["web", "web", 401]);
    assert.equal(await outcomesOf(get, "traefik-excess", signIns[0]), [503]);
    assert.match(eventsOf(context.rendered, "traefik-excess"), "too-many-users has more than 20000 users");
  });

  suite("a policy's long lists are refused by their own limits", async (context) => {
    for (const [name, message] of [
      ["policy-users", 'Secret "too-many-users" has more than 20000 users'],
      ["policy-keys", 'Secret "too-many-keys" has more than 60000 API keys'],
      ["policy-addresses", /ConfigMap "long" .* 1 to 1024 addresses/],
    ]) {
      assert.equal(await outcomesOf(clientOf(context, "HTTPRoute"), name, {}), [503]);
      assert.match(eventsOf(context.rendered, name), message);
    }
  });

  suite("a rule of 390 kB is refused by the limit for rules, and the route's other rule is served", async (context) => {
    const get = clientOf(context, "HTTPRoute");
    assert.equal([(await get("large-rule")).outcome, (await get("large-rule/small")).outcome], [500, "web"]);
    assert.match(JSON.stringify(statusOf(context.rendered, "HTTPRoute", "large-rule")), "exceed 200 kB");
  });
});
