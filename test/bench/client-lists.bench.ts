// runner: limit 900 s
/** What a client list of 100,000 addresses costs a request, an idle controller and a ban in another list. */
import { setTimeout as sleep } from "node:timers/promises";
import { test } from "uvu";
import { jwksUrl as urlOf, responses } from "../e2e/system/issuer.ts";
import { awaitStatuses, fromUrl, PROXY, serve } from "../e2e/system/list-clients.ts";
import * as objects from "../e2e/system/objects.ts";
import { System } from "../e2e/system/system.ts";
import { workload } from "../libraries/harness/index.ts";
import { site, withEdge } from "../libraries/routes/site.ts";
import { recordRow } from "../support/report.ts";
import { needing } from "../support/skip.ts";
import { cpuMs } from "./cluster/usage.ts";
import { count, missingValgrind } from "./requests/instructions.ts";
import { ONE_THREAD, startPod } from "./requests/subjects.ts";

const IDLE_MS = 120_000;
const BANS = 10;
const LIST_URL = "https://lists.test/bans";

/** Scattered addresses, of which the clients use none. */
const ADDRESSES = Array.from({ length: 100_000 }, (_, index) => {
  const bits = Math.imul(index + 1, 2_654_435_761) >>> 0;
  return `${11 + (bits % 100)}.${(bits >>> 8) & 255}.${(bits >>> 16) & 255}.${bits >>> 24}`;
});

function record(name: string, value: number, floor: number): void {
  const figures = { p50: value, p95: value, p99: value, max: value };
  recordRow({ name, objects: ADDRESSES.length, ...figures, floor, ratio: value / floor });
}

/** The instructions of a request on a route with these annotations. */
async function countRequest(pod, options = {}, annotations = {}): Promise<number> {
  const rendered = await withEdge({ ...options, snippets: { "global-settings-900-threads": ONE_THREAD } })
    .put(workload({ name: "web", address: pod.address, port: pod.port }), site("shop", annotations))
    .render();
  const { shop } = await count(rendered, [{ name: "shop", host: "shop.test", objects: [] }]);
  return shop;
}

const withList = (routes: string) => ({
  libraries: ["client-lists"],
  extraContext: { clientLists: { bans: { action: "deny", routes, url: LIST_URL } } },
  http: { [LIST_URL]: ADDRESSES.join("\n") },
});

/** Answers as CrowdSec does, whose decisions have a new remaining time in each answer. */
function serveBans(addresses: readonly string[]): void {
  const answers = ["3h59m30.123456789s", "3h59m00.123456789s"].map((duration) => {
    const decision = {
      duration,
      origin: "CAPI",
      scenario: "crowdsecurity/http-bad-user-agent",
      scope: "Ip",
      type: "ban",
    };
    return Buffer.from(JSON.stringify(addresses.map((value, id) => ({ ...decision, id, value }))));
  });
  let served = 0;
  responses["/v1/decisions"] = (response) => response.end(answers[served++ % 2]);
}

/** This process's share of a core, in per cent, once the newest of the bans applies. */
async function measureIdle(system: System, addresses: readonly string[]): Promise<number> {
  serveBans(addresses);
  await awaitStatuses(system, { [`ann.test ${addresses.at(-1)}`]: 403 });
  await system.settle();
  const before = process.cpuUsage();
  await sleep(IDLE_MS);
  const { user, system: kernel } = process.cpuUsage(before);
  return ((user + kernel) / 1_000 / IDLE_MS) * 100;
}

/** This process runs the controller and the agent. Its descendants are HAProxy and the runs of `haproxy -c`. */
function readCpuTime(): { own: number; all: number } {
  const { user, system } = process.cpuUsage();
  return { own: (user + system) / 1_000, all: cpuMs(process) };
}

/** The CPU time of one ban in a list that also has `otherLines`. */
async function measureBan(largeLists: readonly string[], otherLines = ""): Promise<{ own: number; all: number }> {
  const clientLists = { bans: { action: "deny", routes: "all", ...fromUrl("/bans") } };
  for (const name of largeLists) {
    clientLists[name] = { action: "deny", routes: "all", url: urlOf(`/${name}`), interval: "1h" };
    serve(`/${name}`, ADDRESSES.join("\n"));
  }
  serve("/bans", "192.0.2.0\n");
  const extraContext = { clientLists, trustedProxies: [PROXY] };
  const system = new System({ size: 1, libraries: ["client-lists"], extraContext });
  const ban = async (client: string): Promise<void> => {
    serve("/bans", `${otherLines}${client}\n`);
    await sleep(1_500);
    await awaitStatuses(system, { [`ann.test ${client}`]: 403 });
    await system.settle();
  };
  try {
    const route = objects.ingress("ann", "site", ["/"]);
    await system.start([...(await objects.clusterObjects()), ...objects.workload("ann"), route]);
    for (let index = 1; index <= 3; index++) await ban(`198.51.100.${index}`);
    const before = readCpuTime();
    for (let index = 1; index <= BANS; index++) await ban(`192.0.2.${index}`);
    const after = readCpuTime();
    return { own: (after.own - before.own) / BANS, all: (after.all - before.all) / BANS };
  } finally {
    await system.close();
  }
}

test("one ban joins a small list, alone and beside three large ones, or a large list", async () => {
  const alone = await measureBan([]);
  const beside = await measureBan(["first", "second", "third"]);
  record("one ban, ms of the controller and the agent", beside.own, alone.own);
  record("one ban, ms with HAProxy and its checks", beside.all, alone.all);
  const inside = await measureBan([], `${ADDRESSES.join("\n")}\n`);
  record("one ban in a large list, ms with HAProxy and its checks", inside.all, alone.all);
});

needing(test, missingValgrind())("a request passes a large list", async () => {
  const pod = await startPod();
  try {
    const plain = await countRequest(pod);
    record("list for all routes, instructions", await countRequest(pod, withList("all")), plain);
    record("named list, instructions", await countRequest(pod, withList("named"), { "client-lists": "bans" }), plain);
  } finally {
    await pod.close();
  }
});

test("a controller applies a large list, and then polls it", async () => {
  const bans = { action: "deny", routes: "all", crowdsec: urlOf("/"), keySecret: "default/crowdsec" };
  const extraContext = { clientLists: { bans }, trustedProxies: [PROXY] };
  const system = new System({ size: 1, libraries: ["client-lists"], extraContext });
  serveBans([]);
  try {
    const key = objects.secret("default", "crowdsec", { key: "test" });
    const route = objects.ingress("ann", "site", ["/"]);
    await system.start([...(await objects.clusterObjects()), ...objects.workload("ann"), route, key]);
    const small = await measureIdle(system, ADDRESSES.slice(0, 10));
    record("unchanged list, per cent of a core", await measureIdle(system, ADDRESSES), small);
  } finally {
    await system.close();
  }
});

test.run();
