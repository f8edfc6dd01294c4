/** Compiles the bundled libraries for the cache that ships in the package and the image. */
import { loadOfflineApi, type SchemaSources } from "../src/toolkit/input/schemas.ts";
import type { JsonMap } from "../src/engine/config/merge.ts";
import { packagePath } from "../src/common/package-path.ts";
import {
  assembleAndCheck,
  type HAProxyTemplateLibrary,
  resolveConfig,
  toTemplateSources,
  withBundledLibraries,
} from "../src/engine/config/index.ts";
import { toInstalledSpec } from "../src/engine/config/bundled.ts";
import { compileConfiguration } from "../src/engine/render/index.ts";
import { CompileCache } from "../src/engine/templating/index.ts";
import { UnitFile } from "../src/engine/templating/cache/unit-file.ts";

/** Other sets of libraries compile the units that differ at their first start. */
const LIBRARY_SETS = [[], ["nginx-ingress"]];
/** Commands compile a library as it is written, and a controller as the chart installs it. */
const FORMS = [(spec: JsonMap): JsonMap => spec, toInstalledSpec];
const GATEWAY_GROUP = "gateway.networking.k8s.io";

const string = { type: "string" };
const object = (properties: object = {}, required: readonly string[] = []): object => ({
  type: "object",
  properties,
  required,
});

/**
 * The fields of the Gateway API whose types the libraries use. A unit fits every schema that agrees on the fields that
 * it reads. test/cluster/controller/precompiled.test.ts compares these with the official CRDs.
 */
const GATEWAY_SPECS: Readonly<Record<string, object>> = {
  GatewayClass: object(),
  Gateway: object(
    { gatewayClassName: string, addresses: { type: "array", items: object() }, infrastructure: object() },
    ["gatewayClassName"],
  ),
  ListenerSet: object(),
  HTTPRoute: object(),
  GRPCRoute: object(),
  TLSRoute: object(),
  TCPRoute: object(),
  ReferenceGrant: object(),
  BackendTLSPolicy: object(),
};

const gatewaySchemas = Object.entries(GATEWAY_SPECS).map(([kind, spec]) => ({
  ...object({ spec }, ["spec"]),
  "x-kubernetes-group-version-kind": { group: GATEWAY_GROUP, version: "v1", kind },
}));

/** A cluster with the Gateway API, a cluster without it, and a command without a cluster. */
const schemaDirs = [packagePath("crds")];
const SCHEMA_SETS: readonly SchemaSources[] = [{ schemaDirs, clusterSchemas: gatewaySchemas }, { schemaDirs }, {}];

export async function precompile(path: string): Promise<void> {
  const cache = new CompileCache([], new UnitFile(path));
  for (const [names, form] of LIBRARY_SETS.flatMap((set) => FORMS.map((each) => [set, each] as const))) {
    const { config, libraries } = withBundledLibraries(names);
    const objects = libraries.map(({ object: library }) => ({ ...library, spec: form(library["spec"] as JsonMap) }));
    const checked = assembleAndCheck(config, objects as unknown as HAProxyTemplateLibrary[]);
    if (!("assembled" in checked)) throw new Error(checked.message);
    for (const sources of SCHEMA_SETS) {
      const api = loadOfflineApi(sources);
      const { assembled } = resolveConfig(checked.assembled, api.catalog(checked.assembled.spec));
      const templates = { ...assembled, sources: toTemplateSources(assembled), schemas: api.schemas };
      const { problems } = await compileConfiguration(templates, { cache });
      if (problems.length > 0) throw new Error(problems.map(({ text }) => text).join("\n"));
    }
  }
}
