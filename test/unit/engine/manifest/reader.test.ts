// runner: tier ci
// runner: needs kubectl
import { execFileSync } from "node:child_process";
import { truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as fc from "fast-check";
import { test } from "uvu";
import * as assert from "uvu/assert";
import { formatProblem, parseObjects } from "../../../../src/engine/config/index.ts";
import { parseJson } from "../../../../src/common/json.ts";
import { formatYaml, parseDocuments, parseYaml, readDocuments } from "../../../../src/engine/manifest/index.ts";
import { MemoryBudget } from "../../../../src/engine/manifest/memory-budget.ts";
import { Folder } from "../../../e2e/cli/harness.ts";
import { missingPrograms, programPath } from "../../../parts/index.ts";
import { needing } from "../../../support/skip.ts";
import { testSeed } from "../../../support/tier.ts";

const folder = new Folder();
test.after(() => folder.remove());

const seed = testSeed(7);
const numberLike = fc.string({ unit: fc.constantFrom(..."00189_.-+eExXob"), minLength: 2, maxLength: 6 });
const problemsOf = (text) => parseObjects(text, "f.yaml").problems.map(formatProblem).join("\n");
const namesOf = (text) =>
  parseObjects(text, "f.yaml").objects.map(({ object }) => `${object.kind} ${object.metadata.name}`);
const map = (name) => JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name } });

needing(test, missingPrograms("kubectl"))(
  "values, merges and continuation lines are read as kubectl reads them",
  async () => {
    const scalars = [
      ..."yes on y no off N yEs ~ Null 0644 089 1_000 0b11 0b-11 0b+1 -0b-1 0B-1 0o-1 0x-1 0o644 0x1F 2024-01-15 2024-01-15T10:00:00Z 12:30 2222:22 . e1 1e3 1.10 = 9007199254740993 -9223372036854775808".split(
        " ",
      ),
      "!!binary aGk=",
      "!!str 1",
      '!!int "1"',
      "!custom 1",
      "'yes'",
      ...(await fc.sample(numberLike, { seed, numRuns: 3000 })).filter(
        (text) => !(Math.abs(Number(text.replaceAll("_", ""))) > 1e15),
      ),
    ];
    const text = `apiVersion: example.com/v1
kind: Sample
metadata: {name: a}
spec:
  base: &base {a: 1, b: 1}
  merged: {a: 2, <<: [*base, {a: 3, c: 3}], b: 2}
  keys: {on: 1, 010: 2}
  list: [one,
  two,
  ]
  quoted: "one
  two"
${scalars.map((scalar, index) => `  s${index}: ${scalar}\n`).join("")}`;
    const output = execFileSync(
      programPath("kubectl"),
      ["label", "--local", "--kubeconfig", "/dev/null", "-f", "-", "-o", "json", "a=b"],
      { input: text, encoding: "utf8" },
    );
    const [{ spec }] = parseYaml(text);
    for (const [key, value] of Object.entries(parseJson(output).spec)) {
      assert.equal(spec[key], value, scalars[key.slice(1)] ?? key);
    }
  },
);

test("64-bit integers stay exact through YAML and JSON", () => {
  for (const text of ["a: 9007199254740993\n", '{"a": 9007199254740993}']) {
    assert.is(JSON.stringify(parseYaml(text)), '[{"a":9007199254740993}]');
    assert.is(formatYaml(parseYaml(text)[0]), "a: 9007199254740993\n");
  }
});

test("random strings are unchanged after they are written as YAML and parsed again", async () => {
  const lines = fc
    .array(fc.constantFrom("a", " ", "\n", "\t", "\r", "---", "#", "<<", "y", "\uFEFF"))
    .map((parts) => parts.join(""));
  const text = fc.oneof(numberLike, lines, fc.string());
  await fc.assert(
    fc.property(text, text, (key, value) =>
      assert.equal(Object.entries(parseYaml(formatYaml({ [key]: [value] }))[0]), [[key, [value]]]),
    ),
    { seed, numRuns: 2000 },
  );
});

const levels = (count, level) =>
  `a0: &a0 x\n${Array.from({ length: count }, (_, n) => `a${n + 1}: &a${n + 1} [${level(`*a${n}`)}]\n`).join("")}`;

for (const [name, text, expected] of [
  ["a recursive alias", "x: 1\nspec: {a: &a {b: *a}}", "f.yaml:2: YAML: anchor &a contains itself"],
  ["an unquoted wildcard", "---\n---\nhost: *.example.com", "f.yaml:3: YAML: unknown alias *.example.com (quote"],
  ["a duplicate key", "a: 1\na: 2", /^f\.yaml:2: YAML: duplicate key "a"$/],
  ["an unquoted template", "a: {{ x }}", "quote values that start with {{"],
  ["an unclosed quote", 'a: 1\nb: "x\nc: 1\nd: 1\n', /^f\.yaml:2: .*close the quote/],
  ["exponentially expanding YAML aliases", levels(12, (alias) => Array(9).fill(alias).join()), "limit of 32 MiB"],
  ["a code fence", "```yaml\na: 1\n```", "remove the Markdown code fence"],
  ["a non-breaking space", "a:\u00A01\nb: 2", /^f\.yaml:1: .*non-breaking space/],
  ["a non-breaking space in a list", "tests:\n  - name:\u00A0a\n    b: 2", /^f\.yaml:2: .*non-breaking space/],
  ["an error near a non-breaking space in a text", "a: b\u00A0c\n d: 1", /^f\.yaml:2: (?!.*non-breaking)/],
  ["a comment in JSON", '// note\n{\n"a": 1}', /^f\.yaml:1: .*JSON has no comments/],
  ["too deeply nested JSON", "[".repeat(1e5) + "]".repeat(1e5), "limit of 200 levels"],
  ["too deeply nested YAML aliases", levels(300, (alias) => alias), "limit of 200 levels"],
  [
    "a nameless list item",
    `kind: List\nitems:\n- ${map("a")}\n- ${map()}`,
    "f.yaml:4: items[1] is not a Kubernetes object: missing metadata.name",
  ],
]) {
  test(`a manifest with ${name} is rejected with an error that explains the cause`, () =>
    assert.match(problemsOf(text), expected));
}

