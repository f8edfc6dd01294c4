// runner: tier ci
// runner: needs haproxy
/** Tests admission reviews with the real renderer and a real `haproxy -c`. */
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { disclose } from "../../../../src/adapters/admission/diagnostics.ts";
import { reviewBatch } from "../../../../src/adapters/admission/index.ts";
import { assembleAndCheck, EMPTY_CONFIG, toTemplateSources, watchSpecs } from "../../../../src/engine/config/index.ts";
import { ChangeChecker } from "../../../../src/controller/validate/change-checker.ts";
import { AcceptedInputs } from "../../../../src/controller/isolation/accepted-inputs.ts";
import { InputCatalog } from "../../../../src/controller/isolation/inputs.ts";
import { OutOfMemoryError, ValidatorError } from "../../../../src/common/errors.ts";
import { createChecker, createSpawner } from "../../../../src/adapters/haproxy/index.ts";
import { compileConfiguration } from "../../../../src/engine/render/index.ts";
import { createStoreSet, ObjectStore } from "../../../../src/engine/stores/index.ts";
import { testHaproxy } from "../../../support/parts.ts";

const watch = { apiVersion: "v1", resources: "configmaps", indexBy: ["metadata.name"] };
const spec = {
  podSelector: { matchLabels: { app: "haproxy" } },
  watchedResources: {
    routes: { ...watch, fieldSelector: "data.class=ours" },
    rules: { ...watch, labelSelector: "rule==yes" },
  },
  templateSnippets: {
    backend: {
      requires: ["routes"],
      incremental: { source: "routes", effects: ["recordEvent"] },
      template: `{%%
if item.data.strict and renderMode == "admission" { fail("data.strict is not allowed") }
if item.data.breaksOn and resources.routes.Fetch(item.data.breaksOn) { fail("private reason") }
if item.data.warnsOn and resources.routes.Fetch(item.data.warnsOn) { recordEvent(item, "Shadowed", "private reason") }
%%}
{%- if not item.data.silent %}
backend {{ fallback(item.data.backend, item.metadata.name) }}
  {{ item.data.line }}
{% end -%}`,
    },
  },
  haproxyConfig: {
    template: `{% if admissionSubject.name == "reserved" %}{{ fail("the name is reserved") }}{% end %}
frontend http
  bind 127.0.0.1:8080
{% for _, each := range resources.rules.List() %}
  {% if each.data.rule == "fail" %}{{ fail("a rule is broken") }}{% end %}{{ each.data.rule }}
{% end %}
{{ render "backend" }}
`,
  },
};
const { assembled } = assembleAndCheck({ ...EMPTY_CONFIG, spec });
const program = await compileConfiguration({ ...assembled, sources: toTemplateSources(assembled) });
assert.equal(
  program.problems.map(({ text }) => text),
  [],
);
const spawner = createSpawner();
const checker = createChecker({ binary: testHaproxy("3.4"), spawner });
test.after(() => checker.close().then(() => spawner.close()));

const route = (name, data = {}, metadata = {}) => ({
  apiVersion: "v1",
  kind: "ConfigMap",
  metadata: { name, namespace: "shop", ...metadata },
  data: { class: "ours", ...data },
});
const rule = (name, text, namespace = "shop") => route(name, { rule: text }, { namespace, labels: { rule: "yes" } });
const many = (length) => Array.from({ length }, (_, index) => route(`r${index}`));
const results = (decisions) => decisions.map(({ result }) => result);

