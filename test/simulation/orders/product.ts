/** The controller's code and libraries, of today or of a release, compiled once in a process. */
import { hash } from "node:crypto";
import { importFrom } from "../../support/last-release.ts";
import { RELEASES, type Version } from "../../support/releases.ts";

const MODULES = [
  "src/adapters/kube/index.ts",
  "src/controller/compose.ts",
  "src/controller/plans/plan-cache.ts",
  "src/engine/config/index.ts",
  "src/engine/render/index.ts",
  "src/toolkit/input/schemas.ts",
];

const importToday = async () =>
  Object.assign({}, ...(await Promise.all(MODULES.map((path) => import(`../../../${path}`)))));

export async function loadProduct(version?: Version) {
  if (version !== undefined && !Object.hasOwn(RELEASES, version)) {
    throw new Error(`HAPTIC_COMPARE is "${version}". Set it to a release: ${Object.keys(RELEASES).join(", ")}.`);
  }
  const modules = version === undefined ? await importToday() : await importFrom(version, ...MODULES);
  const { schemas } = modules.loadOfflineApi({});
  const programs = new Map();
  let currentClock;
  const wallClock = () => currentClock.wallClock();
  /** By id. An agent gets only the changed parts of a plan, and the controller also makes plans that no render gave. */
  const plans = new Map();
  const { put } = modules.PlanCache.prototype;
  modules.PlanCache.prototype.put = function (plan) {
    if (!plans.has(plan.id)) plans.set(plan.id, plan);
    put.call(this, plan);
  };

  async function compile(assembled, clock) {
    currentClock = clock;
    const { spec, strippedSnippets } = assembled;
    const key = hash("sha1", JSON.stringify(spec));
    if (!programs.has(key)) {
      const input = { spec, strippedSnippets, schemas, sources: modules.toTemplateSources(assembled) };
      // A render takes no simulated time, so it is one slice.
      programs.set(key, await modules.compileConfiguration(input, { now: () => 0, wallClock }));
    }
    const { problems, createService } = programs.get(key);
    return { service: createService(), problems };
  }

  const own = { ...modules.EMPTY_CONFIG, metadata: { name: "haptic", namespace: "default" }, spec: {} };
  const { config, libraries } = modules.withBundledLibraries([], own);
  const untested = libraries.map(({ object }) => ({ ...object, spec: { ...object.spec, validationTests: undefined } }));
  return { ...modules, plans, compile, config, libraries: untested };
}
