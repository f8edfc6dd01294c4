// runner: tier ci
/** The cache that admits a known password or token without Lua. The tests change HAProxy's maps one entry at a time. */
import { generateKeyPairSync } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { fromHaproxy } from "../../support/skip.ts";
import { native, opaque } from "../annotations/fixtures.ts";
import { ingress, luaActions, startBackend, TRACE_LUA, trafficSuite, workload } from "../harness/index.ts";
import { bearer, immutable, issuer } from "../policies/fixtures.ts";
import { basic, withEdge } from "./site.ts";

const site = (id, annotations) => ingress(id, { [`${id.split("/").at(-1)}.test/`]: "web" }, {}, native(annotations));
const users = (name, auth, namespace?) => opaque(name, { auth }, namespace);
const JWT = { "jwt-secret": "issuer", "jwt-algorithm": "ES256", "jwt-leeway": "0s" };
const otherKey = generateKeyPairSync("ec", { namedCurve: "P-256" }).publicKey.export({ type: "spki", format: "pem" });

const web = await startBackend("web");
const objects = [
  workload(web),
  workload({ ...web, name: "tenant/web" }),
  issuer,
  immutable("other-issuer", { "pubkey.pem": otherKey }),
  users("users", "ann:{PLAIN}one\nbob:{PLAIN}one"),
  users("admins", "ann:{PLAIN}two"),
  users("users", "ann:{PLAIN}own", "tenant"),
  site("shop", { "auth-secret": "users" }),
  site("admin", { "auth-secret": "admins" }),
  site("office", { "auth-secret": "users", "allowlist-source-range": "127.0.1.1" }),
  site("tenant/guest", { "auth-secret": "users" }),
  site("api", JWT),
  site("billing", { ...JWT, "jwt-audience": "billing" }),
];

/** The header X-Change makes a rule replace a credential entry after the cache was read, and before Lua reads it. */
const snippets = {
  ...TRACE_LUA,
  "route-native-access-900-race": `    http-request set-map(maps/annotation-credentials.map) %[var(txn.verdict_user)] %[req.fhdr(x-change)] if { req.fhdr(x-change) -m found }\n`,
};
const build = (version) => withEdge({ version, snippets }).put(...objects);
const token = (claims) => ({ headers: { authorization: bearer(claims) } });
let sent = 0;

/** The outcome, or `cached` for a request that reached its pod without Lua. */
async function ask(proxy, name, options) {
  const path = `/request-${++sent}/`;
  const { outcome } = await proxy.request({ host: `${name}.test`, path, ...options });
  return luaActions(await proxy.logLine(path)).length === 0 && typeof outcome === "string" ? "cached" : outcome;
}

/** HAProxy 3.0 has no cache. */
const hit = async (proxy) => ((await proxy.runtime("show version")).startsWith("3.0") ? "web" : "cached");

async function remember(proxy, name, options) {
  await ask(proxy, name, options);
  assert.is(await ask(proxy, name, options), await hit(proxy));
}

/** Applies what these objects change in one map, and returns a function that undoes it. */
async function change({ proxy, rendered }, map, ...changed) {
  const read = (render) => new Map(render.map(map).map((line) => line.split(" ")));
  const apply = async (from, to) => {
    for (const [key, value] of from) {
      if (!to.has(key)) await proxy.runtime(`del map maps/${map} ${key}`);
      else if (to.get(key) !== value) await proxy.runtime(`set map maps/${map} ${key} ${to.get(key)}`);
    }
    for (const [key, value] of to) if (!from.has(key)) await proxy.runtime(`add map maps/${map} ${key} ${value}`);
  };
  const before = read(rendered);
  const after = read(
    await build(rendered.version)
      .put(...changed)
      .render(),
  );
  await apply(before, after);
  return () => apply(after, before);
}

trafficSuite("cached verdicts", build, (test, version) => {
  test("a verdict admits only its own header, to its own check", async ({ proxy }) => {
    const ann = basic("ann", "one");
    const shopper = token({});
    await remember(proxy, "shop", ann);
    await remember(proxy, "guest", basic("ann", "own"));
    await remember(proxy, "api", shopper);
    const twice = { headers: { authorization: [ann.headers.authorization, ann.headers.authorization] } };
    for (const [name, options] of [
      ["shop", basic("ann", "two")],
      ["shop", basic("ann", "own")],
      ["shop", twice],
      ["shop", {}],
      ["shop", shopper],
      ["guest", ann],
      ["admin", ann],
      ["api", ann],
      ["billing", shopper],
    ]) {
      assert.equal([name, await ask(proxy, name, options)], [name, 401]);
    }
  });

  test("a hit still needs the route's other guards", async ({ proxy }) => {
    await remember(proxy, "office", { ...basic("ann", "one"), from: "127.0.1.1" });
    assert.is(await ask(proxy, "office", basic("ann", "one")), 403);
  });

  test("a verdict ends with its user's entry, before any other map changes", async (context) => {
    const { proxy } = context;
    for (const auth of ["bob:{PLAIN}one", "ann:{PLAIN}new\nbob:{PLAIN}one"]) {
      for (const user of ["ann", "bob"]) await remember(proxy, "shop", basic(user, "one"));
      const undo = await change(context, "annotation-credentials.map", users("users", auth));
      assert.is(await ask(proxy, "shop", basic("ann", "one")), 401);
      assert.is(await ask(proxy, "shop", basic("bob", "one")), await hit(proxy));
      await undo();
    }
  });

  test("a verdict ends with its route's entry, before any other map changes", async (context) => {
    const { proxy } = context;
    const ann = basic("ann", "one");
    const shopper = token({});
    await remember(proxy, "shop", ann);
    await remember(proxy, "api", shopper);
    const undo = await change(
      context,
      "path-prefix.map",
      site("shop", { "auth-secret": "admins" }),
      site("api", { ...JWT, "jwt-required-scopes": "write" }),
    );
    assert.equal([await ask(proxy, "shop", ann), await ask(proxy, "api", shopper)], [401, 403]);
    await undo();
    const restore = await change(context, "path-prefix.map", site("api", { ...JWT, "jwt-secret": "other-issuer" }));
    // This worker has not loaded the new key.
    assert.is(await ask(proxy, "api", shopper), 503);
    await restore();
  });

  const from31 = fromHaproxy(test, "3.1", version);
  from31("a password that passes a newer entry is not remembered for the older one", async ({ proxy, rendered }) => {
    const { headers } = basic("ann", "next");
    assert.is(await ask(proxy, "admin", { headers: { ...headers, "x-change": "0,%7bPLAIN%7dnext" } }), "web");
    const entry = rendered.map("annotation-credentials.map").find((line) => line.endsWith("two"));
    await proxy.runtime(`set map maps/annotation-credentials.map ${entry}`);
    assert.is(await ask(proxy, "admin", { headers }), 401);
  });

  test("a verdict ends with its token", async ({ proxy }) => {
    const exp = Math.ceil(Date.now() / 1000) + 3;
    const brief = token({ exp });
    await remember(proxy, "api", brief);
    await sleep(exp * 1000 - Date.now() + 50);
    assert.is.not(await ask(proxy, "api", brief), "cached");
    await until("Lua rejects the token", async () => (await ask(proxy, "api", brief)) === 401);
  });

  test("a token without a subject is remembered too", ({ proxy }) => remember(proxy, "api", token({ sub: undefined })));
});
