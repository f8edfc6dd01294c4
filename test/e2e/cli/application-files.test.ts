// runner: tier full
// runner: needs haproxy
// runner: limit 400 s
/** The commands that read an application's files, with a chart from `helm create`. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { dirname } from "node:path";
import { suite } from "uvu";
import { ingress, service } from "../../libraries/harness/objects.ts";
import { missingPrograms, programPath } from "../../parts/index.ts";
import { testHaproxy } from "../../support/parts.ts";
import { needing } from "../../support/skip.ts";
import { config, toYaml } from "../../unit/adapters/validation/suite.ts";
import { Folder } from "./harness.ts";

const test = needing(suite("an application's files"), missingPrograms("helm"));
const request = { url: "http://chart-example.local/headers" };
const absent = { type: "request", request, expect: { status: 404 } };
const folder = new Folder().write({
  "tests.yaml": toYaml({ tests: [{ name: "<shop>", request, expect: { backend: "shop" } }] }),
  "absent.yaml": toYaml({ tests: [absent] }),
  "config.yaml": toYaml({ ...config(), spec: { validationTests: { absent: { assertions: [absent] } } } }),
  "platform.yaml": "ingressClass: {name: public}",
});
const helm = (...args: string[]) => execFileSync(programPath("helm"), args, { cwd: folder.path, encoding: "utf8" });
const chart = (...values: string[]) => helm("template", "shop", "shop", ...values.map((each) => `--set=${each}`));
const haptic = (command: string, input: string) =>
  folder.haptic([...command.split(" "), "-f", "-", "--haproxy", testHaproxy("3.4")], input, {
    PATH: `${dirname(programPath("helm"))}:${process.env.PATH}`,
  });
const INGRESS = "ingress.enabled=true";

test.before(() => void helm("create", "shop"));
test.after(() => folder.remove());

test("haptic test takes the classes from the platform's values, on both APIs, and writes JUnit", async () => {
  for (const input of [chart(INGRESS, "ingress.className=public"), chart("httpRoute.enabled=true")]) {
    const { code, out, err } = await haptic("test tests.yaml --values platform.yaml --strict -o junit", input);
    assert.equal(code, 0, err + out);
    assert.match(out, /tests="1" failures="0"[^]*<testcase name="&#60;shop&#62;"/);
  }
});

test("with --values and -n, explain works without a cluster, and routes asks for one", async () => {
  const flags = ["--values=platform.yaml", "-n", "dev"];
  const env = { PATH: `${dirname(programPath("helm"))}:${process.env.PATH}`, KUBECONFIG: "absent" };
  const explain = ["explain", request.url, "-o", "json", "--haproxy", testHaproxy("3.4"), ...flags];
  const { code, out, err } = await folder.haptic(explain, "", env);
  assert.equal(code, 0, err);
  const { status, basis, notes } = JSON.parse(out);
  assert.deepEqual([status, basis.source], [404, "files"]);
  assert.match(notes[0], /only the chart's objects are read/);
  assert.match((await folder.haptic(["routes", ...flags], "", env)).err, /there is no kubeconfig absent/);

  folder.write({ kubeconfig: "{apiVersion: v1, kind: Config}" });
  assert.match((await folder.haptic(explain, "", { ...env, KUBECONFIG: "kubeconfig" })).err, /no current cluster/);
});

test("haptic test fails without a route, and without a selected test", async () => {
  const empty = await haptic("test absent.yaml", chart());
  assert.equal(empty.code, 1);
  assert.match(empty.err, /no route was loaded/);
  assert.equal((await haptic("test tests.yaml --test other", "")).code, 2);
});

test("haptic test --strict fails for a misspelled annotation", async () => {
  const input = chart(INGRESS, String.raw`ingress.annotations.haproxy-haptic\.org/timeout-sever=5s`);
  const { code, out, err } = await haptic("test tests.yaml --strict", input);
  assert.equal(code, 1);
  assert.match(out, /1 passed/);
  assert.match(err, /warning: Ingress default\/shop: .*timeout-sever/);
});

const list = (...items) => JSON.stringify({ apiVersion: "v1", kind: "List", items });

test("haptic explain finds no fault in an assumed certificate, and says if its names are unknown", async () => {
  const extraContext = { defaultCertificate: { name: "wildcard", namespace: "default" } };
  const input = list(
    { ...config(), spec: { templatingSettings: { extraContext } } },
    ingress("own", { "own.test/": "web" }, { tls: [{ hosts: ["own.test"], secretName: "own" }] }),
    ingress("shared", { "shared.test/": "web" }),
    ingress("broken", { "broken.test/": "web" }, { tls: [{ hosts: ["broken.test"], secretName: "broken" }] }),
    { apiVersion: "v1", kind: "Secret", metadata: { name: "broken" }, type: "kubernetes.io/tls", data: {} },
  );
  const explain = async (host) => (await haptic(`explain https://${host}/ --library default`, input)).out;
  const own = await explain("own.test");
  assert.match(own, /^Result: +The request is forwarded[^]*Secret default\/own, a placeholder\nRule:/);
  const shared = await explain("shared.test");
  assert.match(shared, /^Result: +The request is forwarded[^]*Note: +Secret default\/wildcard: .* is unknown/);
  assert.match(await explain("broken.test"), /Cause: +Ingress default\/broken: /);
});

test("haptic explain names the label that links an EndpointSlice to a Service without a selector", async () => {
  const external = { ...service("erp"), spec: { ports: [{ port: 80 }] } };
  const { out } = await haptic("explain http://erp.test/", list(external, ingress("erp", { "erp.test/": "erp" })));
  assert.match(out, /HAProxy answers 503[^]*Fix: +Add one with the label kubernetes.io\/service-name: erp,/);
});

test("haptic explain forwards to the Deployment's pod, without a configuration", async () => {
  const { out, err } = await haptic(`explain ${request.url}`, chart(INGRESS));
  assert.match(out, /The request is forwarded/);
  assert.match(err, /assuming a ready pod for the Service default\/shop/);
});

test("haptic validate keeps its result, and names the manifests that it did not use", async () => {
  const { code, err } = await haptic(
    "validate --strict --library default --test absent -f config.yaml",
    chart(INGRESS),
  );
  assert.equal(code, 0, err);
  assert.match(err, /left out: stdin \(.*Ingress.*haptic test/);
});

test("haptic convert accepts null fields, and locates one of the wrong type", async () => {
  const site = (name: string, spec: object) => JSON.stringify(ingress(name, { [`${name}.test/`]: "web" }, spec));
  const input = site("a", { tls: null, defaultBackend: null }) + site("b", { tls: [{ secretName: "b", hosts: null }] });
  const { code, out, err } = await haptic("convert", input);
  assert.equal(code, 0, err);
  assert.match(out, /kind: HTTPRoute[^]*a\.test/);
  assert.match(err, /The comparison assumes the Service default\/web/);
  assert.match((await haptic("convert", site("c", { tls: "yes" }))).err, /stdin:1.*spec\.tls/);
});

test.run();
