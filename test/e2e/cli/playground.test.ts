// runner: needs haproxy
// The playground's server, without a browser.
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { request } from "node:http";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { evaluateFiles, startPlayground } from "../../browser/playground.ts";
import { ingress } from "../../libraries/harness/objects.ts";
import { config, toYaml } from "../../unit/adapters/validation/suite.ts";
import { Folder, root } from "./harness.ts";

const folder = new Folder().write({
  "own/service.yaml": "apiVersion: v1\r\nkind: Service\r\nmetadata: {name: web}\r\n",
  "private.yaml": "a: b",
});
let playground, workspaces;

test.before(async () => {
  playground = await startPlayground([`${folder.path}/own`]);
  workspaces = await (await fetch(`${playground.url}workspaces`)).json();
});
test.after(async () => {
  folder.remove();
  assert.is(await playground.stop(), 0);
});

async function statusOf(path, { body, ...options } = {}) {
  const [response] = await once(request(new URL(path, playground.url), options).end(body), "response");
  response.resume();
  return response.statusCode;
}

test("the template playground's web server answers 4xx to invalid requests, such as one from a foreign Origin", async () => {
  const post = (headers, body = "{}") => ({
    method: "POST",
    body,
    headers: { "content-type": "application/json", ...headers },
  });
  assert.match(playground.url, /^http:\/\/127\.0\.0\.1:\d+\/\w{32}\/$/);
  for (const [status, path, options] of [
    [200, ""],
    [404, "/"],
    [404, `/${"0".repeat(32)}/workspaces`],
    [403, "workspaces", { headers: { host: "rebound.test" } }],
    [403, "evaluate", post({ origin: "http://other.test" })],
    [403, "evaluate", post({ origin: "null" })],
    [415, "evaluate", post({ "content-type": "text/plain" })],
    [400, "evaluate", post({}, "{")],
    [400, "evaluate", post({}, '{"files": [1]}')],
    [413, "evaluate", post({}, " ".repeat(17 * 1024 * 1024))],
    [200, `library?file=${root}/charts/haptic/charts/libraries/libraries.yaml`],
    [404, `library?file=${folder.path}/private.yaml`],
    [404, `library?file=${root}/charts/haptic/charts/libraries/../values.yaml`],
  ]) {
    assert.is(await statusOf(path, options), status, `${path} ${JSON.stringify(options?.headers)}`);
  }
});

test("the template playground renders a valid HAProxy configuration from the user's files and from each bundled example", async () => {
  assert.equal(
    workspaces[0].files.map(({ name }) => name),
    ["config.yaml", "service.yaml"],
  );
  for (const { title, files } of workspaces) {
    const { rendered, checked, tested } = await evaluateFiles(playground.url, files);
    assert.equal([rendered.problems, checked.accepted, tested.problems], [[], true, []], title);
    assert.not.match(JSON.stringify(rendered.outputs), "PRIVATE KEY");
  }
});

test("the template playground shows the Kubernetes Events and manifests that a template generates", async () => {
  const template = `{% recordEvent(resources.services.List()[0], "Odd", "look") %}apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n`;
  const files = [
    { name: "c.yaml", text: toYaml(config({ k8sResources: { extra: { template } } })) },
    workspaces[0].files[1],
  ];
  const { rendered } = await evaluateFiles(playground.url, files);
  assert.equal(rendered.events, ["Odd Service default/web: look"]);
  assert.equal(
    rendered.outputs.map(({ name }) => name),
    ["haproxy.cfg", "k8s/extra.yaml"],
  );
  const broken = await evaluateFiles(playground.url, [{ name: "c.yaml", text: "a: b\nc: d: e\n" }]);
  assert.equal(broken.rendered.problems[0].position, { file: "c.yaml", line: 2 });
});

