// runner: tier full
// runner: needs haproxy helm kubectl actionlint
// runner: limit 900 s
// Depends on the whole checkout, which it packs.
/** Runs the shell steps of the guide's jobs. The steps that install Node.js, Helm and kubectl are not run. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { once } from "node:events";
import { cpSync, existsSync, readFileSync, symlinkSync } from "node:fs";
import { createServer } from "node:http";
import { basename, dirname, join, relative } from "node:path";
import { test as base } from "uvu";
import { parse, stringify } from "yaml";
import { kubernetesFolder, missingPrograms } from "../../parts/programs.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { missingTools, needing } from "../../support/skip.ts";
import { Folder, root } from "../cli/harness.ts";

const test = needing(
  base,
  missingHaproxy("3.4") ?? missingPrograms("helm", "kubectl", "actionlint") ?? missingTools("git", "curl"),
);
const page = readFileSync(join(root, "docs/guides/pull-request-checks.md"), "utf8");
const block = (title) => [...page.matchAll(/^```\w+\n(# (.*)\n[^]*?)^```/gm)].find((each) => each[2] === title)[1];
const workflow = block(".github/workflows/routes.yml");

const scratch = new Folder().write({ kubeconfig: "", "served/.keep": "" });
const at = (...names) => join(scratch.path, ...names);
const env = {
  ...process.env,
  PATH: [kubernetesFolder(), dirname(process.execPath), process.env["PATH"]].join(":"),
  KUBECONFIG: at("kubeconfig"),
  HELM_CONFIG_HOME: at("helm"),
  HELM_CACHE_HOME: at("helm"),
  TMPDIR: at("served"),
  GIT_CONFIG_GLOBAL: "/dev/null",
};

const shell = (cwd, script, variables = {}) =>
  new Promise((done) =>
    execFile("bash", ["-ec", script], { cwd, env: { ...env, ...variables } }, (error, out, err) =>
      done({ code: error?.code ?? 0, out: out.trim(), log: out + err }),
    ),
  );
async function run(cwd, script) {
  const { code, out, log } = await shell(cwd, script);
  assert.equal(code, 0, log);
  return out;
}

/** Stands in for the release's page and for a chart repository. */
const server = createServer(({ url }, response) => {
  const file = at("served", basename(url));
  if (existsSync(file)) response.end(readFileSync(file));
  else response.writeHead(404).end();
});
let origin;

const ALLOW = { "haproxy-haptic.org/allowlist-source-range": "10.0.0.0/8" };
const ingress = (name, annotations, host = `${name}.example.com`) => `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: ${name}
  annotations: ${typeof annotations === "string" ? annotations : JSON.stringify(annotations)}
spec:
  ingressClassName: haptic
  rules:
    - host: ${host}
      http:
        paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]
`;
const chart = (path, name, dependencies = []) => ({
  [`${path}/Chart.yaml`]: stringify({ apiVersion: "v2", name, version: "1.0.0", dependencies }),
  [`${path}/templates/ingress.yaml`]: ingress(name, "{{ toJson .Values.ingress.annotations }}"),
  [`${path}/values.yaml`]: stringify({ ingress: { annotations: {} } }),
});

base.before(async () => {
  await once(server.listen(0, "127.0.0.1"), "listening");
  origin = `http://127.0.0.1:${server.address().port}`;
});
base.after(() => {
  server.close();
  scratch.remove();
});

async function publish() {
  const filter = (path) => ![".git", "node_modules", "dist", "test", "site"].includes(relative(root, path));
  cpSync(root, at("clone"), { recursive: true, verbatimSymlinks: true, filter });
  symlinkSync(join(root, "node_modules"), at("clone/node_modules"));
  const tarball = await run(at("clone"), "npm pack --silent --pack-destination ../served");
  scratch.write(chart("blog", "blog"));
  await run(at("served"), `helm package ../blog && helm repo index . --url ${origin}`);
  const HAPTIC_SHA256 = hash("sha256", readFileSync(at("served", tarball)));
  Object.assign(env, { HAPTIC_URL: `${origin}/${tarball}`, HAPTIC_SHA256, HAPTIC_HAPROXY: testHaproxy("3.4") });
}
let published;

