/** Routes that send to a cluster IP fall back while their Service has no pods. */
import * as assert from "uvu/assert";
import { native } from "../annotations/fixtures.ts";
import { backendRef } from "../gateway/objects.ts";
import { settle } from "../growth/shared-cluster.ts";
import { ingress, startBackend, workload } from "../harness/index.ts";
import { httpRoute, podSuite } from "../lifecycle/pod.ts";
import { policy, uses } from "../policies/fixtures.ts";
import { canaryOf, outcomesOf, selecting, sliceOf, traefikRoute, WITH_TRAEFIK } from "./fixtures.ts";

const mesh = await startBackend("mesh");
const pages = workload(await startBackend("pages"));
const main = workload(await startBackend("main"));
const ports = [{ name: "http", port: mesh.port }];
const web = (spec = {}) => selecting("web", ports, { clusterIP: mesh.address, ...spec });
const withPods = (...states) =>
  sliceOf(
    "web",
    ports,
    states.map((conditions) => ({ address: "127.0.0.2", conditions })),
  );

const UPSTREAM = { "service-upstream": true };
const FALLBACK = { "default-backend": "pages" };
const site = (name, annotations) =>
  ingress(name, { [`${name}.test/`]: `web:${mesh.port}` }, {}, native({ ...UPSTREAM, ...annotations }));
const gatewaySite = (name, spec, rule = {}) => [
  policy(name, { backend: { serviceUpstream: true }, ...spec }),
  httpRoute(name, "web", { backendRefs: [backendRef("web", { port: mesh.port })], ...uses(name), ...rule }),
];
const errorPages = { service: { name: "pages" } };
const routes = [
  site("fallback", FALLBACK),
  site("page", { ...FALLBACK, "custom-errors": "503" }),
  site("alone"),
  site("missing", { "default-backend": "absent" }),
  gatewaySite("fallback", { errorPages }),
  gatewaySite("deadline", { errorPages }, { timeouts: { request: "30s" }, retry: { attempts: 2 } }),
  gatewaySite("alone"),
  traefikRoute("fallback", { name: "web", port: mesh.port, nativeLB: true }, FALLBACK),
  canaryOf("web", UPSTREAM, mesh.port),
];
const WITHOUT_PODS = {
  "fallback.test": "pages",
  "page.test": "pages",
  "alone.test": "mesh",
  "missing.test": "mesh",
  "fallback.gateway.test": "pages",
  "deadline.gateway.test": "pages",
  "alone.gateway.test": "mesh",
  "fallback.traefik.test": "pages",
  "web.canary.test": "main",
};
const HOSTS = Object.keys(WITHOUT_PODS);
const WITH_PODS = Object.fromEntries(HOSTS.map((host) => [host, "mesh"]));
const outcomes = async (pod, options) =>
  Object.fromEntries((await outcomesOf(pod, HOSTS, options)).map((outcome, index) => [HOSTS[index], outcome]));

const withoutFallback = { ...WITH_TRAEFIK, extraContext: { serviceUpstreamFallback: false } };
podSuite("routes to a cluster IP without serviceUpstreamFallback", withoutFallback, (test) => {
  test("they reach a mesh whose pods are all in other clusters", async (pod) => {
    await pod.deploy(...routes, pages, main, web(), withPods());
    assert.equal(await outcomes(pod), WITH_PODS);
  });
});

podSuite("routes to a cluster IP", WITH_TRAEFIK, (test) => {
  test("they follow a scale to zero and back without a reload", async (pod) => {
    await pod.deploy(...routes, pages, main, web(), withPods({}));
    for (const [slice, expected] of [
      [withPods(), WITHOUT_PODS],
      [withPods({ ready: true }), WITH_PODS],
      [withPods({ ready: false }), WITHOUT_PODS],
      [withPods({ ready: false, serving: true, terminating: true }), WITH_PODS],
    ]) {
      assert.is(await pod.deploy(slice), "runtime");
      for (const http2 of [false, true]) assert.equal(await outcomes(pod, { http2 }), expected);
    }
  });

  test("a Service without a selector keeps its requests", async (pod) => {
    await pod.deploy(web({ selector: undefined }), withPods());
    assert.equal(await outcomes(pod), WITH_PODS);
  });

  test("a default backend without pods takes no requests", async (pod) => {
    await pod.deploy(web(), { ...pages[1], endpoints: [] });
    assert.equal(await outcomes(pod), { ...WITH_PODS, "web.canary.test": "main" });
    await pod.deploy(pages);
    assert.equal(await outcomes(pod), WITHOUT_PODS);
  });

  test("the work for a scale to zero does not grow with the routes", async ({ libraries }) => {
    const countRuns = async () => {
      await settle(libraries.put(withPods({})));
      return (await settle(libraries.put(withPods()))).runs;
    };
    const before = await countRuns();
    for (const name of ["a", "b", "c"]) libraries.put(site(name, FALLBACK), gatewaySite(name, { errorPages }));
    assert.is(await countRuns(), before);
  });
});
