// runner: tier full
// runner: limit 600 s
/** Client lists through edits, outages, restarts and failovers, with two controllers and two pods. */
import { once } from "node:events";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { AllowList } from "../../../src/adapters/httpcontent/index.ts";
import { readPublication } from "../../../src/adapters/publish/index.ts";
import { checkInputs } from "../../../src/toolkit/doctor/checks/reported.ts";
import { Release } from "../../../src/toolkit/doctor/release.ts";
import { configMap } from "../../libraries/annotations/fixtures.ts";
import { missingHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { CONFIG } from "../harness/configuration.ts";
import { awaitAnswers } from "./answers.ts";
import { jwksUrl as urlOf, responses } from "./issuer.ts";
import { awaitFault, awaitStatuses, down, PROXY, serve, whileStatusesHold, workerPids } from "./list-clients.ts";
import { clusterObjects, endpoints, ingress, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const AGENT_METRICS = 9101;
const AGE = 'haptic_client_list_stale_seconds{list="bans"}';
const clientLists = {
  bans: { action: "deny", routes: "all", url: urlOf("/bans"), interval: "1s" },
  country: { action: "allow", routes: "named", url: urlOf("/country"), interval: "1s" },
  staff: { action: "deny", routes: "named", configMap: "default/staff" },
};
const test = needing(base, missingHaproxy("3.4"));
const system = new System({
  libraries: ["client-lists"],
  extraContext: { clientLists, trustedProxies: [PROXY] },
  controller: { metricsPort: 0, metricsHost: "127.0.0.1" },
  agentMetricsPort: AGENT_METRICS,
});
test.after(() => system.close());

const readMetric = async (origin, series) => {
  const lines = (await (await fetch(`http://${origin}/metrics`)).text()).split("\n");
  return Number(lines.find((line) => line.startsWith(`${series} `))?.split(" ")[1]);
};
const leaderMetric = async (series) => readMetric(`127.0.0.1:${(await system.leader()).handle.metricsPort}`, series);
const storedLists = () => system.api.objects.list("v1", "Secret").filter(({ type }) => type?.endsWith("/address-list"));

/** Scattered addresses, of which the tests use none. */
const MANY = Array.from({ length: 100_000 }, (_, index) => {
  const bits = Math.imul(index + 1, 2_654_435_761) >>> 0;
  return `${11 + (bits % 100)}.${(bits >>> 8) & 255}.${(bits >>> 16) & 255}.${bits >>> 24}\n`;
}).join("");

test("sources that have never answered close only the routes that depend on them", async () => {
  responses["/bans"] = responses["/country"] = down;
  await system.start([
    ...(await clusterObjects()),
    ...["ann", "bob", "cat"].flatMap(workload),
    ingress("ann", "site", ["/"]),
    ingress("bob", "site", ["/"], { "client-lists": "country" }),
    ingress("cat", "site", ["/"], { "client-lists": "staff" }),
  ]);
  await awaitStatuses(system, { "ann.test 192.0.2.1": 200, "bob.test 192.0.2.1": 503, "cat.test 192.0.2.1": 503 });
  await awaitFault(system, /ClientListUnavailable/);
  await awaitFault(system, /status 503\. The list country has had no answer yet/);
});

test("first answers, edits and a deleted ConfigMap apply without a reload, and never admit a listed client", async () => {
  const before = await workerPids(system);
  serve("/bans", "198.51.100.7\n");
  serve("/country", "192.0.2.0/24\n2001:db8:1::/48\n");
  const staff = (list) => configMap("staff", { list });
  system.put(staff("192.0.2.9"));
  await awaitStatuses(system, {
    "ann.test 198.51.100.7": 403,
    "bob.test 2001:db8:1::1": 200,
    "bob.test 203.0.113.1": 403,
    "cat.test 192.0.2.1": 200,
  });
  await whileStatusesHold(system, { "cat.test 192.0.2.9": [403, 503], "bob.test 192.0.2.1": 200 }, async () => {
    system.put(staff("192.0.2.8/29\n2001:db8:bad::/48"));
    await awaitStatuses(system, { "cat.test 2001:db8:bad::1": 403 });
    for (let round = 0; round < 3; round++) {
      system.remove(staff(""));
      await awaitStatuses(system, { "cat.test 192.0.2.1": 503 });
      system.put(staff("192.0.2.9"));
      await awaitStatuses(system, { "cat.test 192.0.2.1": 200 });
    }
  });
  assert.equal(await workerPids(system), before);
});

test("in a list of 100,000 entries, a ban needs no reload, and only Secrets have the addresses", async () => {
  serve("/bans", `${MANY}198.51.100.8\n`);
  await awaitStatuses(system, { "ann.test 198.51.100.8": 403, "ann.test 198.51.100.7": 200 });
  await system.settle();
  const before = await workerPids(system);
  serve("/bans", `198.51.100.7\n${MANY}198.51.100.8\n`);
  await awaitStatuses(system, { "ann.test 198.51.100.7": 403 });
  await system.settle();
  assert.equal(await workerPids(system), before);
  assert.is(await leaderMetric('haptic_client_list_entries{list="bans"}'), new Set(MANY.split("\n")).size + 1);
  const published = await eventually("the list is published", async () => {
    const { plan } = await readPublication(system.client, "default", CONFIG.name, AbortSignal.timeout(60_000));
    const file = plan.files.get("maps/client-list-bans.map");
    return file.size > MANY.length && file;
  });
  assert.ok(published.secret);
});

test("each pod counts the requests that a list rejects", async () => {
  const [{ address }] = system.pods;
  const series = 'haptic_client_list_requests_total{list="bans",result="denied"}';
  const before = await readMetric(`${address}:${AGENT_METRICS}`, series);
  await Promise.all(Array.from({ length: 20 }, () => awaitStatuses(system, { "ann.test 198.51.100.7": 403 })));
  assert.is(await readMetric(`${address}:${AGENT_METRICS}`, series), before + 20);
});

const KEPT = { "ann.test 198.51.100.7": 403, "bob.test 192.0.2.1": 200, "bob.test 203.0.113.1": 403 };

test("the last good lists outlast a hanging source, an error page, an outage and a restart of all controllers", async () => {
  await whileStatusesHold(system, KEPT, async () => {
    responses["/country"] = (response) => once(response, "close");
    system.put(endpoints("ann", "green"));
    await awaitAnswers(system, { "ann.test/": "green" });
    serve("/bans", "<h1>Maintenance</h1>");
    await awaitFault(system, /line 1 is not one address or CIDR range\. The list bans stays as it was at 2/);
    responses["/bans"] = responses["/country"] = down;
    await system.settle();
    await eventually("doctor names the list and its age", async () => {
      const release = new Release({ kube: system.client, namespace: "default" }, {}, AbortSignal.timeout(60_000));
      const findings = await Array.fromAsync(checkInputs(release));
      return findings.some(({ cause }) => cause.includes("The list bans stays as it was at"));
    });
    const age = await leaderMetric(AGE);
    assert.ok(age > 0);
    await system.restartAll();
    await awaitFault(system, /status 503\. The list bans stays as it was at 2/);
    await system.settle();
    assert.ok((await leaderMetric(AGE)) > age);
  });
});

test("a standby that missed an unban takes over with the former leader's list", async () => {
  const { name } = await system.leader();
  const standby = name === "a" ? "b" : "a";
  await system.stopReplica(standby);
  await system.startReplica(standby, true, { httpAllowList: new AllowList("lists.invalid") });
  serve("/bans", "198.51.100.8\n");
  await awaitStatuses(system, { "ann.test 198.51.100.7": 200 });
  await system.settle();
  assert.is(await leaderMetric(AGE), 0);
  await whileStatusesHold(system, { "ann.test 198.51.100.7": 200, "ann.test 198.51.100.8": 403 }, async () => {
    await system.stopReplica(name, "kill");
    system.put(endpoints("ann", "blue"));
    await awaitAnswers(system, { "ann.test/": "blue" });
    await system.settle();
  });
});

test("a removed list loses its Secret, and closes the routes that still name it", async () => {
  assert.is(storedLists().length, 3);
  delete clientLists.country;
  system.configure({});
  await whileStatusesHold(system, { "bob.test 203.0.113.1": [403, 503] }, async () => {
    await awaitStatuses(system, { "bob.test 192.0.2.1": 503, "ann.test 198.51.100.8": 403 });
    await eventually("two lists are stored", () => storedLists().length === 2);
  });
});

test.run();
