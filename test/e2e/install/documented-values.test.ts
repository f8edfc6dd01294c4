/** Documented values serve requests on a real node. One release is upgraded from each set of values to the next. */
// runner: limit 3600 s
import assert from "node:assert/strict";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test as base } from "uvu";
import { mergeAll } from "../../../src/engine/config/index.ts";
import { examples, switches } from "../../cluster/chart/documented-values.ts";
import { crdFiles } from "../../conformance/cluster.ts";
import { gateway, listener, route, rule } from "../../libraries/gateway/objects.ts";
import { provideNode } from "../../parts/real-node.ts";
import { eventually } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { assertOutput, folder, parsePage } from "../docs/recipe-page.ts";
import { withCertManager } from "./cert-manager.ts";
import { chart, HOST, Release, until } from "./release.ts";

const test = needing(base, (await provideNode())?.reason);
const release = new Release();
/** Two releases and their surge pods must fit on a node with two cores. */
const SMALL = [
  "--set=controller.replicas=1,haproxy.replicas=1,haproxy.drain.quietPeriod=1s",
  // On a busy machine, the probes must not restart a container.
  "controller.startupProbe.failureThreshold=600,controller.livenessProbe.failureThreshold=30",
  "haproxy.agent.startupProbe.failureThreshold=600",
].join();
let node;
let revision = 0;

const settled = (check) => eventually("the check passes", async () => (await check(), true), 90_000, 500);
const curl = (url, host = HOST) => node.exec(["curl", "-si", `-m${scaled(5)}`, "-H", `Host: ${host}`, url]);
const field = (object, path) => node.kubectl("get", object, `--output=jsonpath={${path}}`);
const balancerOf = (name) =>
  until(`${name} has an address`, () => release.get(`service/${name}`, "{.status.loadBalancer.ingress[0].ip}"));
const reportedAddress = () => field("ingress/web", ".status.loadBalancer.ingress[*].ip");
const nodeAddress = () => field("node/node1", '.status.addresses[?(@.type=="InternalIP")].address');

/** Upgrades to the values and requests a route. A response header proves that their configuration has answered. */
async function serve(values, ...flags) {
  const marker = `x-revision: ${++revision}`;
  const template = `http-after-response set-header ${marker.replace(":", "")}\n`;
  const marked = { controller: { config: { templateSnippets: { "frontend-extra-900-revision": { template } } } } };
  await release.upgrade(mergeAll([values, marked]), chart, SMALL, ...flags);
  const isOn = (key) => values.controller?.templateLibraries?.[key]?.enabled !== false;
  const status = isOn("ingress") || isOn("gateway") ? 200 : 404;
  await settled(async () => {
    const needsGateway = !isOn("ingress") && isOn("gateway");
    const address = await (needsGateway ? field("gateway/edge", ".status.addresses[0].value") : release.address());
    assert.match(await curl(`http://${address}/`), new RegExp(`^HTTP/1.1 ${status} [^]*^${marker}\r`, "m"));
  });
}

/** Runs a recipe's commands as written, with the test's image. */
async function follow(name) {
  const { files, valuesFiles, setup, checks } = parsePage(name, readFileSync(join(folder, name), "utf8"));
  for (const [file, text] of [...files, ...valuesFiles]) writeFileSync(join(node.folder, file), text);
  const run = (command) => node.exec(["sh", "-c", `cd ${node.folder} && ${command}`]);
  const image = `localhost/haptic,image.tag=test ${SMALL}`;
  for (const command of setup) {
    if (command.startsWith("helm ")) {
      await run(command.replace("./charts/haptic", chart).replace("REGISTRY/haptic", image));
    }
    // On a busy machine, a new controller's webhook may time out and ask for another try.
    else {
      await settled(() => run(command));
    }
  }
  for (const check of checks) await settled(async () => assertOutput(check, await run(check.command)));
}

// uvu hides errors that hooks throw, so the start is a test.
test("the test cluster starts and accepts a Gateway and an Ingress with an HTTPS redirect", async () => {
  await release.start();
  ({ node } = release);
  await node.kubectl("create", ...crdFiles().map((file) => `--filename=${file}`));
  const items = [gateway("edge", [listener("http", "HTTP", 80)]), route("web", [rule("/", "web")])].map(
    ({ metadata: { name }, ...object }) => ({ ...object, metadata: { name } }),
  );
  // The new kinds are not served at once.
  await settled(() =>
    node.exec(["kubectl", "apply", "-f", "-"], JSON.stringify({ apiVersion: "v1", kind: "List", items })),
  );
  const redirecting = ["--rule=secure.example.com/*=web:80", "--annotation=haproxy-haptic.org/https-redirect=true"];
  await node.kubectl("create", "ingress", "secure", "--class=haptic", ...redirecting);
});
test.after(() => release.stop());

