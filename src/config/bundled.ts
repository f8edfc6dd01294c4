/** Loads the template libraries of charts/haptic/libraries without Helm. */
import { hash } from "node:crypto";
import { readdirSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { isPair, LineCounter, parse, parseDocument, Scalar, visit } from "yaml";
import { UsageError } from "../errors.ts";
import { packagePath } from "../package-path.ts";
import type { LoadedObject } from "./files.ts";
import { deepMerge, type JsonMap } from "./merge.ts";
import { fieldPath, type SourcePosition } from "./problems.ts";
import type { HAProxyTemplateConfig } from "./types.ts";

const API_VERSION = "haproxy-haptic.org/v1alpha1";
const FOLDER = "charts/haptic/libraries";
/** The `--library` value that adds nothing to the default set. */
const DEFAULT_SET = "default";

const EMPTY_CONFIG: HAProxyTemplateConfig = {
  apiVersion: API_VERSION,
  kind: "HAProxyTemplateConfig",
  metadata: { name: "haptic", namespace: "default" },
  spec: {},
};

interface ManifestEntry {
  readonly name: string;
  readonly enabled: boolean;
  readonly requires?: readonly string[];
}

type Templates = Map<string, { readonly text: string; readonly position: SourcePosition }>;

interface Library {
  readonly folder: string;
  readonly spec: JsonMap & { readonly revision: string };
  /** A HAProxyTemplateLibrary cannot carry watches, so they go into the configuration. */
  readonly watchedResources: JsonMap;
  readonly ignoreFields: readonly string[];
  readonly templates: Templates;
}

export interface BundledConfig {
  readonly config: HAProxyTemplateConfig;
  /** The HAProxyTemplateLibrary objects that `config` refers to, in its namespace. */
  readonly libraries: readonly LoadedObject[];
}

const loaded = new Map<string, Library>();

/**
 * Puts the default libraries, the named ones and their requirements underneath a configuration, as the Helm chart does.
 * @throws UsageError for an unknown name.
 */
export function withBundledLibraries(
  names: readonly string[],
  config: HAProxyTemplateConfig = EMPTY_CONFIG,
): BundledConfig {
  const { namespace } = config.metadata;
  const selected = selectLibraries(names).map((name) => ({ name: `haptic-${name}`, ...loadLibrary(name) }));
  const home = namespace ?? "default";
  const layers = [
    ...selected.map(({ watchedResources }) => ({ watchedResources })),
    {
      podSelector: config.spec.podSelector ?? { matchLabels: { "app.kubernetes.io/component": "loadbalancer" } },
      templatingSettings: {
        extraContext: { controllerNamespace: home, defaultCertificate: { namespace: home } },
        // The bundled tests assert on the libraries' defaults.
        testExtraContext: {},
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
    libraries: selected.map(({ name, folder, spec, templates }) => ({
      object: {
        apiVersion: API_VERSION,
        kind: "HAProxyTemplateLibrary",
        metadata: { name, ...(namespace !== undefined && { namespace }) },
        spec,
      },
      position: { file: folder, line: 1 },
      locate: () => ({ file: folder, line: 1 }),
      templates,
    })),
  };
}

function mergeAll(layers: readonly object[]): JsonMap {
  return layers.reduce<JsonMap>((merged, layer) => deepMerge(merged, layer as JsonMap) as JsonMap, {});
}

/** The libraries to load, in merge order. */
function selectLibraries(names: readonly string[]): string[] {
  const manifest = readFileSync(packagePath(`${FOLDER}/libraries.yaml`), "utf8");
  const { libraries } = parse(manifest) as { libraries: readonly ManifestEntry[] };
  const known = libraries.map(({ name }) => name);
  const unknown = names.find((name) => name !== DEFAULT_SET && !known.includes(name));
  if (unknown !== undefined)
    throw new UsageError(
      `--library: there is no bundled library ${JSON.stringify(unknown)}`,
      `use one of ${[DEFAULT_SET, ...known].join(", ")}`,
    );
  const wanted = new Set(names);
  for (const { name, enabled, requires = [] } of libraries.toReversed()) {
    if (enabled || wanted.has(name)) for (const each of [name, ...requires]) wanted.add(each);
  }
  return known.filter((name) => wanted.has(name));
}

function loadLibrary(name: string): Library {
  const cached = loaded.get(name);
  if (cached !== undefined) return cached;
  const folder = packagePath(`${FOLDER}/${name}`);
  const templates: Templates = new Map();
  const fragments = readdirSync(folder, { recursive: true, encoding: "utf8" })
    .filter((file) => /\.(yaml|lua)$/.test(file))
    .sort()
    .map((file) => readFragment(join(folder, file), templates));
  const { watchedResources = {}, watchedResourcesIgnoreFields = [], ...content } = mergeAll(fragments);
  const library = {
    folder,
    spec: { ...content, revision: hash("sha256", JSON.stringify(content)).slice(0, 16) },
    watchedResources: watchedResources as JsonMap,
    ignoreFields: watchedResourcesIgnoreFields as readonly string[],
    templates,
  };
  loaded.set(name, library);
  return library;
}

/** Returns the spec fields of one file, and adds the position of each of its templates to `templates`. */
function readFragment(file: string, templates: Templates): JsonMap {
  const source = readFileSync(file, "utf8");
  if (file.endsWith(".lua")) {
    const field = fieldPath("spec", "templateSnippets", basename(file), "template");
    templates.set(field, { text: source, position: { file, line: 1 } });
    return { templateSnippets: { [basename(file)]: { template: source } } };
  }
  const lineCounter = new LineCounter();
  const document = parseDocument(source, { lineCounter, merge: true });
  const [error] = document.errors;
  if (error !== undefined) throw new UsageError(`${file}: ${error.message}`);
  visit(document, {
    Scalar(role, { value, range, type }, ancestors) {
      const path = ancestors.filter(isPair).map(({ key }) => String(key));
      if (role !== "value" || path.at(-1) !== "template" || !range) return;
      const line = lineCounter.linePos(range[0]).line + (type === Scalar.BLOCK_LITERAL ? 1 : 0);
      templates.set(fieldPath("spec", ...path), { text: String(value), position: { file, line } });
    },
  });
  const fields = Object.entries(document.toJS({ maxAliasCount: -1 }) as JsonMap);
  return Object.fromEntries(fields.filter(([key]) => !key.startsWith("_")));
}
