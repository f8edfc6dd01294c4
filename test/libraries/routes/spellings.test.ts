// runner: limit 2400 s
// runner: shares 3
/** No spelling of a guarded path reaches its pod without passing the guard. */
import { posix } from "node:path";
import * as fc from "fast-check";
import * as assert from "uvu/assert";
import { isFullTier, isOwnShare, isReleaseTier, testSeed } from "../../support/tier.ts";
import { native } from "../annotations/fixtures.ts";
import { filter, rule } from "../gateway/objects.ts";
import { handingOver, sharedParent, withSharedAddress } from "../gateway/shared-objects.ts";
import { ingress, startBackend, explainedSuite, forEachVersion, hasFullSize, workload } from "../harness/index.ts";
import { policy, routeTarget } from "../policies/fixtures.ts";
import { annotated, APIS, clientOf, httpRoute, site, withEdge } from "./site.ts";

const GUARDS = [{ "allowlist-source-range": "10.0.0.0/8" }, { "require-headers": "X-Never" }];
/** The same guards as fields of a policy. */
const POLICIES = [{ sourceAddress: { allow: ["10.0.0.0/8"] } }, { request: { requiredHeaders: ["X-Never"] } }];
const segment = fc.constantFrom("admin", "api", "a", "@team", "x:y", "a+b", "v1.0");
const segments = fc.array(segment, { minLength: 1, maxLength: 3 });

const routes = fc.uniqueArray(
  fc.record({
    path: segments.map((each) => `/${each.join("/")}`),
    match: fc.constantFrom("prefix", "prefix", "exact", "regex"),
    guard: fc.constantFrom(undefined, ...GUARDS),
    policyTarget: fc.constantFrom(undefined, "route", "rule"),
  }),
  { minLength: 3, maxLength: 8, selector: ({ path }) => path },
);
const hosts = await fc.sample(routes, { seed: testSeed(27), numRuns: isFullTier ? 60 : 12 });

function annotatedRoutes({ path, match, guard = {} }, host, id) {
  if (match !== "regex") return site(id, guard, `${match === "exact" ? "=" : ""}${host}${path}`);
  const value = `${path.replace(/[+.]/g, String.raw`\$&`)}/[a-z]+`;
  return [
    ingress(id, { [`~${host}${value}$`]: "web" }, {}, native({ ...guard, "path-type": "regex" })),
    httpRoute(id, host, [rule({ path: { type: "RegularExpression", value } }, "web")], guard),
  ];
}

/** With a `policyTarget`, the HTTPRoute gets its guard from a policy instead of an annotation. */
function objectsOf(sample, host, id) {
  const [asIngress, asRoute] = annotatedRoutes(sample, host, id);
  if (!sample.guard || !sample.policyTarget) return [asIngress, asRoute];
  asRoute.spec.rules[0].name = "main";
  const target = routeTarget(id, sample.policyTarget === "rule" ? "main" : undefined);
  return [asIngress, annotated(asRoute, {}), policy(id, { ...target, ...POLICIES[GUARDS.indexOf(sample.guard)] })];
}

const escape = (character) => `%${character.charCodeAt(0).toString(16)}`;
const rarely = (usual, ...others) => fc.oneof({ weight: 4, arbitrary: fc.constant(usual) }, fc.constantFrom(...others));
const separator = rarely(
  "/",
  "//",
  "%2F",
  "%2f",
  "%252F",
  "\\",
  "%5C",
  ";a=1/",
  "/;/",
  "%3Bx/",
  "/./",
  "/x/../",
  "/public/../",
  "/public/..%2f",
  "/x//%2e%2E/",
  "/%2F",
);
const spell = (text) =>
  fc
    .tuple(
      ...Array.from(text, (each) =>
        each === "/"
          ? separator
          : fc.oneof(
              { weight: 4, arbitrary: fc.constant(each) },
              rarely(each, escape(each), escape(each).toUpperCase()),
            ),
      ),
    )
    .map((parts) => `/${parts.join("").replace(/^\//, "")}`);

const requests = fc
  .nat(hosts.length - 1)
  .chain((number) =>
    fc.tuple(fc.constant(number), fc.constantFrom(...hosts[number]), fc.constantFrom("", "/a", "/api/a")),
  )
  .chain(([number, { path }, rest]) =>
    fc.record({
      name: fc.constant(`h${number}`),
      path: fc
        .tuple(spell(path + rest), rarely("", ";jsessionid=1", "?a=/", "%3F", "%00", "/"))
        .map((parts) => parts.join("")),
      host: rarely(`h${number}.test`, `H${number}.TEST`, `h${number}.test.`, `h${number}.test:80`),
      isAbsolute: rarely(false, true),
    }),
  );

/** How common application servers read a path. */
function readings(target) {
  const decode = (path) => path.replace(/%([\da-f]{2})/gi, (_, hex) => String.fromCharCode(parseInt(hex, 16)));
  const dropParameters = (path) => path.replace(/;[^/]*/g, "");
  const path = target.replace(/^http:\/\/[^/]*/, "").split("?")[0];
  const decoded = decode(path);
  const all = [path, decoded, decode(decoded), decode(dropParameters(path)), dropParameters(decoded)];
  return new Set([...all, decoded.replaceAll("\\", "/")].map((each) => posix.normalize(each)));
}

