// runner: tier full
/** The Middlewares that need more than steps take effect without a reload on HAProxy 3.4. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { opaque } from "../../annotations/fixtures.ts";
import { startDnsServer } from "../../backends/dns-server.ts";
import { issue, startBackend, workload } from "../../harness/index.ts";
import { podSuite } from "../../lifecycle/pod.ts";
import { backendRef } from "../../gateway/objects.ts";
import { ingressRoute, middleware, rule } from "../objects.ts";
import { routeUsing, using } from "./sites.ts";

const TEXT = "text ".repeat(1000);
const web = await startBackend("web", {
  handle({ url }, response) {
    if (url === "/text") response.setHeader("content-type", "text/html").end(TEXT);
    if (url === "/missing") response.statusCode = 404;
  },
});
const identity = await issue(["login.example.test"]);
const reject = (_, response) => (response.statusCode = 418);
const auth = await startBackend("auth", { handle: reject });
const secure = await startBackend("secure", { handle: reject, tls: { cert: identity.certificate, key: identity.key } });
const dns = await startDnsServer({ "login.example.test": "127.0.0.1", "other.example.test": "127.0.0.1" });

const HOSTS = ["shop.test", "rule.test", "shop.gateway.test"];
const objects = [
  workload(web),
  opaque("ca", { "tls.ca": identity.ca }),
  using("plain", ""),
  using("shop", "default-edited@kubernetescrd"),
  ingressRoute("rule", [rule("Host(`rule.test`)", "web", { middlewares: [{ name: "edited" }] })]),
  routeUsing("shop", "edited"),
];
const ERRORS = { errors: { status: ["404"], query: "/text", service: { name: "web", port: 80 } } };
const GZIP = { path: "/text", headers: { "accept-encoding": "gzip" } };
const edited = (spec) => middleware("edited", spec);
const asking = (address, tls) => edited({ forwardAuth: { address, tls } });
const encodingOf = ({ headers }) => headers["content-encoding"];

/** A route whose requests pass the relay for deadlines. */
function retrying(service) {
  const route = routeUsing(service, "edited");
  Object.assign(route.spec.rules[0], { timeouts: { request: "20s" }, retry: {}, backendRefs: [backendRef(service)] });
  return route;
}

async function deployAtRunTime(pod, version, ...changed) {
  const worker = await pod.workerPid();
  await pod.deploy(...changed);
  if (version === "3.4") assert.equal(await pod.workerPid(), worker, pod.reasons());
}

async function expectAll(pod, expected, request = {}, read = ({ outcome }) => outcome) {
  for (const host of HOSTS) assert.deepEqual([host, read(await pod.get(host, request))], [host, expected]);
}

const optionsWith = (externalName) => ({
  libraries: ["traefik"],
  extraContext: { nameservers: [dns.address], externalName },
});

podSuite("Middlewares at run time", optionsWith({ allowLoopback: true }), (test) => {
  test("the cluster's first Middleware comes and goes", async (pod, version) => {
    await pod.deploy(...objects);
    await deployAtRunTime(pod, version, edited(ERRORS));
    await expectAll(pod, TEXT, { path: "/missing" }, ({ body }) => body);
    pod.libraries.remove(edited(ERRORS));
    await deployAtRunTime(pod, version);
    await expectAll(pod, 503);
  });

  test("compression starts and stops, only for its routes, and also behind internal hops", async (pod, version) => {
    await deployAtRunTime(pod, version, edited({ compress: { excludedContentTypes: ["text/event-stream"] } }));
    await expectAll(pod, "gzip", GZIP, encodingOf);
    assert.equal((await pod.get("plain.test", GZIP)).body, TEXT);

    const upload = { ...GZIP, method: "POST", body: "a", headers: { ...GZIP.headers, "transfer-encoding": "chunked" } };
    const chain = edited({ chain: { middlewares: [{ name: "gzip" }, { name: "hop" }] } });
    for (const hop of [ERRORS, { buffering: { maxRequestBodyBytes: 100 } }]) {
      await deployAtRunTime(pod, version, chain, middleware("gzip", { compress: {} }), middleware("hop", hop));
      await expectAll(pod, "gzip", upload, encodingOf);
    }
    await deployAtRunTime(pod, version, edited({ headers: {} }));
    await expectAll(pod, TEXT, GZIP, ({ body }) => body);
  });

  test("other types and retries reload only at their first use, and compress once", async (pod, version) => {
    await pod.deploy(edited({ compress: { includedContentTypes: ["text/html"] } }), retrying("web"));
    await expectAll(pod, "gzip", GZIP, encodingOf);
    const other = using("other", "default-edited@kubernetescrd", "other.test/", "other");
    await deployAtRunTime(pod, version, workload({ ...web, name: "other" }), other, retrying("other"));
    for (const host of ["other.test", "other.gateway.test"]) {
      assert.equal(encodingOf(await pod.get(host, GZIP)), "gzip");
    }
  });

  test("forwardAuth moves between hosts outside the cluster, and verifies them", async (pod, version) => {
    const edits = [
      [asking(`http://login.example.test:${auth.port}`), "auth"],
      [asking(`http://absent.example.test:${auth.port}`), 500],
      [asking(`https://login.example.test:${secure.port}`, { caSecret: "ca" }), "secure"],
      [asking(`https://other.example.test:${secure.port}`, { caSecret: "ca" }), 500],
      [asking(`https://other.example.test:${secure.port}`, { insecureSkipVerify: true }), "secure"],
      [asking(`https://login.example.test:${secure.port}`), 500],
    ];
    for (const [object, expected] of edits) {
      await deployAtRunTime(pod, version, object);
      assert.equal(await pod.outcome("shop.test"), expected, JSON.stringify(object.spec));
    }
  });

  test("an auth host follows a new address, and keeps it without an answer", async (pod) => {
    // HAProxy itself reuses an answer for 10 seconds.
    const outlastAnswer = () => sleep(11_000);
    dns.records["moving.example.test"] = pod.address;
    await pod.deploy(asking(`http://moving.example.test:${auth.port}`));
    assert.equal(await pod.outcome("shop.test"), 500);
    dns.records["moving.example.test"] = "127.0.0.1";
    await outlastAnswer();
    await expectAll(pod, "auth");
    dns.silent = true;
    await outlastAnswer();
    await expectAll(pod, "auth");
    dns.silent = false;
  });

  test("a new auth host is asked at its working address from the first request on", async (pod, version) => {
    dns.records["partly.example.test"] = [pod.address, "127.0.0.1"];
    await deployAtRunTime(pod, version, asking(`http://partly.example.test:${auth.port}`));
    const outcomes = await Promise.all(Array.from({ length: 12 }, () => pod.outcome("shop.test")));
    assert.deepEqual([...new Set(outcomes)], ["auth"]);
  });
});

podSuite("Auth hosts without allowLoopback", optionsWith({}), (test) => {
  test("a host that resolves to a loopback address is not asked", async (pod) => {
    await pod.deploy(...objects, asking(`http://login.example.test:${auth.port}`));
    const asked = auth.requests.length;
    await expectAll(pod, 500);
    assert.equal(auth.requests.length, asked);
  });
});
