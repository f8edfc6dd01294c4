// runner: tier full
// runner: limit 400 s
/**
 * Causes the incidents in ./incidents/responses.ts with two controllers and two HAProxy pods. The live page of each
 * controller, `doctor` and `explain` must give the same finding, and it must end after the fix.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { formatExplanation } from "../../../src/diagnosis/client/report.ts";
import { fromCluster } from "../../../src/cli/input/cluster-content.ts";
import { renderSubject } from "../../../src/cli/input/subject.ts";
import { explainForClient } from "../../../src/diagnosis/client/index.ts";
import { Release } from "../../../src/toolkit/doctor/release.ts";
import { diagnose } from "../../../src/toolkit/doctor/report.ts";
import { parseRequest, startSandbox } from "../../../src/diagnosis/explain/index.ts";
import { LiveRoutes } from "../../../src/diagnosis/routes/index.ts";
import { parseViewQuery } from "../../../src/adapters/observe/live/view-query.ts";
import { refusingBackend, send } from "../../libraries/harness/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { scaled } from "../../support/time-factor.ts";
import { site } from "./incidents/incident.ts";
import { picky, podsOn, RESPONSE_INCIDENTS as INCIDENTS, SECRET } from "./incidents/responses.ts";
import { clusterObjects, endpoints, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
const haproxy = { version: "3.4", path: testHaproxy("3.4") };
const pages: { routes: LiveRoutes; status: () => { isLeader: boolean } }[] = [];
function createRoutes(current, status): LiveRoutes {
  const routes = new LiveRoutes({ current, status, haproxy: haproxy.path });
  pages.push({ routes, status });
  return routes;
}
const system = new System({ controller: { routes: createRoutes } });
test.after(async () => {
  await Promise.all(pages.map(({ routes }) => routes.close()));
  await system.close();
});

/** Everything that the tools have shown. */
const outputs: unknown[] = [];
const shown = <T>(output: T): T => (outputs.push(output), output);
const put = (...objects) =>
  system.put(...objects.map((object) => ({ ...object, metadata: { ...object.metadata, uid: undefined } })));
const published = () => system.api.objects.list("haproxy-haptic.org/v1alpha1", "HAProxyCfg")[0];

/** Sends two requests to each HAProxy pod. */
async function request(namespace: string, path = "/"): Promise<(number | string)[]> {
  const options = { host: `${namespace}.test`, port: 8080, path: `${path}?${SECRET}`, headers: { cookie: SECRET } };
  const responses = await Promise.all([...system.pods, ...system.pods].map(({ address }) => send(address, options)));
  return [...new Set(responses.map(({ status, outcome }) => (status === 200 ? outcome : status)))];
}

const pageOf = (role: string): LiveRoutes =>
  pages.find(({ status }) => status().isLeader === (role === "leader"))!.routes;
const readView = async (role: string, view: string, query = {}) =>
  shown((await pageOf(role).read(parseViewQuery(view, new URLSearchParams(query)))).body);
const rowOf = async (role: string, namespace: string) =>
  (await readView(role, "routes")).rows.find(({ host }) => host === `${namespace}.test`);

async function runDoctor() {
  const cluster = { kube: system.client, namespace: "default" };
  const { findings, incomplete } = shown(await diagnose(new Release(cluster, {}, AbortSignal.timeout(scaled(60_000)))));
  const isOwn = ({ check }): boolean => check === "backends" || check === "routes";
  assert.equal(incomplete.filter(isOwn), []);
  return findings.filter(isOwn);
}

async function explainAll() {
  const content = await fromCluster({ kube: system.client, namespace: "default" });
  const subject = await renderSubject(content, haproxy, {});
  const sandbox = await startSandbox(subject.outcome.result.plan, haproxy.path, false);
  const settings = content.loaded.spec.templatingSettings.extraContext;
  const all = {};
  try {
    for (const { namespace } of INCIDENTS) {
      const probe = parseRequest(`http://${namespace}.test/`, { request: "GET", header: [], client: "192.0.2.1" });
      all[namespace] = await explainForClient(subject, sandbox, settings, probe);
    }
  } finally {
    await sandbox.close();
  }
  return shown(all);
}

const FIXED_RESPONSE = { "fixed-response": "true", "fixed-response-code": "503" };
let doctor = [];
let explained = {};

test("a route has the state 'no traffic' until it gets a request, and 'unknown' on a standby", async () => {
  const namespaces = [...INCIDENTS.map(({ namespace }) => namespace), "picky", "empty", "fixed"];
  const [ingressClass] = await clusterObjects();
  await system.start([ingressClass, ...namespaces.flatMap((namespace) => workload(namespace))]);
  put(...INCIDENTS.flatMap(({ broken }) => broken), site("picky"), podsOn("picky", picky));
  put(site("empty"), endpoints("empty", undefined), site("fixed", FIXED_RESPONSE));
  await eventually("the route has no traffic", async () => (await rowOf("leader", "picky")).health === "idle");
  await system.settle();
  assert.equal(await request("picky"), ["picky"]);
  await eventually("the route is healthy", async () => (await rowOf("leader", "picky")).health === "healthy");
  assert.is((await rowOf("standby", "picky")).health, "unknown");
});

test("the leader publishes a finding for each backend whose requests fail", async () => {
  for (const status of [400, 404, 500, 500]) assert.equal(await request("picky", `/${status}`), [status]);
  const results = await Promise.all(INCIDENTS.map(({ namespace }) => request(namespace)));
  assert.equal(
    results,
    INCIDENTS.map(({ client }) => [client]),
  );
  await eventually("all counts are published", () => {
    const messages = shown(published().status.backendFindings).map(({ message }) => message.split(" recent")[0]);
    assert.equal(messages.filter((counts) => counts === "4 of 4").length, INCIDENTS.length, messages.join());
    return messages.some((counts) => counts.startsWith("8 of "));
  });
  [doctor, explained] = [await runDoctor(), await explainAll()];
});

