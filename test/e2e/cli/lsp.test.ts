// `haptic lsp` over its protocol. test/unit/toolkit/authoring has the cases of each feature.
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { Folder, root } from "./harness.ts";
import { positionOf, startLanguageServer, textAt } from "./lsp-client.ts";

const header = (kind, name) =>
  `apiVersion: haproxy-haptic.org/v1alpha1\nkind: ${kind}\nmetadata: {name: ${name}}\nspec:\n`;
const CONFIG = header("HAProxyTemplateConfig", "haptic");
const snippet = (name, ...lines) =>
  `  templateSnippets:\n    ${name}:\n      template: |\n${lines.map((line) => `        ${line}\n`).join("")}`;
const library = (...lines) => `${header("HAProxyTemplateLibrary", "own")}  revision: "1"\n${snippet(...lines)}`;

const folder = new Folder().write({
  "ünï code/service.yaml": "apiVersion: v1\nkind: Service\nmetadata: {name: web}\n",
  "ünï code/other-config.yaml": `${CONFIG}  unknown: field\n`,
  "ünï code/broken.yaml": "a: b: c",
  "split/library.yaml": library("util-own", "{% macro Own() %}a{% end %}"),
});
const file = `${folder.path}/ünï code/config.yaml`;
let server;

test.before(async () => void (server = await startLanguageServer()));
test.after(async () => {
  folder.remove();
  assert.equal([await server.stop(), server.logs], [0, []]);
});

/** The severity, the underlined text and the start of each diagnostic. */
const marks = async (path, text) =>
  (await server.diagnose(path, text)).map(({ severity, range }) => [severity, textAt(text, range), range.start]);
const errorAt = (text, word) => [1, word, positionOf(text, word)];

test("errors have their line and column in every scalar style, with CRLF and after non-ASCII text", async () => {
  const text = `${CONFIG}  templateSnippets:
    global-top-901-literal:
      template: |
        # é 😀

          # 😀 {{ literalName }}
    global-top-902-folded:
      template: >-
        # é
        😀 {{
        foldedName }}
    global-top-903-double:
      template: "# \\u00e9 \\"😀\\"\\n# \\U0001F600 \\
        {{ doubleName }}"
    global-top-904-single: {template: '# it''s 😀 {{ singleName }}'}
`.replaceAll("\n", "\r\n");
  const names = ["literalName", "foldedName", "doubleName", "singleName"];
  assert.equal(
    await marks(file, text),
    names.map((name) => errorAt(text, name)),
  );
});

test("a misspelled field of a hook's variable is marked, although no object runs the hook", async () => {
  const text =
    CONFIG +
    snippet(
      "annotation-policy-490-a",
      "{% _ = ingress.metadata.nmae %}",
      "{% _ = route.bakend %}",
      '{% endpoints := map[string]any{"port": 1} %}{% _ = endpoints.port %}',
      "{% for rule in ingress.spec.rules %}{% _ = rule.hots %}{% _ = rule.backendRefs %}{% end %}",
      "{% _ = []any{ingress.spec.hostnames, ingress.metadata.labels.nmae2, route.policy, route.myOwnKey} %}",
    );
  assert.equal(
    await marks(file, text),
    ["nmae", "bakend", "hots"].map((word) => [2, word, positionOf(text, word)]),
  );
  const items = await server.request("completion", file, text.replace("bakend", "‸"));
  for (const key of ["id", "host", "flags", "policy", "closed"]) {
    assert.ok(
      items.some(({ label }) => label === key),
      key,
    );
  }
});

