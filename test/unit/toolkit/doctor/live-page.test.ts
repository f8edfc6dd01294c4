import assert from "node:assert/strict";
import { test } from "uvu";
import { findLivePage, Release } from "../../../../src/toolkit/doctor/index.ts";

test("haptic live gives a usage error with a fix if no Deployment runs the configuration, as under haptic dev", async () => {
  const config = { metadata: { namespace: "default", name: "haptic" }, spec: {} };
  const kube = { list: async ({ resource }) => ({ items: resource === "haproxytemplateconfigs" ? [config] : [] }) };
  const release = new Release({ kube, namespace: "default" }, {}, new AbortController().signal);
  await assert.rejects(findLivePage(release), { code: "HAPTIC_E_USAGE", message: /no Deployment/, hint: /haptic dev/ });
});

test.run();