test("the YAML parser allows many aliases of one anchor, and treats __proto__ as an ordinary key", () => {
  const [{ list }] = parseYaml(`a: &a {__proto__: 1}\nlist: [${Array(500).fill("*a").join()}]`);
  assert.is(JSON.stringify(list[499]), '{"__proto__":1}');
});

test("the manifest reader returns every object of concatenated JSON and of lists such as ConfigMapList", () => {
  assert.equal(namesOf(`${map("a")}\n${map('}"')}${map("c")}`), ["ConfigMap a", 'ConfigMap }"', "ConfigMap c"]);
  assert.equal(namesOf('{"apiVersion":"v1","kind":"ConfigMapList","items":[{"metadata":{"name":"a"}}]}'), [
    "ConfigMap a",
  ]);
});

test("the manifest reader skips a Kustomization and an object named only by generateName, with a notice instead of an error", () => {
  const { problems, notes, kustomizations } = parseObjects(
    "kind: Kustomization\n---\n{apiVersion: batch/v1, kind: Job, metadata: {generateName: a-}}",
    "f",
  );
  assert.equal(
    [problems, notes],
    [[], ["f:1: kustomizations are not evaluated", "f:3: the object has generateName but no name"]],
  );
  assert.equal(kustomizations, [{ file: "f", note: notes[0] }]);
});

test("a YAML field's line number is found despite aliases, dotted keys and CRLF line endings", () => {
  const [{ locate }] = parseDocuments("a: &a\r\n  b.c:\r\n  - 1\r\n  - |\r\n    text\r\nd: *a\r\n", "f").documents;
  assert.equal(
    [locate("d").line, locate('d["b.c"][0]').line, locate("a.b.c[1]").valueLine, locate("d.absent").line],
    [6, 3, 5, 6],
  );
});

test("UTF-16 and byte order marks are read; other encodings and oversized files are rejected", () => {
  const path = join(folder.path, "f.yaml");
  const read = (bytes, size = bytes.length) => {
    writeFileSync(path, bytes);
    truncateSync(path, size);
    const { documents, problems } = readDocuments([path]);
    return problems[0]?.message ?? documents[0].value.a;
  };
  const text = "\uFEFFa: é\r\n";
  for (const bytes of [Buffer.from(text), Buffer.from(text, "utf16le"), Buffer.from(text, "utf16le").swap16()]) {
    assert.is(read(bytes), "é");
  }
  assert.match(read(Buffer.from("\na: é", "latin1")), "line 2 is not UTF-8");
  assert.match(read(Buffer.from("a"), 2 ** 29), "limit of 256 MiB");
});

const configMaps = (count) =>
  Array.from({ length: count }, (_, i) => ({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: `c${i}` } }));
const yamlList = (count) =>
  `apiVersion: v1\nkind: List\nitems:\n${"- apiVersion: v1\n  kind: ConfigMap\n  metadata:\n    name: c\n".repeat(count)}`;

test("a YAML List over the parser's memory limit is rejected with a hint to use JSON, which fits the limit", () => {
  const parse = (text) => parseDocuments(text, "f", new MemoryBudget(2 ** 21));
  const { documents, problems } = parse(`a: 1\n---\n${yamlList(1_000)}`);
  assert.equal([documents.length, problems.length, problems[0].line], [1, 1, 2]);
  assert.match(problems[0].message, /needs about 2 MiB of memory, which exceeds the limit of 1 MiB/);
  assert.match(problems[0].hint, /use JSON.*--max-old-space-size=256/);
  assert.equal(parse(JSON.stringify({ items: configMaps(1_000) })).problems, []);
});

test("manifest files that together exceed the memory limit are rejected with a hint to pass fewer objects", () => {
  const budget = new MemoryBudget(2 ** 21);
  const text = JSON.stringify({ items: configMaps(1_000) });
  const problems = ["a", "b", "c"].flatMap((file) => parseDocuments(text, file, budget).problems);
  assert.is(problems.at(-1).file, "c");
  assert.match(problems.at(-1).hint, "pass fewer objects");
});

test("render and migrate-check report the memory limit for oversized input instead of crashing", async () => {
  writeFileSync(join(folder.path, "list.yaml"), yamlList(200_000));
  for (const command of [["render", "--library=default"], ["migrate-check"]]) {
    const { code, err } = await folder.haptic([...command, "-f", "list.yaml"], "", {
      NODE_OPTIONS: "--max-old-space-size=160",
    });
    assert.ok(code === 1 || code === 2, err);
    assert.match(err, /list\.yaml.*exceeds the limit of \d+ MiB[^]*--max-old-space-size=/);
  }
});

test.run();