/** Paths below a prefix that move up and down, in the spellings that some application resolves. */
const climbs = fc
  .array(fc.tuple(separator, fc.constantFrom("a", "admin", "..", "..", ".%2e", "%2E%2e", "%252e%252e", "..;", "%2e")), {
    minLength: 1,
    maxLength: 4,
  })
  .map((parts) => parts.flat().join(""));
const toStatic = filter("URLRewrite", { path: { type: "ReplacePrefixMatch", replacePrefixMatch: "/static" } });
const published = [
  site("public", {}, "public.test/public"),
  site("root", {}, "rewritten.test/"),
  ingress("rewritten", { "rewritten.test/img": "web" }, {}, native({ "prefix-rewrite": "/static" })),
  httpRoute("rewritten", "rewritten.test", [rule("/img", "web", { filters: [toStatic] })]),
];

const web = await startBackend("web");

const objects = [
  ...published,
  ...hosts.flatMap((each, number) => [
    site(`h${number}`),
    ...each.map((one, index) => objectsOf(one, `h${number}.test`, `h${number}-${index}`)),
  ]),
].flat();

/** Hands a host over. Its Ingresses lose their guards, so a request that reached them would show. */
function onSharedAddress(object) {
  if (object.kind === "Ingress") return annotated(object, {});
  if (object.kind !== "HTTPRoute") return object;
  return handingOver({ ...object, spec: { ...object.spec, parentRefs: [sharedParent] } });
}

/** Paths that select this route. An unguarded regular expression may take the path of a prefix itself. */
function listOwnPaths({ path, match }, hostRoutes) {
  if (match === "exact") return [path];
  if (match === "regex") return [`${path}/zz`];
  const parent = /^(.*)\/[a-z]+$/.exec(path)?.[1];
  const isTaken = hostRoutes.some((other) => other.match === "regex" && other.path === parent && !other.guard);
  return isTaken ? [`${path}/0`] : [path, `${path}/0`];
}

function defineTests(test, isFullSize) {
  test("no randomly generated encoding of an access-controlled path lets an unauthorized request reach a backend pod", async (get) => {
    const counts = { served: 0, guarded: 0, ambiguous: 0 };
    const unguarded = new Set();
    const property = fc.asyncProperty(requests, async ({ name, path, host, isAbsolute }) => {
      const { echo, status } = await get(name, { host, path: isAbsolute ? `http://${host}${path}` : path });
      if (echo) counts.served++;
      else if (status === 403) counts.guarded++;
      else counts.ambiguous++;
      assert.ok([200, 400, 403].includes(status), `status ${status}`);
      // The proxy's answer to the plain spelling says whether a path is guarded.
      for (const reading of echo ? readings(echo.url) : []) {
        if (!/^[\w/@:+.]+$/.test(reading) || unguarded.has(name + reading)) continue;
        assert.is((await get(name + reading)).outcome, "web", reading);
        unguarded.add(name + reading);
      }
    });
    await fc.assert(property, { numRuns: isFullSize ? 10_000 : 400 });
    assert.ok(Math.min(...Object.values(counts)) > 10, JSON.stringify(counts));
  });

  test("no random path traversal reaches a pod outside the route's path prefix or its rewrite target", async (get) => {
    for (const [start, prefix] of Object.entries({ "public/public": "/public/", "rewritten/img": "/static/" })) {
      assert.is((await get(`${start}/../admin`)).status, 400);
      let served = 0;
      const property = fc.asyncProperty(climbs, async (rest) => {
        const { echo, status } = await get(`${start}/${rest}`);
        assert.ok([200, 400].includes(status), `status ${status}`);
        if (echo) served++;
        for (const reading of echo ? readings(echo.url) : []) assert.ok(`${reading}/`.startsWith(prefix), reading);
      });
      await fc.assert(property, { numRuns: isFullSize ? 2000 : 150 });
      assert.ok(served > 5, `${served} served`);
    }
  });

  test("an unauthorized request for the unencoded path of an access-controlled route reaches no pod", async (get) => {
    for (const [number, each] of hosts.entries()) {
      for (const path of each.filter(({ guard }) => guard).flatMap((route) => listOwnPaths(route, each))) {
        assert.is((await get(`h${number}${path}`)).echo, undefined, path);
      }
    }
  });
}

/** Each API has a share of its own, and the shared address has the last. */
const ownApis = APIS.filter((_, index) => isOwnShare(index));

forEachVersion((version) => {
  const isFullSize = isReleaseTier || hasFullSize(version);
  const defineFor = (test, api, label) =>
    defineTests((name, run) => test(`${name} (${label})`, (context) => run(clientOf(context, api))), isFullSize);

  if (ownApis.length > 0) {
    explainedSuite(
      "spellings",
      () => withEdge({ version }).put(workload(web), objects),
      (test) => {
        for (const api of ownApis) defineFor(test, api, api);
      },
    );
  }
  if (isOwnShare(APIS.length)) {
    explainedSuite(
      "spellings on the shared address",
      () =>
        withSharedAddress({ version, libraries: ["nginx-ingress"] }).put(workload(web), objects.map(onSharedAddress)),
      (test) => defineFor(test, "Ingress", "shared address"),
    );
  }
});
