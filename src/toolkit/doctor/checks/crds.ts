/** Checks HAPTIC's own CRDs, and those of the watched resources. */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { candidateVersions, type Condition } from "../../../engine/config/index.ts";
import { parseYaml } from "../../../engine/manifest/index.ts";
import { packagePath } from "../../../common/package-path.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";
import { error, type Finding, nameOf, warning } from "../../../diagnosis/findings/index.ts";
import type { Release } from "../release.ts";

const CRDS = { apiVersion: "apiextensions.k8s.io/v1", resource: "customresourcedefinitions" };
const APPLY = "Run `haptic apply-crds` with the version of the release.";

interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema;
}

interface Crd extends KubeObject {
  readonly spec: {
    readonly versions: readonly { name: string; served: boolean; schema?: { openAPIV3Schema: Schema } }[];
  };
  readonly status?: { readonly conditions?: readonly Condition[] };
}

function missingFields(wanted: Schema | undefined, actual: Schema | undefined, path: string): string[] {
  if (wanted === undefined) return [];
  if (actual === undefined) return [path.slice(1)];
  return [
    ...Object.entries(wanted.properties ?? {}).flatMap(([name, schema]) =>
      missingFields(schema, actual.properties?.[name], `${path}.${name}`),
    ),
    ...missingFields(wanted.items, actual.items, `${path}[]`),
    ...missingFields(wanted.additionalProperties, actual.additionalProperties, `${path}.*`),
  ];
}

function* compare(wanted: Crd, actual: Crd | undefined): Generator<Finding> {
  const object = nameOf("CustomResourceDefinition", wanted);
  if (actual === undefined) return yield error("CrdMissing", object, "It is not installed.", APPLY);
  const isEstablished = actual.status?.conditions?.some(
    ({ type, status }) => type === "Established" && status === "True",
  );
  for (const { name, schema } of wanted.spec.versions) {
    const version = actual.spec.versions.find((each) => each.name === name && each.served);
    if (version === undefined || isEstablished !== true) {
      yield error("CrdMissing", object, `Version ${name} is not served.`, APPLY);
      continue;
    }
    const missing = missingFields(schema?.openAPIV3Schema, version.schema?.openAPIV3Schema, "");
    const fields = missing.slice(0, 5).join(", ") + (missing.length > 5 ? ` and ${missing.length - 5} more` : "");
    if (missing.length > 0) {
      yield warning("CrdOutdated", object, `The API server drops fields that this version has: ${fields}.`, APPLY);
    }
  }
}

export async function* checkCrds(release: Release): AsyncGenerator<Finding> {
  const folder = packagePath("crds");
  for (const file of readdirSync(folder)) {
    const wanted = parseYaml(readFileSync(join(folder, file), "utf8"))[0] as Crd;
    yield* compare(wanted, await release.get<Crd>(CRDS, wanted.metadata.name));
  }
  const { assembled, resolution } = await release.resolved();
  for (const alias of resolution.missing) {
    const watched = assembled.spec.watchedResources![alias]!;
    yield error(
      "ResourceNotServed",
      `watchedResources.${alias}`,
      `The cluster does not serve ${watched.resources} in ${candidateVersions(watched).join(" or ")}.`,
      "Install its CRD, or set optional: true.",
    );
  }
}
