// runner: tier full
// runner: needs haproxy, helm, kubernetes
// runner: limit 600 s
/** The manual's manifests and commands that depend on a real API server, and on other projects' CRDs. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test as base } from "uvu";
import { parseAllDocuments } from "yaml";
import { sessionPages } from "../../e2e/docs/session-pages.ts";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { goModule, missingGo } from "../../support/go-modules.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { documented } from "../chart/gitops-guide.ts";
import { renderChart } from "../chart/render.ts";
import { missingRealPlane } from "../kube/real-plane.ts";
import { startCluster } from "./harness.ts";

const test = needing(base, missingRealPlane() ?? missingPrograms("helm", "kubectl") ?? missingGo());
const ADDRESS = "127.41.9.171";
let cluster;
const kubectl = (command, object) => cluster.plane.kubectl(command.split(" "), object);

test.before(async () => void (cluster = await startCluster(ADDRESS, true)));
test.after(() => cluster?.close());

/** Runs `check` while the CRDs in these files are installed. */
async function withCrds(files, check) {
  const flags = files.map((file) => `--filename=${file}`);
  cluster.plane.kubectl(["create", "--validate=false", ...flags]);
  try {
    kubectl("wait --for=condition=Established crd --all");
    await check();
  } finally {
    cluster.plane.kubectl(["delete", ...flags]);
  }
}

async function dryRun(object) {
  const metadata = { ...object.metadata, namespace: "default" };
  const write = () => cluster.send("create", { ...object, metadata }, "dryRun=All&fieldValidation=Strict");
  await eventually(`${object.kind} is served`, async () => (await write()).code !== 404);
  const { code, message } = await write();
  return code === 201 ? "accepted" : message;
}

const routesOf = (form) =>
  sessionPages
    .flatMap((page) => [...page[form].matchAll(/^```yaml\n(.*?)^```/gms)])
    .flatMap(([, text]) => parseAllDocuments(text).map((document) => document.toJS()))
    .filter(({ spec }) => spec?.rules?.some((rule) => rule.sessionPersistence));

const routeCrds = (version) =>
  ["httproutes", "grpcroutes"].map((name) =>
    join(
      goModule(`sigs.k8s.io/gateway-api@v${version}`),
      `config/crd/experimental/gateway.networking.k8s.io_${name}.yaml`,
    ),
  );

for (const version of ["1.2.1", "1.3.0", "1.4.1", "1.5.1", "1.6.3", "1.7.1"]) {
  test(`the CRDs of Gateway API ${version} accept their form of each documented session, and reject the other`, () =>
    withCrds(routeCrds(version), async () => {
      const [right, wrong] = (version < "1.7" ? ["earlier", "later"] : ["later", "earlier"]).map(routesOf);
      assert.ok(right.length >= 4);
      for (const route of right) assert.equal(await dryRun(route), "accepted");
      for (const route of wrong) assert.match(await dryRun(route), /unknown field .*sessionPersistence/);
    }));
}

test("an upgrade of the CRDs to 1.7 drops the session's name and lifetime from a stored route", () =>
  withCrds(routeCrds("1.6.3"), async () => {
    const cart = routesOf("earlier").find(({ metadata }) => metadata.name === "cart");
    await cluster.put(cart);
    cluster.plane.kubectl(["replace", "--validate=false", `--filename=${routeCrds("1.7.1")[0]}`]);
    await eventually("the fields are gone", async () => {
      const { body } = await cluster.send("get", cart);
      assert.deepEqual(body.spec.rules[0].sessionPersistence, { type: "Cookie", absoluteTimeout: "1h" });
      return true;
    });
  }));

const fluxCrd = (controller, version, name) =>
  join(
    goModule(`github.com/fluxcd/${controller}-controller@v${version}`),
    `config/crd/bases/${controller}.toolkit.fluxcd.io_${name}.yaml`,
  );

for (const version of ["1.4.0", "1.7.3"]) {
  test(`the CRDs of Flux's helm-controller ${version} accept the documented manifests`, () =>
    withCrds([fluxCrd("helm", version, "helmreleases"), fluxCrd("source", "1.7.0", "gitrepositories")], async () => {
      const release = documented("HelmRelease");
      for (const object of [documented("GitRepository"), release]) assert.equal(await dryRun(object), "accepted");
      const misspelled = { ...release, spec: { ...release.spec, install: { strategy: { name: "Retry" } } } };
      assert.match(await dryRun(misspelled), /Unsupported value: "Retry"/);
    }));
}

test("the admission guide's dry run shows whether the API server reaches the chart's webhook", async () => {
  const guide = readFileSync(new URL("../../../docs/guides/admission.md", import.meta.url), "utf8");
  const [, command, expected] = /^\$ kubectl (create ingress .*)\n([^`]*)/m.exec(guide);
  const check = () => {
    const flags = [`--kubeconfig=${cluster.plane.kubeconfig}`, `--cache-dir=${cluster.folder}/cache`];
    return new Promise((done) =>
      execFile(programPath("kubectl"), [...flags, ...command.split(" ")], (_error, out, err) => done(err + out)),
    );
  };
  const controller = await cluster.install("haptic");
  const [{ clientConfig }] = JSON.parse(kubectl("get validatingwebhookconfiguration haptic -o json")).webhooks;
  kubectl("delete validatingwebhookconfiguration haptic");
  const register = async (failurePolicy) => {
    const { get } = await renderChart({ controller: { webhook: { failurePolicy } } });
    const registration = get("ValidatingWebhookConfiguration");
    await cluster.put({ ...registration, webhooks: registration.webhooks.map((each) => ({ ...each, clientConfig })) });
  };
  const prints = (pattern) =>
    eventually(`the command prints ${pattern}`, async () => {
      assert.match(await check(), pattern);
      return true;
    });
  const created = /^ingress\S+ created \(server dry run\)\n$/;

  await prints(created);
  await register("Fail");
  await prints(new RegExp(`^${RegExp.escape(expected)}$`));
  assert.equal(kubectl("get ingress --all-namespaces -o name"), "");
  await controller.close();
  await prints(/failed calling webhook/);
  await register("Ignore");
  await prints(created);
});

test.run();
