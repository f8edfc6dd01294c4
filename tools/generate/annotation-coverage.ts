/**
 * Reads the `migrationCoverage` declarations of the bundled annotation libraries.
 *
 * They list another controller's annotations, and how HAPTIC supports each. An annotation usually maps to a setting,
 * which the libraries of all controllers share.
 */
import { type HAProxyTemplateLibrary, withBundledLibraries } from "../../src/config/index.ts";

const DIALECTS = ["haptic-annotations", "nginx-ingress", "haproxytech", "haproxy-ingress"];

interface Entry {
  readonly status?: "supported" | "different" | "unsupported";
  readonly setting?: string;
  readonly type?: string;
  readonly values?: readonly string[] | Readonly<Record<string, unknown>>;
  /** Values of an unsupported annotation that describe what HAPTIC does anyway. */
  readonly accepts?: readonly string[];
  readonly security?: boolean;
  readonly service?: boolean;
  readonly doc?: string;
  readonly note?: string;
}

interface Declaration {
  readonly source: string;
  readonly detect: { readonly ingressClasses: readonly string[]; readonly annotationPrefixes: readonly string[] };
  /** The `extraContext` that reproduces the other controller's defaults. */
  readonly controllerDefaults?: object;
  readonly annotations: Readonly<Record<string, Entry>>;
}

interface Context {
  readonly annotationTypes: Readonly<Record<string, { readonly expected: string }>>;
  readonly annotationSettings: Readonly<Record<string, Entry>>;
  readonly migrationCoverage: Readonly<Record<string, Declaration>>;
}

/** An entry with the fields that it inherits from its setting. */
export interface Annotation extends Entry {
  readonly name: string;
  readonly status: NonNullable<Entry["status"]>;
  /** Describes the valid values of its type. */
  readonly expected: string | undefined;
}

export interface Dialect extends Omit<Declaration, "annotations"> {
  readonly library: string;
  readonly annotations: readonly Annotation[];
}

export function loadCoverage(): Dialect[] {
  const { libraries } = withBundledLibraries(DIALECTS);
  const contextOf = (library: string): Context => {
    const { object } = libraries.find((each) => each.object.metadata.name === `haptic-${library}`)!;
    return (object as HAProxyTemplateLibrary).spec.templatingSettings?.extraContext as unknown as Context;
  };
  const { annotationSettings, annotationTypes } = contextOf("ingress-annotations-compat");
  const resolve = ([name, own]: [string, Entry]): Annotation => {
    const entry = { ...annotationSettings[own.setting ?? name], ...own };
    return { name, status: "supported", expected: annotationTypes[entry.type ?? ""]?.expected, ...entry };
  };
  return DIALECTS.map((library) => {
    const declaration = contextOf(library).migrationCoverage[library]!;
    return { ...declaration, library, annotations: Object.entries(declaration.annotations).map(resolve) };
  });
}
