// runner: tier full
// runner: needs helm, helm3, kubernetes, haproxy
// runner: limit 400 s
/** The size of the release that Helm stores, and the preflight Job that reads it from there. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { hash } from "node:crypto";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test as base } from "uvu";
import { parse } from "yaml";
import { resolveBundledReferences } from "../../../src/cli/preflight/bundled-references.ts";
import { parseObjects } from "../../../src/engine/config/index.ts";
import { importFrom } from "../../support/last-release.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { HelmCluster, HELMS, missingParts } from "./helm-cluster.ts";
import { allLibraries, chart, everything } from "./render.ts";

const test = needing(base, missingParts ?? missingHaproxy("3.4"));
const cluster = new HelmCluster();
const folder = mkdtempSync(join(tmpdir(), "haptic-size-"));
const withPreflight = { preRolloutValidation: { enabled: true } };
const withLibraries = (templateLibraries) => ({
  ...everything,
  ...withPreflight,
  controller: { ...everything.controller, templateLibraries },
});
/** Preflight is much faster without the other libraries and without tests. */
const fewLibraries = {
  ...Object.fromEntries(Object.keys(allLibraries).map((name) => [name, { enabled: false }])),
  base: { tests: false },
  kubernetesBackends: { tests: false },
};
const all = withLibraries(allLibraries);
const allButTraefik = withLibraries({ ...allLibraries, traefik: { enabled: false } });
/** Traefik's library has its own budget, so that it takes no room from releases that do not use it. */
const BUDGET = { withoutTraefik: 680_000, traefik: 80_000 };
const library = (name, spec) => ({
  apiVersion: "haproxy-haptic.org/v1alpha1",
  kind: "HAProxyTemplateLibrary",
  metadata: { name },
  spec: { ...spec, revision: "1" },
});
const digests = (count) => Array.from({ length: count }, (_, index) => hash("sha512", `${index}`, "buffer"));

/** Installs the values, and asserts that the chart's estimate is at most `margin` above the stored size. */
function measure(program, values, margin) {
  const release = cluster.release(program, "size");
  let estimate;
  assert.throws(
    () => release.upgrade({ ...values, sizeLimits: { release: 1 } }),
    ({ stderr }) => (estimate = Number(/about (\d+) bytes/.exec(stderr)?.[1] ?? assert.fail(stderr))) > 0,
  );
  release.upgrade(values, ["--no-hooks"]);
  const size = atob(release.get("secret/sh.helm.release.v1.size.v1").data.release).length;
  release.uninstall();
  console.log(`\n  note: the release has ${size} bytes, estimated ${estimate}`);
  assert.ok(estimate >= size && estimate < size * (1 + margin), `${size} bytes, estimated ${estimate}`);
  return size;
}

const preflightJob = (release) =>
  parse(
    cluster
      .run("helm", ["get", "hooks", release, `--namespace=${release}`])
      .split(/^---$/m)
      .find((text) => text.includes("\nkind: Job\n")),
  ).spec.template.spec;

/** Runs the Job's command with the Secret that it mounts. */
function runPreflight(name) {
  const { containers, volumes } = preflightJob(name);
  const [{ secret }] = volumes.find((volume) => volume.name === "haptic-release").projected.sources;
  const stored = cluster.kubectl(`get secret ${secret.name} -n ${name} --ignore-not-found -o jsonpath={.data.release}`);
  rmSync(join(folder, "release"), { force: true });
  if (stored !== "") writeFileSync(join(folder, "release"), atob(stored));
  const args = containers[0].args.map((each) => each.replace("/etc/haptic/release", folder));
  const { status, output } = spawnSync(
    process.execPath,
    [join(import.meta.dirname, "../../../bin/haptic.mjs"), ...args, `--haproxy=${testHaproxy("3.4")}`],
    { env: { ...process.env, KUBECONFIG: cluster.plane.kubeconfig } },
  );
  return { status, output: output.join(""), secret };
}

test.before(() => cluster.start("127.98.42.1"));
test.after(async () => {
  await cluster.plane?.close();
  rmSync(folder, { recursive: true });
});

for (const [title, program] of HELMS) {
  test(`${title}: with all features, the release Secret is within its budget and within 8% of the chart's estimate`, () => {
    const size = measure(program, allButTraefik, 0.08);
    assert.ok(size < BUDGET.withoutTraefik, "The release is over its budget. Try `npm run generate order` first.");
    assert.ok(measure(program, all, 0.08) - size < BUDGET.traefik);
  });
}

test("with default values, the chart's estimate of the Helm release size is at most 10% too high", () => {
  measure("helm", withPreflight, 0.1);
});

test("a Helm release with every feature but Traefik's and four extra template libraries still fits in its Secret", async () => {
  // The user's libraries have a fixed size, 490 kB, so that only the room that the chart leaves is measured.
  const { withBundledLibraries } = await importFrom("0.6.0", "src/config/index.ts");
  const extraObjects = withBundledLibraries(["nginx-ingress", "haproxytech", "governance"])
    .libraries.filter(({ object }) => /nginx|haproxytech|governance|gateway/.test(object.metadata.name))
    .map(({ object }, index) => library(`mine-${index}`, object.spec));
  assert.equal(extraObjects.length, 4);
  measure("helm", { ...allButTraefik, extraObjects }, 0.15);
});