for (const { title, namespace, code, cause, fix, health = "failing" } of INCIDENTS) {
  test(`the live pages, doctor and explain give the same observed cause when ${title}`, async () => {
    const row = await rowOf("leader", namespace);
    const [finding] = row.findings;
    assert.equal([row.health, finding.code, finding.object], [health, code, `Service ${namespace}/web`]);
    assert.match(finding.cause, cause);
    assert.match(finding.fix, fix);
    await eventually("the standby agrees", async () => {
      const other = await rowOf("standby", namespace);
      assert.equal([other.health, other.findings], [health, [finding]]);
      return true;
    });
    const own = doctor.filter(({ object }) => object === finding.object);
    assert.equal(
      own.map((each) => [each.severity, each.code, each.message, each.fix]),
      [["warning", code, finding.cause, finding.fix]],
    );
    assert.equal(explained[namespace].findings, [finding]);
    assert.match(formatExplanation(explained[namespace]), finding.cause);
  });
}

test("explain gives no advice for a cause that the responses rule out", () => {
  assert.not.match(formatExplanation(explained["wordy"]), "appProtocol");
  assert.match(formatExplanation(explained["slow"]), "Raise haproxy-haptic.org/timeout-server");
});

test("the page of a route has its requests and errors, and its explain box has the finding", async () => {
  const { route } = await readView("leader", "route", { id: (await rowOf("leader", "picky")).id });
  const total = (field: string): number => route.backends[0].minutes.reduce((sum, minute) => sum + minute[field], 0);
  assert.equal([total("requests"), total("errors")], [20, 8]);
  const query = { url: "http://wordy.test/", method: "GET" };
  const { body } = shown(await pageOf("standby").explain(query, new AbortController().signal));
  assert.is(body.backend.requestFinding.code, "InvalidResponse");
});

test("one client's bad requests do not mark a working route as failing", async () => {
  const { health, findings } = await rowOf("leader", "picky");
  assert.is(health, "warning");
  assert.match(findings[0].cause, /^8 of \d+ recent requests got 500 from the pods.*one client/);
});

test("doctor lists every failing route of the live page, and a fixed response is named as one", async () => {
  const { rows } = await readView("leader", "routes", { health: "failing" });
  const listed = new Set(doctor.map(({ object, code, message }) => `${object} ${code} ${message}`));
  const expected = rows.map(({ findings: [{ object, code, cause }] }) => `${object} ${code} ${cause}`);
  assert.equal(
    expected.filter((line) => !listed.has(line)),
    [],
  );
  assert.match(expected.join("\n"), "Service empty/web NoEndpoints");
  assert.match(expected.join("\n"), "Ingress fixed/site ErrorResponse The route has a fixed response");
});

test("the findings end in all tools once requests succeed after the fix", async () => {
  put(...INCIDENTS.flatMap(({ apply }) => apply), endpoints("empty", "blue"), site("fixed"));
  await eventually("the requests succeed, and no finding is published", async () => {
    const all = [...INCIDENTS, { namespace: "picky", pod: "picky" }];
    assert.equal(
      await Promise.all(all.map(({ namespace }) => request(namespace))),
      all.map(({ pod = "blue" }) => [pod]),
    );
    return published().status.backendFindings === undefined;
  });
  for (const role of ["leader", "standby"]) {
    await eventually(`the ${role} has no finding`, async () => (await readView(role, "routes")).problems === 0);
  }
  await eventually("doctor has no finding", async () => (await runDoctor()).length === 0);
  assert.equal(
    Object.values(await explainAll()).flatMap(({ findings }) => findings),
    [],
  );
});

test("a standby shows a wrong targetPort as the leader does, until it is corrected", async () => {
  put(podsOn("empty", refusingBackend("closed")));
  await eventually("the requests fail", async () => (await request("empty")).join() === "503");
  await eventually("the standby has the finding", async () => {
    const { routes, findings } = await readView("standby", "health");
    assert.equal([routes.failing, findings.map(({ code }) => code)], [1, ["BackendUnavailable"]]);
    return true;
  });
  put(endpoints("empty", "blue"));
  await eventually("the finding ends", async () => (await readView("standby", "routes")).problems === 0);
});

test("a guard's failures reach the standby and doctor, and the route's deletion is listed as one", async () => {
  put(site("fixed", { "auth-url": "http://web.fixed.svc/" }), podsOn("fixed", refusingBackend("auth")));
  await eventually("the standby has the finding", async () => {
    await request("fixed");
    return (await rowOf("standby", "fixed")).findings.some(({ code }) => code === "RouteErrors");
  });
  assert.is((await runDoctor()).find(({ code }) => code === "RouteErrors").object, "Ingress fixed/site");
  system.api.objects.delete({ apiVersion: "networking.k8s.io/v1", kind: "Ingress", namespace: "fixed", name: "site" });
  await eventually("the deletion is listed", async () =>
    (await readView("leader", "health")).changes.some(({ objects }) =>
      objects.includes("Ingress fixed/site (deleted)"),
    ),
  );
});

test("no tool shows anything from a request or a response", () => {
  assert.not.match(JSON.stringify([outputs, published(), system.api.objects.list("v1", "Event")]), SECRET);
});

test.run();
