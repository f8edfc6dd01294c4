// runner: tier full
// runner: needs haproxy, helm, kubernetes
// runner: limit 600 s
/** What a rehearsal takes besides Helm values: an application's manifests, a configuration, and fewer permissions. */
import assert from "node:assert/strict";
import { test as base } from "uvu";
import { ingress, service } from "../../libraries/harness/index.ts";
import { needing } from "../../support/skip.ts";
import { missing, RehearsalCluster } from "./harness.ts";
import { API_KEY, native, opaque } from "./routes.ts";

const test = needing(base, missing);
const cluster = new RehearsalCluster();

const site = (id, routes, annotations = {}, ingressClassName = "haptic") =>
  ingress(id, routes, { ingressClassName }, native(annotations));
const summarize = ({ changes }) => changes.map(({ route, after, protection }) => `${route} ${after} ${protection}`);
const listAffected = ({ unverified }) =>
  unverified.filter(({ isAffected }) => isAffected).map(({ cause, subject }) => `${cause} ${subject}`);
const readConfig = async () => JSON.parse(await cluster.release.kubectl("get haproxytemplateconfig haptic -o json"));

test.before(async () => {
  await cluster.start("127.98.168", 15);
  cluster.put(site("team-0/foreign", { "foreign.apps.test/": "web" }, {}, "other"));
});
test.after(() => cluster.close());

test("manifests are compared among the real routes, and cannot choose their age or run templates", async () => {
  const opened = site("team-0/office-1", { "office-1.apps.test/": "web" });
  const rival = site("fresh/rival", { "plain-0.apps.test/": "web", "fresh.apps.test/": "web" });
  const config = await readConfig();
  const templateSnippets = { "frontend-filters-300-all": { template: "http-request deny\n" } };
  const file = cluster.write(
    { ...opened, metadata: { name: opened.metadata.name } },
    { ...rival, metadata: { ...rival.metadata, creationTimestamp: "2001-01-01T00:00:00Z" } },
    service("fresh/web", { selector: { app: "web" }, ports: [{ port: 80 }] }),
    { ...config, spec: { ...config.spec, templateSnippets } },
    cluster.routes.find(({ kind }) => kind === "login").object,
  );
  const { code, json, err } = await cluster.rehearse(["-f", file, "-n", "team-0", "--json"]);
  assert.equal(code, 1, err);
  assert.deepEqual(summarize(json), [
    "office-1.apps.test/ Ingress team-0/office-1 lost",
    "fresh.apps.test/ Ingress fresh/rival kept",
  ]);
  assert.deepEqual([json.changes[0].file, json.changes[0].line], [file, 1]);
  assert.ok(json.changes[1].requests.some(({ after }) => after === "200"));
  assert.match(json.warnings[0].message, /team-0\/plain-0 already serves/);
  assert.deepEqual(listAffected(json), ["configuration HAProxyTemplateConfig edge/haptic"]);
  assert.match(
    json.notes.join("\n"),
    /assuming a ready pod for the Service fresh\/web\nleft out: Ingress team-0\/foreign/,
  );
});

test("the operator's own configuration runs, and the report hides the Secrets that it reads", async () => {
  const config = await readConfig();
  const key = 'b64decode(resources.secrets.GetSingle("team-0", "keys").data["keys"])';
  const template = `http-response set-header x-debug {{ ${key} }} if { var(txn.host) -m beg plain- }\n`;
  const spec = { ...config.spec, templateSnippets: { "frontend-filters-300-debug": { template } } };
  const file = cluster.write({ ...config, spec });
  const { code, out, err } = await cluster.rehearse([file]);
  assert.equal(code, 1, err);
  assert.match(out, /plain-0\.apps\.test\/: response header x-debug none becomes \*\*\*/);
  assert.ok(!(out + err).includes(API_KEY));

  const refused = await cluster.rehearse(["-f", file]);
  assert.equal(refused.code, 2);
  assert.match(refused.err, /pass it without -f/);
});

