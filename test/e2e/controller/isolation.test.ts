// runner: tier ci
/** Bad objects under traffic: other tenants keep deploying, and new pods and controllers still come up. */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { until } from "../../support/poll.ts";
import { route, spec } from "../../unit/controller/isolation/config.ts";
import { get } from "../agent/harness.ts";
import { addHost, CONFIG_NAME, setEndpoints, startStage, startUpstreams } from "./harness.ts";

const PREFIX = "127.92.21";
const first = `${PREFIX}.51`;
const second = `${PREFIX}.52`;
const closeUpstreams = await startUpstreams([first, second], 9080);
const stage = await startStage(PREFIX, { example: true });
const { objects } = stage.api;
const config = { apiVersion: "haproxy-haptic.org/v1alpha1", kind: "HAProxyTemplateConfig" };
const configure = (wanted: object) =>
  objects.apply({ ...config, metadata: { name: CONFIG_NAME, namespace: "default" }, spec: wanted });

test.after(async () => {
  await stage.close();
  await closeUpstreams();
});

const serves = (host: string, upstream: string, pod = stage.pods[0]) =>
  until(
    `${host} reaches ${upstream}`,
    async () => (await get(pod.address, host).catch(() => undefined))?.body === upstream,
    60_000,
  );
const warns = (kind: string, name: string, pattern: RegExp) =>
  until(
    `${kind} ${name} has a Warning Event ${pattern}`,
    () =>
      objects
        .list("v1", "Event")
        .some(
          ({ type, involvedObject: about, reason, message }) =>
            type === "Warning" && about.kind === kind && about.name === name && pattern.test(`${reason} ${message}`),
        ),
    60_000,
  );
const rejected = () =>
  stage
    .controller()
    .variables["inputRejections"]()
    .map(({ object }) => object.name)
    .sort();

/** Requests `host` throughout `work` and returns the sequence of distinct responses. */
async function underTraffic(host: string, work: () => Promise<void>): Promise<string[]> {
  const seen: string[] = [];
  let isDone = false;
  const poll = async () => {
    const wasDone = isDone;
    const { body } = await get(stage.pods[0].address, host);
    if (seen.at(-1) !== body) seen.push(body);
    return wasDone;
  };
  await poll();
  await Promise.all([until("the work is done", poll, 240_000), work().finally(() => (isDone = true))]);
  return seen;
}

function weakChain() {
  const cwd = stage.identities.root;
  const create = (flags: string) =>
    execFileSync("openssl", `req -x509 -nodes ${flags}`.split(" "), { cwd, stdio: "ignore" });
  create("-newkey rsa:1024 -subj /CN=weak -keyout ca.key -out ca.crt");
  create(
    "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -subj /CN=weak.test -CA ca.crt -CAkey ca.key -keyout tls.key -out tls.crt",
  );
  const read = (name: string) => readFileSync(join(cwd, name), "utf8");
  return { "tls.crt": read("tls.crt") + read("ca.crt"), "tls.key": read("tls.key") };
}

test("a certificate that HAProxy rejects is blamed on its Secret, and the route is still served", async () => {
  objects.apply({
    apiVersion: "v1",
    kind: "Secret",
    type: "kubernetes.io/tls",
    metadata: { name: "chain" },
    stringData: weakChain(),
  });
  addHost(stage.api, "bakery", "bakery.test", [first], 9080);
  await serves("bakery.test", first);
  const seen = await underTraffic("bakery.test", async () => {
    addHost(stage.api, "weak", "weak.test", [first], 9080);
    objects.patch(
      { apiVersion: "networking.k8s.io/v1", kind: "Ingress", name: "weak" },
      { spec: { tls: [{ hosts: ["weak.test"], secretName: "chain" }] } },
    );
    setEndpoints(stage.api, "bakery", [second], 9080);
    await warns("Secret", "chain", /HAProxyValidationFailed.*too small/s);
    addHost(stage.api, "late", "late.test", [second], 9080);
    await serves("late.test", second);
    await serves("weak.test", first);
  });
  assert.equal(seen, [first, second], "the endpoint change is never rolled back");
  await stage.restartController();
  await serves("weak.test", first, await stage.addPod());
  assert.equal(rejected(), ["chain"]);
});

test("routes whose edits fail HAProxy validation or rendering still receive endpoint updates", async () => {
  for (const name of ["bakery", "line", "snippet", "root", "a", "b", "c"]) {
    objects.apply(route(name));
    setEndpoints(stage.api, name, [first], 9080);
  }
  configure(spec);
  await serves("root", first);
  objects.apply(route("line", { line: "balanse leastconn" }));
  objects.apply(route("snippet", { fail: "yes" }));
  objects.apply(route("root", { owner: "sales" }));
  await warns("ConfigMap", "line", /HAProxyValidationFailed.*balanse/s);
  await warns("ConfigMap", "snippet", /TemplateFailed.*bad route/s);
  await warns("ConfigMap", "root", /RenderFailed/);
  for (const name of ["bakery", "line", "snippet", "root"]) setEndpoints(stage.api, name, [second], 9080);
  objects.apply(route("late"));
  for (const name of ["bakery", "line", "snippet", "root", "late"]) await serves(name, second);
  await serves("line", second, await stage.addPod());
});

test("a restarted controller serves the last good revision of each invalid object until it is fixed", async () => {
  await stage.restartController();
  await serves("bakery", second, await stage.addPod());
  assert.is(stage.controller().ready(), true);
  assert.equal(rejected(), ["line", "root", "snippet"]);
  for (const name of rejected()) await serves(name, second, stage.pods.at(-1));
  for (const name of rejected()) objects.apply(route(name, { host: `fixed-${name}` }));
  for (const name of ["line", "snippet", "root"]) await serves(`fixed-${name}`, second, stage.pods.at(-1));
  assert.equal(rejected(), []);
});

test("a controller restarted with a broken template gives a new HAProxy pod the last working configuration", async () => {
  await until(
    "the plan is published",
    () =>
      objects
        .list(config.apiVersion, "HAProxyCfg")
        .some(
          ({ spec, status }) =>
            spec.content.includes("backend late") && status?.metadata?.contentSize === spec.content.length,
        ),
    60_000,
  );
  configure({ ...spec, haproxyConfig: { template: "{{ typo }}" } });
  await stage.restartController();
  const pod = await stage.addPod();
  await serves("late", second, pod);
  assert.is(stage.controller().ready(), false);
  await warns(config.kind, CONFIG_NAME, /RetainedConfigActive/);
  setEndpoints(stage.api, "late", [first], 9080);
  configure(spec);
  await serves("late", first, pod);
});

test.run();
