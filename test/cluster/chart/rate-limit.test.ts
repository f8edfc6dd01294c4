// runner: tier ci
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { renderChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const render = (shared) => renderChart({ rateLimit: { shared: { enabled: true, ...shared } } });
const sidecar = ({ pod }) => pod("haproxy").initContainers.find(({ name }) => name === "rate-limiter");
const passwordOf = ({ env }) => env.find(({ name }) => name.endsWith("PASSWORD")).valueFrom.secretKeyRef.name;

test("shared limits are off by default", async () => {
  const release = await renderChart({});
  assert.equal(sidecar(release), undefined);
  assert.deepEqual(release.all("StatefulSet"), []);
});

test("the sidecar and the managed store share a generated password", async () => {
  const release = await render({ failClosed: true });
  const { containers } = release.get("StatefulSet").spec.template.spec;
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
  assert.deepEqual(release.all("StatefulSet"), []);
});

test("a password in the URL is rejected", async () => {
  await assert.rejects(render({ externalStore: { urls: ["redis://:secret@store"] } }), /Put a password in/);
});

test.run();