test("a user who may not read Secrets gets assumed ones, and is told so", async () => {
  const groups = ["networking.k8s.io", "gateway.networking.k8s.io", "discovery.k8s.io", "haproxy-haptic.org"];
  const kubeconfig = await cluster.addReader("viewer", [
    { apiGroups: groups, resources: ["*"] },
    { apiGroups: [""], resources: ["services", "configmaps", "namespaces", "pods", "nodes"] },
  ]);
  const edited = site("team-0/keys-4", { "keys-4.apps.test/": "web" });
  const args = ["--values", cluster.write(cluster.values()), "-f", cluster.write(edited), "--json"];
  const { code, json, err } = await cluster.rehearse(args, kubeconfig);
  assert.equal(code, 1, err);
  assert.deepEqual(summarize(json), ["keys-4.apps.test/ Ingress team-0/keys-4 lost"]);
  assert.deepEqual(listAffected(json), []);
  assert.match(json.notes.join("\n"), /^assuming valid content in the \d+ Secrets .* you may not list Secrets$/m);
  const untouched = json.unverified.map(({ cause, subject }) => `${cause} ${subject.replace(/^http.*\//, "")}`);
  assert.deepEqual(untouched.sort(), ["download partners", "unserved HTTPRoute team-1/rival"]);
});

test("objects that the upgrade adds and deletes count, and a new list is not downloaded", async () => {
  const { address, port, counts } = cluster.servers.list;
  const connections = counts.connections;
  const values = cluster.values({
    ingressClass: { name: "other" },
    gatewayClass: { name: "haptic" },
    extraObjects: [opaque("team-0", "keys", { keys: "another" })],
  });
  const { clientLists } = values.controller.config.templatingSettings.extraContext;
  clientLists.bans = { action: "deny", routes: "named", url: `http://${address}:${port}/bans` };
  const { code, json, err } = await cluster.rehearse(["--values", cluster.write(values), "--json"]);
  assert.equal(code, 1, err);
  assert.deepEqual(summarize(json), [
    "keys-4.apps.test/ Ingress team-0/keys-4 unverified",
    "foreign.apps.test/ Ingress team-0/foreign kept",
  ]);
  // Only the published record of served classes keeps these routes.
  const orphans = json.warnings.filter(({ reason }) => reason === "IngressClassDeleted").map(({ object }) => object);
  assert.ok(orphans.includes("Ingress team-0/plain-0"));
  assert.ok(listAffected(json).includes(`download http://${address}:${port}/bans`));
  assert.equal(counts.connections, connections);
});

test("a command that cannot work says what to pass", async () => {
  const values = cluster.write(cluster.values());
  const expected = {
    [values]: /input-\d+\.yaml:1: .*\n.*pass it with --values/,
    [`-f ${values}`]: /input-\d+\.yaml:1: .*\n.*pass it with --values/,
    "--values=x --release-namespace=team-0": /namespace team-0 has 0 .*\n.* as --release-namespace/,
    "": /requires the change: --values FILE/,
    "old new": /the cluster is OLD/,
    "--values=x --fetch": /copies in the cluster/,
    "--values=x --base=main": /--base cannot be combined with --cluster/,
    "--untrusted new": /Pass an application's manifests with -f/,
    "--values=- -f -": /only one input/,
    "--values=absent.yaml": /absent\.yaml/,
    "--values=x --crd-name=absent": /Select one with --release-namespace and --crd-name: edge\/haptic/,
  };
  for (const [args, message] of Object.entries(expected)) {
    const { code, err } = await cluster.rehearse(args.match(/\S+/g) ?? []);
    assert.equal(code, 2, args);
    assert.match(err, message);
  }
});

test("a cluster without a release, or without its CRD, is named as the cause", async () => {
  for (const object of ["haproxytemplateconfig haptic", "crd haproxytemplateconfigs.haproxy-haptic.org"]) {
    await cluster.release.kubectl(`delete ${object}`);
    const { code, err } = await cluster.rehearse(["--values=x"]);
    assert.equal(code, 2);
    assert.match(err, /No installed release was found/);
  }
});

test.run();
