// runner: limit 400 s
/** Many hosts share a wildcard certificate, while an unrelated route verifies tokens that it has not seen. */
import { generateKeyPairSync, randomUUID, sign } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import * as assert from "uvu/assert";
import { isFullTier } from "../../support/tier.ts";
import { isAwsLc } from "../../support/tls-library.ts";
import { native } from "../annotations/fixtures.ts";
import { ingress, issue, secret, startBackend, workload } from "../harness/index.ts";
import { immutable } from "../policies/fixtures.ts";
import { podSuite } from "./pod.ts";

const HOSTS = isFullTier ? 1000 : 120;
const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const web = await startBackend("web");

function bearer() {
  const parts = [{ alg: "ES256" }, { jti: randomUUID() }];
  const text = parts.map((part) => Buffer.from(JSON.stringify(part)).toString("base64url")).join(".");
  const signature = sign("sha256", Buffer.from(text), { key: privateKey, dsaEncoding: "ieee-p1363" });
  return { headers: { authorization: `Bearer ${text}.${signature.toString("base64url")}` } };
}

const hostOf = (n) => `h${n}.shop.test`;
const wildcard = async (name) => secret("wildcard", await issue([name, "*.shop.test"]));
function shop(n, secretName = "wildcard", annotations = {}) {
  const tls = secretName ? [{ hosts: [hostOf(n)], secretName }] : [];
  return ingress(`h${n}`, { [`${hostOf(n)}/`]: "web" }, { tls }, native(annotations));
}
const all = Array.from({ length: HOSTS }, (_, n) => n);
const certificateOf = async (pod, n, tls = true) => (await pod.get(hostOf(n), { tls })).certificate;

/** The distinct results of `ask`, which three clients repeat while the change runs. */
async function during(change, ask) {
  const results = new Set();
  let isDone = false;
  const client = async () => {
    for (let turn = 0; ; turn++) {
      results.add(await ask(turn).catch((error) => error.code));
      if (isDone) return;
    }
  };
  await Promise.all([client(), client(), client(), change().finally(() => (isDone = true))]);
  return [...results];
}

async function listedNames(pod) {
  const list = /\S*certificates\.list/.exec(await pod.runtime("show ssl crt-list"))[0];
  const lines = (await pod.runtime(`show ssl crt-list ${list}`)).split("\n");
  return lines.filter((line) => line.includes("wildcard")).map((line) => line.match(/h\w+\.shop\.test/g));
}

podSuite("a shared certificate", { extraContext: { tlsGroups: "X25519:P-256" } }, (test, testOn34) => {
  test("hosts with equal options share few TLS contexts, and other options stay apart", async (pod) => {
    await pod.deploy(
      workload(web),
      secret("default-certificate", await issue(["default"])),
      secret("own", await issue(["own", "*.shop.test"])),
      await wildcard("first"),
      immutable("key", { "pubkey.pem": publicKey.export({ type: "spki", format: "pem" }) }),
      ingress("api", { "api.test/": "web" }, {}, native({ "jwt-secret": "key", "jwt-algorithm": "ES256" })),
      ...all.map((n) => shop(n, "wildcard", n === 50 ? { "ssl-ciphersuites": "TLS_AES_128_GCM_SHA256" } : {})),
    );
    const entries = await listedNames(pod);
    assert.equal(entries.flat().sort(), all.map(hostOf).sort());
    assert.ok(entries.length < HOSTS / 5, `${entries.length} contexts`);
    const chacha = (n) => certificateOf(pod, n, { ciphers: "TLS_CHACHA20_POLY1305_SHA256" }).catch(() => "refused");
    assert.equal(
      [await chacha(49), await chacha(50), await chacha(51)],
      ["first", isAwsLc ? "first" : "refused", "first"],
    );
    assert.is(await pod.outcome(hostOf(50), { tls: true }), isAwsLc ? 503 : "web");
  });

  test("a renewal needs no reload and fails no request with a new token", async (pod) => {
    const renew = async () => {
      for (const name of ["second", "third", "last"]) assert.is(await pod.deploy(await wildcard(name)), "runtime");
    };
    assert.equal(await during(renew, () => pod.outcome("api.test", bearer())), ["web"]);
    assert.equal([await certificateOf(pod, 0), await certificateOf(pod, HOSTS - 1)], ["last", "last"]);
  });

  // HAProxy gives the same result for a key that is missing and for a store that is locked.
  testOn34("a token waits for a key that is unavailable for a second", async (pod) => {
    const key = /^\S+\.jwt\S*/m.exec(await pod.runtime("show ssl cert"))[0];
    await pod.runtime(`del ssl jwt ${key}`);
    const outcome = pod.outcome("api.test", bearer());
    const early = await Promise.race([outcome, sleep(1000, "waiting")]);
    await pod.runtime(`add ssl jwt ${key}`);
    assert.equal([early, await outcome], ["waiting", "web"]);
  });

  test("tlsGroups limits the groups of the key exchange", async (pod) => {
    const offering = (ecdhCurve) => certificateOf(pod, 1, { ecdhCurve }).catch(() => "refused");
    assert.equal([await offering("X25519"), await offering("P-384")], ["last", "refused"]);
  });

  test("adding, removing and moving hosts needs no reload and fails no handshake of the others", async (pod) => {
    const removed = [3, 20, 21, 77];
    const added = ["20a", "7a", "90a"];
    const change = async () => {
      for (const n of removed) assert.is(await pod.deploy(shop(n, "")), "runtime");
      for (const n of added) assert.is(await pod.deploy(shop(n)), "runtime");
      assert.is(await pod.deploy(shop(30, "own"), shop(3)), "runtime");
    };
    const neighbours = [2, 4, 19, 22, 29, 31, 76, 78, 8, 91];
    assert.equal(await during(change, (turn) => certificateOf(pod, neighbours[turn % neighbours.length])), ["last"]);
    const served = await Promise.all([20, 77, 30, 3, "7a"].map((n) => certificateOf(pod, n)));
    assert.equal(served, ["default", "default", "own", "last", "last"]);
    const expected = [...all.filter((n) => ![20, 21, 77, 30].includes(n)), ...added];
    assert.equal((await listedNames(pod)).flat().sort(), expected.map(hostOf).sort());
  });
});
