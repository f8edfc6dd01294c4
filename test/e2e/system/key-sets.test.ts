// runner: tier full
// runner: limit 600 s
/** Keys from a JWKS URL through rotations, outages, restarts and failovers, with two controllers and two pods. */
import { once } from "node:events";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { AllowList } from "../../../src/adapters/httpcontent/index.ts";
import { send } from "../../libraries/harness/index.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { awaitAnswers } from "./answers.ts";
import { jwksUrl, keySet, provider, responses, tokenOf } from "./issuer.ts";
import { clusterObjects, endpoints, gateway, httpRoute, ingress, routePolicy, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const system = new System();
test.after(() => system.close());

const guarded = (namespace, path) =>
  ingress(namespace, "api", ["/"], { "jwt-jwks-url": jwksUrl(path), "jwt-algorithm": "ES256" });
const down = (response) => response.writeHead(503).end();
const requestsFor = (path) => provider.requests.filter(({ url }) => url === path).length;
let targets;

/** The distinct answers of all pods and routes to a new token of a key. */
async function answers(key, among = targets) {
  const requests = system.pods.flatMap(({ address }) =>
    among.map((target) => send(address, { ...target, headers: { authorization: `Bearer ${tokenOf(key)}` } })),
  );
  return [...new Set((await Promise.all(requests)).map(({ status }) => status))].join();
}

const awaitStatus = (key, status, among = targets) =>
  eventually(`key ${key} gets ${status}`, async () => (await answers(key, among)) === String(status));

/** Runs `work` under traffic, in which each key must always get its status. */
async function whileKeysGet(expected, work) {
  const stop = new AbortController();
  const watch = async ([key, status]) => {
    const seen = new Set();
    do seen.add(await answers(Number(key)));
    while (!stop.signal.aborted);
    return [key, seen.size === 1 && seen.has(String(status)) ? status : [...seen]];
  };
  const watching = Promise.all(Object.entries(expected).map(watch));
  await work().finally(() => stop.abort());
  assert.equal(Object.fromEntries(await watching), expected);
}

const awaitProblem = (path, pattern) =>
  eventually(`the leader reports ${pattern}`, async () =>
    (await system.leader()).handle.variables["httpSources"]().some(
      ({ url, message = "" }) => url === jwksUrl(path) && pattern.test(message),
    ),
  );

const workerPids = () => Promise.all(system.pods.map(async ({ client }) => (await client.state()).haproxy.worker_pid));

test("an Ingress and an HTTPRoute that share a JWKS URL accept only JWTs signed with a key published at that URL", async () => {
  await system.start([
    ...(await clusterObjects()),
    ...["ann", "bob", "cat"].flatMap(workload),
    gateway(["ann"]),
    guarded("ann", "/rotating"),
    routePolicy("ann", "api", { authentication: { jwt: { jwksURL: jwksUrl("/rotating"), algorithm: "ES256" } } }),
    httpRoute("ann", "api", [{ type: "PathPrefix", value: "/" }], { policy: "api" }),
    ingress("cat", "site", ["/"]),
  ]);
  targets = [{ host: "ann.test" }, { host: "ann.gateway.test", port: await system.gatewayPort() }];
  await awaitStatus(0, 200);
  assert.is(await answers(1), "401");
});

test("a JWKS rotation with overlapping keys refuses no valid token, revokes the old key and needs no reload", async () => {
  await system.settle();
  const before = await workerPids();
  assert.ok(before.every((pid) => pid > 0));
  await whileKeysGet({ 0: 200, 2: 401 }, async () => {
    responses["/rotating"] = keySet(0, 1);
    await awaitStatus(1, 200);
  });
  await whileKeysGet({ 1: 200, 2: 401 }, async () => {
    responses["/rotating"] = keySet(1);
    await awaitStatus(0, 401);
    await system.settle();
  });
  assert.equal(await workerPids(), before);
});

test("an Ingress whose JWKS URL hangs answers 503, while unrelated routes keep serving and receiving updates", async () => {
  responses["/faulty"] = (response) => once(response, "close");
  await whileKeysGet({ 1: 200 }, async () => {
    assert.is(await system.submit(guarded("bob", "/faulty")), "admitted");
    await awaitStatus(0, 503, [{ host: "bob.test" }]);
    system.put(endpoints("cat", "green"));
    await awaitAnswers(system, { "cat.test/": "green" });
    responses["/rotating"] = keySet(1, 2);
    await awaitStatus(2, 200);
  });
});

test("a JWKS download follows a redirect only to a URL in allowedJWKSURLs", async () => {
  responses["/faulty"] = (response) => response.writeHead(302, { location: "/unlisted" }).end();
  await awaitProblem("/faulty", /redirect to .*unlisted, which is not one of the allowed URLs/);
  assert.is(await answers(0, [{ host: "bob.test" }]), "503");
  assert.match(await system.submit(guarded("cat", "/unlisted")), /allowedJWKSURLs/);
  assert.is(requestsFor("/unlisted"), 0);
  responses["/faulty"] = (response) => response.writeHead(302, { location: "/even" }).end();
  await awaitStatus(0, 200, [{ host: "bob.test" }]);
});

test("the last good JWKS keys survive an issuer's error page or outage, and a restart of all controllers", async () => {
  await whileKeysGet({ 0: 401, 1: 200 }, async () => {
    responses["/rotating"] = (response) => response.end("<h1>Maintenance</h1>");
    await awaitProblem("/rotating", /not a JSON Web Key Set/);
    responses["/rotating"] = down;
    await system.settle();
    await system.restartAll();
    await awaitProblem("/rotating", /status 503/);
    await system.settle();
  });
});

test("a standby controller that missed a JWKS rotation takes over with the former leader's keys", async () => {
  const { name } = await system.leader();
  const standby = name === "a" ? "b" : "a";
  await system.stopReplica(standby);
  // It starts with the stored keys, and cannot reach the issuer.
  await system.startReplica(standby, true, { httpAllowList: new AllowList("issuer.invalid") });
  responses["/rotating"] = keySet(0, 2);
  await awaitStatus(1, 401);
  await system.settle();
  await whileKeysGet({ 0: 200, 1: 401 }, async () => {
    await system.stopReplica(name, "kill");
    system.put(endpoints("cat", "blue"));
    await awaitAnswers(system, { "cat.test/": "blue" });
    await system.settle();
  });
});

test.run();