function setUp(stored = [], overrides = {}) {
  const watches = watchSpecs(spec);
  const entries = stored.map((object) => ({
    alias: object.data.rule ? "rules" : "routes",
    id: `${object.metadata.namespace}/${object.metadata.name}`,
    object,
  }));
  const snapshot = createStoreSet(watches.map((each) => [each.alias, new ObjectStore(each, "v1")]))
    .snapshot()
    .overlay(entries);
  const service = program.createService();
  const changes = new ChangeChecker(async () => {});
  const run = (files, signal) => {
    world.checks += 1;
    return checker.check(files, signal);
  };
  const catalog = new InputCatalog(new Map(watches.map(({ alias }) => [alias, "configmaps"])));
  const inputs = new AcceptedInputs({
    catalog,
    service,
    check: (plan, signal) => changes.check(plan, run, signal),
    observe: () => ({ snapshot, capabilities: {}, renderMode: "reconcile" }),
  });
  const scope = {
    watches,
    service,
    check: (plan, comparison, signal) => changes.checkDifference(plan, comparison, run, signal),
    context: () => inputs.context(),
    isolate: (signal) => inputs.isolate(signal),
    ...overrides,
  };
  const world = {
    checks: 0,
    inputs,
    /** Each argument is a Kubernetes object or a partial admission request. */
    async review(...requests) {
      world.batch = requests.map((given) => {
        const { promise: decision, resolve } = Promise.withResolvers();
        const closed = new AbortController();
        const request = {
          resource: { group: "", version: "v1", resource: "configmaps" },
          isDryRun: false,
          ...(given.kind ? { object: given } : given),
        };
        return { request, decision, closed: closed.signal, decide: (outcome) => closed.abort(resolve(outcome)) };
      });
      await reviewBatch(world.batch, scope);
      return Promise.all(world.batch.map(({ decision }) => decision));
    },
  };
  return world;
}

for (const [what, extra, maxChecks] of [
  ["no invalid one", [], 1],
  ["a template failure", [route("bad", { strict: "1" })], 1],
  ["one invalid backend directive", [route("bad", { line: "nonsense" })], 4],
  ["a bad line in the root template", [rule("bad", "nonsense")], 18],
]) {
  test(`150 concurrent admission requests with ${what} need at most ${maxChecks} HAProxy checks`, async () => {
    const world = setUp();
    const objects = many(150).toSpliced(40, 0, ...extra);
    assert.equal(
      results(await world.review(...objects)),
      objects.map((each) => (each === extra[0] ? "denied" : "allowed")),
    );
    assert.ok(world.checks >= 1 && world.checks <= Number(maxChecks), `${world.checks} checks`);
  });
}

test("batched admission requests are each allowed or denied as they would be alone", async () => {
  const kinds = [
    ["allowed", (name) => route(name)],
    ["allowed", (name) => route(name, { class: "theirs", line: "nonsense" })],
    ["allowed", (name) => route(name, { rule: "nonsense" })],
    ["denied", (name) => route(name, { line: "nonsense" })],
    ["denied", (name) => route(name, { strict: "1" })],
    ["denied", (name) => rule(name, "nonsense")],
  ];
  const request = fc.tuple(fc.constantFrom(...kinds), fc.constantFrom("a", "b", "c", "d", "e"), fc.boolean());
  const property = fc.asyncProperty(fc.array(request, { minLength: 3, maxLength: 8 }), async (mix) => {
    const decisions = await setUp().review(
      ...mix.map(([[, make], name, isDryRun]) => ({ object: make(name), isDryRun })),
    );
    assert.equal(
      results(decisions),
      mix.map(([[expected]]) => expected),
    );
  });
  await fc.assert(property, { numRuns: 10 });
});

test("the webhook denies the second of two conflicting routes, unless the first was submitted as a dry run", async () => {
  const [a, b, c] = ["a", "b", "c"].map((name) => route(name, { backend: "same" }));
  assert.equal(results(await setUp().review(a, b)), ["allowed", "denied"]);
  assert.equal(
    results(await setUp().review({ object: a, isDryRun: true }, { object: b, isDryRun: true }, c)),
    Array(3).fill("allowed"),
  );
});

test("the webhook does not run haproxy -c for an edit that cannot change haproxy.cfg, such as removing a finalizer", async () => {
  const world = setUp([route("a")]);
  const bad = (metadata) => route("bad", { line: "nonsense" }, metadata);
  const decisions = await world.review(
    route("a", { unused: "1" }),
    { object: bad(), oldObject: bad({ finalizers: ["x"] }) },
    { object: bad({ labels: { a: "b" } }), oldObject: bad({ deletionTimestamp: "2026-01-01T00:00:00Z" }) },
    { object: bad(), resource: { group: "example.com", version: "v1", resource: "configmaps" } },
  );
  assert.equal([results(decisions), world.checks], [["allowed", "allowed", "allowed", "unregistered"], 0]);
});

