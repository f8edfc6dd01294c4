// runner: tier ci
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const signIn = { enabled: true, allowedIssuers: ["https://idp.test"] };
const sidecar = ({ pod }) => pod("haproxy").initContainers.find(({ name }) => name === "sign-in");
const settings = ({ get }) => get("HAProxyTemplateConfig").spec.templatingSettings.extraContext.ssoAuth;
const withSettings = (ssoAuth) => ({ controller: { config: { templatingSettings: { extraContext: { ssoAuth } } } } });

test("signIn.enabled adds the OIDC sidecar with its CA mounted, and lets Prometheus scrape it", async () => {
  const release = await renderSlimChart({
    signIn: { ...signIn, caConfigMap: "company-ca" },
    networkPolicy: { enabled: true },
    monitoring: { podMonitor: { enabled: true } },
  });
  assert.deepEqual(settings(release), signIn);
  const { env, volumeMounts, ports } = sidecar(release);
  const mount = volumeMounts.find(({ mountPath }) => env[0].value === `${mountPath}/ca.crt`);
  assert.equal(release.pod("haproxy").volumes.find(({ name }) => name === mount.name).configMap.name, "company-ca");
  const { ingress } = release.get("NetworkPolicy", "haptic-haproxy").spec;
  assert.ok(ingress[1].ports.some(({ port }) => port === ports[0].containerPort));
  const { podMetricsEndpoints } = release.get("PodMonitor", "haptic-haproxy").spec;
  assert.ok(podMetricsEndpoints.some(({ port }) => port === ports[0].name));
});

test("setting allowedIssuers without signIn.enabled, as Go HAPTIC's Helm values do, adds no OIDC sidecar", async () => {
  const go = withSettings({ allowedIssuers: signIn.allowedIssuers });
  assert.equal(sidecar(await renderSlimChart(go)), undefined);
  assert.deepEqual(settings(await renderSlimChart({ ...go, signIn: { enabled: true } })), signIn);
});

test("the chart rejects OIDC settings with no issuers, without signIn.enabled or with a port conflict", async () => {
  await assert.rejects(renderSlimChart({ signIn: { enabled: true } }), /allowedIssuers is empty/);
  await assert.rejects(renderSlimChart(withSettings(signIn)), /Set signIn.enabled/);
  await assert.rejects(renderSlimChart({ signIn: { ...signIn, metricsPort: 8404 } }), /signIn.metricsPort/);
});

test("the OIDC sidecar reaches Valkey as the rate limiter does, and the templates get the cookie domains", async () => {
  const values = { ...signIn, cookieDomains: ["shop.test"] };
  const release = await renderSlimChart({ signIn: values, rateLimit: { shared: { enabled: true } } });
  const limiter = release.pod("haproxy").initContainers.find(({ name }) => name === "rate-limiter");
  const { args, env } = sidecar(release);
  assert.deepEqual([args.slice(2), env, settings(release)], [limiter.args.slice(2), limiter.env, values]);
});

test.run();
