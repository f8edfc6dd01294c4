// runner: tier full
// runner: needs haproxy
// The playground's results: its requests, the tests that it offers, and the lines that it marks.
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { parseYaml } from "../../../src/engine/manifest/index.ts";
import { editFile, evaluateFiles, fetchWorkspaces, sendForm, startPlayground } from "../../browser/playground.ts";
import { Folder, root } from "./harness.ts";

let playground, examples, snippet, minimal;

test.before(async () => {
  playground = await startPlayground();
  examples = (await fetchWorkspaces(playground.url)).map(({ files }) => files);
  [snippet, , minimal] = examples;
});
test.after(() => playground.stop());

const send = (files, form) => sendForm(playground.url, files, form);
const annotate = (annotation) => editFile(snippet, "demo.yaml", "  name: demo\n", `$&  annotations: {${annotation}}\n`);
const withRule = (rule) => editFile(minimal, "config.yaml", "use_backend", `${rule}\n          $&`);
const listFixtures = (offered) =>
  Object.values(Object.values(parseYaml(offered)[0].validationTests ?? parseYaml(offered)[0])[0].fixtures)
    .flat()
    .map(({ kind, metadata }) => `${kind} ${metadata.name}`)
    .sort();

/** Pastes the offered test at the end of the configuration. */
async function assertPasses(files, { test: offered, advice, summary }) {
  assert.type(offered, "string", advice ?? summary);
  const { rendered, tested } = await evaluateFiles(
    playground.url,
    editFile(files, "config.yaml", /$/, () => offered),
  );
  assert.ok(tested, JSON.stringify(rendered.problems));
  assert.is(tested.tests.find(({ name }) => name.startsWith("request-"))?.state, "passed", JSON.stringify(tested));
}

test("each example answers a request, and the offered test passes with only the objects that it needs", async () => {
  const cases = [
    ["https://demo.localhost/api", ["EndpointSlice api", "Ingress demo", "Service api"]],
    ["http://shop.localhost:8080/", ["EndpointSlice shop", "Route shop"]],
    ["http://shop.default.localhost:8080/", ["EndpointSlice shop", "Service shop"]],
    ["http://demo.localhost:8080/", ["EndpointSlice web", "Ingress demo", "IngressClass haptic", "Service web"]],
  ];
  for (const [index, [url, fixtures]] of cases.entries()) {
    const result = await send(examples[index], { url, now: "2030-01-31T22:00:00Z" });
    assert.match(result.summary, /^200 from /, url);
    await assertPasses(examples[index], result);
    assert.match(result.test, "2030-01-31T22:00:00");
    assert.equal(
      listFixtures(result.test).filter((name) => !name.startsWith("Secret ")),
      fixtures,
    );
    const keys = examples[index].flatMap(({ text }) => text.match(/(?<=tls\.key: )[\w=]{99,}/g) ?? []);
    for (const key of keys) assert.not.match(result.test, key);
  }
});

test("haptic explain assumes a ready pod for the minimal example too", async () => {
  const args = ["explain", "-f", "examples/minimal", "-o", "json", "http://shop.default.localhost:8080/"];
  // A blocking call would miss that the server has closed its idle connection, and fail the next request.
  const { stdout } = await promisify(execFile)(process.execPath, ["bin/haptic.mjs", ...args], { cwd: root });
  assert.is(JSON.parse(stdout).outcome, "forwarded");
});

test("a result that depends on a Secret's data names the fixture to add, and repeats no credential", async () => {
  const text = "apiVersion: v1\nkind: Secret\nmetadata: {name: users}\nstringData: {auth: 'ann:{PLAIN}MARKED'}\n";
  const files = [...annotate("haproxy-haptic.org/auth-secret: users"), { name: "users.yaml", text }];
  const credential = btoa("ann:MARKED");
  const result = await send(files, { url: "http://demo.localhost/", headers: `Authorization: Basic ${credential}` });
  assert.is(result.summary, "200 from default/web");
  assert.match(result.advice, "Secret default/users");
  assert.equal(listFixtures(result.test), ["EndpointSlice web", "Ingress demo", "Secret users", "Service web"]);
  for (const marked of ["MARKED", credential, btoa("ann:{PLAIN}MARKED")]) {
    assert.not.match(JSON.stringify(result), marked);
  }
});

test("a test is offered although another object is quarantined", async () => {
  const text = `apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: broken}
spec:
  ingressClassName: haptic
  rules: [{host: broken.test, http: {paths: [{path: /, pathType: Prefix, backend: {service: {name: web, port: {number: 80}}}}]}}]
`;
  const snippets = `  templateSnippets:
    backends-900-broken:
      requires: [ingresses]
      incremental: {source: ingresses}
      template: '{% if item.metadata.name == "broken" %}{{ fail("broken") }}{% end %}'
`;
  const files = [...editFile(snippet, "config.yaml", "  templateSnippets:\n", snippets), { name: "broken.yaml", text }];
  await assertPasses(files, await send(files, { url: "http://demo.localhost/" }));
});

test("a repeated header is sent once for each value, in order, also by the offered test", async () => {
  const files = withRule(
    "http-request deny if { req.fhdr_cnt(x-a) 3 } { req.fhdr(x-a,1) one } { req.fhdr(x-a,2) two }",
  );
  const form = { url: "http://shop.default.localhost:8080/", headers: "X-A: one\nX-B: b\nx-a: two\nX-A: three" };
  const result = await send(files, form);
  assert.is(result.summary, "403 from HAProxy");
  await assertPasses(files, result);
  assert.is(
    (await send(files, { ...form, headers: "Host: a\nhost: b" })).summary,
    "not sent: write only one Host header",
  );
});