test("the fields of every record of a hook are known, and the user's own keys are not marked", async () => {
  const text = `${CONFIG}  templateSnippets:
    backend-directives-490-a:
      template: |
        {% serverOpts.balanse = "first" %}{% _ = serverOpts.retry.atempts %}
        {% serverOpts.modes = 1 %}{% _ = serverOpts.modes %}
        {% options["isCanary2"], options.isDetour2 = true, true %}
        {% _ = []any{ingress.status, ingress.metadata.resourceVersion, ingress.metadata.lables} %}
    annotation-policy-490-a:
      template: |
        {% _ = []any{a.closd, options.hostHasTSL, path.pathTyp} %}
        {% _ = []any{options.isCanary2, options.isDetour2, a.sources.keys, a.object.metadata.deletionTimestamp} %}
`;
  assert.equal(
    await marks(file, text),
    ["balanse", "atempts", "lables", "closd", "hostHasTSL", "pathTyp"].map((word) => [2, word, positionOf(text, word)]),
  );
  for (const [word, key] of [
    ["balanse", "balance"],
    ["hostHasTSL", "hostHasTLS"],
    ["lables", "resourceVersion"],
  ]) {
    const items = await server.request("completion", file, text.replace(word, "‸"));
    assert.ok(
      items.some(({ label }) => label === key),
      key,
    );
  }
});

test("a function or type without its import gets a fix that adds the import", async () => {
  for (const code of ["{% _ = DenyStep %}", "{% _ = RequestShape{} %}"]) {
    const text = CONFIG + snippet("annotation-policy-490-a", code);
    const diagnostics = await server.diagnose(file, text);
    assert.match(diagnostics[0].message, /add \{% import "util-route-\w+" for \w+ %\}\)$/);
    const [{ edit }] = await server.request("codeAction", file, text, { context: { diagnostics } });
    const [[{ range, newText }]] = Object.values(edit.changes);
    assert.equal(range.start, positionOf(text, code));
    assert.equal(await server.diagnose(file, text.replace(code, newText + code)), []);
  }
});

test("a misspelled field of a Gateway's listener is an error at its line, in the editor and in validate", async () => {
  const text =
    CONFIG +
    snippet("gateway-route-900-a", '{%- import "util-gateway-records" -%}', "{%- _ = attachment.Listener.hostnmae -%}");
  const errors = (await marks(file, text)).filter(([severity]) => severity === 1);
  assert.equal(errors, [errorAt(text, "hostnmae")]);
  const items = await server.request("completion", file, text.replace("hostnmae", "‸"));
  assert.ok(items.some(({ label }) => label === "hostname"));

  folder.write({ "misspelled/config.yaml": text });
  const { code, out, err } = await folder.call(["validate", "--library", "default", "-f", "misspelled/config.yaml"]);
  assert.is(code, 1);
  for (const part of ["misspelled/config.yaml:9", "Listener has no field hostnmae", 'did you mean "hostname"?']) {
    assert.match(out + err, part);
  }
});

test("UseService in a frontends-* snippet leads to a routes-* snippet and the TCP example", async () => {
  const plain =
    CONFIG +
    snippet(
      "frontends-800-db",
      '{% import "util-service-backend" for UseService %}',
      '# {{ UseService("default", "web", "http", nil).Name }}',
    );
  const incremental = `${plain}      requires: [services]\n      incremental: {source: services, group: routes, effects: [publishValue]}\n`;
  for (const text of [plain, incremental]) {
    const [{ message }, ...more] = await server.diagnose(file, text);
    assert.match(message, "an incremental routes-* snippet", message);
    assert.match(readFileSync(`${root}/${/docs\S+/.exec(message)[0]}`, "utf8"), "UseService(");
    assert.equal(more, []);
  }
});

test("an error inside a bundled macro is marked at the call, and a corrected file has no diagnostics", async () => {
  const call = ['{% import "util-backend" for Backend %}', '{{ Backend(map[string]any{"nmae": "a"}) }}'];
  const [{ range, message }] = await server.diagnose(file, CONFIG + snippet("backends-900-a", ...call));
  assert.equal([range.start.line, message.includes("nmae")], [8, true]);
  const valid = '# {{ resources.services.GetSingle("default", "web").metadata.name or fail("no neighbor") }}';
  assert.equal(await server.diagnose(file, CONFIG + snippet("global-top-900-a", valid)), []);
});

test("a critical download that the server does not make is no error", async () => {
  const fetch = '# {{ http.Fetch("https://lists.invalid/a", map[string]any{"critical": true}) }}';
  assert.equal(await server.diagnose(file, CONFIG + snippet("global-top-900-a", fetch)), []);
});