test("an invalid object already in the cluster does not make the webhook deny other objects", async () => {
  const world = setUp([route("lenient", { strict: "1" }), route("broken", { line: "nonsense" })]);
  assert.equal(results(await world.review(route("a"))), ["allowed"]);
  assert.equal(
    world.inputs.quarantine.list().map(({ input }) => input.object.metadata.name),
    ["broken"],
  );
});

test("while the current haproxy.cfg is invalid, the webhook denies only requests that add an error", async () => {
  const world = setUp([route("broken", { line: "nonsense" })], { isolate: async () => {} });
  const [a, b, c] = await world.review(route("a"), route("b", { silent: "1" }), route("c", { line: "rubbish" }));
  assert.equal(results([a, b, c]), ["allowed", "allowed", "denied"]);
  assert.match(a.warnings[0], "Not fully validated");
  assert.equal(await world.review(route("broken")), [{ result: "allowed", warnings: [] }]);
});

test("while an object in the cluster makes rendering fail, the webhook allows valid new objects and denies invalid ones", async () => {
  const world = setUp([rule("broken", "fail")], { isolate: async () => {} });
  const decisions = await world.review(route("a"), route("b", { class: "theirs" }), route("c", { strict: "1" }));
  assert.equal(results(decisions), ["allowed", "allowed", "denied"]);
  assert.equal(await world.review(rule("broken", "")), [{ result: "allowed", warnings: [] }]);
});

test("if a template rejects one of two concurrently submitted objects by name, the webhook denies only that object", async () => {
  const [a, reserved] = await setUp([], { needsSingleSubject: true }).review(route("a"), route("reserved"));
  assert.equal([a.result, reserved.message], ["allowed", "the name is reserved"]);
});

test("the webhook denies an object that would break a route in a different namespace, without revealing that route's name", async () => {
  const victim = route("private", { breaksOn: "a", warnsOn: "b" }, { namespace: "private" });
  const world = setUp([
    victim,
    route("d", { backend: "private_name" }),
    rule("user", "default_backend private_name", "private"),
  ]);
  const [a, b, c, d] = await world.review(route("a"), route("b"), route("c"), route("d", { class: "theirs" }));
  assert.match(a.message, "in another namespace");
  assert.match(b.warnings[0], "Shadowed");
  assert.equal(c.warnings, []);
  assert.match(d.message, "unable to find required default_backend");
  assert.not.match([a.message, b.warnings, d.message].join(), "private");
  assert.match(d.detail, "unable to find required default_backend");
});

test("a webhook denial message masks names and addresses that are not in the submitted object", () => {
  const text =
    "[ALERT] config : 'nonsense' isn't valid for 'umbra' at 10.1.2.3, <umbra> or umbra_web_80\n  acme secret";
  assert.is(
    disclose({ request: { object: route("a", { line: "x\nnonsense" }) } }, { text, writers: [] }),
    "HAProxy: 'nonsense' isn't valid for '***' at ***, <***> or ***",
  );
});

test("while an external configuration validator is down, the webhook allows only objects that leave the rendered files unchanged", async () => {
  const warnings = ["validator waf: the mode is deprecated"];
  assert.equal(await setUp([], { check: async () => ({ passed: true, warnings }) }).review(route("a")), [
    { result: "allowed", warnings },
  ]);
  const world = setUp([], { check: () => Promise.reject(new ValidatorError("waf", "down")) });
  assert.equal(results(await world.review(route("a"), route("b", { silent: "1" }))), ["unavailable", "allowed"]);
});

test("a validation shared by several admission requests is cancelled only when all have timed out", async () => {
  const aborted = [];
  const world = setUp([], {
    async check(_plan, _comparison, signal) {
      for (const { decide } of world.batch) {
        decide({ result: "timeout" });
        aborted.push(signal.aborted);
      }
      signal.throwIfAborted();
    },
  });
  await world.review(route("a"), route("b"));
  assert.equal(aborted, [false, true]);
});

test("a render that runs out of memory denies nothing, and warns that it has not validated the object", async () => {
  const service = { begin: () => Promise.reject(new OutOfMemoryError(2 ** 28)) };
  const decisions = await setUp([], { service }).review(...many(2));
  assert.equal(results(decisions), ["allowed", "allowed"]);
  assert.match(decisions[0].warnings.join(), "Not validated: the controller is low on memory");
});

test.run();
