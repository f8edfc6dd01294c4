/** Resolves a configuration's API versions against the cluster, and detects when that result is out of date. */
import type { CrdNews } from "../../../machines/controller/apiMonitor.ts";
import { candidateVersions, fieldPath, qualifiedResource, resolveConfig } from "../../engine/config/index.ts";
import type { ApiCatalog, Assembled, ResolvedConfig, WatchedResource } from "../../engine/config/index.ts";
import { ControllerError } from "../../common/errors.ts";
import type { KubeClient } from "../../adapters/kube/types.ts";
import { readSchemas } from "../../engine/templating/index.ts";
import { findUndiscovered, type ReadUsedVersions, type ServedVersion } from "./served-versions.ts";

export interface Availability {
  /** The optional resources (`plural.group`) that are confirmed absent. */
  readonly absent: ReadonlySet<string>;
  /** By alias, a message for each resource that is needed but absent, or that exists but is not discovered. */
  readonly problems: ReadonlyMap<string, string>;
}

const namesOf = (entry: WatchedResource): string[] =>
  candidateVersions(entry).map((apiVersion) => qualifiedResource({ apiVersion, resource: entry.resources }));

interface Observation {
  readonly served: ReadonlyMap<string, ServedVersion>;
  readonly input: Assembled;
  readonly resolved: ResolvedConfig;
  /** The client returns the same document object for as long as its content is unchanged. */
  readonly documents: readonly unknown[];
}

const differ = (before: Observation, now: Observation): boolean =>
  JSON.stringify(now.resolved.resolution) !== JSON.stringify(before.resolved.resolution) ||
  now.documents.some((document, index) => document !== before.documents[index]);

const NO_NEWS: CrdNews = { hasCrdChanged: false, deletedCrds: [] };

const keyOf = (entry: WatchedResource): string => `${entry.resources} ${candidateVersions(entry).join()}`;

function wasAbsent(entry: WatchedResource, last: Observation | undefined): boolean {
  return [...(last?.served ?? [])].some(
    ([alias, { apiVersion }]) =>
      apiVersion === undefined && keyOf(last!.input.spec.watchedResources![alias]!) === keyOf(entry),
  );
}

export class ApiResolver {
  readonly #kube: KubeClient;
  #last: Observation | undefined;
  /** What each configuration was last resolved against. */
  readonly #observations = new WeakMap<Assembled, Observation>();
  readonly #readUsed: ReadUsedVersions;
  readonly #onObserved: (availability: Availability) => void;

  constructor(kube: KubeClient, readUsed: ReadUsedVersions, onObserved: (availability: Availability) => void) {
    this.#readUsed = readUsed;
    this.#onObserved = onObserved;
    this.#kube = kube;
  }

  /**
   * Rejects when discovery fails or a required resource has no served version. `object` names the configuration in
   * errors.
   */
  async resolve(input: Assembled, object: string, signal: AbortSignal): Promise<ResolvedConfig> {
    this.#last = await this.#observe(input, signal);
    this.#observations.set(input, this.#last);
    this.#onObserved(availabilityOf(this.#last));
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
      namesOf(entry).includes(crdName),
    );
  }

  /** Whether discovery lists a resource (`plural.group`) in any of the versions that could be watched. */
  async isDiscovered(name: string, signal: AbortSignal): Promise<boolean> {
    const entries = Object.values(this.#last?.input.spec.watchedResources ?? {});
    const watching = entries.filter((entry) => namesOf(entry).includes(name));
    for (const entry of watching) {
      for (const version of candidateVersions(entry)) {
        if ((await this.#kube.resources(version, signal)).some(({ resource }) => resource === entry.resources)) {
          return true;
        }
      }
    }
    return watching.length === 0;
  }

  /** Whether served versions or schemas changed since the last resolution or check. */
  async hasChanged(news: CrdNews, signal: AbortSignal): Promise<boolean> {
    const before = this.#last;
    if (before === undefined) return false;
    const now = await this.#observe(before.input, signal, news);
    // A resolution has overtaken this check, but without the news.
    if (this.#last !== before) return news.hasCrdChanged && this.hasChanged(news, signal);
    this.#last = now;
    this.#onObserved(availabilityOf(now));
    return differ(before, now);
  }

  /** Whether served versions or schemas changed since this configuration was resolved. */
  async isOutdated(input: Assembled, signal: AbortSignal): Promise<boolean> {
    const before = this.#observations.get(input);
    return before === undefined || differ(before, await this.#observe(input, signal));
  }

  /** For a resolution that was not used. */
  markOutdated(input: Assembled): void {
    this.#observations.delete(input);
  }

  async #observe(input: Assembled, signal: AbortSignal, news = NO_NEWS): Promise<Observation> {
    const { serves, served } = await this.#discover(input, news, signal);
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
    return { input, resolved, documents, served };
  }

  /** A required entry with a single version needs no discovery: its watch reports a missing resource. */
  async #discover(
    { spec }: Assembled,
    { hasCrdChanged, deletedCrds }: CrdNews,
    signal: AbortSignal,
  ): Promise<Pick<Observation, "served"> & { readonly serves: ApiCatalog["serves"] }> {
    const entries = Object.entries(spec.watchedResources ?? {}).filter(
      ([, entry]) => entry.optional === true || entry.apiVersions !== undefined,
    );
    const versions = new Set(entries.flatMap(([, entry]) => candidateVersions(entry)));
    const discovery = new Map(
      await Promise.all(
        [...versions].map(async (version) => [version, await this.#kube.resources(version, signal)] as const),
      ),
    );
    const isListed = (apiVersion: string, plural: string): boolean =>
      discovery.get(apiVersion)?.some(({ resource }) => resource === plural) ?? true;
    const served = new Map(
      await Promise.all(
        entries.map(async ([alias, entry]) => {
          const discovered = candidateVersions(entry).find((version) => isListed(version, entry.resources));
          const isKnown = discovered !== undefined || (!hasCrdChanged && wasAbsent(entry, this.#last));
          const lookup = { kube: this.#kube, readUsed: this.#readUsed, deletedCrds, signal };
          return [alias, isKnown ? { apiVersion: discovered } : await findUndiscovered(entry, lookup)] as const;
        }),
      ),
    );
    const serves = (apiVersion: string, plural: string): boolean =>
      isListed(apiVersion, plural) ||
      entries.some(([alias, { resources }]) => resources === plural && served.get(alias)?.apiVersion === apiVersion);
    return { served, serves };
  }
}

function availabilityOf({ input, resolved: { resolution }, served }: Observation): Availability {
  const absent = new Set<string>();
  const present = new Set<string>();
  const problems = new Map<string, string>();
  for (const [alias, entry] of Object.entries(input.spec.watchedResources ?? {})) {
    const names = namesOf(entry);
    const isEmpty = resolution.empty.includes(alias);
    for (const name of names) (isEmpty || resolution.unavailable.includes(alias) ? absent : present).add(name);
    const doubt = served.get(alias)?.doubt;
    if (doubt !== undefined) problems.set(alias, `API discovery omits ${names[0]}, but ${doubt}`);
    if (isEmpty) problems.set(alias, `${names[0]} is not installed, but ${entry.neededBy} needs it. Install its CRD`);
  }
  // Another alias may watch the same resource in a version that is served.
  return { absent: absent.difference(present), problems };
}
