import { randomBytes } from "node:crypto";
import { readFileSync } from "node:fs";
import { setImmediate } from "node:timers/promises";
import { gzipSync } from "node:zlib";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parse } from "yaml";
import { API_VERSION, CONFIG_KIND } from "../../../../src/engine/config/index.ts";
import { QuarantineStore } from "../../../../src/controller/isolation/quarantine-store.ts";
import { startEmbeddedApi } from "../../../../src/toolkit/devcluster/api/index.ts";
import { createKubeClient, directConnection } from "../../../../src/adapters/kube/index.ts";
import { spec } from "./config.ts";

const { signal } = new AbortController();
const api = await startEmbeddedApi();
const kube = createKubeClient(directConnection({ server: api.url }));
test.after(async () => {
  await kube.close();
  await api.close();
});

// The API deletes a Secret whose owner does not exist.
api.objects.apply(
  parse(readFileSync(new URL("../../../../crds/haproxytemplateconfigs.yaml", import.meta.url), "utf8")),
);
await setImmediate();
const config = { apiVersion: API_VERSION, kind: CONFIG_KIND, metadata: { name: "config" }, spec };
const { uid } = api.objects.apply(config).metadata;

const warnings: object[] = [];
const log = { warn: (fields) => warnings.push(fields) };
const open = (configName: string, haproxyVersion = "3.4.0", haproxyFeatures = ["OPENSSL"]) =>
  new QuarantineStore({ kube, namespace: "default", configName, haproxyVersion, haproxyFeatures, log });
const record = (id: string, bytes = 0) => ({ at: { alias: "a", id }, message: randomBytes(bytes).toString("base64") });
const writes = () => Object.values(kube.counters.writes).reduce((sum, count) => sum + count, 0);

test("saving the list of quarantined objects causes no API write if a previous controller already saved an identical list", async () => {
  const stored = { validated: "mark", records: [record("one")] };
  assert.equal(await open("config").read(signal), { validated: "", records: [] });
  await open("config").write(stored, uid, signal);
  const other = open("config");
  const before = writes();
  assert.equal((await other.read(signal)).records, stored.records);
  await other.write(stored, uid, signal);
  assert.is(writes(), before);
});

test("user input in a rejection message stored by an earlier release is masked when it is read", async () => {
  const alert = (word) => `[ALERT] config : parsing [/etc/haproxy/haproxy.cfg:9] : unknown keyword '${word}'`;
  const records = [{ ...record("old"), reason: "HAProxyValidationFailed", message: alert("hunter2") }];
  await open("config").write({ validated: "", records }, uid, signal);
  assert.equal((await open("config").read(signal)).records, [{ ...records[0], message: alert("***") }]);
});

test("a Secret in the format of any release is read whole", async () => {
  const since020 = { validated: "mark", records: [record("one")] };
  const since030 = {
    ...since020,
    keySets: [{ source: "s", url: "https://a.test/", body: { digest: "d", data: "{}" } }],
  };
  const since050 = { ...since030, watches: { versions: { services: "v1" }, stale: { services: "digest" } } };
  const since060 = { ...since050, unreadable: ["secrets/shop/users"] };
  for (const stored of [since020, since030, since050, since060]) {
    const content = { format: 1, ...stored };
    const data = { "quarantine.json.gz": gzipSync(JSON.stringify(content)).toString("base64") };
    api.objects.apply({ apiVersion: "v1", kind: "Secret", metadata: { name: "released-quarantine" }, data });
    assert.equal(await open("released").read(signal), content);
  }
});

test("a 1.1 MB object is left out of the Secret that stores quarantined objects, while a small object is saved", async () => {
  const records = [record("huge", 1_100_000), record("small")];
  assert.is(await open("config").write({ validated: "", records }, uid, signal), 1);
  assert.equal((await open("config").read(signal)).records, [records[1]]);
});

test("a 600 kB JWKS is left out of the Secret that stores the controller's quarantine state, while a small JWKS is saved", async () => {
  const keySets = [600_000, 10].map((size) => ({ source: `${size}`, url: "", body: { data: "k".repeat(size) } }));
  const records = [record("huge", 1_100_000), record("small")];
  assert.is(await open("config").write({ validated: "", records, keySets }, uid, signal), 2);
  const stored = await open("config").read(signal);
  assert.equal([stored.records, stored.keySets], [[records[1]], [keySets[1]]]);
});

test("a write that is too large even without quarantined objects fails, and the Secret keeps its content", async () => {
  const records = [record("small")];
  await open("config").write({ validated: "", records }, uid, signal);
  const unreadable = [randomBytes(1_100_000).toString("base64")];
  const outcome = await open("config").write({ validated: "", records, unreadable }, uid, signal).catch(String);
  assert.match(outcome, "more than a Secret holds");
  assert.equal((await open("config").read(signal)).records, records);
});

test("a corrupt Secret of rejected objects is read as empty, with a warning that omits its content", async () => {
  const stringData = { "quarantine.json.gz": "private" };
  api.objects.apply({ apiVersion: "v1", kind: "Secret", metadata: { name: "damaged-quarantine" }, stringData });
  assert.equal((await open("damaged").read(signal)).records, []);
  assert.is(warnings.length, 1);
  assert.not.match(JSON.stringify(warnings), "private");
});

test("the stored fingerprint of a validated configuration changes with the HAProxy version", () => {
  assert.is(open("a").markOf("v1"), open("a").markOf("v1"));
  assert.is.not(open("a", "3.4.0", ["OPENSSL", "OPENSSL_AWSLC"]).markOf("v1"), open("a").markOf("v1"));
  assert.is.not(open("a", "3.2.0").markOf("v1"), open("a").markOf("v1"));
});

test.run();
