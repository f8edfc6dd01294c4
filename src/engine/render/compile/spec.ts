/** The parts of a configuration that `buildProgram` compiles. */
import type { CompileCache, Schemas, TemplateSource } from "../../templating/index.ts";
import type { Folders } from "../globals/path-resolver.ts";
import type { ProcessorSpec } from "../postprocess/pipeline.ts";

export interface RootEntry {
  readonly postProcessing?: readonly ProcessorSpec[];
  /** For maps: whether the order of the entries matters. */
  readonly ordered?: boolean;
  /** For general files: whether a change to the file reloads HAProxy. */
  readonly reloadOnPush?: boolean;
  /** For Kubernetes resources: the fields that are set only when the object is created. */
  readonly createOnlyFields?: readonly string[];
}

export interface RenderSource extends TemplateSource {
  /** The HAProxyTemplateConfig that includes the template. */
  readonly configuration?: string;
  /** For each post-processor, the file and line of its parameters. */
  readonly processors?: readonly Readonly<Record<string, { readonly file: string; readonly line: number }>>[];
}

export interface IncrementalSpec {
  readonly source?: string;
  readonly bindingsTemplate?: string;
  readonly mode?: string;
  readonly group?: string;
  readonly root?: string;
  readonly effects?: readonly string[];
  readonly consumes?: readonly string[];
  readonly optionalConsumes?: readonly string[];
  readonly whenAnyPathExists?: readonly string[];
  readonly runsWhenRejected?: boolean;
}

/** The parts of a merged HAProxyTemplateConfig spec that rendering needs. */
export interface RenderSpec {
  readonly watchedResources?: Readonly<
    Record<
      string,
      {
        readonly indexBy?: readonly string[];
        readonly ignoreFields?: readonly string[];
        readonly apiVersion?: string;
        readonly resources?: string;
      }
    >
  >;
  readonly watchedResourcesIgnoreFields?: readonly string[];
  readonly templateSnippets?: Readonly<
    Record<string, { readonly incremental?: IncrementalSpec; readonly requires?: readonly string[] }>
  >;
  readonly haproxyConfig?: RootEntry;
  readonly maps?: Readonly<Record<string, RootEntry>>;
  readonly files?: Readonly<Record<string, RootEntry>>;
  readonly sslCertificates?: Readonly<Record<string, RootEntry>>;
  readonly k8sResources?: Readonly<Record<string, RootEntry>>;
  readonly templatingSettings?: { readonly extraContext?: Readonly<Record<string, unknown>> };
}

export interface SettingOrigin {
  readonly object: string;
  readonly field: string;
  readonly file: string;
  readonly line: number;
}

export interface CompileOptions {
  readonly spec: RenderSpec;
  /** Snippets removed from `spec` because an optional resource is unavailable. */
  readonly strippedSnippets?: RenderSpec["templateSnippets"];
  /** Every template of the spec, under the name that it is compiled as, such as `map:host.map`. */
  readonly sources: readonly RenderSource[];
  /** The `dataplane` block with its defaults. */
  readonly dataplane: Folders & Readonly<Record<string, unknown>>;
  /** Gives watched objects static types. */
  readonly schemas?: Schemas | undefined;
  /** Marks all output with the template line that wrote it. Such output explains a render and must not be deployed. */
  readonly provenance?: boolean;
  /** Keeps syntax trees and units in memory between compilations. By default, only the cache files are used. */
  readonly cache?: CompileCache | undefined;
  /** Finds the user's value of a setting, by its dotted path below `extraContext`. */
  readonly locateSetting?: ((path: string) => SettingOrigin | undefined) | undefined;
  /** Collects the names of the templates that run. */
  readonly coverage?: Set<string> | undefined;
}

export function withoutProcessors(spec: RenderSpec): RenderSpec {
  const strip = (entry: RootEntry): RootEntry => ({ ...entry, postProcessing: [] });
  const stripAll = (entries: Readonly<Record<string, RootEntry>> = {}): Record<string, RootEntry> =>
    Object.fromEntries(Object.entries(entries).map(([name, entry]) => [name, strip(entry)]));
  return {
    ...spec,
    haproxyConfig: strip(spec.haproxyConfig ?? {}),
    maps: stripAll(spec.maps),
    files: stripAll(spec.files),
    sslCertificates: stripAll(spec.sslCertificates),
  };
}
