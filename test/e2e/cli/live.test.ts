// runner: tier full
// runner: open realm
// runner: needs haproxy, helm, kubernetes
/** `haptic live` through a real API server. A stand-in for the kubelet leads to the real controller's page. */
import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:https";
import { connect } from "node:net";
import { join } from "node:path";
import { test as base } from "uvu";
import { WebSocketServer } from "ws";
import { findChromium, launch } from "../../browser/chromium.ts";
import { issue, startBackend } from "../../libraries/harness/index.ts";
import { missingPrograms } from "../../parts/index.ts";
import { eventually, until } from "../../support/poll.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { InstalledRelease } from "../harness/release.ts";
import { Folder, root } from "./harness.ts";

const test = needing(base, missingPrograms("helm", "kubectl", "kube-apiserver", "etcd"));
const installed = new InstalledRelease();
const folder = new Folder();
const PREFIX = "127.91.64";
const standby = await startBackend("controller-2");
const PAGES = {
  "controller-1": { host: `${PREFIX}.3`, port: 8080 },
  "controller-2": { host: standby.address, port: standby.port },
};
const commands = [];
let kubelet;
const tunnels = new Set();
/** While this is set, new tunnels hang. */
let isHanging = false;

/** The tunnel passes nothing on from now on, not even its end. */
function hang(tunnel) {
  tunnel.pause();
  tunnel.send = tunnel.close = () => {};
}

/** Channel 0 carries data and channel 1 errors. Each starts with the port's number. */
function forward(tunnel, { url }) {
  const [, pod, port] = /^\/portForward\/edge\/(.+)\?port=(\d+)$/.exec(url);
  assert.equal(port, "8080");
  const send = (channel, bytes) => tunnel.send(Buffer.concat([Buffer.of(channel), bytes]));
  for (const channel of [0, 1]) send(channel, Buffer.of(port & 255, port >> 8));
  tunnels.add(tunnel);
  if (isHanging) hang(tunnel);
  const socket = connect(PAGES[pod]);
  socket.on("data", (chunk) => send(0, chunk));
  socket.on("error", ({ code }) => send(1, Buffer.from(code)));
  socket.on("close", () => tunnel.close());
  tunnel.on("message", (message) => socket.write(message.subarray(1)));
  tunnel.on("close", () => socket.destroy());
}

async function startNode() {
  const { certificate: cert, key } = await issue(["node"]);
  kubelet = createServer({ cert, key }, (_, response) => response.writeHead(400).end());
  new WebSocketServer({ server: kubelet }).on("connection", forward);
  await once(kubelet.listen(0, `${PREFIX}.4`), "listening");
  const { address, port } = kubelet.address();
  const status = { addresses: [{ type: "InternalIP", address }], daemonEndpoints: { kubeletEndpoint: { Port: port } } };
  const binding = (name) => ({ apiVersion: "v1", kind: "Binding", metadata: { name }, target: { name: "node" } });
  const items = [
    { apiVersion: "v1", kind: "Node", metadata: { name: "node" }, status },
    ...Object.keys(PAGES).map(binding),
  ];
  folder.write({ "node.json": JSON.stringify({ apiVersion: "v1", kind: "List", items }) });
  await installed.kubectl("create -f", join(folder.path, "node.json"));
}

async function live(kubeconfig = installed.plane.kubeconfig) {
  const args = ["live", "-n", "edge", "--crd-name", "haptic", "--port=0", `--kubeconfig=${kubeconfig}`];
  const child = spawn(process.execPath, [join(root, "bin/haptic.mjs"), ...args]);
  const command = { child, url: "", err: "" };
  commands.push(command);
  child.stdout.on("data", (chunk) => (command.url += String(chunk).trim()));
  child.stderr.on("data", (chunk) => (command.err += chunk));
  await until(
    () => `the address is printed: ${command.err}`,
    () => command.url !== "",
    60_000,
  );
  return command;
}

const lease = async () => JSON.parse(await installed.kubectl("get lease -o json")).items[0];
const setHolder = async (holderIdentity) =>
  installed.kubectl(`patch lease ${(await lease()).metadata.name} -p`, JSON.stringify({ spec: { holderIdentity } }));

