/** Renders two versions without the guards that HAPTIC cannot run, which would close their routes and hide all else. */
import { listWarnings, nameOf } from "../../../diagnosis/explain/index.ts";
import { withObject } from "../../input/loading.ts";
import type { ClusterModel } from "../../input/model/cluster-model.ts";
import { loadStores } from "../../input/resources.ts";
import type { TextGuard, Version } from "../types.ts";
import { findTextGuards, isProxySnippet, removeGuards, type Surroundings } from "./find.ts";

type Render = (model: ClusterModel, name: "old" | "new") => Promise<Version>;

interface Draft extends Surroundings {
  readonly name: "old" | "new";
  readonly model: ClusterModel;
  readonly version: Version;
  readonly guards: readonly TextGuard[];
}

async function renderAsWritten(model: ClusterModel, name: Draft["name"], render: Render): Promise<Draft> {
  const version = await render(model, name);
  const objects = new Map(model.objects.map((object) => [nameOf(object), object]));
  const warnings = Map.groupBy(listWarnings(version.outcome, new Set(objects.keys())), ({ object }) => object);
  const surroundings = { objects, warnings, extraContext: version.extraContext };
  const unserved = new Set(model.unserved);
  const served = [...objects.values()].filter((object) => !unserved.has(object));
  return {
    ...surroundings,
    name,
    model,
    version,
    guards: served.flatMap((each) => findTextGuards(each, surroundings)),
  };
}

/** A guard of the new version stays in the render if its object worked before, or if it is a new snippet. */
function canSetAside({ object, annotation = "", text, isIgnored }: TextGuard, old: Draft): boolean {
  if (isIgnored) return true;
  const known = old.guards.filter((each) => !each.isIgnored);
  if (old.objects.has(object) && !known.some((each) => each.object === object)) return false;
  if (!isProxySnippet(annotation)) return true;
  return known.some((each) => each.annotation === annotation && (each.object === object || each.text === text));
}

function needsRemoval({ isIgnored, marker, annotation = "", text }: TextGuard): boolean {
  if (isIgnored) return marker !== undefined;
  // The valid locations of a snippet still run, and the comparison must see where they lead.
  return !(isProxySnippet(annotation) && text.includes("proxy_pass"));
}

async function renderWithout(candidates: readonly TextGuard[], draft: Draft, render: Render): Promise<Version> {
  const { name, model, version, warnings, guards } = draft;
  const removed = candidates.filter(needsRemoval);
  if (removed.length === 0) return { ...version, textGuards: guards };
  const byObject = Map.groupBy(removed, ({ object }) => object);
  const resources = model.loaded.resources.map((each, index) => {
    const own = byObject.get(nameOf(model.objects[index]!));
    return own ? withObject(each, removeGuards(each.object, own)) : each;
  });
  const { stores } = loadStores({ ...model.loaded, resources });
  const assumed = removed
    .filter(({ isIgnored }) => !isIgnored)
    .map(({ label }) => `that another controller enforces the ${label}. HAPTIC would close its routes`);
  const { outcome } = await render({ ...model, stores, assumed }, name);
  const ofGuards = [...byObject.keys()].flatMap((object) => warnings.get(object) ?? []);
  return { ...version, outcome, textGuards: guards, warnings: [...(version.warnings ?? []), ...ofGuards] };
}

/**
 * Calls `render` a second time for a version that has such guards, because only a render tells which they are. The calls
 * do not overlap.
 */
export async function renderVersions(
  [before, after]: readonly [ClusterModel, ClusterModel],
  render: Render,
): Promise<[Version, Version]> {
  const old = await renderAsWritten(before, "old", render);
  const edited = await renderAsWritten(after, "new", render);
  const guards = edited.guards.filter((guard) => canSetAside(guard, old));
  return [await renderWithout(old.guards, old, render), await renderWithout(guards, edited, render)];
}
