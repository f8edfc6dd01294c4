// runner: tier full
// runner: needs helm, helm3, kubernetes
// runner: limit 400 s
/** `helm upgrade --reuse-values` from 0.7.0, whose defaults have the removed value `config.spec`. */
import assert from "node:assert/strict";
import { join } from "node:path";
import { test as base } from "uvu";
import { releaseSource } from "../../parts/release-source.ts";
import { needing } from "../../support/skip.ts";
import { HelmCluster, HELMS, missingParts } from "./helm-cluster.ts";
import { chart } from "./render.ts";

const test = needing(base, missingParts);
const cluster = new HelmCluster();
const released = join(await releaseSource("0.7.0"), "charts/haptic");
const settings = { dataplane: { minDeploymentInterval: "7s" } };

test.before(async () => {
  await cluster.start("127.98.47.1");
  cluster.kubectl(`create -f ${chart}/crds`);
  cluster.kubectl("wait --for=condition=Established crd --all");
});
test.after(() => cluster.plane?.close());

for (const [title, program] of HELMS) {
  const scenario = (name, values, steps) =>
    test(`${title}: ${name}`, () => {
      const release = cluster.release(program, "reused");
      try {
        release.upgrade(values, ["--skip-crds"], released);
        steps({
          ...release,
          reuseValues: () => release.upgrade({}, ["--reuse-values"]),
          spec: () => release.get("haproxytemplateconfig/haptic").spec,
        });
      } finally {
        release.uninstall();
      }
    });

  scenario(
    "the values of 0.7.0 can be reused, and the upgrade can be rolled back",
    { controller: { config: settings } },
    ({ reuseValues, helm, spec }) => {
      const before = spec();
      reuseValues();
      assert.equal(spec().dataplane.minDeploymentInterval, "7s");
      helm("rollback");
      assert.deepEqual(spec(), before);
    },
  );

  scenario(
    "a reused config.spec stops the upgrade until it is moved as the error says",
    { config: { spec: settings } },
    ({ reuseValues, upgrade, spec }) => {
      const before = spec();
      assert.throws(reuseValues, /config\.spec is no longer supported.*without --reuse-values/);
      assert.deepEqual(spec(), before);
      upgrade({ controller: { config: settings } });
      assert.equal(spec().dataplane.minDeploymentInterval, "7s");
      assert.ok(spec().libraryRefs.length > 0);
    },
  );
}

test.run();
