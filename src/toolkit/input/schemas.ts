/** Resource schemas for commands without a cluster: built-in kinds, CRDs among the input files, and `--schema-dir`. */
import {
  type ApiCatalog,
  candidateVersions,
  type HAProxyTemplateConfigSpec,
  loadSchemaFiles,
  type WatchedResource,
} from "../../engine/config/index.ts";
import { builtinKinds, builtinOpenApi, customKinds, type KnownKind } from "../../engine/schema/index.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import { readSchemas, type Schemas } from "../../engine/templating/index.ts";
import { assertValid } from "./problems.ts";

export interface SchemaSources {
  readonly schemaDirs?: readonly string[];
  /** OpenAPI documents from a cluster. They are treated like the files of `--schema-dir`. */
  readonly clusterSchemas?: readonly unknown[];
}

export interface OfflineApi {
  readonly schemas: Schemas;
  readonly notes: readonly string[];
  kindOf(object: KubeObject): KnownKind | undefined;
  catalog(spec: HAProxyTemplateConfigSpec): ApiCatalog;
}

/** The resource names that a kind without a schema may have. */
export function guessPlurals(kind: string): string[] {
  const name = kind.toLowerCase();
  return [name, `${name}s`, `${name}es`, `${name.slice(0, -1)}ies`];
}

/** Throws InputError if a schema file is invalid. */
export function loadOfflineApi(
  { schemaDirs = [], clusterSchemas }: SchemaSources,
  objects: readonly KubeObject[] = [],
): OfflineApi {
  const { documents, files, problems } = loadSchemaFiles(schemaDirs);
  assertValid(problems);
  const custom = [
    ...documents,
    ...(clusterSchemas ?? []),
    ...objects.filter(({ kind }) => kind === "CustomResourceDefinition"),
  ];
  const schemas = readSchemas([builtinOpenApi(), ...custom]);
  const kinds = new Map(
    [...builtinKinds, ...custom.flatMap(customKinds)].map((known) => [`${known.apiVersion} ${known.kind}`, known]),
  );
  return {
    schemas,
    notes: schemas.unused
      .flatMap((index) => files[index - 1] ?? [])
      .map((file) => `${file}: a document has no resource schema`),
    kindOf: ({ apiVersion, kind }) => kinds.get(`${apiVersion} ${kind}`),
    catalog(spec) {
      // --schema-dir describes a whole cluster. Without it, a resource that has no schema at all is assumed to exist.
      const assumed = Object.values(
        schemaDirs.length > 0 || clusterSchemas !== undefined ? {} : (spec.watchedResources ?? {}),
      ).filter((entry) => !candidateVersions(entry).some((version) => schemas.serves(version, entry.resources)));
      // Assume that it is served in the versions that the input objects use, or else in all candidate versions.
      const versionsOf = (entry: WatchedResource): readonly string[] => {
        const used = candidateVersions(entry).filter((version) =>
          objects.some(
            ({ apiVersion, kind }) => apiVersion === version && guessPlurals(kind).includes(entry.resources),
          ),
        );
        return used.length > 0 ? used : candidateVersions(entry);
      };
      return {
        serves: (version, resource) =>
          schemas.serves(version, resource) ||
          assumed.some((entry) => entry.resources === resource && versionsOf(entry).includes(version)),
        hasField: (version, resource, path) => schemas.hasField(version, resource, path),
      };
    },
  };
}
