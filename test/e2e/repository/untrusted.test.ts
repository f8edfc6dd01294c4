// runner: tier ci
// runner: needs haproxy helm kubectl
/** With --untrusted, a commit reaches nothing outside its own files. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { chmodSync, existsSync, readFileSync, symlinkSync } from "node:fs";
import { test as base } from "uvu";
import { missingPrograms } from "../../parts/programs.ts";
import { needing } from "../../support/skip.ts";
import { application, chart, flux, ingress, object, release, Repository } from "./harness.ts";

const test = needing(base, missingPrograms("helm", "kubectl"));
const CANARY = "canary-4f1d";
process.env["JOB_TOKEN"] = CANARY;

/** Files of the job, next to the checkout. */
const createOutside = () =>
  new Repository({
    "kustomization.yaml": { resources: ["route.yaml"] },
    "route.yaml": ingress(CANARY),
    "patch.yaml": ingress("shop", { leak: CANARY }),
    "values.yaml": { annotations: { leak: CANARY } },
    "schema.json": JSON.stringify({ required: [CANARY] }),
    ...chart("chart", CANARY),
  });
const kustomization = (fields) => ({
  "app/shop.yaml": ingress("shop"),
  "app/kustomization.yaml": { resources: ["shop.yaml"], ...fields },
});
const upTo = (path) => "../".repeat(12) + path.slice(1);
const MISSING = /not among the repository's files/;

/** Each gets the path of the outside directory. */
const CASES = {
  "a base": [(path) => kustomization({ Resources: [upTo(path)] }), MISSING],
  "a local Git URL": [(path) => kustomization({ resources: [`file://${path}`] }), MISSING],
  "a generator's file": [
    (path) => kustomization({ configMapGenerator: [{ name: "a", files: [`a=${path}/values.yaml`] }] }),
    MISSING,
  ],
  "Git's configuration": [
    () => kustomization({ configMapGenerator: [{ name: "a", files: ["../.git/config"] }] }),
    MISSING,
  ],
  "a generator's variable": [
    () => ({ ...kustomization({ configMapGenerator: [{ name: "a", envs: ["env"] }] }), "app/env": "JOB_TOKEN\n" }),
    /"JOB_TOKEN":""/,
  ],
  "a patch with a key in another case": [
    (path) => kustomization({ patches: [{ Path: `${path}/patch.yaml` }] }),
    /security/,
  ],
  "a transformer's file": [
    (path) =>
      kustomization({
        transformers: [JSON.stringify(object("builtin", "PatchTransformer", "a", { path: `${path}/patch.yaml` }))],
      }),
    /security/,
  ],
  "a chart's home": [
    (path) => kustomization({ helmGlobals: { chartHome: path }, helmCharts: [{ name: "chart" }] }),
    MISSING,
  ],
  "a dependency": [(path) => chart("app", "shop", [{ name: "a", repository: `file://${path}/chart` }]), MISSING],
  "a schema's reference": [
    (path) => ({ ...chart("app"), "app/values.schema.json": JSON.stringify({ $ref: `file://${path}/schema.json` }) }),
    /shop open/,
  ],
  "a Flux path": [(path) => ({ "a.yaml": flux("a", { path: upTo(path) }) }), MISSING],
  "a Flux variable": [
    () => ({
      "app/a.yaml": ingress("a", { leak: "<${JOB_TOKEN}>" }),
      "a.yaml": flux("a", { path: "app", postBuild: { substitute: { a: "b" } } }),
    }),
    /"<>"/,
  ],
  "a release name": [
    (path) => ({
      ...chart("app"),
      "a.yaml": release("a", { chart: "app" }, { releaseName: `--values=${path}/values.yaml` }),
    }),
    /not a valid release name/,
  ],
  "an Application's values": [
    (path) => ({
      ...chart("app"),
      "a.yaml": application("a", { source: { path: "app", helm: { valueFiles: [`${upTo(path)}/values.yaml`] } } }),
    }),
    MISSING,
  ],
};
for (const [title, [layout, expected]] of Object.entries(CASES)) {
  test(`${title} reads nothing of the job`, async () => {
    using outside = createOutside();
    using repository = new Repository({});
    repository.git("config", "job.token", CANARY);
    const result = JSON.stringify(await repository.commit(layout(outside.path)).render());
    assert.match(result, expected);
    assert.ok(!result.includes(CANARY), result);
  });
}

test("a symbolic link is followed only to the commit's own files", async () => {
  using outside = createOutside();
  using repository = new Repository({ ...chart("app"), "blog.txt": ingress("blog") });
  symlinkSync(`${outside.path}/route.yaml`, `${repository.path}/app/templates/outside.yaml`);
  symlinkSync("../../blog.txt", `${repository.path}/app/templates/inside.yaml`);
  const { allowLists, touched } = await repository.commit().render();
  assert.equal(allowLists.default[1], "blog open, shop open");
  assert.match(touched, /^app\/templates\/outside\.yaml/);
});

test("the command reads no untracked file, runs no plugin, and gives the tools none of the job's variables", async () => {
  using job = new Repository({});
  const helm = execFileSync("sh", ["-c", "command -v helm"], { encoding: "utf8" }).trim();
  job.write({
    helm: `#!/bin/sh\nenv > ${job.path}/seen\nexec ${helm} "$@"\n`,
    plugin: `#!/bin/sh\ntouch ${job.path}/ran\n`,
  });
  for (const name of ["helm", "plugin"]) chmodSync(`${job.path}/${name}`, 0o755);
  const annotations = { "config.kubernetes.io/function": `exec: {path: ${job.path}/plugin}` };
  using repository = new Repository({ ...chart("chart", "blog"), ...kustomization({}) });
  repository.commit({
    ...kustomization({ generators: ["plugin.yaml"] }),
    "app/plugin.yaml": { apiVersion: "example.com/v1", kind: "Plugin", metadata: { name: "a", annotations } },
    "other/kustomization.yaml": { resources: ["untracked.yaml"] },
  });
  repository.edit({ "other/untracked.yaml": ingress(CANARY), "chart/templates/untracked.yaml": ingress(CANARY) });
  const { code, unverified, log } = await repository.diff(["--untrusted"], {
    PATH: `${job.path}:${process.env["PATH"]}`,
  });
  assert.equal(code, 1, log);
  assert.deepEqual(
    unverified.map(({ subject }) => subject),
    ["app/plugin.yaml", "other"],
  );
  assert.ok(!(log + readFileSync(`${job.path}/seen`, "utf8")).includes(CANARY));
  assert.ok(!existsSync(`${job.path}/ran`));
});

test.run();