test("an endless loop is an error, and the server answers meanwhile and afterwards", async () => {
  const loop = CONFIG + snippet("global-top-900-a", "# a", "{% for true %}{% end %}", "# {{ toU‸pper(`a`) }}");
  assert.match((await server.request("hover", file, loop)).contents.value, "toUpper(");
  const [{ range, severity }] = await server.diagnose(file, loop.replace("‸", ""));
  assert.equal([severity, range.start.line], [1, 8]);
  assert.match((await server.request("hover", file, loop)).contents.value, "toUpper(");
});

test("half-typed YAML is an error, and completion and colors still work", async () => {
  const text = `${CONFIG + snippet("annotation-backend-700-a", "😀 {{ ingress.meta‸")}  maps: {"a\n`;
  assert.match((await server.diagnose(file, text.replace("‸", "")))[0].message, "YAML");
  const item = (await server.request("completion", file, text)).find(({ label }) => label === "metadata");
  assert.is(textAt(text, item.textEdit.range), "meta");
  const { data } = await server.request("semanticTokens/full", file, text);
  const type = (name) => server.capabilities.semanticTokensProvider.legend.tokenTypes.indexOf(name);
  assert.equal(data.slice(0, 10), [7, 11, 2, type("macro"), 0, 0, 3, 7, type("variable"), 0]);
});

test("go to definition leads into the bundled libraries", async () => {
  const text = CONFIG + snippet("global-top-900-a", '{% import "util-escape" for Quote %}', '# {{ Quo‸te("a") }}');
  const [{ uri, range }] = await server.request("definition", file, text);
  assert.match(uri, "/charts/libraries/base/");
  assert.is(textAt(readFileSync(fileURLToPath(uri), "utf8"), range), "Quote");
  await server.close(file);
});

test("Helm values are checked with the libraries that they enable, and other YAML is left alone", async () => {
  const path = `${folder.path}/values.yaml`;
  const spec = snippet("global-top-900-a", '{{ render "util-nginx-missing" }}', "{{ extraContext.nginxIngres }}");
  const values = `controller:
  templateLibraries: {nginxIngress: {enabled: true}}
  config:
${spec.replaceAll(/^(?=.)/gm, "  ")}`;
  assert.equal(await marks(path, values), [errorAt(values, '"util-nginx-missing"')]);
  const [warning] = await server.diagnose(path, values.replace(/ *\{\{ render.*\n/, ""));
  assert.equal([warning.severity, warning.range.start.line], [2, 6]);
  assert.match(warning.message, 'did you mean "nginxIngress"');
  const foreign = "controller:\n  config:\n    log-format: '{{ toU‸ }}'\n  a: b: c\n";
  assert.equal([await server.diagnose(path, foreign), await server.request("completion", path, foreign)], [[], null]);
  await server.close(path);
});

test("a replacement of an internal snippet gets a warning", async () => {
  const [warning, ...others] = await server.diagnose(
    file,
    CONFIG + snippet("annotation-policy-001-outdated-copies", "{# off #}"),
  );
  assert.equal([warning.severity, others], [2, []]);
  assert.match(warning.message, "is internal to the bundled libraries");
});

test("a library is checked alone, and a configuration sees the unsaved text of its library", async () => {
  const [configPath, libraryPath] = ["config", "library"].map((name) => `${folder.path}/split/${name}.yaml`);
  const alone = library("global-top-900-own", "# {{ nmae }}");
  assert.equal(await marks(libraryPath, alone), [errorAt(alone, "nmae")]);
  await server.edit(libraryPath, library("util-own", "{% macro Renamed() %}a{% end %}"));
  const user = `${CONFIG}  libraryRefs: [{name: own, revision: "1"}]\n${snippet("global-top-900-a", '{% import "util-own" for Own %}')}`;
  assert.equal(await marks(configPath, user), [errorAt(user, "Own")]);
  await server.close(libraryPath);
  assert.equal(await marks(configPath, user), []);
  await server.close(configPath);
});

test("a file of the bundled libraries is checked with its unsaved text", async () => {
  const path = `${root}/charts/haptic/charts/libraries/nginx-ingress/annotation-scope.yaml`;
  const text = readFileSync(path, "utf8").replace("extraContext.annotationDialects", "extraContxt.annotationDialects");
  assert.equal(await marks(path, text), [errorAt(text, "extraContxt")]);
});

test.run();
