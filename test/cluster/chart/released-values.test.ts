// runner: tier full
/** Values that were written for the last release render the same objects today, apart from released-differences.ts. */
import assert from "node:assert/strict";
import { cpSync, globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, relative, resolve } from "node:path";
import { test as base } from "uvu";
import { parse, stringify } from "yaml";
import { missingPrograms } from "../../parts/index.ts";
import { listPages, releaseSource } from "../../parts/release-source.ts";
import { LAST_RELEASE } from "../../support/releases.ts";
import { needing } from "../../support/skip.ts";
import { ADDITIONS, CHANGES, EQUIVALENTS } from "./released-differences.ts";
import { chart, helm } from "./render.ts";

const test = needing(base, missingPrograms("helm"));
const root = resolve(chart, "../..");
const source = await releaseSource(LAST_RELEASE);
const read = (...path) => readFileSync(join(...path), "utf8");
const usedEntries = new Set();

// The released chart gets today's version, which is part of labels, the image tag and the controller's revision hash.
const copies = mkdtempSync(join(tmpdir(), "haptic-released-chart-"));
process.once("exit", () => rmSync(copies, { recursive: true }));
const releasedChart = join(copies, "released");
cpSync(join(source, "charts/haptic"), releasedChart, { recursive: true });
const { version, appVersion } = parse(read(chart, "Chart.yaml"));
const metadata = { ...parse(read(releasedChart, "Chart.yaml")), version, appVersion };
writeFileSync(join(releasedChart, "Chart.yaml"), stringify(metadata));

// The libraries' code takes most of a render's time and is not compared, so only one case renders it.
const wholeCharts = [releasedChart, chart];
const slimCharts = wholeCharts.map((from, index) => {
  const isLibraryFile = (path) => /^charts\/libraries\/.+\/.+\.(lua|yaml)$/.test(relative(from, path));
  const hasSettings = (path) => /^(watchedResources|templatingSettings)/m.test(read(path));
  const slim = join(copies, `slim-${index}`);
  cpSync(from, slim, { recursive: true, filter: (path) => !isLibraryFile(path) || hasSettings(path) });
  return slim;
});

/** The YAML blocks of the released documentation that hold Helm values. */
function documentedValues() {
  const keys = Object.keys(parse(read(source, "charts/haptic/values.yaml")));
  return listPages(source, "docs/**").flatMap((page) =>
    [...read(source, page).matchAll(/^```yaml\n([^]*?)^```/gm)]
      .map(([, text], index) => ({ name: `block ${index + 1} of ${page}`, text }))
      .filter(({ text }) => text.match(/^\w+(?=:)/gm)?.every((key) => keys.includes(key)))
      .map(({ name, text }) => ({ name, values: parse(text) })),
  );
}

const { variants } = await import(join(source, "test/e2e/install/variants.ts"));
const CASES = [
  ...variants.map(({ name, sets }) => ({ name, args: sets.map((set) => `--set=${set}`) })),
  { name: "every feature", values: parse(read(root, "test/e2e/install/lifecycle/values.yaml")), charts: wholeCharts },
  { name: "watched namespaces", values: { controller: { watchNamespaces: ["shop"] } } },
  ...documentedValues(),
];

/** The key of a list entry, so that an insertion does not change the paths of later entries. */
function identify(entry) {
  if (typeof entry !== "object") return "";
  return entry.name ?? entry.alert ?? (entry.port && `${entry.port}/${entry.protocol ?? "TCP"}`);
}

/** One line for each leaf. */
function listLeaves(value, path) {
  if (value === null || typeof value !== "object") return [`${path} = ${JSON.stringify(value)}`];
  return Object.entries(value).flatMap(([key, entry]) =>
    listLeaves(entry, Array.isArray(value) ? `${path}[${identify(entry) ?? key}]` : `${path}.${key}`),
  );
}

const listPermissions = ({ apiGroups, resources, verbs, resourceNames = ["*"] }) =>
  apiGroups.flatMap((group) =>
    resources.flatMap((resource) =>
      verbs.flatMap((verb) => resourceNames.map((name) => `${verb} ${group}/${resource}/${name}`)),
    ),
  );