test("the template playground points to the line in the user's file when a bundled template rejects a value set there", async () => {
  const firstProblem = async (spec) => {
    const text = `apiVersion: haproxy-haptic.org/v1alpha1\nkind: HAProxyTemplateConfig\nmetadata: {name: a}\nspec:\n${spec}`;
    return (await evaluateFiles(playground.url, [{ name: "c.yaml", text }])).rendered.problems[0];
  };
  const value = await firstProblem("  templatingSettings:\n    extraContext: {timeouts: {client: soon}}\n");
  assert.equal(value.position, { file: "c.yaml", line: 6 });
  assert.match(value.text, /^c.yaml:6: spec.templatingSettings.extraContext.timeouts.client is "soon"/);
  const call = await firstProblem(`  templateSnippets:
    backends-900-a:
      template: |
        {% import "util-backend" for Backend %}
        {{ Backend(map[string]any{"nmae": "a"}) }}
`);
  assert.match(call.text, /^c.yaml:9: Backend: unknown key "nmae".*\n {2}\{\{ Backend/);
});

test("the playground offers completions for functions, snippets, settings and resource fields", async () => {
  const custom = workspaces.find(({ title }) => title === "Custom resource").files;
  for (const [before, label, length, files = workspaces[1].files] of [
    ["{{ toU", "toUpper", 3],
    ["{{ pathResolver.", "GetPath", 0],
    ['{% import "util-na', "util-names", 7],
    ["spec:\n  templateSnippets:\n    frontend-f", "frontend-filters-", 10],
    ["{{ extraContext.reg", "region", 3],
    ["{{ resources.", "ingresses", 0],
    ["{% for _, i := range resources.ingresses.List() %}{% for r in i.spec.rules %}\n{{ r.ho", "host", 2],
    ["{{ ingress.metadata.", "annotations", 0],
    ["incremental: {source: routes}\n{{ item.spec.", "host", 0, custom],
    ["plain text toU", undefined, 0],
  ]) {
    const body = JSON.stringify({ files, before });
    const response = await fetch(`${playground.url}complete`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body,
    });
    const result = await response.json();
    const labels = result.options.map((option) => option.label);
    assert.equal(
      [label === undefined ? labels.length === 0 : labels.includes(label), result.length],
      [true, length],
      before,
    );
  }
});

test("the playground saves only the files that it has opened, for its own page, and over no other edit", async () => {
  const read = (name) => readFileSync(`${folder.path}/${name}`, "utf8");
  const previous = workspaces[0].files[1].text;
  const text = `${previous}# é\r\n`;
  const save = (body, headers, path = "save") =>
    statusOf(path, {
      method: "POST",
      body: JSON.stringify({ name: "service.yaml", text, previous, ...body }),
      headers: { "content-type": "application/json", ...headers },
    });
  const original = read("own/service.yaml");
  for (const [status, ...request] of [
    [403, {}, { origin: "http://other.test" }],
    [403, {}, { host: "rebound.test" }],
    [415, {}, { "content-type": "text/plain" }],
    [404, {}, {}, `/${"0".repeat(32)}/save`],
    [403, { name: "../private.yaml", previous: "a: b" }],
    [403, { name: `${folder.path}/private.yaml`, previous: "a: b" }],
    [403, { name: "other.yaml" }],
    [409, { name: "config.yaml" }],
    [400, { text: null }],
    [409, { previous: "older" }],
  ]) {
    assert.is(await save(...request), status, JSON.stringify(request));
  }
  assert.equal([read("own/service.yaml"), read("private.yaml")], [original, "a: b"]);

  assert.equal([await save(), read("own/service.yaml")], [200, `${original}# é\r\n`]);
  const [reloaded, example] = await (await fetch(`${playground.url}workspaces`)).json();
  assert.equal(
    [reloaded.files[1].text, reloaded.writable, example.writable],
    [text, ["config.yaml", "service.yaml"], []],
  );
  folder.write({ "own/service.yaml": "# edited elsewhere" });
  assert.equal([await save({ previous: text }), read("own/service.yaml")], [409, "# edited elsewhere"]);
});

test("a critical download gets a test's mock, and without one its Ingress is quarantined", async () => {
  const url = "https://lists.invalid/status";
  const template = `{% import "util-route-backends" for RespondStep, Response %}
{{ RespondStep(Response{Status: 451, Body: http.Fetch("${url}", map[string]any{"critical": true})}) }}`;
  const shop = ingress(
    "shop",
    { "shop.test/": "web" },
    { ingressClassName: "haptic" },
    { "haproxy-haptic.org/timeout-server": "5s" },
  );
  const filesWith = (httpResources) => {
    const validationTests = { list: { httpResources, assertions: [{ type: "haproxy_valid" }] } };
    const spec = { templateSnippets: { "annotation-policy-490-list": { template } }, validationTests };
    return [
      { name: "config.yaml", text: toYaml({ ...config(), spec }) },
      { name: "app.yaml", text: toYaml(shop) },
    ];
  };
  const post = (path, files) =>
    fetch(playground.url + path, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ files, baseline: files, form: { url: "http://shop.test/" } }),
    }).then((response) => response.text());
  const mocked = filesWith([{ url, content: "listed" }]);
  assert.match(await post("request", mocked), /451 from HAProxy.*Body: +listed/);
  assert.equal(JSON.parse((await post("evaluate", mocked)).split("\n")[0]).problems, []);
  const rejected = await post("request", filesWith([]));
  assert.match(rejected, /503 from HAProxy.*is critical/);
  assert.not.match(rejected, "--fetch");
});

test.run();
