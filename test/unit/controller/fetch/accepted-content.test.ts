/**
 * Tests the acceptance of HTTP content together with isolation, using the real renderer. The fake check rejects the
 * word BAD, and the word ONCE when it occurs twice.
 */
import { once } from "node:events";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { assembleAndCheck, toTemplateSources, watchSpecs } from "../../../../src/engine/config/index.ts";
import { AcceptedContent } from "../../../../src/controller/fetch/accepted-content.ts";
import { HttpSources } from "../../../../src/controller/fetch/sources.ts";
import { AcceptedInputs } from "../../../../src/controller/isolation/accepted-inputs.ts";
import { renderFirst } from "../../../../src/controller/isolation/first-render.ts";
import { InputCatalog } from "../../../../src/controller/isolation/inputs.ts";
import { AllowList } from "../../../../src/adapters/httpcontent/index.ts";
import { joinBlocks } from "../../../../src/engine/plan/index.ts";
import { compileConfiguration } from "../../../../src/engine/render/index.ts";
import { createStoreSet, ObjectStore } from "../../../../src/engine/stores/index.ts";
import { startSource } from "../../adapters/httpcontent/server.ts";
import { route, spec as base } from "../isolation/config.ts";

const { signal } = new AbortController();
const server = await startSource();
const { routes } = server;
test.after(server.close);

const template = `{%% if item.data.path != nil {
  options := map[string]any{"interval": "1m", "retries": 0, "critical": item.data.critical != nil}
  auth := map[string]any{"type": "bearer", "token": dig_string(item, "none", "data", "token")}
  text := tostring(http.Fetch("${server.url}" + tostring(item.data.path) + "?key=s3cret", options, auth))
  if hasPrefix(text, "/") { show http.Fetch("${server.url}" + text, options) } else { show text }
} %%}{{ dig_string(item, "", "data", "line") }};`;
const textOf = (plan) => joinBlocks(plan.files.get("haproxy.cfg").blocks).toString().trim();
const check = async (plan) => ({ passed: !/BAD|ONCE.*ONCE/.test(textOf(plan)), message: "invalid" });

async function start(objects, responses, root = '{{ render "backend" }}') {
  Object.assign(routes, responses);
  const spec = {
    ...base,
    haproxyConfig: { template: root },
    templateSnippets: { backend: { ...base.templateSnippets.backend, template } },
  };
  const { assembled } = assembleAndCheck({ kind: "HAProxyTemplateConfig", metadata: { name: "test" }, spec });
  const { service, problems } = await compileConfiguration({ ...assembled, sources: toTemplateSources(assembled) });
  assert.equal(
    problems.map(({ text }) => text),
    [],
  );
  const store = new ObjectStore(watchSpecs(spec)[0], "v1");
  const stores = createStoreSet([["routes", store]]);
  let now = 0;
  const sources = new HttpSources(() => now, new AllowList("127.0.0.1"));
  const inputs = new AcceptedInputs({
    service,
    check,
    catalog: new InputCatalog(new Map([["routes", "routes"]])),
    observe: () => ({
      snapshot: stores.snapshot(),
      capabilities: {},
      renderMode: "reconcile",
      external: http.store.view(),
    }),
    beforeSearch: () => http.revoke(signal),
  });
  const http = new AcceptedContent({ service, check, inputs, sources, observed: () => stores.snapshot() });
  const schedule = () => sources.schedule(http.store, http.undecidedRequests);
  sources.on("changed", schedule);
  const world = {
    http,
    inputs,
    service,
    put: (name, data) => store.upsert(route(name, data)),
    remove: (name) => store.remove(route(name)),
    problems: () => [...inputs.quarantine.list(), ...http.rejections.values()].map(({ reason }) => reason),
    schedule,
    async download(changes) {
      Object.assign(routes, changes);
      now += 60_000;
      schedule();
      while (http.store.requests.values().some(({ source }) => sources.downloads.get(source).running)) {
        await once(sources, "changed");
      }
    },
    async refresh(changes) {
      await world.download(changes);
      await http.promote(signal);
      return world;
    },
    async deploy() {
      await inputs.render(signal);
      assert.is(await inputs.isolate(signal), undefined);
      await inputs.retry(true, signal);
      const { result } = await inputs.render(signal);
      http.noteRendered(result, http.store.accepted);
      http.notePassed(result.plan);
      inputs.notePassed(inputs.attempted.snapshot);
      return textOf(result.plan);
    },
    serve: async (changes) => (await world.refresh(changes)).deploy(),
  };
  for (const [name, data] of Object.entries(objects)) world.put(name, data);
  const first = await http.load(() => renderFirst({ inputs, check, wasRejected: false }, signal), signal);
  if ("plan" in first) await world.deploy();
  return { ...world, first: first.message ?? textOf(first.plan) };
}

