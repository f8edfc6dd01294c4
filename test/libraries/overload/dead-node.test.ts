// runner: tier full
// runner: limit 400 s
/** A node drops all packets while HAProxy has connections to its pod. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { setTimeout as sleep } from "node:timers/promises";
import { Pool } from "undici";
import * as assert from "uvu/assert";
import { isolated } from "../../e2e/harness/isolation.ts";
import { until } from "../../support/poll.ts";
import { ingress } from "../harness/index.ts";
import { burst, down, served, untilDown } from "../lifecycle/ejections.ts";
import { concurrentPodSuite, type LivePod } from "../lifecycle/pod.ts";
import { serving, startApp } from "../lifecycle/services.ts";

const { missing } = await isolated(import.meta.filename);
const ip = (command: string): unknown => execFileSync("ip", command.split(" "));
if (missing === undefined) {
  // Without its local route, a node's packets leave through a link on which nothing answers.
  ip("link add void arp off up type veth peer name void-end");
  ip("link set void-end up");
  ip("route add 10.124.0.0/24 dev void");
}

let nodes = 0;
function addNode(): string {
  const address = `10.124.0.${++nodes}`;
  ip(`route add local ${address} dev lo src 10.123.0.1`);
  return address;
}
const killNode = (address: string): unknown => ip(`route del local ${address} dev lo`);
const startApps = (name: string, count: number) =>
  Promise.all(Array.from({ length: count }, (_, i) => startApp(`${name}-${i}`, addNode(), 80)));
const deploy = (pod: LivePod, name: string, apps) =>
  pod.deploy(serving(name, apps), ingress(name, { [`${name}.test/`]: name }));

/** Returns a function that sends a request on each of 30 keep-alive connections, and resolves with the outcomes. */
function keepAliveClients(pod: LivePod, host: string): (method: string) => Promise<string[]> {
  const pool = new Pool(`http://${pod.address}:8080`, { connections: 30, keepAliveTimeout: 60_000 });
  const send = async (method: string): Promise<string> => {
    const { statusCode, body } = await pool.request({ method, path: "/", headers: { host } });
    await body.dump();
    return String(statusCode);
  };
  return (method) => Promise.all(Array.from({ length: 30 }, () => send(method).catch(() => "closed")));
}

concurrentPodSuite("a dead node", { missing }, (test) => {
  for (const [method, pods] of [
    ["GET", 3],
    ["POST", 3],
    ["GET", 1],
  ] as const) {
    test(`a ${method} on an idle connection to one of ${pods} pods ends before its timeout`, async (pod) => {
      const name = `${method.toLowerCase()}${pods}`;
      const apps = await startApps(name, pods);
      for (const app of apps) app.delayMs = 200;
      await deploy(pod, name, apps);
      const send = keepAliveClients(pod, `${name}.test`);
      await send(method);
      await send(method);
      killNode(apps[0].address);
      const start = performance.now();
      const newClients = sleep(200)
        .then(() => burst(pod, `${name}.test`))
        .catch(() => {});
      const outcomes = await send(method);
      console.log(`${name}: ${Math.round(performance.now() - start)} ms`, new Set(outcomes));
      await newClients;
      assert.not.ok(outcomes.includes("504"));
      // The log file is written asynchronously, so the clients can notice first.
      const disconnected = () => pod.log().match(new RegExp(`(?<=server_disconnected.*)${name}-\\d`, "g"));
      await until("the agent logs the disconnection", () => disconnected() !== null);
      assert.equal([...new Set(disconnected())], [apps[0].name]);
      if (pods > 1) assert.equal([...new Set(await send(method))], ["200"]);
    });
  }

  test("when two of three pods die, no new client is reset, and each pod's requests are ended once", async (pod) => {
    const apps = await startApps("pair", 3);
    for (const app of apps) app.delayMs = 200;
    await deploy(pod, "pair", apps);
    const send = keepAliveClients(pod, "pair.test");
    await send("GET");
    await send("GET");
    for (const { address } of apps.slice(0, 2)) killNode(address);
    const held = send("GET");
    const disconnected = () => pod.log().match(/(?<=server_disconnected.*)pair-\d/g) ?? [];
    const newClients: Promise<unknown>[] = [];
    const arrive = () => newClients.push(pod.outcome("pair.test").catch(() => "reset"));
    await until(
      "both pods are disconnected",
      () => arrive() && new Set(disconnected()).size === 2,
      { deadlineMs: 40_000 },
      70,
    );
    assert.not.ok((await held).includes("504"));
    // A request gets 503 if each of its attempts goes to a dead pod.
    const failures = (await Promise.all(newClients)).filter((outcome) => outcome !== "pair-2" && outcome !== 503);
    assert.equal(failures, []);
    assert.equal(await served(pod, "pair.test"), ["pair-2"]);
    assert.equal(disconnected().toSorted(), ["pair-0", "pair-1"]);
    assert.equal((await down(pod, "pair")).toSorted(), ["pair-0", "pair-1"]);
  });

  test("a stream that was idle when its node died ends, and those of other pods continue", async (pod) => {
    const apps = await startApps("streams", 3);
    await deploy(pod, "streams", apps);
    const streams = await Promise.all(apps.map(() => pod.openStream("streams.test")));
    killNode(apps[0].address);
    await burst(pod, "streams.test");
    await until(
      "the stream ends",
      async () => !(await pod.runtime("show sess")).includes("srv=streams-0"),
      { deadlineMs: 30_000 },
      200,
    );
    const open = await Promise.all(streams.map((stream) => stream.isOpen()));
    assert.is(open.filter(Boolean).length, 2);
    for (const stream of streams) stream.close();
  });

  test("a pod that pauses, with an unread upload and a full accept queue, keeps its requests", async (pod) => {
    const paused = { name: "paused", address: addNode(), port: 80 };
    const child = spawn(process.execPath, [
      "-e",
      `require("http").createServer((request, response) => request.resume().on("end", () => response.end("paused")))
        .listen({ host: "${paused.address}", port: 80, backlog: 1 }, () => console.log())`,
    ]);
    await once(child.stdout, "data");
    await deploy(pod, "slow", [paused]);
    child.kill("SIGSTOP");
    const upload = pod.get("slow.test", { method: "POST", body: "x".repeat(20_000_000) });
    await until("the upload runs", async () => (await pod.runtime("show sess")).includes("srv=paused"));
    await deploy(pod, "slow", [paused, ...(await startApps("slow", 2))]);
    const others: Promise<unknown>[] = [];
    await untilDown(pod, "slow", ["paused"], async () => others.push(pod.get("slow.test")));
    await sleep(12_000);
    child.kill("SIGCONT");
    assert.is((await upload).body, "paused");
    await Promise.all(others);
    child.kill();
  });
});
