// runner: tier full
// runner: needs helm, helm3, kubernetes
// runner: limit 600 s
/** Installs, upgrades and rollbacks with Helm 3 and Helm 4 lose no certificate and no capacity. */
import assert from "node:assert/strict";
import { X509Certificate } from "node:crypto";
import { join } from "node:path";
import { test as base } from "uvu";
import { createAuthority } from "../../../src/adapters/pki/authority.ts";
import { loadFiles, parseObjects } from "../../../src/engine/config/index.ts";
import { releaseSource } from "../../parts/release-source.ts";
import { slimChart } from "../../support/shared/slim-chart.ts";
import { needing } from "../../support/skip.ts";
import { HelmCluster, HELMS, missingParts } from "./helm-cluster.ts";
import { chart } from "./render.ts";

const test = needing(base, missingParts);
const cluster = new HelmCluster(slimChart());
/** The last release whose manifest always holds the default certificate. */
const released = join(await releaseSource("0.2.0"), "charts/haptic");
const SECRET = "haptic-default-certificate";
let issued;

test.before(async () => {
  const { certificate, key } = await (await createAuthority("company", new Date())).issue(["shop.example"], "server");
  issued = { "tls.crt": btoa(certificate), "tls.key": btoa(key) };
  await cluster.start("127.98.43.1");
  // Helm 4 cannot install a chart whose CRDs differ from those that another manager wrote.
  cluster.kubectl(`create -f ${chart}/crds`);
  cluster.kubectl("wait --for=condition=Established crd --all");
});
test.after(async () => {
  await cluster.plane?.close();
});

let releases = 0;
for (const [title, program] of HELMS) {
  const scenario = (name, steps) =>
    test(`${title}: ${name}`, () => {
      const release = cluster.release(program, `release-${++releases}`);
      try {
        steps({
          ...release,
          upgrade: (values, args = [], from) => release.upgrade(values, [...args, "--skip-crds"], from),
          certificate: () => release.get(`secret/${SECRET}`).data,
          putCertificate: () => release.kubectl(`patch secret ${SECRET} -p ${JSON.stringify({ data: issued })}`),
        });
      } finally {
        release.uninstall();
      }
    });

  scenario(
    "a CA-issued certificate in the default TLS Secret survives helm upgrade, rollback, uninstall and reinstall",
    (release) => {
      const { upgrade, helm, certificate, putCertificate } = release;
      upgrade();
      const generated = certificate();
      upgrade();
      assert.deepEqual(certificate(), generated);
      const renamed = { defaultCertificate: { dnsNames: ["new.example"] } };
      upgrade(renamed);
      assert.equal(new X509Certificate(atob(certificate()["tls.crt"])).subjectAltName, "DNS:new.example");
      putCertificate();
      const force = program === "helm" ? ["--force-conflicts"] : [];
      for (const step of [
        upgrade,
        () => helm("rollback"),
        () => helm("rollback", ["1", ...force]),
        release.uninstall,
        upgrade,
      ]) {
        step();
        assert.deepEqual(certificate(), issued);
      }
    },
  );

  scenario("an upgrade from the previous chart version keeps the certificates, and can be rolled back", (release) => {
    const { upgrade, helm, kubectl } = release;
    const certificates = () => kubectl("get secrets --field-selector=type=kubernetes.io/tls -o jsonpath={..data}");
    upgrade({}, [], released);
    const before = certificates();
    for (const step of [upgrade, upgrade, () => helm("rollback", ["1"]), upgrade]) {
      step();
      assert.equal(certificates(), before);
    }
  });

  scenario(
    "a default TLS certificate that the user supplied under the previous chart version survives upgrade, rollback and uninstall",
    (release) => {
      const { upgrade, helm, kubectl, certificate } = release;
      upgrade({}, [], released);
      kubectl("replace -f -", {
        apiVersion: "v1",
        kind: "Secret",
        metadata: { name: SECRET },
        type: "kubernetes.io/tls",
        data: issued,
      });
      for (const step of [upgrade, upgrade, upgrade, () => helm("rollback"), release.uninstall]) {
        step();
        assert.deepEqual(certificate(), issued);
      }
    },
  );

  scenario("a rollback fails rather than overwrite a user's default certificate with the generated one", (release) => {
    const { upgrade, helm, certificate, putCertificate } = release;
    upgrade({}, [], released);
    upgrade();
    putCertificate();
    upgrade();
    assert.throws(() => helm("rollback"), new RegExp(SECRET));
    assert.deepEqual(certificate(), issued);
  });

  scenario("enabling autoscaling keeps the replica count, and later Helm upgrades keep the HPA's count", (release) => {
    const { upgrade, helm, kubectl } = release;
    const workloads = "deployment/haptic-haproxy statefulset/haptic-cache";
    const replicas = () => kubectl(`get ${workloads} -o jsonpath={.items[*].spec.replicas}`);
    const sized = (settings) => ({
      config: { create: false },
      haproxy: settings,
      cache: { varnish: { enabled: true, ...settings } },
    });
    const scaled = sized({ autoscaling: { enabled: true, minReplicas: 3 } });
    upgrade(sized({ replicas: 4 }));
    for (const step of [() => upgrade(scaled), () => upgrade(scaled), () => helm("rollback")]) {
      step();
      assert.equal(replicas(), "4 4");
    }
    kubectl(`scale ${workloads} --replicas=6`);
    upgrade(scaled);
    assert.equal(replicas(), "6 6");
    // The autoscaler owns the field now.
    if (program === "helm") assert.throws(() => upgrade(sized({ replicas: 5 })), /conflict[^]*\.spec\.replicas/);
    upgrade(sized({ replicas: 5 }), program === "helm" ? ["--force-conflicts"] : []);
    assert.equal(replicas(), "5 5");
  });

  scenario(
    "with autoscaling on since the install, upgrade and rollback keep the autoscaler's replica count",
    ({ upgrade, helm, kubectl }) => {
      const scaled = { haproxy: { autoscaling: { enabled: true } } };
      upgrade(scaled, [], released);
      upgrade(scaled);
      kubectl("scale deployment/haptic-haproxy --replicas=6");
      upgrade(scaled);
      helm("rollback");
      assert.equal(kubectl("get deployment/haptic-haproxy -o jsonpath={.spec.replicas}"), "6");
    },
  );
}

for (const [title, program] of HELMS) {
  test(`${title}: \`helm show crds\` prints every CRD as a document of its own`, () => {
    const crds = join(chart, "../../crds");
    const { objects } = parseObjects(cluster.run(program, ["show", "crds", chart]), "helm show crds");
    assert.deepEqual(
      objects.map(({ object }) => object),
      loadFiles([crds]).objects.map(({ object }) => object),
    );
  });
}

test.run();
