// runner: tier full
// runner: needs haproxy
// runner: limit 900 s
/** Several runs of `haptic convert` on files, for one Gateway. */
import assert from "node:assert/strict";
import { test } from "uvu";
import { podPort, withGatewayClass } from "../../libraries/gateway/objects.ts";
import { httpsListenerSet } from "../../libraries/gateway/shared-objects.ts";
import { ingress, issue, secret, startBackend, workload } from "../../libraries/harness/index.ts";
import { serve } from "../../libraries/harness/proxy.ts";
import { testHaproxy } from "../../support/parts.ts";
import { asList, native, nginx } from "./convert/site.ts";
import { Folder } from "./harness.ts";

const DNS = "external-dns.alpha.kubernetes.io/";
const folder = new Folder();
const teams = ["shop", "blog"];
const references = [
  secret("default-certificate", await issue(["default"])),
  ...teams.map((name) => ({
    apiVersion: "v1",
    kind: "Namespace",
    metadata: { name, labels: { "kubernetes.io/metadata.name": name } },
  })),
];
for (const name of teams) {
  references.push(...workload(await startBackend(`${name}/web`)), secret(`${name}/tls`, await issue([`${name}.test`])));
}

const site = (team: string, annotations = {}) =>
  ingress(
    `${team}/home`,
    { [`${team}.test/`]: "web", [`plain.${team}.test/`]: "web" },
    { tls: [{ hosts: [`${team}.test`], secretName: "tls" }] },
    annotations,
  );

async function convert(objects: readonly object[], ...flags: string[]) {
  folder.write({ "all.json": asList([...references, ...objects]) });
  const common = ["--haproxy", testHaproxy("3.4")!, "-f", "all.json", "--gateway", "default/edge", "-o", "json"];
  const settings = flags.includes("--values") ? [] : ["--library", "default"];
  const { code, out, err } = await folder.call(["convert", ...common, ...settings, ...flags]);
  assert.notEqual(code, 2, err);
  return JSON.parse(out);
}

const commandsOf = ({ steps }, name: string) => steps.find((each) => each.name === name)?.commands;
const reasonsOf = ({ ingresses }, name: string) => ingresses.find((each) => each.name === name).reasons.join();

/** Applies the objects in order, so that a later one replaces an earlier one, and requests every host. */
async function assertAllServed(objects: readonly object[]): Promise<void> {
  const stored = objects.map((each) => ({
    ...each,
    apiVersion: each.apiVersion.replace("v1beta1", "v1"),
    metadata: { ...each.metadata, uid: JSON.stringify([each.kind, each.metadata.namespace, each.metadata.name]) },
  }));
  const rendered = await withGatewayClass().put(references, stored).render();
  const proxy = await serve(rendered);
  try {
    for (const team of teams) {
      for (const host of [`${team}.test`, `plain.${team}.test`]) {
        const { outcome, certificate } = await proxy.request({ host, tls: true, port: podPort(rendered, 443) });
        assert.deepEqual(
          [host, outcome, certificate],
          [host, `${team}/web`, host.startsWith("plain") ? "default" : host],
        );
        assert.equal((await proxy.request({ host, port: podPort(rendered, 80) })).outcome, `${team}/web`);
      }
    }
  } finally {
    await proxy.close();
  }
}

let first;

test("a second run that does not know the first can be applied over it, and Secrets stay with their teams", async () => {
  first = await convert([site("shop", { "cert-manager.io/cluster-issuer": "acme" })]);
  const objects = [...first.objects, ...(await convert([site("blog")])).objects];
  await assertAllServed(objects);
  assert.ok(!objects.some(({ kind }) => kind === "ReferenceGrant"));
});

test("for a new address, the steps keep the Certificate, move the record and add a solver on the Gateway", () => {
  assert.deepEqual(
    first.steps.map(({ name }) => name),
    ["create", "wait", "try", "detach-certificates", "add-dns-source", "move-records", "add-solvers", "delete"],
  );
  const [command] = commandsOf(first, "add-solvers");
  assert.deepEqual(JSON.parse(/^kubectl patch clusterissuer acme .* '(.*)'$/.exec(command)![1]!)[0].value, {
    selector: { dnsNames: ["shop.test"] },
    http01: { gatewayHTTPRoute: { parentRefs: [{ kind: "Gateway", name: "edge", namespace: "default" }] } },
  });
});

test("an Ingress that has routes is compared with them, and one that they do not serve is not deleted", async () => {
  const again = await convert([site("shop"), ...first.objects]);
  assert.deepEqual([again.objects, commandsOf(again, "delete")], [[], ["kubectl -n shop delete ingress home"]]);

  const guarded = ingress(
    "shop/admin",
    { "shop.test/admin": "web" },
    {},
    native({ "allowlist-source-range": "10.0.0.0/8" }),
  );
  const late = await convert([site("shop"), guarded, ...first.objects], "--allow-differences");
  assert.match(reasonsOf(late, "admin"), /already has HTTPRoute shop\/home for its host/);
  assert.deepEqual([late.objects, late.steps], [[], []]);
});