test("the chart does not underestimate the size of Helm's release Secret when the values contain data that compresses poorly", () => {
  const keys = digests(1_500).map((bytes) => bytes.toString("base64"));
  const addresses = digests(8_000).map((bytes) => `${bytes.subarray(0, 4).join(".")}/32`);
  for (const mine of [keys, addresses]) {
    measure("helm", { controller: { config: { templatingSettings: { extraContext: { mine } } } } }, 0.2);
  }
});

for (const [title, program] of HELMS) {
  test(`${title}: the preflight Job validates the stored Helm release, including libraries in extraObjects`, () => {
    const release = cluster.release(program, "stored");
    const valuesWith = (template) => ({
      ...withPreflight,
      controller: { templateLibraries: fewLibraries, config: { libraryRefs: [{ name: "mine", revision: "1" }] } },
      extraObjects: [library("mine", { maps: { "mine.map": { template } } })],
    });
    release.upgrade(valuesWith("a b"), ["--no-hooks"]);
    const first = runPreflight("stored");
    assert.equal(first.status, 0, first.output);
    assert.doesNotMatch(first.output, /Skipped/);
    release.upgrade(valuesWith("{{ typo }}"), ["--no-hooks"]);
    const second = runPreflight("stored");
    assert.deepEqual([second.status, second.secret.optional], [1, false]);
    assert.match(second.output, /mine\.map[^]*typo/);
    release.helm("uninstall", ["--keep-history"]);
    release.upgrade(valuesWith("a b"), ["--no-hooks"], chart, ["install", "--replace"]);
    assert.equal(runPreflight("stored").status, 0);
    release.uninstall();
  });
}

test("with HELM_DRIVER=configmap, the chart's preflight Job skips validating the configuration on the first install", () => {
  const release = cluster.release("helm", "elsewhere");
  const values = { ...withPreflight, controller: { templateLibraries: fewLibraries } };
  process.env.HELM_DRIVER = "configmap";
  try {
    release.upgrade(values, ["--no-hooks"]);
    const { status, output } = runPreflight("elsewhere");
    assert.equal(status, 0);
    assert.match(output, /Skipped/);
    release.upgrade(values, ["--no-hooks"]);
    assert.match(preflightJob("elsewhere").containers[0].args.at(-1), /^--rendered=/);
    assert.throws(() => release.upgrade({ ...values, sizeLimits: { release: 1 } }), /second copy/);
    release.uninstall();
  } finally {
    delete process.env.HELM_DRIVER;
  }
});

test("stored elsewhere, a release with all features is within its budget, and preflight rebuilds its libraries exactly", () => {
  const release = cluster.release("helm", "flux");
  const read = (part, kind) =>
    parseObjects(cluster.run("helm", ["get", part, "flux", "--namespace=flux"]), part)
      .objects.map(({ object }) => object)
      .filter((object) => object.kind === kind);
  const hookText = () =>
    read("hooks", "ConfigMap")
      .flatMap(({ data }) => Object.values(data))
      .join("\n---\n");
  const specs = (objects) =>
    Object.fromEntries(objects.filter(({ spec }) => spec.revision).map(({ metadata, spec }) => [metadata.name, spec]));
  const resolve = (text) =>
    specs(resolveBundledReferences(parseObjects(text, "hook")).objects.map(({ object }) => object));
  const assertRebuilt = () => assert.deepEqual(resolve(hookText()), specs(read("manifest", "HAProxyTemplateLibrary")));
  const controller = {
    templateLibraries: { gateway: { enabled: false }, ssl: { tests: false } },
    config: { templateSnippets: { "global-settings-300-ssl": null } },
  };
  process.env.HELM_DRIVER = "configmap";
  try {
    release.upgrade(all, ["--no-hooks"]);
    release.upgrade(all, ["--no-hooks"]);
    const size = release.get("configmap/sh.helm.release.v1.flux.v2").data.release.length;
    console.log(`\n  note: the release has ${size} bytes`);
    assertRebuilt();
    assert.throws(() => resolve(hookText().replace('"checksum":"', "$&0")), /differs between the chart and this image/);
    release.upgrade({ ...withPreflight, controller }, ["--no-hooks"]);
    assertRebuilt();
    const args = [
      join(import.meta.dirname, "../../../bin/haptic.mjs"),
      "preflight",
      "--offline",
      "--rendered=-",
      "--namespace=flux",
    ];
    const { output } = spawnSync(process.execPath, [...args, `--haproxy=${testHaproxy("3.4")}`], { input: hookText() });
    assert.match(output.join(""), /\d+ passed, 0 failed/);
    release.upgrade({ preRolloutValidation: { enabled: true, copyLibraries: true }, controller }, ["--no-hooks"]);
    assert.doesNotMatch(hookText(), /"bundled":/);
    assert.ok(size < BUDGET.withoutTraefik + BUDGET.traefik);
  } finally {
    delete process.env.HELM_DRIVER;
  }
});

test.run();
