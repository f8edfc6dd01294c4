/** Resolves a configuration's API versions against the cluster, and detects when that result is out of date. */
import { candidateVersions, fieldPath, resolveConfig } from "../../config/index.ts";
import type { ApiCatalog, Assembled, ResolvedConfig } from "../../config/index.ts";
import { ControllerError } from "../../common/errors.ts";
import type { KubeClient } from "../../kube/types.ts";
import { readSchemas } from "../../templating/index.ts";

interface Observation {
  readonly input: Assembled;
  readonly resolved: ResolvedConfig;
  /** The client returns the same document object for as long as its content is unchanged. */
  readonly documents: readonly unknown[];
}

export class ApiResolver {
  readonly #kube: KubeClient;
  #last: Observation | undefined;

  constructor(kube: KubeClient) {
    this.#kube = kube;
  }

  /**
   * Rejects when discovery fails or a required resource has no served version. `object` names the configuration in
   * errors.
   */
  async resolve(input: Assembled, object: string, signal: AbortSignal): Promise<ResolvedConfig> {
    this.#last = await this.#observe(input, signal);
    const { resolved } = this.#last;
    const errors = resolved.resolution.missing.map((alias) => {
      const entry = input.spec.watchedResources![alias]!;
      const problem = `the API server does not serve ${entry.resources} in ${candidateVersions(entry).join(" or ")}`;
      return `${object}: ${fieldPath("spec", "watchedResources", alias)}: ${problem}. Install its CRD or set optional: true.`;
    });
    if (errors.length > 0) throw new ControllerError(errors.join("\n"));
    return resolved;
  }

  /** Whether the last resolved configuration watches the resource that this CRD (`plural.group`) defines. */
  dependsOn(crdName: string): boolean {
    return Object.values(this.#last?.input.spec.watchedResources ?? {}).some((entry) =>
      candidateVersions(entry).some((version) => `${entry.resources}.${version.split("/")[0]}` === crdName),
    );
  }

  /** Whether served versions or schemas changed since the last resolution or check. */
  async hasChanged(signal: AbortSignal): Promise<boolean> {
    const before = this.#last;
    if (before === undefined) return false;
    const now = await this.#observe(before.input, signal);
    if (this.#last !== before) return false;
    this.#last = now;
    return (
      JSON.stringify(now.resolved.resolution) !== JSON.stringify(before.resolved.resolution) ||
      now.documents.some((document, index) => document !== before.documents[index])
    );
  }

  async #observe(input: Assembled, signal: AbortSignal): Promise<Observation> {
    const serves = await this.#discover(input, signal);
    const { resolvedVersions } = resolveConfig(input, { serves, hasField: () => undefined }).resolution;
    const versions = [...new Set(Object.values(resolvedVersions))].sort();
    const responses = await this.#kube.openApi(versions, signal);
    signal.throwIfAborted();
    const documents = versions.map((version) => {
      const response = responses.get(version);
      return response !== undefined && "document" in response ? response.document : undefined;
    });
    const schemas = readSchemas(documents);
    const resolved = resolveConfig(input, { serves, hasField: (...field) => schemas.hasField(...field) });
    return { input, resolved, documents };
  }

  /** A required entry with a single version needs no discovery: its watch reports a missing resource. */
  async #discover({ spec }: Assembled, signal: AbortSignal): Promise<ApiCatalog["serves"]> {
    const versions = Object.values(spec.watchedResources ?? {})
      .filter((entry) => entry.optional === true || entry.apiVersions !== undefined)
      .flatMap(candidateVersions);
    const served = new Map(
      await Promise.all(
        [...new Set(versions)].map(async (version) => [version, await this.#kube.resources(version, signal)] as const),
      ),
    );
    return (apiVersion, plural) => served.get(apiVersion)?.some(({ resource }) => resource === plural) ?? true;
  }
}
