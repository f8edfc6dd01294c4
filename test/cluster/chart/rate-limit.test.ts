// runner: tier ci
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { notesOf, renderSlimChart, storeOf } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const render = (shared) => renderSlimChart({ rateLimit: { shared: { enabled: true, ...shared } } });
const sidecar = ({ pod }) => pod("haproxy").initContainers.find(({ name }) => name === "rate-limiter");
const passwordOf = ({ env }) => env.find(({ name }) => name.endsWith("PASSWORD")).valueFrom.secretKeyRef.name;

test("by default the chart renders no sidecar and no store for shared rate limits", async () => {
  const release = await renderSlimChart({});
  assert.equal(sidecar(release), undefined);
  assert.equal(storeOf(release.get("HAProxyTemplateConfig")), undefined);
});

test("the rate limit sidecar and the bundled Valkey store use the same generated password", async () => {
  const release = await render({ failClosed: true });
  const { containers } = storeOf(release.get("HAProxyTemplateConfig")).spec.template.spec;
  assert.deepEqual([sidecar(release), ...containers].map(passwordOf), Array(3).fill("haptic-valkey"));
  assert.match(atob(release.get("Secret", "haptic-valkey").data.password), /^\w{40}$/);
  assert.ok(sidecar(release).args.includes("--sentinel=haptic-valkey-2.haptic-valkey.edge.svc:26379"));
  const { sharedRateLimit } = release.get("HAProxyTemplateConfig").spec.templatingSettings.extraContext;
  assert.deepEqual(sharedRateLimit, { enabled: true, failClosed: true, timeoutMs: 50 });
});

test("the default images of Valkey and Varnish name their registry, which CRI-O requires", async () => {
  const release = await renderSlimChart({
    rateLimit: { shared: { enabled: true } },
    cache: { varnish: { enabled: true } },
  });
  for (const { spec } of [storeOf(release.get("HAProxyTemplateConfig")), release.get("StatefulSet", "haptic-cache")]) {
    for (const { image } of spec.template.spec.containers) assert.match(image, /^docker\.io\/\w+\//);
  }
});

test("with externalStore, the rate limit sidecar uses that URL and no Valkey store is rendered", async () => {
  const release = await render({ existingSecret: "own", externalStore: { urls: ["rediss://edge@store:6380/2"] } });
  assert.ok(sidecar(release).args.includes("--store=rediss://edge@store:6380/2"));
  assert.equal(passwordOf(sidecar(release)), "own");
  assert.equal(storeOf(release.get("HAProxyTemplateConfig")), undefined);
});

test("the chart leaves creating the Valkey StatefulSet to the controller, unless the config.create Helm value is false", async () => {
  const release = await render({});
  const { k8sResources } = release.get("HAProxyTemplateConfig").spec;
  assert.deepEqual(k8sResources["rate-limit-store"].createOnlyFields, ["spec.replicas"]);
  assert.ok(release.get("Role", "haptic").rules.some(({ resources }) => resources.includes("statefulsets")));
  assert.deepEqual(release.all("StatefulSet"), []);
  const bare = await renderSlimChart({ rateLimit: { shared: { enabled: true } }, config: { create: false } });
  assert.deepEqual(bare.get("StatefulSet"), storeOf(release.get("HAProxyTemplateConfig")));
});

test("the rate limit sidecar mounts the store's CA from a Secret or ConfigMap; a CA without TLS is rejected", async () => {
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

test("sentinel.resources sets the memory limit of the Sentinel container, not of the Valkey server", async () => {
  const release = await render({ managedStore: { sentinel: { resources: { limits: { memory: "100Mi" } } } } });
  const { containers } = storeOf(release.get("HAProxyTemplateConfig")).spec.template.spec;
  const limits = containers.map(({ name, resources }) => `${name} ${resources.limits.memory}`);
  assert.deepEqual(limits, ["sentinel 100Mi", "server 256Mi"]);
});

test("the chart rejects a rate limit store URL that contains a password", async () => {
  await assert.rejects(render({ externalStore: { urls: ["redis://:secret@store"] } }), /Put a password in/);
});

test("the chart rejects a rate limit store port that is out of range or equals Sentinel's port", async () => {
  await assert.rejects(render({ externalStore: { urls: ["redis://store:99999/0"] } }), /has the port 99999/);
  await assert.rejects(render({ managedStore: { port: 26_379 } }), /is also sentinel.port/);
});

test("the Helm notes warn if the rate limit store's maxMemory exceeds its memory limit", async () => {
  const notes = (managedStore) => notesOf({ rateLimit: { shared: { enabled: true, managedStore } } });
  assert.match(await notes({ maxMemory: "1gb" }), /WARNING: .*maxMemory is 1gb, .* limit is 256Mi/);
  assert.doesNotMatch(await notes({}), /WARNING/);
});

test.run();