/** Each gives a repository's files, for the annotations of its Ingresses `admin` and `blog`. */
const LAYOUTS = {
  Helm: ({ admin, blog }) => ({
    ...chart("common/admin", "admin"),
    ...chart("chart", "shop", [
      { name: "admin", version: "1.0.0", repository: "file://../common/admin" },
      { name: "blog", version: "1.0.0", repository: origin },
    ]),
    "chart/values.yaml": stringify({
      ingress: { annotations: {} },
      admin: { ingress: { annotations: admin } },
      blog: { ingress: { annotations: blog } },
    }),
  }),
  Kustomize: ({ admin, blog }) => ({
    "base/kustomization.yaml": "resources: [admin.yaml, blog.yaml]",
    "base/admin.yaml": ingress("admin", {}),
    "base/blog.yaml": ingress("blog", blog),
    "overlays/production/kustomization.yaml": stringify({
      resources: ["../../base"],
      patches: [{ patch: ingress("admin", admin) }],
    }),
  }),
  Flux: ({ admin, blog }) => {
    const release = (name, source, annotations) => ({
      apiVersion: "helm.toolkit.fluxcd.io/v2",
      kind: "HelmRelease",
      metadata: { name },
      spec: { chart: { spec: source }, values: { ingress: { annotations } } },
    });
    const source = { kind: "HelmRepository", name: "charts" };
    const objects = [
      {
        apiVersion: "source.toolkit.fluxcd.io/v1",
        kind: source.kind,
        metadata: { name: "charts" },
        spec: { url: origin },
      },
      release("admin", { chart: "charts/admin", sourceRef: { kind: "GitRepository", name: "flux-system" } }, {}),
      release("blog", { chart: "blog", version: "1.x", sourceRef: source }, blog),
    ];
    // The annotations of `admin` come from a component's ConfigMap, which a patch connects to its release.
    const valuesFrom = [{ op: "add", path: "/spec/valuesFrom", value: [{ kind: "ConfigMap", name: "admin" }] }];
    return {
      ...chart("charts/admin", "admin"),
      "clusters/production/apps.yaml": stringify({
        apiVersion: "kustomize.toolkit.fluxcd.io/v1",
        kind: "Kustomization",
        metadata: { name: "apps" },
        spec: {
          path: "./apps/production",
          postBuild: { substitute: { DOMAIN: "example.com" } },
          components: ["../guards"],
          patches: [{ target: { kind: "HelmRelease", name: "admin" }, patch: stringify(valuesFrom) }],
        },
      }),
      "apps/guards/kustomization.yaml": stringify({
        apiVersion: "kustomize.config.k8s.io/v1alpha1",
        kind: "Component",
        resources: ["values.yaml"],
      }),
      "apps/guards/values.yaml": stringify({
        apiVersion: "v1",
        kind: "ConfigMap",
        metadata: { name: "admin", namespace: "shop" },
        data: { "values.yaml": stringify({ ingress: { annotations: admin } }) },
      }),
      "apps/production/kustomization.yaml": "{namespace: shop, resources: [releases.yaml, shop.yaml]}",
      "apps/production/releases.yaml": objects.map((each) => stringify(each)).join("---\n"),
      "apps/production/shop.yaml": ingress("shop", {}, "shop.${DOMAIN}"),
    };
  },
};

/** The job's checkout of a branch that changes `admin`. Since that branch started, main has guarded `blog`. */
async function checkOut(name, layout, admin, files = {}) {
  await (published ??= publish());
  const commit = async (content) => {
    scratch.write(Object.fromEntries(Object.entries(content).map(([path, text]) => [`${name}/${path}`, text])));
    const git = "git -c user.name=test -c user.email=test@example.com";
    return run(at(name), `git add --all && ${git} commit -qm edit && git rev-parse HEAD`);
  };
  await run(scratch.path, `git init -q -b main ${name}`);
  const start = await commit(LAYOUTS[layout]({ admin: ALLOW, blog: {} }));
  await commit(LAYOUTS[layout]({ admin: ALLOW, blog: ALLOW }));
  await run(at(name), `git checkout -qb change ${start}`);
  await commit({ ...LAYOUTS[layout]({ admin, blog: {} }), ...files });
  await run(scratch.path, `git clone -q ${name} ${name}-job`);
  return { cwd: at(`${name}-job`) };
}