/** Removes what differs between two renders, and the libraries' code, whose behavior the traffic tests cover. */
function normalize(object) {
  if (object.kind === "Secret") for (const key in object.data) object.data[key] = "generated";
  for (const { clientConfig } of object.webhooks ?? []) clientConfig.caBundle &&= "generated";
  if (object.kind === "HAProxyTemplateConfig") {
    for (const reference of object.spec.libraryRefs ?? []) delete reference.revision;
    // It covers the libraries' revisions.
    object.metadata.annotations["checksum/spec"] &&= "generated";
    const store = object.spec.k8sResources?.["rate-limit-store"];
    if (store) store.template = parse(JSON.parse(store.template.slice(2, -2)));
  }
  return object;
}

/** The facts of a rendered chart, each as `KIND/NAME PATH = VALUE` or `KIND/NAME may VERB GROUP/RESOURCE/NAME`. */
async function renderFacts(folder, { values, args = [] }) {
  const text = await helm(["template", "haptic", folder, "--namespace=edge", ...args], values);
  const facts = text.split(/^---$/m).flatMap((document) => {
    // These hold copies of the configuration and the libraries.
    if (/\nkind: ConfigMap\nmetadata:\n  name: \S+-preflight-\d/.test(document)) return [];
    const isLibrary = document.includes("\nkind: HAProxyTemplateLibrary\n");
    const parsed = parse(isLibrary ? document.split(/^spec:/m)[0] : document);
    if (!parsed) return [];
    const { rules = [], ...object } = normalize(parsed);
    const id = `${object.kind}/${object.metadata.name} `;
    return [...listLeaves(object, id), ...rules.flatMap(listPermissions).map((each) => `${id}may ${each}`)];
  });
  return new Set(facts);
}

function isListed(fact, patterns) {
  const matching = patterns.filter((pattern) => pattern.test(fact));
  for (const pattern of matching) usedEntries.add(pattern);
  return matching.length > 0;
}

/** The removed and added facts that the patterns do not excuse. */
function findUnlisted(before, after, changes, additions) {
  const removed = [...before.difference(after)].filter((fact) => !isListed(fact, changes));
  const added = [...after.difference(before)].filter((fact) => !isListed(fact, [...changes, ...additions]));
  return [...removed.map((fact) => `- ${fact}`), ...added.map((fact) => `+ ${fact}`)];
}

const changed = [...EQUIVALENTS, ...CHANGES.flatMap(({ facts }) => facts)];

for (const each of CASES) {
  test(`the chart's manifests match its previous version's, except for listed changes: ${each.name}`, async () => {
    const [before, after] = await Promise.all((each.charts ?? slimCharts).map((at) => renderFacts(at, each)));
    const lines = findUnlisted(before, after, changed, ADDITIONS);
    assert.ok(lines.length === 0, `Unlisted differences:\n${lines.map((line) => line.slice(0, 240)).join("\n")}`);
  });
}

test("a changed fact is reported unless it is listed as a change, and listing it as an addition is not enough", async () => {
  const [before, after] = await Promise.all(
    slimCharts.map((at, index) => renderFacts(at, { values: { controller: { replicas: 3 + index } } })),
  );
  const fact = "Deployment/haptic-controller .spec.replicas";
  const find = (changes, additions) =>
    findUnlisted(before, after, changes, additions).filter((line) => line.includes(fact));
  assert.deepEqual(find([], []), [`- ${fact} = 3`, `+ ${fact} = 4`]);
  assert.deepEqual(find([], [/replicas/]), [`- ${fact} = 3`]);
  assert.deepEqual(find([/replicas/], []), []);
});

test("this file's list of expected manifest differences between the released and the current chart has no unused entry", () =>
  assert.deepEqual(
    [...ADDITIONS, ...changed].filter((pattern) => !usedEntries.has(pattern)),
    [],
  ));

test("the release notes mention every known change from the last released chart", () => {
  const notes = globSync("docs/releases/*.md", { cwd: root })
    .map((page) => read(root, page))
    .join("\n");
  assert.deepEqual(
    CHANGES.map(({ note }) => note).filter((note) => !notes.includes(note)),
    [],
  );
});

test.run();