test("a Gateway that has the listeners itself keeps them, with its grants, when a run adds to it", async () => {
  const { objects } = await convert([site("shop")], "--listeners", "gateway");
  for (const place of ["gateway", "sets"]) {
    const second = await convert([site("blog"), ...objects], "--listeners", place);
    assert.deepEqual(commandsOf(second, "create"), ["kubectl apply -f gateway.yaml"]);
    await assertAllServed([...objects, ...second.objects]);
  }
});

test("a wildcard certificate is refused if its listener would take a host from an earlier run", async () => {
  const tls = [{ hosts: ["*.shop.test"], secretName: "wild" }];
  const result = await convert([ingress("blog/wild", { "*.shop.test/": "web" }, { tls }), ...first.objects]);
  assert.match(reasonsOf(result, "wild"), /would change HTTPRoute shop\/home: GET https:..plain\.shop\.test/);
  assert.deepEqual(result.objects, []);
});

test("routes are not attached to another namespace's listener for their host", async () => {
  const taken = httpsListenerSet("blog/tls", "shop.test", { name: "edge", namespace: "default" });
  const result = await convert([site("shop"), first.objects[0], taken]);
  assert.match(reasonsOf(result, "home"), /listener for shop\.test serves blog\/tls instead of the Secret shop\/tls/);
  assert.deepEqual(result.objects, []);
});

test("no flag accepts a listener whose Secret is another for the same name, or unusable", async () => {
  const taken = httpsListenerSet("shop/other", "shop.test", { name: "edge", namespace: "default" });
  for (const data of [await issue(["shop.test"]), { certificate: "none", key: "none" }]) {
    const result = await convert(
      [site("shop"), first.objects[0], taken, secret("shop/other", data)],
      "--allow-differences",
    );
    assert.deepEqual(result.objects, []);
  }
});

test("routes of an earlier run differ from an Ingress that has changed for only some requests", async () => {
  const list = (text: string) => native({ "allowlist-source-range": text });
  const snippet = (text: string) => nginx({ "server-snippet": `proxy_hide_header X-A; ${text}` });
  const edits = Object.entries({
    exception: [list("10.0.0.0/8"), list("10.0.0.0/8,!10.1.2.3"), /from 10\.1\.2\.3\) status/],
    header: [snippet(""), snippet("proxy_hide_header X-B;"), /response header x-b/],
    rewrite: [snippet(""), snippet("rewrite ^/old https://new.test/ redirect;"), /\/old status/],
    location: [snippet(""), snippet("location ~ [.]env$ { deny all; }"), /\.env status/],
  });
  const version = (index: number) =>
    edits.map(([name, each]) => ingress(`shop/${name}`, { [`${name}.test/`]: "web" }, {}, each[index]));
  const { objects } = await convert(version(0), "--library", "nginx-ingress");
  const { ingresses } = await convert([...version(1), ...objects], "--library", "nginx-ingress");
  for (const [index, [, [, , expected]]] of edits.entries()) {
    assert.match(
      ingresses[index].differences.map(({ request, field }) => `${request} ${field}`).join(),
      expected,
      JSON.stringify(ingresses[index]),
    );
  }
});

test("the target of external-dns goes to the Gateway, its other annotations to each route", async () => {
  const own = { [`${DNS}ttl`]: "60", [`${DNS}target`]: "cdn.test", ...native({ "https-redirect": "true" }) };
  const other = ingress("blog/other", { "blog.test/": "web" }, {}, { [`${DNS}target`]: "tunnel.test" });
  const result = await convert([site("shop", own), other]);
  assert.deepEqual(
    result.objects.filter(({ kind }) => kind !== "ListenerSet").map(({ metadata }) => metadata.annotations),
    [{ [`${DNS}target`]: "cdn.test" }, { [`${DNS}ttl`]: "60" }, { [`${DNS}ttl`]: "60" }],
  );
  assert.match(reasonsOf(result, "other"), /"tunnel.test", but the Gateway's is "cdn.test"/);
});

test("a host with an Ingress of a class that was not selected is not handed over", async () => {
  folder.write({ "values.yaml": "sharedAddress: {namespaces: [default]}" });
  const internal = ingress("shop/admin", { "shop.test/admin": "web" }, { ingressClassName: "internal" });
  const result = await convert([site("shop"), internal], "--values", "values.yaml", "--class", "");
  assert.equal(result.objects[0]?.spec.gatewayClassName, "haptic-shared", JSON.stringify(result.ingresses));
  assert.match(commandsOf(result, "hand-over").join(), /hand-over=plain\.shop\.test$/);
  assert.equal(commandsOf(result, "delete"), undefined);
  assert.match(result.notes.join(), /shop\.test cannot move, because Ingress shop\/admin is not converted/);
});

test("--address shared is an error for a release that does not share its address", async () => {
  const { code, err } = await folder.haptic(
    ["convert", "--haproxy", testHaproxy("3.4")!, "-f", "-", "--library", "default", "--address", "shared"],
    asList([site("shop")]),
  );
  assert.equal(code, 2);
  assert.match(err, /sharedAddress\.namespaces/);
});

test.after(() => folder.remove());
test.run();
