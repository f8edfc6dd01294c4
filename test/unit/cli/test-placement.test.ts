import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { indent, placeTest } from "../../../src/cli/playground/test-placement.ts";
import { parseYaml } from "../../../src/engine/manifest/index.ts";

const NAME = "request-0a1b2c";
const OFFERED = `${NAME}:\n  fixtures:\n    a: |\n      one\n\n      two\n  assertions:\n    - type: request\n`;
const SERVICE = "apiVersion: v1\nkind: Service\nspec:\n  type: ClusterIP\n";

/** The parts are written with a tab for each level. */
const FIELDS = [
  "\ttemplateSnippets:\n\t\ta:\n\t\t\ttemplate: |\n\t\t\t\tvalidationTests:\n\n\t\t\t\t# last\n",
  "\tlibraryRefs:\n\t- name: a\n",
  "\t# Settings\n\ttemplatingSettings: {\n\t\textraContext: {}}\n",
  "# at the margin\n\n",
];
const TESTS = [
  "\t\tfirst:\n\t\t\tassertions:\n\t\t\t- type: haproxy_valid\n",
  '\t\t# About it\n\t\t"second":\n\t\t\tdescription: |\n\t\t\t\ttext\n\t\t\t\t# more\n\n',
  "\t\tthird: {assertions: []}\n",
];
const tests = fc.oneof(
  fc.constantFrom(
    "",
    ...["", " ", " {}", " null", " ~ # none", " # none"].map((rest) => `\tvalidationTests:${rest}\n`),
  ),
  fc.shuffledSubarray(TESTS).map((each) => `\tvalidationTests:\n${each.join("")}`),
);
const config = fc
  .record({
    fields: fc.shuffledSubarray(FIELDS),
    tests,
    at: fc.nat(4),
    step: fc.constantFrom("  ", "   ", "    "),
    before: fc.constantFrom("", "---\n", `${SERVICE}---\n`),
    after: fc.constantFrom("", "metadata:\n  name: a\n", `---\n${SERVICE}`, "# no line feed"),
  })
  .map(({ fields, tests: own, at, step, before, after }) => {
    const spec = fields.toSpliced(at, 0, own).join("").replaceAll("\t", step);
    return `${before}kind: HAProxyTemplateConfig\nspec:\n${spec}${after}`;
  });
const paste = fc.record({
  offset: fc.nat(),
  clipboard: fc
    .tuple(fc.constantFrom("", "  validationTests:\n"), fc.constantFrom(4, 6, 8), fc.boolean())
    .map(([key, columns, isCut]) => (key + indent(OFFERED, columns)).slice(0, isCut ? -1 : undefined)),
});

const apply = (text, changes) =>
  changes.reduceRight((result, { from, to, insert }) => result.slice(0, from) + insert + result.slice(to), text);

test("a test that is pasted anywhere, also repeatedly, is added to the configuration and changes nothing else", () => {
  const property = fc.property(config, fc.array(paste, { minLength: 1, maxLength: 3 }), (start, pastes) => {
    const expected = parseYaml(start);
    const owner = expected.find(({ kind }) => kind === "HAProxyTemplateConfig");
    let text = start;
    for (const [index, { offset, clipboard }] of pastes.entries()) {
      text = apply(text, placeTest(text, offset % (text.length + 1), clipboard));
      const name = index === 0 ? NAME : `${NAME}-${index + 1}`;
      const validationTests = { ...owner.spec?.validationTests, [name]: parseYaml(OFFERED)[0][NAME] };
      owner.spec = { ...owner.spec, validationTests };
      assert.equal(parseYaml(text), expected, text);
    }
  });
  return fc.assert(property, { seed: 14, numRuns: 1000 });
});

test("a test goes above the test at the cursor", () => {
  const text = "kind: HAProxyTemplateConfig\nspec:\n  validationTests:\n    a: {}\n    b: {}\n";
  const [{ spec }] = parseYaml(apply(text, placeTest(text, text.indexOf("b:"), OFFERED)));
  assert.equal(Object.keys(spec.validationTests), ["a", NAME, "b"]);
});

test("other text, and a test in a file without a configuration, are pasted as they are", () => {
  const text = "kind: HAProxyTemplateConfig\nspec: {}\n";
  for (const pasted of [NAME, "a:\n  b: c\n", `${OFFERED}other: {}\n`]) {
    assert.is(placeTest(text, 0, pasted), undefined);
  }
  assert.is(placeTest(SERVICE, 0, OFFERED), undefined);
});

test.run();
