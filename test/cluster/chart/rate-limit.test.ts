// runner: tier ci
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { notesOf, renderChart, storeOf } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const render = (shared) => renderChart({ rateLimit: { shared: { enabled: true, ...shared } } });
const sidecar = ({ pod }) => pod("haproxy").initContainers.find(({ name }) => name === "rate-limiter");
const passwordOf = ({ env }) => env.find(({ name }) => name.endsWith("PASSWORD")).valueFrom.secretKeyRef.name;

test("shared limits are off by default", async () => {
  const release = await renderChart({});
  assert.equal(sidecar(release), undefined);
  assert.equal(storeOf(release.get("HAProxyTemplateConfig")), undefined);
});

test("the sidecar and the managed store share a generated password", async () => {
  const release = await render({ failClosed: true });
  const { containers } = storeOf(release.get("HAProxyTemplateConfig")).spec.template.spec;
  assert.deepEqual([sidecar(release), ...containers].map(passwordOf), Array(3).fill("haptic-valkey"));
  assert.match(atob(release.get("Secret", "haptic-valkey").data.password), /^\w{40}$/);
  assert.ok(sidecar(release).args.includes("--sentinel=haptic-valkey-2.haptic-valkey.edge.svc:26379"));
  const { sharedRateLimit } = release.get("HAProxyTemplateConfig").spec.templatingSettings.extraContext;
  assert.deepEqual(sharedRateLimit, { enabled: true, failClosed: true, timeoutMs: 50 });
});

test("an external store replaces the managed one", async () => {
  const release = await render({ existingSecret: "own", externalStore: { urls: ["rediss://edge@store:6380/2"] } });
  assert.ok(sidecar(release).args.includes("--store=rediss://edge@store:6380/2"));
  assert.equal(passwordOf(sidecar(release)), "own");
  assert.equal(storeOf(release.get("HAProxyTemplateConfig")), undefined);
});

test("the controller applies the store and keeps its replicas, unless the chart creates no configuration", async () => {
  const release = await render({});
  const { k8sResources } = release.get("HAProxyTemplateConfig").spec;
  assert.deepEqual(k8sResources["rate-limit-store"].createOnlyFields, ["spec.replicas"]);
  assert.ok(release.get("Role", "haptic").rules.some(({ resources }) => resources.includes("statefulsets")));
  assert.deepEqual(release.all("StatefulSet"), []);
  const bare = await renderChart({ rateLimit: { shared: { enabled: true } }, config: { create: false } });
  assert.deepEqual(bare.get("StatefulSet"), storeOf(release.get("HAProxyTemplateConfig")));
});

test("the sidecar mounts the store's CA from a Secret or a ConfigMap, and only for TLS", async () => {
  const urls = ["rediss://store"];
  const items = [{ key: "roots.pem", path: "ca.crt" }];
  for (const [ca, source] of [
    [{ secretName: "roots" }, { secret: { secretName: "roots", items } }],
    [{ configMapName: "roots" }, { configMap: { name: "roots", items } }],
  ]) {
    const release = await render({ externalStore: { urls, ca: { ...ca, key: "roots.pem" } } });
    const { args, volumeMounts } = sidecar(release);
    const { name, mountPath } = volumeMounts.at(-1);
    assert.ok(args.includes(`--store-ca-file=${mountPath}/ca.crt`));
    assert.partialDeepStrictEqual(release.pod("haproxy").volumes, [{ name, ...source }]);
  }
  await assert.rejects(render({ externalStore: { ca: { secretName: "roots" } } }), /needs a store with TLS/);
});

test("Sentinel has resources of its own", async () => {
  const release = await render({ managedStore: { sentinel: { resources: { limits: { memory: "100Mi" } } } } });
  const { containers } = storeOf(release.get("HAProxyTemplateConfig")).spec.template.spec;
  const limits = containers.map(({ name, resources }) => `${name} ${resources.limits.memory}`);
  assert.deepEqual(limits, ["sentinel 100Mi", "server 256Mi"]);
});

test("a password in the URL is rejected", async () => {
  await assert.rejects(render({ externalStore: { urls: ["redis://:secret@store"] } }), /Put a password in/);
});

test("ports that cannot work are rejected", async () => {
  await assert.rejects(render({ externalStore: { urls: ["redis://store:99999/0"] } }), /has the port 99999/);
  await assert.rejects(render({ managedStore: { port: 26_379 } }), /is also sentinel.port/);
});

test("a store that does not fit its memory limit gets a warning", async () => {
  const notes = (managedStore) => notesOf({ rateLimit: { shared: { enabled: true, managedStore } } });
  assert.match(await notes({ maxMemory: "1gb" }), /WARNING: .*maxMemory is 1gb, .* limit is 256Mi/);
  assert.doesNotMatch(await notes({}), /WARNING/);
});

test.run();
