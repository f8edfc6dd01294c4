import { test } from "uvu";
import * as assert from "uvu/assert";
import { failures, library, run } from "./suite.ts";

const services = (...names) => ({ services: names.map((name) => ({ metadata: { name } })) });
const spec = {
  templateSnippets: {
    each: {
      requires: ["services"],
      incremental: { source: "services" },
      template: " {{ item.metadata.name }}={{ renderMode }}",
    },
  },
  files: { out: { template: '{{ renderMode }} [{{ admissionSubject.name }}]{{ render "each" }}' } },
};
const prints = (text, extraContext, fixtures = services("a", "b")) => ({
  extraContext,
  fixtures,
  assertions: [{ type: "equals", target: "file:out", expected: `${text}\n` }],
});
const admission = { renderMode: "admission" };
const of = (subject) => ({ ...admission, admissionSubject: { namespace: "default", name: "b", ...subject } });
const RECONCILED = "reconcile [] a=reconcile b=reconcile";

test("a test renders the admission of its subject, or else of every fixture", async () => {
  const result = await run({
    ...spec,
    validationTests: {
      all: prints("admission [] a=admission b=admission", admission),
      single: prints("admission [] a=admission", admission, services("a")),
      store: prints("admission [b] a=reconcile b=admission", of({ store: "services" })),
      stores: prints("admission [b] a=reconcile b=admission", of({ stores: { services: true } })),
      defaulted: prints("admission [b] a=reconcile b=admission", {
        ...admission,
        admissionSubject: { store: "services", name: "b" },
      }),
      reconcile: prints(RECONCILED, { ...of({ store: "services" }), renderMode: "reconcile" }),
      inputs: {
        extraContext: admission,
        assertions: [{ type: "jsonpath", jsonpath: "renderMode", expected: "admission" }],
      },
    },
  });
  assert.equal([failures(result), result.passedTests], [{}, 7]);
  assert.equal(
    result.tests.flatMap(({ warnings = [] }) => warnings),
    [],
  );
});

test("the extraContext of a configuration, a library or _global never selects admission", async () => {
  const result = await run(
    {
      ...spec,
      libraryRefs: [{ name: "base", revision: "1" }],
      templatingSettings: { extraContext: admission, testExtraContext: admission },
      validationTests: { _global: { extraContext: admission, assertions: [] }, plain: prints(RECONCILED, {}) },
    },
    library("base", { templatingSettings: { extraContext: admission } }),
  );
  assert.equal([failures(result), result.passedTests], [{}, 1]);
  assert.match(result.tests[0].warnings[0], "renderMode has no effect in _global");
});

test("a misspelled renderMode, or a subject without one, gets a warning", async () => {
  const result = await run({
    ...spec,
    validationTests: {
      misspelled: prints(RECONCILED, { renderMode: "Admission" }),
      subject: prints(RECONCILED, { admissionSubject: { store: "services", name: "b" } }),
    },
  });
  assert.equal(failures(result), {});
  assert.match(result.tests[0].warnings[0], 'renderMode "Admission" has no effect');
  assert.match(result.tests[1].warnings[0], "admissionSubject has no effect by itself");
});

test("a subject with an unknown store fails the test, and one without a fixture gets a warning", async () => {
  const result = await run({
    ...spec,
    validationTests: {
      absent: prints("admission [c] a=reconcile b=reconcile", of({ store: "services", name: "c" })),
      unknown: prints("", of({ store: "service" })),
    },
  });
  assert.equal(Object.keys(failures(result)), ["unknown"]);
  assert.match(failures(result).unknown, "a key of watchedResources");
  assert.match(result.tests[0].warnings[0], "services default/c, which is not among the fixtures");
});

test("deployed settings that would deny the fixture do not fail an admission test", async () => {
  const result = await run({
    files: {
      out: { template: '{% if renderMode == "admission" and extraContext.strict %}{{ fail("no") }}{% end %}ok' },
    },
    templatingSettings: { extraContext: { strict: true } },
    validationTests: { lenient: prints("ok", { ...admission, strict: false }) },
  });
  assert.equal([failures(result), result.passedTests], [{}, 1]);
});

test.run();
