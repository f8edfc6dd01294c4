/** The tools show a DNS name as one server, although HAProxy has one for each of its addresses. */
import { test } from "uvu";
import * as assert from "uvu/assert";
import { findFailingBackends } from "../../../src/controller/report/traffic/failing-backends.ts";
import { isolateConfig } from "../../../src/diagnosis/explain/isolate.ts";
import { listServers } from "../../../src/diagnosis/routes/servers.ts";
import { healthOf } from "../../../src/diagnosis/routes/table.ts";
import { ingress, Libraries } from "../harness/index.ts";
import { alias } from "./local-names.ts";

const BACKEND = "default_app_80";
const objects = [alias("app", "app.example.test", 80), ingress("app", { "app.test/": "app" })];
const { cfg, result } = await new Libraries().put(...objects).render();
const { plan } = result;

test("explain and the request diff see one endpoint for an ExternalName", () => {
  const { endpoints } = isolateConfig(cfg).backends.get(BACKEND);
  assert.equal(endpoints, [{ name: "external", address: "app.example.test:80", state: "ready" }]);
});

test("the web UI shows one server for an ExternalName", () => {
  assert.equal(healthOf(plan, BACKEND), { name: BACKEND, service: "default/app:80", ready: 1, total: 1 });
  assert.equal(listServers({ plan, failing: new Map() }, BACKEND), [{ name: "external", state: "up" }]);
});

test("a backend is unavailable if an agent reports that its only name fails", () => {
  const report = { backend: BACKEND, server: "external", address: "192.0.2.1:80", state: "refusing" };
  assert.is(findFailingBackends(plan, [[report]]).get(BACKEND).reason, "BackendUnavailable");
});

test.run();
