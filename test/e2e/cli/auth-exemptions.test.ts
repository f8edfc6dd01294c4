// runner: tier full
// runner: needs haproxy
// runner: limit 300 s
/** The commands know that a request which an auth-snippet exempts does not depend on the auth service. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { ingress, service } from "../../libraries/harness/objects.ts";
import { testHaproxy } from "../../support/parts.ts";
import { asList, nginx } from "./convert/site.ts";
import { Folder } from "./harness.ts";

const annotations = nginx({
  "auth-url": "http://auth.default.svc/",
  "auth-snippet": "if ($request_uri = /health) { return 200; }",
});
const services = ["web", "auth"].map((app) => service(app, { selector: { app }, ports: [{ port: 80 }] }));
const tests = ["health", "admin"].map((name) => ({
  name,
  request: { url: `a.test/${name}` },
  expect: { backend: "web" },
}));
const folder = new Folder().write({
  "app.json": asList([...services, ingress("a", { "a.test/": "web" }, { ingressClassName: "haptic" }, annotations)]),
  "tests.json": JSON.stringify({ tests }),
});
const run = (...args) =>
  folder.call([...args, "-f", "app.json", "--library", "nginx-ingress", "--haproxy", testHaproxy("3.4")]);
test.after(() => folder.remove());

test("haptic test needs a verdict only for a request that is not exempt", async () => {
  const { out } = await run("test", "tests.json");
  assert.match(out, /✓ health/);
  assert.match(out, /✗ admin[^]*needs the answer of default\/auth/);
});

test("haptic explain states no condition for an exempt request", async () => {
  const { out } = await run("explain", "http://a.test/health");
  assert.match(out, /The request is forwarded/);
  assert.doesNotMatch(out, /conditional/);
});

test.run();
