// runner: tier full
// runner: limit 400 s
/**
 * Causes the incidents in ./incidents on a running installation. For each, `explain` must agree with a real client and
 * name the cause, and the request must succeed after the fix that it suggests.
 *
 * Ten were chosen without knowledge of the tools: the first five in backends.ts, the first three in routes.ts and the
 * first two in clients.ts.
 */
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { formatExplanation } from "../../../src/diagnosis/client/report.ts";
import { fromCluster } from "../../../src/cli/input/cluster-content.ts";
import { renderSubject } from "../../../src/cli/input/subject.ts";
import { load } from "../../../src/toolkit/input/loading.ts";
import { allWatches, loadStores } from "../../../src/toolkit/input/resources.ts";
import { explainForClient } from "../../../src/diagnosis/client/index.ts";
import { parseRequest, startSandbox } from "../../../src/diagnosis/explain/index.ts";
import { LiveRoutes } from "../../../src/diagnosis/routes/index.ts";
import { parseViewQuery } from "../../../src/adapters/observe/live/view-query.ts";
import { PLAN_ANNOTATION } from "../../../src/adapters/publish/index.ts";
import { backendNames } from "../../libraries/harness/backend.ts";
import { send, service } from "../../libraries/harness/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { Folder } from "../cli/harness.ts";
import { POD_LABELS } from "../harness/in-process.ts";
import { BACKEND_INCIDENTS } from "./incidents/backends.ts";
import { BALANCER, CLIENT_INCIDENTS, defaultSecret, trusted } from "./incidents/clients.ts";
import { site, urlOf } from "./incidents/incident.ts";
import { FAILING_HOOK, ROUTE_INCIDENTS } from "./incidents/routes.ts";
import { backends, clusterObjects, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const INCIDENTS = [...BACKEND_INCIDENTS, ...ROUTE_INCIDENTS, ...CLIENT_INCIDENTS];
const HEALTHY = { namespace: "healthy", before: [site("healthy")] };

const test = needing(base, missingHaproxy("3.4"));
let routes: LiveRoutes;
const createRoutes = (current, status) => (routes = new LiveRoutes({ current, status, haproxy: haproxy.path }));
const extraContext = { annotations: { allowSnippets: true } };
const snippets = { "routes-900-hook": FAILING_HOOK };
const system = new System({ size: 1, extraContext, controller: { routes: createRoutes } });
const folder = new Folder();
const haproxy = { version: "3.4", path: testHaproxy("3.4") };
test.after(async () => {
  await routes?.close();
  await system.close();
  folder.remove();
});

const PORTS = [
  { name: "http", port: 80, targetPort: 8080 },
  { name: "https", port: 443, targetPort: 8443 },
];
const haproxyService = (selector: object) => service("haptic", { selector, ports: PORTS }, { labels: POD_LABELS });
/** Some builders invent a UID, which the API server would take for a precondition. */
const put = (...objects) =>
  system.put(...objects.map((object) => ({ ...object, metadata: { ...object.metadata, uid: undefined } })));
const existingFor = ({ namespace, before = [] }) => [...workload(namespace), ...before];

/** The HAProxy pod's port behind a public port, as kube-proxy would find it. */
function findPodPort(publicPort: number): number | undefined {
  const [{ metadata: pod }] = system.api.objects.list("v1", "Pod");
  const selectsPod = ({ selector }) => Object.entries(selector).every(([key, value]) => pod.labels[key] === value);
  return system.api.objects
    .list("v1", "Service")
    .filter(({ metadata: { name }, spec }) => name.startsWith("gateway-") || (name === "haptic" && selectsPod(spec)))
    .flatMap(({ spec }) => spec.ports)
    .find(({ port }) => port === publicPort)?.targetPort;
}

/** Sends the request from the load balancer's address, and verifies the certificate. */
async function request(incident): Promise<number | string> {
  const { protocol, hostname: host, port: given, pathname: path } = new URL(urlOf(incident));
  const tls = protocol === "https:" && { ca: trusted, rejectUnauthorized: true };
  const port = findPodPort(Number(given || (tls ? 443 : 80)));
  if (port === undefined) return "refused";
  try {
    const { headers } = incident;
    return (await send(system.pods[0].address, { host, path, port, tls, headers, from: BALANCER })).outcome;
  } catch ({ code }) {
    if (code === "ECONNREFUSED") return "refused";
    return code.includes("CERT") ? "untrusted" : code;
  }
}

/** What a client gets according to an explanation, in the terms of `request`. */
function predict({ outcome, status, certificate, backend }): number | string {
  if (certificate?.finding?.severity === "error") return "untrusted";
  if (outcome !== "forwarded") return status ?? "refused";
  return backendNames.get(backend.endpoints.find(({ failure }) => failure === undefined).address);
}

let explained;
const published = () => system.api.objects.list("haproxy-haptic.org/v1alpha1", "HAProxyCfg")[0];
const eventsOf = (namespace: string) =>
  system.api.objects
    .list("v1", "Event")
    .filter(({ involvedObject }) => involvedObject.kind === "Service" && involvedObject.namespace === namespace);

/** Explains the incidents also after a timeout, so that one of them cannot hide the others. */
async function explainOncePublished(expected: (incident) => unknown, failing: string[]): Promise<void> {
  await eventually("the clients get the expected results, and the state is published", async () => {
    assert.equal(await Promise.all(INCIDENTS.map(request)), INCIDENTS.map(expected));
    await system.settle();
    const { metadata, status } = published();
    const [{ applied }] = (await system.leader()).handle.variables["pods"]();
    assert.is(metadata.annotations[PLAN_ANNOTATION], applied);
    const states = (status.failingBackends ?? []).map(({ object, servers }) => `${object} ${servers[0].state}`);
    assert.equal(states.sort(), failing);
    if (failing.length === 0) assert.is(status.backendFindings, undefined);
    return status.conditions.some((each) => each.type === "Ready" && each.status === "True");
  }).finally(async () => (explained = await explainCluster()));
}

/** The explanation of each incident, or the error that it threw, by its namespace. */
async function explainAll(content, incidents) {
  const subject = await renderSubject(content, haproxy, {});
  const sandbox = await startSandbox(subject.outcome.result.plan, haproxy.path, false);
  const settings = content.loaded.spec.templatingSettings.extraContext;
  const all = {};
  for (const incident of incidents) {
    const header = Object.entries(incident.headers ?? {});
    const probe = parseRequest(urlOf(incident), { request: "GET", header, client: BALANCER });
    all[incident.namespace] = await explainForClient(subject, sandbox, settings, probe).catch((error) => error);
  }
  await sandbox.close();
  return all;
}
const explainCluster = async (incidents = [HEALTHY, ...INCIDENTS]) =>
  explainAll(await fromCluster({ kube: system.client, namespace: "default" }), incidents);

function explanationOf({ namespace }) {
  if (explained[namespace] instanceof Error) throw explained[namespace];
  return { ...explained[namespace], text: formatExplanation(explained[namespace]) };
}

test("the controller quarantines invalid Ingresses and reports Services whose pods are failing", async () => {
  const existing = [HEALTHY, ...INCIDENTS].flatMap(existingFor);
  const [ingressClass] = await clusterObjects();
  await system.start([ingressClass, defaultSecret, haproxyService(POD_LABELS), ...existing], snippets);
  put(...INCIDENTS.flatMap(({ broken }) => broken));
  await eventually("four Ingresses are quarantined", async () => (await system.quarantined()).length === 4);
  await explainOncePublished(
    ({ client }) => client,
    [
      "Service checked/web down",
      "Service half/web ejected",
      "Service port/web refusing",
      "Service refusing/web refusing",
    ],
  );
});

for (const incident of INCIDENTS) {
  test(`haptic explain predicts the response and gives cause and fix when ${incident.title}`, async () => {
    const explanation = explanationOf(incident);
    const { cause, findings, possibleFailures, text } = explanation;
    const result = await request(incident);
    assert.is(result, incident.client, `the client got ${result}\n${text}`);
    // Only a pod's response decides about these, and `explain` contacts no pod.
    const ofPod = possibleFailures?.find(({ status }) => status === result);
    // An explanation without a response does not tell a refused connection from a closed one.
    if (ofPod === undefined) assert.is(predict(explanation), result === "ECONNRESET" ? "refused" : result, text);
    const { object, message, cause: problem, fix } = cause ?? ofPod ?? findings[0] ?? {};
    assert.match(message ?? `${object}: ${problem}`, incident.cause, text);
    assert.match(fix, incident.fix, text);
    assert.match(text, fix);
    assert.not.match(text, "pod port 0");
  });
}

test("`haptic explain` names the pod behind a healthy URL in the cluster, and reports no problem", () => {
  const { basis, notChecked, events, findings, text } = explanationOf(HEALTHY);
  assert.equal([basis.source, notChecked, events, findings], ["deployed", [], [], []]);
  assert.match(text, `to 127.0.0.1:${backends.blue.port}; the pod was not contacted`);
});

test("a Service gets an Event if all of its pods refuse connections", async () => {
  const { reason, message } = await eventually("the Event exists", () => eventsOf("refusing")[0]);
  assert.equal(
    [reason, message],
    ["BackendUnavailable", `All 2 ready pods refuse connections (port ${backends.blue.port}). Requests fail.`],
  );
  assert.equal(eventsOf("half"), []);
});

const readView = async (view: string, query = {}) =>
  (await routes.read(parseViewQuery(view, new URLSearchParams(query)))).body;
const askBox = async (url: string) => (await routes.explain({ url, method: "GET" }, new AbortController().signal)).body;

test("the live page's routes table shows how many of each route's backend pods are up", async () => {
  const { rows } = await readView("routes");
  const rowOf = (name: string) => rows.find(({ host }) => host === `${name}.test`);
  assert.equal(
    ["healthy", "half", "checked", "refusing"]
      .map(rowOf)
      .map(({ health, backends: [{ up, ready }] }) => `${health} ${up}/${ready}`),
    ["idle 1/1", "warning 1/2", "warning 1/2", "failing 0/2"],
  );
  const { route } = await readView("route", { id: rowOf("half").id });
  assert.equal(route.backends[0].servers.map(({ state }) => state).sort(), ["ejected", "up"]);
  const body = await askBox("http://refusing.test/");
  assert.equal([body.status, body.cause.reason, body.backend.up], [503, "backend_unavailable", 0]);
  assert.not.match(JSON.stringify([rows, route, body]), "127.0.0.");
});

const named = (...namespaces: string[]) => INCIDENTS.filter(({ namespace }) => namespaces.includes(namespace));

for (const incident of named("misspelled", "uncovered")) {
  test(`the dashboard finds a failing route by host and shows the cause when ${incident.title}`, async () => {
    const { rows } = await readView("routes", { search: `${incident.namespace}.test`, health: "failing" });
    assert.match(JSON.stringify(rows), `${incident.namespace}/site`);
    assert.match((await askBox(urlOf(incident))).cause.message, incident.cause);
  });
}

test("`haptic explain` reports a healthy URL as forwarded although other Ingresses are invalid", async () => {
  folder.write({ kubeconfig: system.api.kubeconfig });
  const flags = ["--kubeconfig=kubeconfig", "-n", "default", "--haproxy", haproxy.path, "-o", "json"];
  const { code, out, err } = await folder.haptic(["explain", "http://healthy.test/", ...flags]);
  assert.is(code, 0, err);
  assert.equal([JSON.parse(out).outcome, JSON.parse(out).basis.source], ["forwarded", "deployed"]);
});

test("`haptic explain` on manifest files predicts HAProxy's real responses, even if some Ingresses are invalid", async () => {
  const config = {
    apiVersion: "haproxy-haptic.org/v1alpha1",
    kind: "HAProxyTemplateConfig",
    metadata: { name: "own" },
    spec: { templateSnippets: snippets, templatingSettings: { extraContext } },
  };
  const incidents = [HEALTHY, ...named("typo", "added")];
  const objects = incidents.flatMap((incident) => [...existingFor(incident), ...(incident.broken ?? [])]);
  const items = [config, ...(await clusterObjects()), ...objects];
  folder.write({ "objects.json": JSON.stringify({ apiVersion: "v1", kind: "List", items }) });
  const loaded = load([`${folder.path}/objects.json`], { bundled: ["default"] });
  const content = { loaded, watches: allWatches(loaded.spec), ...loadStores(loaded), schemas: loaded.schemas };
  const all = await explainAll(content, incidents);
  assert.equal(Object.values(all).map(predict), await Promise.all(incidents.map(request)));
  const { basis, cause, notChecked } = all["typo"];
  assert.is(basis.source, "files");
  assert.match(cause.message, "Ingress typo/site is quarantined");
  assert.match(notChecked.join(), /accept connections.*Earlier revisions of .*typo\/site/);
});

test("failing URLs are served again after the fixes that `haptic explain` suggests are applied", async () => {
  put(...INCIDENTS.flatMap(({ apply = [] }) => apply));
  for (const object of INCIDENTS.flatMap(({ remove = [] }) => remove)) system.remove(object);
  Object.assign(extraContext, ...INCIDENTS.map(({ settings }) => settings));
  system.configure(snippets);
  await explainOncePublished(({ pod = "blue" }) => pod, []);
  await eventually("the Event is resolved", () => eventsOf("refusing").some(({ reason }) => reason === "Resolved"));
});

for (const incident of INCIDENTS) {
  test(`the fix that haptic explain suggests makes the request succeed when ${incident.title}`, async () => {
    const { pod = "blue" } = incident;
    const explanation = explanationOf(incident);
    const { cause, findings, text } = explanation;
    assert.equal([await request(incident), predict(explanation), cause, findings], [pod, pod, undefined, []], text);
  });
}

// This incident affects every Ingress, so it cannot happen together with the others.
test("`haptic explain` names an HAProxy Service that selects no pod, and suggests a working fix", async () => {
  put(haproxyService({ ...POD_LABELS, tier: "typo" }));
  const { healthy } = await explainCluster([HEALTHY]);
  assert.equal([await request(HEALTHY), predict(healthy)], ["refused", "refused"]);
  assert.match(healthy.cause.message, /^Service default\/haptic: Its selector .*tier=typo matches no HAProxy pod/);
  assert.match(healthy.cause.fix, "correct spec.selector");
  put(haproxyService(POD_LABELS));
  assert.is(await request(HEALTHY), "blue");
});

test.run();