const JOBS = {
  async GitHub({ cwd }, variables) {
    const RUNNER_TEMP = `${cwd}-temp`;
    scratch.write({ [`${basename(RUNNER_TEMP)}/summary.md`]: "" });
    const runner = { RUNNER_TEMP, GITHUB_BASE_REF: "main", GITHUB_STEP_SUMMARY: join(RUNNER_TEMP, "summary.md") };
    let result;
    for (const step of parse(workflow).jobs.routes.steps.filter((each) => each.run)) {
      const directory = step["working-directory"]?.replace("${{ runner.temp }}", RUNNER_TEMP) ?? cwd;
      result = await shell(directory, step.run, { ...runner, ...variables });
      if (result.code !== 0) break;
    }
    return { ...result, report: readFileSync(runner.GITHUB_STEP_SUMMARY, "utf8") };
  },
  async GitLab({ cwd }) {
    const { script, artifacts } = parse(block(".gitlab-ci.yml")).routes;
    assert.equal(artifacts.when, "always");
    const result = await shell(cwd, script.join("\n"), { CI_MERGE_REQUEST_TARGET_BRANCH_NAME: "main" });
    return { ...result, report: readFileSync(join(cwd, artifacts.paths[0]), "utf8") };
  },
};

test("actionlint accepts the workflow", async () => {
  scratch.write({ "routes.yml": workflow });
  await run(scratch.path, "actionlint routes.yml");
});

for (const [layout, failing, passing] of [
  ["Helm", "GitHub", "GitLab"],
  ["Kustomize", "GitLab", "GitHub"],
  ["Flux", "GitLab", "GitHub"],
]) {
  test(`${layout} on ${failing}: a removed allow list fails the job, whatever the branch does to the settings`, async () => {
    const settings = { ".haptic-diff.yaml": "exclude: [.]" };
    const { code, log, report } = await JOBS[failing](await checkOut(`${layout}-open`, layout, {}, settings));
    assert.match(report, /Lost protection\n\n- `admin\.example\.com\/`/, report + log);
    assert.match(report, /: 1 lost protection, 0 unverified/);
    assert.equal(code, 1);
  });

  test(`${layout} on ${passing}: a harmless change passes, although the branch lacks main's new guard`, async () => {
    const admin = { ...ALLOW, "haproxy-haptic.org/timeout-server": "45s" };
    const { code, log, report } = await JOBS[passing](await checkOut(`${layout}-stale`, layout, admin));
    const unchanged = layout === "Kustomize" ? 1 : 2;
    assert.match(
      report,
      new RegExp(`0 lost protection, 0 unverified, 1 changed, ${unchanged} unchanged`),
      report + log,
    );
    assert.equal(code, 0, log);
  });
}

test("a Service's selector with a typo fails the job", async () => {
  const files = {
    "base/kustomization.yaml": "resources: [admin.yaml, blog.yaml, web.yaml]",
    "base/web.yaml": `{apiVersion: v1, kind: Service, metadata: {name: web}, spec: {selector: {app: wbe}, ports: [{port: 80}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web, labels: {app: web}}, spec: {containers: [{name: web, image: web}]}}`,
  };
  const checkout = await checkOut("typo", "Kustomize", ALLOW, files);
  const { code, log, report } = await JOBS.GitLab(checkout);
  assert.match(report, /0 lost protection, 0 unverified[^]*200 becomes 503/, report + log);
  assert.equal(code, 1);
});

test("a tarball with another checksum is not run", async () => {
  const checkout = await checkOut("checksum", "Kustomize", {});
  const { code, log, report } = await JOBS.GitHub(checkout, { HAPTIC_SHA256: "0".repeat(64) });
  assert.match(log, /did NOT match/);
  assert.equal(report, "");
  assert.notEqual(code, 0);
});

base.run();
