/** Builds a test's stores from its fixtures. */
import { isRecord } from "../../common/json.ts";
import {
  type HAProxyTemplateConfigSpec,
  PODS_ALIAS,
  type ValidationTest,
  watchSpecs,
} from "../../engine/config/index.ts";
import { createStoreSet, type KubeObject, ObjectStore, type StoreSnapshot } from "../../engine/stores/index.ts";
import type { Schemas } from "../../engine/templating/index.ts";
import { DefinitionError } from "./definition-error.ts";

const PODS = { apiVersion: "v1", resources: "pods", indexBy: ["metadata.namespace", "metadata.name"] };

/** For resources without a schema: `policies` → `Policy`. */
function guessKind(plural: string): string {
  const singular = plural.replace(/ies$/, "y").replace(/(?<=ss|x|ch|sh)es$|s$/, "");
  return singular.charAt(0).toUpperCase() + singular.slice(1);
}

/** Later layers replace objects with the same namespace and name. Throws DefinitionError. */
export type FixtureLoader = (layers: readonly Partial<ValidationTest>[]) => {
  readonly snapshot: StoreSnapshot;
  readonly warnings: readonly string[];
};

/** Fixtures state what a store holds, so selectors do not apply. `ignoreFields` and `indexBy` do. */
export function createFixtureLoader(spec: HAProxyTemplateConfigSpec, schemas: Schemas | undefined): FixtureLoader {
  const watches = [...watchSpecs(spec), ...watchSpecs({ watchedResources: { [PODS_ALIAS]: PODS } })].map((watch) => {
    const { apiVersion, resource } = watch.target;
    const kind = schemas?.resource(apiVersion, resource, "fixture")?.resource?.kind ?? guessKind(resource);
    return { ...watch, fieldSelector: "", namespaces: undefined, apiVersion, kind };
  });
  return (layers) => {
    const stores = new Map(watches.map((watch) => [watch.alias, new ObjectStore(watch, watch.apiVersion)]));
    for (const [alias, fixtures] of layers.flatMap((layer) => Object.entries(layer.fixtures ?? {}))) {
      const watch = watches.find((each) => each.alias === alias);
      if (watch === undefined) {
        throw new DefinitionError(
          `resource type "${alias}" in fixtures not found in watched resources`,
          "fixtures",
          alias,
        );
      }
      const { apiVersion, kind, indexBy } = watch;
      const scope = indexBy.includes("metadata.namespace") ? { namespace: "default" } : {};
      for (const [index, { metadata, ...content }] of fixtures.entries()) {
        if (!isRecord(metadata) || typeof metadata["name"] !== "string") {
          throw new DefinitionError("the fixture needs a metadata.name", "fixtures", alias, index);
        }
        stores.get(alias)!.upsert({ apiVersion, kind, ...content, metadata: { ...scope, ...metadata } } as KubeObject);
      }
    }
    const warnings = [...stores].flatMap(([alias, store]) =>
      [...store.unindexed].map(
        ([id, path]) => `fixture ${alias} ${id} is ignored: it has no ${path}, which indexBy requires`,
      ),
    );
    return { snapshot: createStoreSet(stores).snapshot(), warnings };
  };
}
