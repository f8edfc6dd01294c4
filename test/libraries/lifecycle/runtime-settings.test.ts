/** Keys, timeouts, retries, buffering and rate limits take effect in a running worker, or wait safely for a reload. */
import { generateKeyPairSync, sign } from "node:crypto";
import { once } from "node:events";
import { request } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { test as plain } from "uvu";
import * as assert from "uvu/assert";
import { agentOpsForVersion } from "../../../src/agent/capabilities.ts";
import { diffPlans } from "../../../src/engine/plan/index.ts";
import { native, opaque, repeat } from "../annotations/fixtures.ts";
import { ingress, Libraries, service, startBackend, workload } from "../harness/index.ts";
import { httpRoute, podSuite } from "./pod.ts";

const site = (id, annotations) => ingress(id, { [`${id.replace("/", ".")}.test/`]: "web" }, {}, native(annotations));
const web = await startBackend("web", {
  handle({ url }, response) {
    if (url === "/fail") response.statusCode = 503;
    return url === "/slow" && sleep(600);
  },
});
let arrivals = 0;
web.server.on("request", () => arrivals++);

function issuer(algorithm) {
  const pair = algorithm === "ES256" ? ["ec", { namedCurve: "P-256" }] : ["rsa", { modulusLength: 2048 }];
  const { publicKey, privateKey } = generateKeyPairSync(...pair);
  const text = `${Buffer.from(JSON.stringify({ alg: algorithm })).toString("base64url")}.e30`;
  const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
  const headers = { authorization: `Bearer ${text}.${signature.toString("base64url")}` };
  return { pem: publicKey.export({ type: "spki", format: "pem" }), headers };
}
const [first, second, third, stranger] = Array.from({ length: 4 }, () => issuer("ES256"));
const keys = (...issuers) => opaque("keys", { "pubkey.pem": issuers.map(({ pem }) => pem).join("") });
const guarded = (algorithm = "ES256") => site("jwt", { "jwt-secret": "keys", "jwt-algorithm": algorithm });
const answers = (pod, ...issuers) => Promise.all(issuers.map(({ headers }) => pod.outcome("jwt.test", { headers })));

