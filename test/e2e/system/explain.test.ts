// runner: tier full
// runner: limit 400 s
/** `explain` and the Routes view agree with a real client during incidents, and again after their fixes. */
import { once } from "node:events";
import { test as base } from "uvu";
import * as assert from "uvu/assert";
import { formatExplanation } from "../../../src/cli/explain/report.ts";
import { fromCluster, renderSubject } from "../../../src/cli/explain/subject.ts";
import { load } from "../../../src/cli/input/loading.ts";
import { allWatches, loadStores } from "../../../src/cli/input/resources.ts";
import { explain, findListeners, parseRequest, startSandbox } from "../../../src/diagnosis/explain/index.ts";
import { LiveRoutes } from "../../../src/diagnosis/routes/index.ts";
import { parseViewQuery } from "../../../src/observe/live/view-query.ts";
import { send, startBackend } from "../../libraries/harness/index.ts";
import { missingHaproxy, testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { Folder } from "../cli/harness.ts";
import { backends, clusterObjects, endpoints, ingress, workload } from "./objects.ts";
import { eventually, System } from "./system.ts";

const test = needing(base, missingHaproxy("3.4"));
let routes: LiveRoutes;
const createRoutes = (current, status) => (routes = new LiveRoutes({ current, status, haproxy: haproxy.path }));
const extraContext = { annotations: { allowSnippets: true } };
const system = new System({ size: 1, extraContext, controller: { routes: createRoutes } });
const folder = new Folder();
const haproxy = { version: "3.4", path: testHaproxy("3.4") };
test.after(() => system.close().then(() => folder.remove()));

const snippets = {
  "routes-900-hook": {
    requires: ["ingresses"],
    incremental: { source: "ingresses", group: "routes" },
    template: '{%- if dig(item, "metadata", "labels", "broken") -%}{{ fail("the hook says no") }}{%- end -%}',
  },
};
const broken = (object) => ({ ...object, metadata: { ...object.metadata, labels: { broken: "yes" } } });
const site = (namespace: string, settings = {}) => ingress(namespace, "site", ["/"], settings);
const TYPO = { "config-backend": "http-request set-heder A b" };
const admin = ingress("added", "admin", ["/admin"]);

/** Nothing listens on this port of 127.0.0.2, and on 127.0.0.1 only the blue backend does. */
const { port } = backends.blue;
const podsAt = (namespace: string, ...addresses: string[]) => ({
  ...endpoints(namespace, "blue"),
  endpoints: addresses.map((address) => ({ addresses: [address] })),
});
const closed = await startBackend("closed");
await once(closed.server.close(), "close");

const HEALTHY = [
  ...["healthy", "typo", "added", "edited", "port", "refusing", "half", "checked"].flatMap(workload),
  ...["healthy", "added", "edited", "port", "refusing", "half"].map((namespace) => site(namespace)),
  site("checked", { check: "true" }),
];
const INCIDENTS = [
  site("typo", TYPO),
  broken(admin),
  broken(ingress("edited", "site", ["/new"])),
  { ...endpoints("port", "blue"), ports: [{ name: "http", port: closed.port }] },
  podsAt("refusing", "127.0.0.2", "127.0.0.3"),
  podsAt("half", "127.0.0.1", "127.0.0.2"),
  podsAt("checked", "127.0.0.1", "127.0.0.2"),
];
const URLS = ["healthy/", "typo/", "added/", "added/admin", "edited/", "port/", "refusing/", "half/", "checked/"].map(
  (text) => `http://${text.replace("/", ".test/")}`,
);

async function request(url: string): Promise<number> {
  const { host, pathname: path } = new URL(url);
  return (await send(system.pods[0].address, { host, path })).status;
}

const published = () => system.api.objects.list("haproxy-haptic.org/v1alpha1", "HAProxyCfg")[0];
const failing = () =>
  (published()?.status?.failingBackends ?? []).map(({ object, servers }) => `${object} ${servers[0].state}`).sort();
const eventsOf = (namespace: string) =>
  system.api.objects
    .list("v1", "Event")
    .filter(({ involvedObject }) => involvedObject.kind === "Service" && involvedObject.namespace === namespace);

async function awaitPublication(expected: string[]): Promise<void> {
  await system.settle();
  await eventually("the failing backends are published", async () => {
    await Promise.all(URLS.map(request));
    assert.equal(failing(), expected);
    return published().status.conditions.some(({ type, status }) => type === "Ready" && status === "True");
  });
}

/** The explanation of each URL, by the URL without its scheme. */
async function explainAll(content, urls = URLS) {
  const subject = await renderSubject(content, haproxy, {});
  const { result } = subject.outcome;
  const sandbox = await startSandbox(result.plan, haproxy.path, false);
  const all = {};
  try {
    for (const url of urls) {
      const probe = parseRequest(url, { request: "GET", header: [], client: "127.0.0.1" });
      const listeners = findListeners(result, sandbox.config.binds, {}, probe);
      all[url.slice("http://".length)] = await explain(subject, sandbox, listeners, probe);
    }
  } finally {
    await sandbox.close();
  }
  return all;
}
const explainCluster = async () => explainAll(await fromCluster({ kube: system.client, namespace: "default" }));
const statusesOf = (all) => Object.values(all).map(({ outcome, status }) => (outcome === "forwarded" ? 200 : status));

let explained;

test("the system starts, and the incidents happen", async () => {
  await system.start([...(await clusterObjects()), ...HEALTHY], snippets);
  system.put(...INCIDENTS);
  await eventually("three Ingresses are quarantined", async () => (await system.quarantined()).length === 3);
  await awaitPublication([
    "Service checked/web down",
    "Service half/web ejected",
    "Service port/web refusing",
    "Service refusing/web refusing",
  ]);
  explained = await explainCluster();
});

test("explain gives the status that a client gets", async () => {
  const real = await Promise.all(URLS.map(request));
  assert.equal(real, [200, 503, 200, 503, 200, 503, 503, 200, 200]);
  assert.equal(statusesOf(explained), real);
});

test("a healthy URL is forwarded on the basis of the deployed files", () => {
  const { basis, notChecked, events } = explained["healthy.test/"];
  assert.equal([basis.source, notChecked, events], ["deployed", [], []]);
  assert.match(formatExplanation(explained["healthy.test/"]), `to 127.0.0.1:${port}; the pod was not contacted`);
});

test("a closed route names its quarantined object and the cause", () => {
  assert.match(formatExplanation(explained["typo.test/"]), /Cause: +Ingress typo\/site is quarantined[^]*set-heder/);
  assert.match(formatExplanation(explained["added.test/admin"]), /Ingress added\/admin is quarantined[^]*hook says no/);
});

test("a rejected edit is explained with the revision that still serves", () => {
  const { rule, events } = explained["edited.test/"];
  assert.is(rule.object, "Ingress edited/site");
  assert.match(events[0].message, /^The last accepted revision stays in use: [^]*hook says no/);
});

test("pods that refuse connections are the cause, and their Service gets an Event", async () => {
  const { cause } = explained["port.test/"];
  assert.is(cause.reason, "backend_unavailable");
  assert.match(cause.message, `Service port/web: The only ready pod refuses connections (port ${closed.port}).`);
  assert.match(cause.fix, "targetPort");
  const { reason, message } = await eventually("the Event exists", () => eventsOf("refusing")[0]);
  assert.equal(
    [reason, message],
    ["BackendUnavailable", `All 2 ready pods refuse connections (port ${port}). Requests fail.`],
  );
  assert.equal(eventsOf("half"), []);
});

test("servers that are ejected or down are marked", () => {
  const failuresOf = (url: string) =>
    explained[url].backend.endpoints.map(({ address, failure }) => [address, failure]);
  for (const [url, failure] of Object.entries({ "half.test/": "ejected", "checked.test/": "down" }))
    assert.equal(Object.fromEntries(failuresOf(url)), {
      [`127.0.0.1:${port}`]: undefined,
      [`127.0.0.2:${port}`]: failure,
    });
});

test("the Routes view counts failing servers as problems, and its box agrees", async () => {
  const read = async (view: string, query = {}) =>
    (await routes.read(parseViewQuery(view, new URLSearchParams(query)))).body;
  try {
    const { rows } = await read("routes");
    const rowOf = (name: string) => rows.find(({ host }) => host === `${name}.test`);
    assert.equal(
      ["healthy", "half", "checked", "refusing"]
        .map(rowOf)
        .map(({ health, backends: [{ up, ready }] }) => `${health} ${up}/${ready}`),
      ["healthy 1/1", "warning 1/2", "warning 1/2", "failing 0/2"],
    );
    const { route } = await read("route", { id: rowOf("half").id });
    assert.equal(route.backends[0].servers.map(({ state }) => state).sort(), ["ejected", "up"]);
    const { body } = await routes.explain(
      { url: "http://refusing.test/", method: "GET" },
      new AbortController().signal,
    );
    assert.equal([body.status, body.cause.reason, body.backend.up], [503, "backend_unavailable", 0]);
    assert.not.match(JSON.stringify([rows, body]), "127.0.0.");
  } finally {
    await routes.close();
  }
});

test("the command explains a healthy URL while another Ingress is quarantined", async () => {
  folder.write({ kubeconfig: system.api.kubeconfig });
  const flags = ["--kubeconfig=kubeconfig", "-n", "default", "--haproxy", haproxy.path, "-o", "json"];
  const { code, out, err } = await folder.haptic(["explain", "http://healthy.test/", ...flags]);
  assert.is(code, 0, err);
  assert.equal([JSON.parse(out).outcome, JSON.parse(out).basis.source], ["forwarded", "deployed"]);
});

test("from files, bad objects are isolated as in the cluster", async () => {
  const spec = { templateSnippets: snippets, templatingSettings: { extraContext } };
  const config = {
    apiVersion: "haproxy-haptic.org/v1alpha1",
    kind: "HAProxyTemplateConfig",
    metadata: { name: "own" },
    spec,
  };
  const items = [config, ...(await clusterObjects()), ...HEALTHY, site("typo", TYPO), broken(admin)];
  folder.write({ "objects.json": JSON.stringify({ apiVersion: "v1", kind: "List", items }) });
  const loaded = load([`${folder.path}/objects.json`], { bundled: ["default"] });
  const urls = URLS.slice(0, 4);
  const all = await explainAll(
    { loaded, watches: allWatches(loaded.spec), ...loadStores(loaded), schemas: loaded.schemas },
    urls,
  );
  assert.equal(statusesOf(all), await Promise.all(urls.map(request)));
  const { basis, cause, notChecked } = all["typo.test/"];
  assert.is(basis.source, "files");
  assert.match(cause.message, "Ingress typo/site is quarantined");
  assert.match(notChecked.join(), /accept connections.*Earlier revisions of .*typo\/site/);
});

test("after the fixes, requests succeed and nothing is reported", async () => {
  const revived = await Promise.all(["127.0.0.2", "127.0.0.3"].map((address) => startBackend("late", { address })));
  for (const { server, address } of revived) await once(server.close().listen(port, address).unref(), "listening");
  system.put(site("typo"), admin, site("edited"), endpoints("port", "blue"));
  await eventually("the quarantine is empty", async () => (await system.quarantined()).length === 0);
  await awaitPublication([]);
  const ok = URLS.map(() => 200);
  assert.equal([await Promise.all(URLS.map(request)), statusesOf(await explainCluster())], [ok, ok]);
  await eventually("the Event is resolved", () => eventsOf("refusing").some(({ reason }) => reason === "Resolved"));
});

test.run();
