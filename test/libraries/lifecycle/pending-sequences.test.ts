// runner: tier ci
// runner: limit 300 s
/**
 * Random edits and changes of leader while a reload is pending. Allow lists must always apply, and every route must
 * serve from the current endpoints of its Service. Only one that leads to a Service without a loaded backend may
 * keep an earlier Service or answer 503.
 */
import * as fc from "fast-check";
import * as assert from "uvu/assert";
import { isFullTier, testSeed } from "../../support/tier.ts";
import { backendRef } from "../gateway/objects.ts";
import { agent, annotated, defer, PASSWORD_HASHES, passwords } from "./pending.ts";
import { httpRoute, podSuite } from "./pod.ts";
import { serving, startApps } from "./services.ts";

const apps = await startApps("app", 9);
/** No route leads to `unrouted` at the start, so HAProxy 3.2 has no backend for it. */
const POOLS = { blue: apps.slice(0, 3), green: apps.slice(3, 6), unrouted: apps.slice(6) };
const SITES = ["a", "b"];
const URL = "/api/v1";
/** Each matches the URL, in the notation of `ingress` and as an HTTPRoute's path. */
const PATHS = {
  root: ["", "/", "PathPrefix"],
  prefix: ["", "/api", "PathPrefix"],
  exact: ["=", URL, "Exact"],
  regex: ["~", "/api/v[12]", "RegularExpression"],
  otherRegex: ["~", "/a.*", "RegularExpression"],
};

const site = fc.constantFrom(...SITES);
const pool = fc.constantFrom("blue", "green", "blue", "green", "unrouted");
const edit = fc.oneof(
  fc.record({ site, cookie: fc.constantFrom("", "x", "y") }),
  fc.record({ site, isGuarded: fc.boolean() }),
  fc.record({ site, timeout: fc.constantFrom("", "7s", "8s") }),
  fc.record({ site, retries: fc.constantFrom(0, 6, 7) }),
  fc.record({ site, path: fc.constantFrom(...Object.keys(PATHS)) }),
  fc.record({ site, owner: fc.constantFrom("old", "new") }),
  fc.record({ site, service: pool }),
  fc.record({ site, canary: fc.option(pool) }),
  fc.record({ pool, pods: fc.subarray([0, 1, 2], { minLength: 1 }) }),
  fc.constant({ failOver: true }),
);

const initialSite = {
  service: "blue",
  canary: null,
  cookie: "",
  timeout: "",
  retries: 0,
  path: "prefix",
  owner: "old",
};
const initial = () => ({
  sites: Object.fromEntries(SITES.map((name) => [name, { ...initialSite, isGuarded: name === "a" }])),
  pools: { blue: [0], green: [0], unrouted: [0] },
});
type State = ReturnType<typeof initial>;

function routesOf({ sites }: State): object[] {
  return Object.entries(sites).flatMap(
    ([name, { service, canary, cookie, timeout, retries, path, owner, isGuarded }]) => {
      const [mark, value, type] = PATHS[path];
      const annotations = {
        ...(cookie && { affinity: "cookie", "session-cookie-name": cookie }),
        ...(timeout && { "timeout-server": timeout, "timeout-check": timeout }),
        ...(retries && { retries: String(retries) }),
        ...(isGuarded && { "allowlist-source-range": "127.0.0.9/32" }),
        ...(mark === "~" && { "path-type": "regex" }),
      };
      const route = httpRoute(name, service, {
        matches: [{ path: { type, value } }],
        backendRefs: [service, ...(canary === null ? [] : [canary])].map((each) => backendRef(each)),
        ...(timeout && { timeouts: { request: timeout } }),
        ...(retries && { retry: { attempts: retries } }),
        ...(cookie && { sessionPersistence: { sessionName: cookie } }),
      });
      return [
        annotated(`${name}-${owner}`, service, annotations, `${mark}${name}.test${value}`),
        { ...route, metadata: { ...route.metadata, name: `${name}-${owner}` } },
      ];
    },
  );
}

const podsOf = ({ pools }: State, name: string) => pools[name].map((index) => POOLS[name][index]);
const servicesOf = (state: State) => Object.keys(POOLS).flatMap((name) => serving(name, podsOf(state, name)));

podSuite("edits during a pending reload", { agent }, (test) => {
  test("after random route and endpoint edits during a pending reload, requests follow the latest endpoints and IP allow lists", async (pod) => {
    let routes = routesOf(initial());
    const other = annotated("other", "green", { "auth-secret": "users" });
    await pod.deploy(routes, servicesOf(initial()), other, passwords("users", PASSWORD_HASHES[0]));
    await defer(pod, passwords("users", PASSWORD_HASHES[1]));
    const seed = testSeed(1);
    const sequences = fc.array(edit, { minLength: 12, maxLength: 16 });
    for (const edits of await fc.sample(sequences, { seed, numRuns: isFullTier ? 12 : 2 })) {
      let state = initial();
      for (const [index, change] of [...edits, undefined].entries()) {
        if (change === undefined) state = initial();
        else if ("failOver" in change) await pod.failOver();
        else if ("pool" in change) state.pools[change.pool] = change.pods;
        else Object.assign(state.sites[change.site], change);
        const trace = `seed ${seed}, step ${index} of ${JSON.stringify(edits)}`;
        pod.libraries.remove(routes);
        routes = routesOf(state);
        await defer(pod, routes, servicesOf(state));
        for (const [name, { service, canary, isGuarded }] of Object.entries(state.sites)) {
          const targets = { [`${name}.test`]: [service], [`${name}.gateway.test`]: [service, canary ?? service] };
          for (const [host, services] of Object.entries(targets)) {
            const expected = services.flatMap((each) => podsOf(state, each)).map((app) => app.name);
            const outcome = await pod.outcome(host, { path: URL, from: "127.0.0.9" });
            const mayWait = services.includes("unrouted") && (outcome === 503 || typeof outcome === "string");
            assert.ok(expected.includes(outcome) || mayWait, `${host}: ${outcome}; ${trace}`);
          }
          if (isGuarded) assert.is(await pod.outcome(`${name}.test`, { path: URL }), 403, `${name}; ${trace}`);
        }
      }
    }
  });
});