test.before(async () => {
  await installed.start(PREFIX, {}, { flags: ["--debug-port=8080", `--debug-address=${PREFIX}.3`] });
  await startNode();
  await until("there is a leader", async () => (await lease()).spec?.holderIdentity === "controller-1", 200_000, 1_000);
});
test.after(async () => {
  for (const { child } of commands) child.kill();
  for (const tunnel of tunnels) tunnel.terminate();
  kubelet?.close();
  folder.remove();
  await installed.close();
});

test("haptic live serves the leader's page on loopback, and ends at Ctrl-C", async () => {
  const { url, err, child } = await live();
  assert.match(url, /^http:\/\/127\.0\.0\.1:\d+\/live\/$/);
  assert.match(err, /the leader, controller-1/);
  for (const path of ["", "page.css", "statecharts"]) {
    const direct = await (await fetch(`http://${PREFIX}.3:8080/live/${path}`)).text();
    assert.equal(await (await fetch(url + path)).text(), direct);
  }
  await eventually("it leads", async () => (await (await fetch(`${url}api/health`)).json()).isLeader);
  const stream = (await fetch(`${url}stream`)).body.getReader();
  assert.ok((await stream.read()).value.length > 0);
  child.kill("SIGINT");
  assert.deepEqual(await once(child, "exit"), [0, null]);
});

const chromium = findChromium();
const browserTest = needing(test, chromium ? undefined : "needs Chromium: apt-get install chromium");

browserTest("behind haptic live, the page is marked as old while tunnels hang, and then gets new ones", async () => {
  const { url, child } = await live();
  const browser = await launch(chromium);
  try {
    const health = await browser.newPage();
    const statecharts = await browser.newPage();
    await health.goto(url);
    await statecharts.goto(`${url}statecharts`);
    await health.locator("#who", { hasText: "leader" }).waitFor();
    await statecharts.locator("#connection", { hasText: "live" }).waitFor();
    isHanging = true;
    tunnels.forEach(hang);
    await statecharts.locator("#connection", { hasText: "no updates" }).waitFor();
    for (const page of [health, statecharts]) {
      await page.locator("#age").waitFor();
      assert.doesNotMatch(await page.locator("header").innerText(), /live|leader/);
    }
    isHanging = false;
    // The browser may try each of its six open connections first.
    for (const page of [health, statecharts]) {
      await page.locator("#age").waitFor({ state: "hidden", timeout: scaled(100_000) });
    }
    assert.equal(await statecharts.locator("#connection").innerText(), "live");
    child.kill("SIGINT");
    await until("Ctrl-C ends it, although old tunnels still hang", () => child.exitCode === 0);
  } finally {
    isHanging = false;
    await browser.close();
  }
});

test("haptic live names a missing permission, a wrong namespace and a port in use", async () => {
  await installed.kubectl(
    "create role reader --verb=get,list --resource=pods,leases,deployments,htplcfg,haproxytemplatelibraries",
  );
  await installed.kubectl("create rolebinding reader --role=reader --serviceaccount=edge:default");
  const command = await live(
    installed.kubeconfigWith((await installed.kubectl("create token default")).trim(), "reader"),
  );
  await assert.rejects(fetch(command.url));
  await until(
    () => `the error is printed: ${command.err}`,
    () => /pods\/portforward/.test(command.err),
  );

  const run = (...args) => folder.haptic(["live", ...args], "", { KUBECONFIG: installed.plane.kubeconfig });
  for (const [args, hint] of [
    [["-n", "default"], /--namespace/],
    [["-n", "edge", "--port", new URL(command.url).port], /another port/],
  ]) {
    const { code, err } = await run(...args);
    assert.equal(code, 2);
    assert.match(err, hint);
  }
});

test("haptic live follows a new leader, and shows any pod while there is none", async () => {
  const command = await live();
  await fetch(command.url);
  await installed.controller.end(5_000);
  await setHolder("controller-2");
  await eventually(
    "the new leader answers",
    async () => (await (await fetch(command.url)).json()).service === "controller-2",
  );
  await setHolder("");
  const after = () => command.err.split("the leader, controller-2")[1] ?? "";
  await until("it falls back", () => after().includes("There is no leader. Forwarding to controller-1"));
  // A first request may still take a connection that is being closed.
  await until("the kubelet's error is printed", async () => {
    await fetch(command.url).catch(() => {});
    return after().includes("pod edge/controller-1: ECONNREFUSED");
  });
});

test.run();
