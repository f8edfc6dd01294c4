// runner: tier full
/** The libraries compile in each combination that the chart allows, and without any of the optional CRDs. */
import assert from "node:assert/strict";
import { test } from "uvu";
import {
  assemble,
  candidateVersions,
  readCatalog,
  resolveConfig,
  toTemplateSources,
  withBundledLibraries,
} from "../../../src/engine/config/index.ts";
import { loadLibrary } from "../../../src/engine/config/library-files.ts";
import { compileConfiguration } from "../../../src/engine/render/index.ts";
import { cache, schemas } from "../../support/shared/libraries.ts";

const catalog = readCatalog();
const names = catalog.map(({ name }) => name);
const everything = withBundledLibraries(names);
const { watchedResources, libraryRefs } = everything.config.spec;
const optional = Object.keys(watchedResources).filter((alias) => watchedResources[alias].optional);

const withRequirements = (name) => [
  name,
  ...(catalog.find((entry) => entry.name === name).requires ?? []).flatMap(withRequirements),
];
const keepEntries = (map, keep) => Object.fromEntries(Object.entries(map ?? {}).filter(keep));

/** Like the chart, and unlike `--library`, this can leave out default libraries. */
function select(wanted) {
  const enabled = new Set(wanted.flatMap(withRequirements));
  const isEnabled = (_, position) => enabled.has(names[position]);
  const watched = new Set([...enabled].flatMap((name) => Object.keys(loadLibrary(name).watchedResources ?? {})));
  const libraries = everything.libraries.filter(isEnabled).map(({ object }) => {
    const isUsable = ([, { requires = [] }]) => requires.every((alias) => watched.has(alias));
    const templateSnippets = keepEntries(object.spec.templateSnippets, isUsable);
    return { ...object, spec: { ...object.spec, templateSnippets, validationTests: undefined } };
  });
  const spec = {
    ...everything.config.spec,
    watchedResources: keepEntries(watchedResources, ([alias]) => watched.has(alias)),
    libraryRefs: libraryRefs.filter(isEnabled),
  };
  return assemble({ ...everything.config, spec }, libraries);
}

async function assertCompiles(wanted, missingAliases = []) {
  const missing = missingAliases.map((alias) => watchedResources[alias]);
  const serves = (version, resource) =>
    !missing.some((watch) => watch.resources === resource && candidateVersions(watch).includes(version));
  const { assembled } = resolveConfig(select(wanted), { serves, hasField: () => undefined });
  const templates = { ...assembled, sources: toTemplateSources(assembled), schemas };
  const { problems } = await compileConfiguration(templates, { cache, loadsOnDemand: true });
  assert.deepEqual(
    problems.map(({ text }) => text),
    [],
  );
}

for (const name of names) {
  test(`${name} compiles with only its requirements`, () => assertCompiles([name]));
}

for (const name of names.filter((each) => each !== "base")) {
  const others = names.filter((each) => !withRequirements(each).includes(name));
  test(`the other libraries compile without ${name}`, () => assertCompiles(others));
}

const groupOf = (alias) => candidateVersions(watchedResources[alias])[0].split("/")[0];
const byGroup = Map.groupBy(optional, groupOf);
const missingSets = [...byGroup.values(), ...byGroup.get("gateway.networking.k8s.io").map((alias) => [alias])];
for (const missing of [optional, ...missingSets]) {
  test(`all libraries compile in a cluster without ${missing.join(", ")}`, () => assertCompiles(names, missing));
}

test.run();
