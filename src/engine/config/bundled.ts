/** Loads the template libraries of charts/haptic/charts/libraries without Helm. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { UsageError } from "../../common/errors.ts";
import { packagePath } from "../../common/package-path.ts";
import { parseYaml } from "../manifest/index.ts";
import type { LoadedObject } from "./files.ts";
import { checksumOf, LIBRARIES_FOLDER, type LibraryFiles, loadEditedLibrary, loadLibrary } from "./library-files.ts";
import { API_VERSION, ISOLATED_TESTS_ANNOTATION } from "./names.ts";
import { type JsonMap, mergeAll } from "./merge.ts";
import type { HAProxyTemplateConfig } from "./types.ts";

/** The `--library` value that adds nothing to the default set. */
const DEFAULT_SET = "default";

export const EMPTY_CONFIG: HAProxyTemplateConfig = {
  apiVersion: API_VERSION,
  kind: "HAProxyTemplateConfig",
  metadata: { name: "haptic", namespace: "default" },
  spec: {},
};

interface ManifestEntry {
  readonly name: string;
  readonly valuesKey: string;
  readonly enabled: boolean;
  readonly requires?: readonly string[];
}

export interface BundledConfig {
  readonly config: HAProxyTemplateConfig;
  /** The HAProxyTemplateLibrary objects that `config` refers to, in its namespace. */
  readonly libraries: readonly LoadedObject[];
}

/** A library may extend another one that is off. Like the chart, this leaves out the snippets that need its watches. */
function withoutUnwatched(spec: JsonMap, watched: ReadonlySet<string>): JsonMap {
  const all = Object.entries((spec["templateSnippets"] ?? {}) as Record<string, { requires?: string[] }>);
  const kept = all.filter(([, { requires = [] }]) => requires.every((alias) => watched.has(alias)));
  return kept.length === all.length ? spec : { ...spec, templateSnippets: Object.fromEntries(kept) };
}

/**
 * Puts the default libraries, the named ones and their requirements underneath a configuration, as the Helm chart does.
 * @throws UsageError for an unknown name.
 */
export function withBundledLibraries(
  names: readonly string[],
  config: HAProxyTemplateConfig = EMPTY_CONFIG,
  files?: LibraryFiles,
): BundledConfig {
  const { namespace } = config.metadata;
  const selected = selectLibraries(names, readCatalog(files?.folder)).map((name) => ({
    name: `haptic-${name}`,
    ...(files === undefined ? loadLibrary(name) : loadEditedLibrary(name, files)),
  }));
  const watched = new Set(selected.flatMap(({ watchedResources }) => Object.keys(watchedResources ?? {})));
  const home = namespace ?? "default";
  const layers = [
    ...selected.map(({ watchedResources }) => ({ watchedResources })),
    {
      podSelector: config.spec.podSelector ?? { matchLabels: { "app.kubernetes.io/component": "loadbalancer" } },
      templatingSettings: {
        extraContext: { controllerNamespace: home, defaultCertificate: { namespace: home } },
      },
    },
    config.spec,
    {
      libraryRefs: [
        ...selected.map(({ name, spec }) => ({ name, revision: spec.revision })),
        ...(config.spec.libraryRefs ?? []),
      ],
      watchedResourcesIgnoreFields: [
        ...selected.flatMap(({ ignoreFields }) => ignoreFields),
        ...(config.spec.watchedResourcesIgnoreFields ?? []),
      ],
    },
  ];
  return {
    config: { ...config, spec: mergeAll(layers) },
    libraries: selected.map(({ name, folder, spec, locate, indexTemplates }) => ({
      object: {
        apiVersion: API_VERSION,
        kind: "HAProxyTemplateLibrary",
        metadata: {
          name,
          ...(namespace !== undefined && { namespace }),
          annotations: { [ISOLATED_TESTS_ANNOTATION]: "true" },
        },
        spec: withoutUnwatched(spec, watched),
      },
      position: { file: folder, line: 1 },
      locate,
      templates: indexTemplates(),
    })),
  };
}

/** All bundled libraries, in merge order. */
export function readCatalog(folder = packagePath(LIBRARIES_FOLDER)): readonly ManifestEntry[] {
  const manifest = readFileSync(join(folder, "libraries.yaml"), "utf8");
  return (parseYaml(manifest)[0] as { libraries: readonly ManifestEntry[] }).libraries;
}

/** The libraries to load, in merge order. */
function selectLibraries(names: readonly string[], libraries: readonly ManifestEntry[]): string[] {
  const known = libraries.map(({ name }) => name);
  const unknown = names.find((name) => name !== DEFAULT_SET && !known.includes(name));
  if (unknown !== undefined) {
    throw new UsageError(
      `--library: there is no bundled library ${JSON.stringify(unknown)}`,
      `use one of ${[DEFAULT_SET, ...known].join(", ")}`,
    );
  }
  const wanted = new Set(names);
  for (const { name, enabled, requires = [] } of libraries.toReversed()) {
    if (enabled || wanted.has(name)) for (const each of [name, ...requires]) wanted.add(each);
  }
  return known.filter((name) => wanted.has(name));
}

/** A line with only `{# … #}` prints nothing, not even its line break, so that comment stays without its text. */
const withoutTemplateComments = (template: string): string =>
  template.replace(/^ *\/\/ .*$/gm, "").replace(/^( *)\{# [^#\n]* #\}$/gm, "$1{##}");

/** Only in code blocks, because other text is printed as it is. */
const withoutIndentation = (template: string): string =>
  template.replace(/\{%%[^]*?%%\}/g, (block) => block.replace(/\n +/g, "\n"));

type Catalog = Record<string, { doc?: string; defaultDoc?: string }>;

type DescribedContext = {
  annotationSettings?: Catalog;
  routeFeatures?: Catalog;
  routeSteps?: Catalog;
  annotationDialects?: Record<string, { annotations?: Record<string, { status?: string; note?: string } | null> }>;
};

type DescribedSpec = {
  templateSnippets?: Record<string, { template?: string }>;
  templatingSettings?: { extraContext?: DescribedContext };
};

/** Only the manual and the commands show these texts. The note of an unsupported annotation stays, for its Event. */
function removeDescriptions(context: DescribedContext): void {
  const catalogs = [context.annotationSettings, context.routeFeatures, context.routeSteps];
  for (const entry of catalogs.flatMap((catalog) => Object.values(catalog ?? {}))) {
    delete entry.doc;
    delete entry.defaultDoc;
  }
  const dialects = Object.values(context.annotationDialects ?? {});
  for (const annotation of dialects.flatMap(({ annotations }) => Object.values(annotations ?? {}))) {
    if (annotation?.status === "different") delete annotation.note;
  }
}

/** A library's spec as the chart installs it, without comments, the indentation of code and its settings' descriptions. */
export function toInstalledSpec(spec: JsonMap): JsonMap {
  const installed = structuredClone(spec) as DescribedSpec;
  for (const snippet of Object.values(installed.templateSnippets ?? {})) {
    if (snippet.template !== undefined) {
      snippet.template = withoutIndentation(withoutTemplateComments(snippet.template));
    }
  }
  removeDescriptions(installed.templatingSettings?.extraContext ?? {});
  return installed;
}

/** The spec of a bundled library, if its files have the checksum that the chart's _libraries.tpl computed. */
export function findBundledSpec(name: string, checksum: string): JsonMap | undefined {
  if (!readCatalog().some((entry) => entry.name === name)) return undefined;
  const { folder, spec } = loadLibrary(name);
  return checksumOf(folder) === checksum ? toInstalledSpec(spec) : undefined;
}
