// runner: tier ci
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { notesOf, renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const render = (varnish, more) => renderSlimChart({ cache: { varnish: { enabled: true, ...varnish } }, ...more });
const tokenOf = ({ containers }) =>
  containers[0].env.find(({ name }) => name === "HAPTIC_CACHE_TOKEN")?.valueFrom.secretKeyRef.name;
const settingsOf = (release) => release.get("HAProxyTemplateConfig").spec.templatingSettings.extraContext.sharedCache;

test("by default the chart renders no Service, token or settings for the Varnish cache", async () => {
  const release = await renderSlimChart({});
  assert.deepEqual([tokenOf(release.pod("haproxy")), settingsOf(release)], [undefined, undefined]);
  assert.equal(release.get("Service", "haptic-cache"), undefined);
});

test("a custom cache.varnish.loopbackPort is opened to the Varnish pods in HAProxy's NetworkPolicy", async () => {
  const varnish = { existingSecret: "own", loopbackPort: 8099, workload: "deployment" };
  const release = await render(varnish, { networkPolicy: { enabled: true } });
  assert.deepEqual([release.pod("haproxy"), release.pod("cache")].map(tokenOf), ["own", "own"]);
  assert.equal(release.get("Secret", "haptic-cache"), undefined);
  assert.equal(settingsOf(release).originPort, 8099);
  assert.equal(release.get("Service", "haptic-cache-origin").spec.ports[0].port, 8099);
  const rules = release.get("NetworkPolicy", "haptic-haproxy").spec.ingress;
  const { from } = rules.find(({ ports }) => ports.some(({ port }) => port === 8099));
  assert.deepEqual(from, [{ podSelector: release.get("Deployment", "haptic-cache").spec.selector }]);
});

test("the chart rejects a cache.varnish.loopbackPort that the HAProxy pods already use", async () => {
  await assert.rejects(render({ loopbackPort: 8080 }), /already a port of the HAProxy pods/);
});

test("the Helm notes warn if cache.varnish.malloc exceeds the container's memory limit", async () => {
  const notes = (varnish) => notesOf({ cache: { varnish: { enabled: true, ...varnish } } });
  assert.match(await notes({ malloc: "2g" }), /WARNING: cache.varnish.malloc is 2g, .* limit is 640Mi/);
  assert.doesNotMatch(await notes({ malloc: "2G", resources: { limits: { memory: "4.5Gi" } } }), /WARNING/);
});

test.run();
