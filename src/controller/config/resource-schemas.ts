/**
 * Reads the schemas of watched resources from the cluster's OpenAPI, to type-check templates. A missing schema is not
 * an error.
 */
import { resourceTypes, type RenderSpec } from "../../engine/render/index.ts";
import type { KubeClient } from "../../adapters/kube/types.ts";
import { readSchemas, type Schemas } from "../../engine/templating/index.ts";

/**
 * Whether templates see the objects of a `watchedResources` entry as typed. If not, they are `any`, and `why` gives the
 * reason.
 */
export interface ResourceTyping {
  readonly alias: string;
  /** For example `networking.k8s.io/v1 ingresses`. */
  readonly resource: string;
  readonly typed: boolean;
  /** Why there is no schema; "" if the alias is typed. */
  readonly why: string;
}

export interface ResourceSchemas {
  readonly schemas: Schemas;
  /** The OpenAPI documents behind `schemas`, in a stable order. */
  readonly documents: readonly unknown[];
  /** Sorted by alias. */
  readonly typings: readonly ResourceTyping[];
}

/** Rejects only when aborted. */
export async function readResourceSchemas(
  kube: Pick<KubeClient, "openApi">,
  spec: RenderSpec,
  signal: AbortSignal,
): Promise<ResourceSchemas> {
  const watched = spec.watchedResources ?? {};
  const versions = Object.values(watched).flatMap(({ apiVersion }) => apiVersion ?? []);
  const responses = versions.length === 0 ? new Map() : await kube.openApi([...new Set(versions)].sort(), signal);
  const missing = new Map<string, string>();
  const documents: unknown[] = [];
  for (const [apiVersion, response] of [...responses].sort(([a], [b]) => (a < b ? -1 : 1))) {
    if ("missing" in response) missing.set(apiVersion, response.missing);
    else documents.push(response.document);
  }
  const schemas = readSchemas(documents);
  const typings = [...resourceTypes(spec, schemas)].map(([alias, type]): ResourceTyping => {
    const { apiVersion = "", resources = "" } = watched[alias] ?? {};
    const resource = `${apiVersion} ${resources}`;
    if (type !== undefined) return { alias, resource, typed: true, why: "" };
    const known = schemas.resource(apiVersion, resources, "resource") !== undefined;
    const why = known
      ? "its alias is not a valid template identifier"
      : (missing.get(apiVersion) ?? `the OpenAPI document of ${apiVersion} has no schema for ${resources}`);
    return { alias, resource, typed: false, why };
  });
  return { schemas, documents, typings };
}