test("the bare-metal install guide's commands give the documented output", () => follow("bare-metal.md"));

test("with hostNetwork, a reloaded HAProxy runs as non-root with only NET_BIND_SERVICE", async () => {
  const [pod] = await release.podsOf("loadbalancer");
  // The recipe's Gateway needed a reload, so the newest process comes from the master's second exec.
  const status = await release.kubectl(
    "exec",
    pod,
    "-c",
    "haproxy",
    "--",
    "sh",
    "-c",
    "cat /proc/$(pidof -s haproxy)/status",
  );
  for (const line of [/^Uid:\t65532\t65532/m, /^CapEff:\t0+400$/m, /^NoNewPrivs:\t1$/m]) assert.match(status, line);
  assert.equal(await reportedAddress(), await nodeAddress());
  assert.equal(await release.kubectl("get", "service/haptic", "--ignore-not-found"), "");
});

test("a DaemonSet with host ports serves on the node's address, and Ingress status reports that address", async () => {
  await node.kubectl("delete", "gateway/metal", "--ignore-not-found");
  const haproxy = { kind: "DaemonSet", hostPorts: { http: 80, https: 443 }, service: { type: "ClusterIP" } };
  await serve({ haproxy, controller: { templateLibraries: { nodeAddresses: { enabled: true } } } }, "--no-hooks");
  await settled(async () => assert.equal(await reportedAddress(), await nodeAddress()));
  assert.match(await curl(`http://${await nodeAddress()}/`), /hello/);
});

/** What an example promises beyond serving a request: a title, whether values are that example, and the check. */
const promises = [
  [
    "plain HTTP is redirected to HTTPS, but requests on the TLS offload port are not",
    ({ haproxy }) => haproxy?.service?.https?.targetPort === "offload",
    async () => {
      const address = await balancerOf("haptic");
      assert.match(
        await curl(`http://${address}/`, "secure.example.com"),
        /^location: https:\/\/secure.example.com\//m,
      );
      assert.match(await curl(`http://${address}:443/`, "secure.example.com"), /^HTTP\/1.1 200/);
    },
  ],
  [
    "the internal Service serves traffic, and Ingress status has the main Service's address",
    ({ haproxy }) => haproxy?.service?.internal,
    async () => {
      assert.match(await curl(`http://${await balancerOf("haptic-internal")}/`), /hello/);
      assert.equal(await reportedAddress(), await balancerOf("haptic"));
    },
  ],
  [
    "Ingress status has the node's address",
    ({ controller }) => controller?.templateLibraries?.nodeAddresses,
    async () => assert.equal(await reportedAddress(), await nodeAddress()),
  ],
];

/** Values such as `rbac.create=false` serve nothing until the user supplies those objects. */
const complete = examples.filter(({ values }) => !JSON.stringify(values).includes('"create":false'));
for (const [index, { name, values }] of complete.entries()) {
  // The hook Jobs are slow, and the controller repeats preflight's checks.
  const upgrade = () => serve(values, ...(index === 0 ? [] : ["--no-hooks"]));
  test(`an Ingress is served with the values in ${name}`, () =>
    values.tls?.source === "certManager" ? withCertManager(release, upgrade) : upgrade());
  for (const [title, , check] of promises.filter(([, applies]) => applies(values))) {
    test(`with the Helm values in ${name}, ${title}`, () => settled(check));
  }
}

test("the docs have example Helm values for common setups, such as TLS termination at an external load balancer", () => {
  for (const [title, applies] of promises) {
    assert.ok(
      complete.some(({ values }) => applies(values)),
      title,
    );
  }
});

test("a deleted HAProxy pod still drains connections when the user's preStop hook fails", async () => {
  const command = ["sh", "-c", "touch /tmp/hook-ran; exit 1"];
  const slowDrain = "--set=haproxy.drain.quietPeriod=20s";
  await serve({ haproxy: { lifecycle: { preStop: { exec: { command } } } } }, "--no-hooks", slowDrain);
  const [pod] = await release.podsOf("loadbalancer");
  const address = await release.get(`pod/${pod}`, "{.status.podIP}");
  await release.kubectl("delete", "pod", pod, "--wait=false");
  await settled(async () => assert.match(await curl(`http://${address}:8404/ready`), /draining/));
  await release.kubectl("exec", pod, "-c", "haproxy", "--", "test", "-e", "/tmp/hook-ran");
});

test("the documented commands for running an internal and an external HAPTIC installation print the output that the guide shows", async () => {
  try {
    await follow("internal-and-external.md");
  } finally {
    await node.helm("uninstall", "haptic-internal", "--namespace=haptic-internal", "--ignore-not-found");
  }
});

for (const { name, values } of switches) {
  test(`an Ingress is served with these template libraries toggled: ${name}`, () => serve(values, "--no-hooks"));
}

test.run();
