/** `helm template`, as Argo CD runs it: without a cluster to look into. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { mergeAll } from "../../../src/engine/config/index.ts";
import { missingPrograms } from "../../parts/index.ts";
import { needing } from "../../support/skip.ts";
import { argoValues, targetingPolicies } from "./gitops-guide.ts";
import { chart, everything, helm, renderSlimChart } from "./render.ts";

const test = needing(base, missingPrograms("helm"));

test("with the documented Argo CD values, helm template gives the same output twice and no Secret", async () => {
  const secrets = "--set=cache.varnish.existingSecret=mine,rateLimit.shared.existingSecret=mine";
  const [first, second] = await Promise.all(
    [1, 2].map(() => helm(["template", "haptic", chart, secrets], mergeAll([everything, argoValues]))),
  );
  assert.ok(first === second);
  assert.doesNotMatch(first, /^kind: Secret$/m);
  assert.doesNotMatch(first, /(^|\\n) {8}helm\.sh\/chart/m, "a pod template has the chart's version");
});

test("helm template keeps the preflight Job with extra volumes, and passes it the libraries in extraObjects", async () => {
  const { get } = await renderSlimChart({
    haproxy: { extraVolumes: [{ name: "rules", configMap: { name: "rules" } }] },
    extraObjects: [
      { apiVersion: "haproxy-haptic.org/v1alpha1", kind: "HAProxyTemplateLibrary", metadata: { name: "mine" } },
    ],
  });
  const { containers, volumes } = get("Job", "haptic-preflight").spec.template.spec;
  assert.equal(volumes[0].name, "rules");
  assert.match(containers[0].args.at(-1), /\/mine\.json$/);
});

test("cert-manager issues the default certificate, but never from the agents' CA", async () => {
  const { get } = await renderSlimChart(argoValues);
  const { secretName, issuerRef } = get("Certificate", "haptic-default-certificate").spec;
  assert.equal(secretName, get("HAProxyTemplateConfig").spec.templatingSettings.extraContext.defaultCertificate.name);
  assert.deepEqual(get("Issuer", issuerRef.name).spec, { selfSigned: {} });
  await assert.rejects(
    renderSlimChart(argoValues, "--set=defaultCertificate.certManager.issuerRef.name=haptic-ca"),
    /Use another issuer/,
  );
});

test("with defaultCertificate.create=false alone, nothing writes the default certificate", async () => {
  const { get } = await renderSlimChart({ ...argoValues, defaultCertificate: { create: false } });
  for (const kind of ["Secret", "Certificate"]) assert.equal(get(kind, "haptic-default-certificate"), undefined);
});

test("the documented policies with targets are in an earlier sync wave than their routes", () => {
  const waves = targetingPolicies.map(({ metadata }) => metadata.annotations?.["argocd.argoproj.io/sync-wave"]);
  assert.deepEqual(new Set(waves), new Set(["-1"]));
});

test("removing a setting changes the configuration's annotations, so that Argo CD notices it", async () => {
  const annotationsWith = async (...args) =>
    (await renderSlimChart(argoValues, ...args)).get("HAProxyTemplateConfig").metadata.annotations;
  assert.notDeepEqual(
    await annotationsWith("--set=controller.config.templatingSettings.extraContext.team=a"),
    await annotationsWith(),
  );
});

test.run();