test("a header's letters are sent as UTF-8, and control characters are rejected", async () => {
  const files = withRule('http-request deny unless { req.fhdr(x-city) -m str "Köln東京" }');
  const url = "http://shop.default.localhost:8080/";
  const result = await send(files, { url, headers: "X-City: Köln東京" });
  assert.match(result.summary, /^200 /);
  assert.match(result.trace, "x-city: Köln東京");
  await assertPasses(files, {
    test: result.test.replace(/( +)status: 200/, "$&\n$1requestHeaders: {X-City: Köln東京}"),
  });
  assert.match((await send(files, { url, headers: "X-City: a\u0001b" })).summary, "control characters");
});

test("a request with Content-Length gets a status, whatever its length", async () => {
  const files = annotate("haproxy-haptic.org/max-request-body-size: 10m");
  for (const [length, status] of [
    [0, 200],
    [12, 200],
    [65_536, 200],
    [5_000_000, 200],
    [9e9, 413],
    ["ten", 400],
  ]) {
    const form = { method: "POST", url: "https://demo.localhost/", headers: `Content-Length: ${length}` };
    const { summary } = await sendForm(playground.url, files, form, 1);
    assert.match(summary, `${status} from`, `${length}: ${summary}`);
  }
});

test("the offered test has the indentation of the configuration, and repeats no empty key", async () => {
  const files = editFile(snippet, "config.yaml", /(?<=validationTests:\n)[^]*/, "");
  const wide = editFile(files, "config.yaml", /^ +/gm, "$&$&");
  await assertPasses(wide, await send(wide, { url: "http://demo.localhost/" }));
});

test("a request says whether the templates or HAProxy rejected the files", async () => {
  const form = { url: "http://shop.default.localhost:8080/" };
  assert.match((await send(withRule("http-request dney"), form)).summary, /^not sent: .*reject.*http-request/s);
  assert.is((await send(withRule("{{ nosuch }}"), form)).summary, "not sent: the files do not render; see Problems");
});

test("errors of templates, HAProxy and tests mark their line in every style of YAML string", async () => {
  const styles = {
    literal: (line) => `|\n        # one\n        # two\n        ${line}`,
    folded: (line) => `>\n        # one\n        and more\n\n        # two\n\n        ${line}`,
    quoted: (line) => `"# one\\n# two\\n# three\\n${line}\\n"`,
    "quoted on several lines": (line) => `'# one\n\n        # two\n\n        ${line}\n\n        '`,
  };
  for (const [style, write] of Object.entries(styles)) {
    for (const mistake of ["{{ nosuch }}", "http-request nosuch"]) {
      const files = editFile(snippet, "config.yaml", /\|\n.*X-Region.*/, write(mistake));
      const line = files[0].text.split("\n").findIndex((text) => text.includes("nosuch")) + 1;
      const updates = await evaluateFiles(playground.url, files);
      const problems = Object.values(updates).flatMap((update) => update.problems ?? []);
      const marked = problems.filter(({ text }) => text.includes("nosuch"));
      assert.is(marked.length, mistake.startsWith("{") ? 1 : 2, `${style}: ${JSON.stringify(problems)}`);
      for (const { position, text } of marked) {
        assert.equal(position, { file: "config.yaml", line }, `${style}: ${text}`);
        assert.match(text, `config.yaml:${line}`);
      }
      const own = updates.traced?.sources["haproxy.cfg"].filter((source) => source?.file === "config.yaml");
      const isTraced = own?.some((source) => source.line === line) ?? false;
      assert.is(isTraced, !mistake.startsWith("{"), style);
    }
  }
});

test("a name that HAProxy cannot find marks the line that refers to it", async () => {
  for (const rule of [
    "use_backend nosuch",
    "default_backend nosuch",
    "http-request track-sc0 src table nosuch",
    "http-request deny unless { http_auth(nosuch) }",
  ]) {
    const files = withRule(`# use_backend nosuch\n          ${rule}`);
    const { checked } = await evaluateFiles(playground.url, files);
    assert.equal(checked.problems[0].position, { file: "config.yaml", line: 32 }, checked.message);
  }
});

test("a Warning Event is a problem at its object", async () => {
  const files = annotate("haproxy-haptic.org/allowlist-source-range: 10.0.0.0/88");
  const { rendered } = await evaluateFiles(playground.url, files);
  const [{ severity, text, position }] = rendered.problems;
  assert.equal([severity, position.file], ["warning", "demo.yaml"]);
  assert.match(text, /Ingress default\/demo: .*allowlist-source-range/);
  assert.is(files[1].text.split("\n")[position.line], "kind: Ingress");
});

test("a malformed file, and one that lacks only its kind, stay errors", async () => {
  const folder = new Folder().write({ "a.yaml": "a: b: c\n", "b.yaml": "apiVersion: v1\n", "values.yaml": "a: b\n" });
  const own = await startPlayground([folder.path]);
  try {
    const [{ files, leftOut }] = await fetchWorkspaces(own.url);
    const { rendered } = await evaluateFiles(own.url, files);
    assert.equal(
      [leftOut, rendered.problems.map(({ position }) => position.file)],
      [["values.yaml"], ["a.yaml", "b.yaml"]],
    );
  } finally {
    await own.stop();
    folder.remove();
  }
});

test.run();