test("at startup, valid http.Fetch responses are rendered even if one URL returns content that fails validation", async () => {
  const objects = { a: { path: "/a" }, b: { path: "/b" }, c: { line: "BAD" }, d: { path: "/d", critical: "y" } };
  const world = await start(objects, { "/a": "a", "/b": "BAD", "/d": "d" });
  assert.equal([world.first, world.problems()], ["a;;d;", ["HAProxyValidationFailed", "HTTPContentRejected"]]);
});

test("a URL that returns invalid content keeps its previous content, while other URLs still update", async () => {
  const world = await start({ a: { path: "/a" }, b: { path: "/b" } }, { "/a": "a1", "/b": "b1" });
  assert.equal([await world.serve({ "/a": "BAD", "/b": "b2" }), world.problems()], ["a1;b2;", ["HTTPContentRejected"]]);
  assert.not(world.http.isPromotionDue);
  assert.equal([await world.serve({ "/a": "", "/b": undefined }), world.problems()], [";b2;", []]);
});

test("an object whose template fetches a URL marked critical is left out of haproxy.cfg until the URL returns valid content", async () => {
  const world = await start({ a: { line: "a" } }, { "/b": undefined });
  world.put("b", { path: "/b", critical: "y" });
  await world.deploy();
  assert.equal([await world.serve(), await world.serve({ "/b": "BAD" })], ["a;", "a;"]);
  assert.equal([await world.serve({ "/b": "b" }), world.problems()], ["a;b;", []]);
});

test("if an http.Fetch response makes a template fetch a second, critical URL, haproxy.cfg changes only once both are fetched", async () => {
  const world = await start({ a: { path: "/a", critical: "y" } }, { "/a": "/v1", "/v1": "1", "/v2": "2" });
  assert.equal([world.first, await world.serve({ "/a": "/v2" }), await world.serve()], ["1;", "1;", "2;"]);
});

test("if a refreshed http.Fetch response conflicts with a new Kubernetes object, the URL's previous response is used instead", async () => {
  const world = await start({ a: { path: "/a" } }, { "/a": "a" });
  await world.refresh({ "/a": "ONCE" });
  world.put("b", { line: "ONCE" });
  assert.equal([await world.deploy(), world.problems()], ["a;ONCE;", ["HTTPContentRevoked"]]);
  world.remove("b");
  assert.is(await world.serve(), "ONCE;");
});

test("two http.Fetch calls to one URL with different bearer tokens do not share a cached response", async () => {
  const world = await start(
    { a: { path: "/a", token: "1" } },
    { "/a": (response, { headers }) => response.end(headers.authorization) },
  );
  world.put("a", { path: "/a", token: "2" });
  world.put("b", { path: "/a", token: "3" });
  assert.equal([await world.deploy(), await world.serve()], ["Bearer 1;;", "Bearer 2;Bearer 3;"]);
  assert.is(world.http.store.requests.size, 2);
});

test("when templates are rendered for the admission webhook, http.Fetch returns cached responses and requests no new URL", async () => {
  const { put, service, inputs, http } = await start({ a: { path: "/a" } }, { "/a": "a" });
  put("b", { path: "/b", critical: "y" });
  put("c", { path: "/a" });
  const { outcome } = await service.begin({ ...inputs.context(), renderMode: "admission" }, signal);
  assert.equal([textOf(outcome.result.plan), http.store.requests.size], ["a;;a;", 1]);
});

test("an http.Fetch error reveals no token, header value or password from the template", async () => {
  for (const call of [
    `"${server.url}/down?key=s3cret", options, map[string]any{"type": "bearer", "token": "s3cret"}`,
    `"${server.url}/down", options, map[string]any{"type": "header", "headers": map[string]any{"k": "s3cret"}}`,
    `"${server.url.replace("//", "//user:s3cret@")}", options`,
  ]) {
    const { first } = await start(
      {},
      {},
      `{% options := map[string]any{"critical": true, "retries": 0} %}\n{{ http.Fetch(${call}) }}`,
    );
    assert.match(first, /is critical|holds credentials/);
    assert.not.match(first, "s3cret");
  }
});

test("a new response is fetched again early only once it is rejected, not while it waits for validation", async () => {
  const world = await start({ a: { path: "/a" } }, { "/a": "a1" });
  await world.download({ "/a": "BAD" });
  assert.is(world.schedule(), 60_000);
  await world.http.promote(signal);
  assert.is(world.schedule(), 5_000);
});

test.run();