// Only the first deployment reloads, so whatever works afterwards has needed no reload.
podSuite("settings without a reload", { agent: { reloadIntervalMs: 3_600_000 } }, (test, testOn34) => {
  const tenants = Array.from({ length: 18 }, (_, i) => `team${i}`);
  test("a route with JWT auth accepts a token signed with its configured key, and returns 401 for a token from an unknown key", async (pod) => {
    const others = tenants.map((name) => [workload({ ...web, name: `${name}/web` }), site(`${name}/app`, {})]);
    assert.is(await pod.deploy(workload(web), keys(first), guarded(), site("app", {}), ...others), "reload");
    assert.equal(await answers(pod, first, stranger), ["web", 401]);
  });

  test("the first rate limit annotation in a namespace is enforced without a reload", async (pod) => {
    const limit = async (name) => {
      assert.is(
        await pod.deploy(site(`${name}/app`, { "rate-limit-requests": 2, "rate-limit-period": "1h" })),
        "runtime",
      );
      assert.equal(await repeat(3, () => pod.get(`${name}.app.test`)), ["web", "web", 429], name);
    };
    for (const name of tenants.slice(0, 15)) await limit(name);
    for (const [i, name] of tenants.slice(15).entries()) {
      await pod.deploy(site(`team${i}/app`, {}));
      await limit(name);
    }
    for (const name of tenants.slice(3)) assert.is(await pod.outcome(`${name}.app.test`), 429, name);
    const used = (await pod.runtime("show table")).match(/spare\.\d+-86400s,.* used:[1-9]/g);
    assert.is(used.length, 15);
  });

  testOn34("changes to timeouts, retries and request buffering apply without a reload on HAProxy 3.4", async (pod) => {
    const attempts = async (host) => {
      const before = arrivals;
      await pod.get(host, { path: "/fail" });
      return arrivals - before;
    };
    const tuned = { "timeout-server": "200ms", "timeout-tunnel": "2h", "timeout-connect": "1s", retries: 2 };
    const retried = httpRoute("retried", "web", { retry: { attempts: 1, codes: [502, 503, 504] } });
    const conditions = { "retry-on": "503 conn-failure empty-response", "request-buffering": true };
    assert.is(await pod.deploy(site("app", { ...tuned, ...conditions }), retried), "runtime");
    assert.equal([await attempts("app.test"), await attempts("retried.gateway.test")], [3, 2]);
    assert.is(await pod.outcome("app.test", { path: "/slow" }), 504);

    const before = arrivals;
    const headers = { host: "app.test", "content-length": 2 };
    const upload = request({ host: pod.address, port: 8080, method: "POST", headers, agent: false });
    upload.write("a");
    await sleep(100);
    assert.is(arrivals, before);
    const [response] = await once(upload.end("b"), "response");
    assert.is(response.resume().statusCode, 200);
  });

  testOn34("changing timeouts.request of an HTTPRoute with retries needs no reload on HAProxy 3.4", async (pod) => {
    const get = (path) => pod.get("deadline.gateway.test", { path, headers: { "x-haptic-next": "internal_error" } });
    for (const [timeout, outcome] of [
      ["200ms", 504],
      ["30s", "web"],
      ["200ms", 504],
      [undefined, "web"],
    ]) {
      const rule = { retry: { attempts: 2 }, timeouts: timeout && { request: timeout } };
      assert.is(await pod.deploy(httpRoute("deadline", "web", rule)), "runtime");
      assert.is((await get("/slow")).outcome, outcome);
      if (timeout !== undefined) assert.not.match(Object.keys((await get("/")).echo.headers).join(), "x-haptic");
    }
  });

  test("a newly added JWT verification key takes effect without a reload on HAProxy 3.4, but not on older versions", async (pod, version) => {
    const isRuntime = version === "3.4";
    assert.is(await pod.deploy(keys(first, second)), isRuntime ? "runtime" : "scheduled");
    assert.equal(await answers(pod, first, second, stranger), isRuntime ? ["web", "web", 401] : ["web", 503, 503]);
    await pod.deploy(keys(third));
    assert.equal(await answers(pod, first, third), isRuntime ? [401, "web"] : [503, 503]);
    assert.is(await pod.outcome("jwt.test"), 401);
    if (!isRuntime) return;
    assert.is((await pod.runtime("show ssl cert")).match(/jwt\.pem/g).length, 1);
    const rsa = issuer("RS256");
    assert.is(await pod.deploy(keys(rsa), guarded("RS256")), "runtime");
    assert.equal(await answers(pod, rsa, third), ["web", 401]);
  });

  test("a route keeps serving while its new request timeout with 9 retries awaits a reload", async (pod) => {
    await pod.deploy(httpRoute("waiting", "web"));
    const rule = { retry: { attempts: 9 }, timeouts: { request: "1s" } };
    assert.is(await pod.deploy(httpRoute("waiting", "web", rule)), "scheduled");
    assert.is(await pod.outcome("waiting.gateway.test"), "web");
  });

  testOn34("on HAProxy 3.4, a JWT key rotation takes effect even while a reload is pending", async (pod) => {
    assert.is(await pod.deploy(site("compressed", { "compress-enable": true })), "scheduled");
    for (const [now, former] of [
      [first, second],
      [second, first],
      [first, second],
    ]) {
      await pod.deploy(keys(now), guarded());
      assert.equal(await answers(pod, now, former), ["web", 401]);
    }
  });
});

plain(
  "if the HAProxy pod cannot update JWT keys at runtime, adding a key needs a reload but removing a key does not",
  async () => {
    const live = new Libraries().put(service("web"), guarded());
    const planOf = async (...issuers) => (await live.put(keys(...issuers)).render()).result.plan;
    const one = await planOf(first);
    const both = await planOf(first, second);
    const agentOps = new Set(agentOpsForVersion("3.4").filter((kind) => !kind.startsWith("jwt_")));
    const paths = (kind) =>
      new Set([...both.files.values()].filter((file) => file.kind === kind).map(({ path }) => path));
    const loaded = { maps: paths("map"), certs: paths("cert"), caFiles: paths("ca"), crtLists: paths("crtlist") };
    const { reloads } = diffPlans(both, one, { haproxyVersion: "3.4", agentOps });
    assert.equal(
      reloads.map(({ rule }) => rule),
      ["agent-operation"],
    );
    const { verdict, ops } = diffPlans(one, both, { haproxyVersion: "3.4", agentOps, loaded });
    assert.equal([verdict, ops.filter(({ kind }) => !kind.startsWith("map_"))], ["runtime", []]);
  },
);

plain.run();
