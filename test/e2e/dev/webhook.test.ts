import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { EMPTY_CONFIG } from "../../../src/engine/config/index.ts";
import { startDevCluster } from "../../../src/toolkit/devcluster/index.ts";
import { testHaproxy } from "../../support/parts.ts";
import { route, spec } from "../../unit/controller/isolation/config.ts";

const watchedResources = {
  ...spec.watchedResources,
  routes: { ...spec.watchedResources.routes, enableValidationWebhook: true },
};

for (const webhook of [true, false]) {
  test(`haptic dev ${webhook ? "denies" : "with --no-webhook stores"} an invalid object`, async () => {
    const manifests = mkdtempSync(join(tmpdir(), "haptic-webhook-"));
    writeFileSync(
      join(manifests, "config.json"),
      JSON.stringify({ ...EMPTY_CONFIG, spec: { ...spec, watchedResources } }),
    );
    const options = {
      manifests,
      webhook,
      pods: 1,
      controllers: 1,
      apiPort: 6443,
      httpPort: 8080,
      environment: process.env,
    };
    const cluster = startDevCluster({ ...options, haproxy: testHaproxy("3.4") }, { line: () => {} });
    const create = (object) =>
      cluster.session.client
        .create({ apiVersion: "v1", resource: "configmaps", namespace: "default" }, object)
        .then(() => "stored", String);
    try {
      await cluster.live;
      assert.is(await create(route("good")), "stored");
      assert.match(await create(route("bad", { line: "retrys" })), webhook ? "unknown keyword 'retrys'" : "stored");
    } finally {
      await cluster.stop();
      rmSync(manifests, { recursive: true });
    }
  });
}

test.run();
