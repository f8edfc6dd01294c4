/**
 * Reads from a configuration what replaces a rejected object of each watched resource: an earlier revision, a
 * placeholder or nothing.
 */
import { type HAProxyTemplateConfigSpec, watchSpecs } from "../../engine/config/index.ts";
import { parseJsonPath } from "../../engine/stores/index.ts";
import { InputCatalog } from "./inputs.ts";

export function createCatalog(spec: HAProxyTemplateConfigSpec): InputCatalog {
  const watches = watchSpecs(spec);
  const resources = watches.map(
    ({ alias, target }) => [alias, target.apiVersion.replace(/[^/]*$/, target.resource)] as const,
  );
  // An on-demand store holds only the metadata and indexed fields of objects, so it can supply neither an earlier
  // revision nor a placeholder.
  const onDemand = watches.filter((watch) => watch.onDemand === true).map(({ alias }) => alias);
  const declared = watches.map(({ alias }) => alias).filter((alias) => spec.watchedResources?.[alias]?.failClosed);
  const closable = Object.values(spec.templateSnippets ?? {})
    .flatMap(({ incremental }) => (incremental?.runsWhenRejected === true ? [incremental.source] : []))
    .flatMap((source) => source ?? watches.map(({ alias }) => alias))
    .filter((alias) => !onDemand.includes(alias));
  return new InputCatalog(new Map(resources), {
    failClosed: new Set([...onDemand, ...declared]),
    targetPaths: new Map(
      watches.map(({ alias }) => [alias, (spec.watchedResources?.[alias]?.failClosedOnNew ?? []).map(parseJsonPath)]),
    ),
    closable: new Set(closable),
  });
}
