/**
 * The catalog of route features as data: which settings a feature has, and which annotations and policy fields set
 * them. The libraries declare it in `extraContext`; docs/reference/route-features.md describes the entries.
 */
import type { Json, JsonMap } from "./merge.ts";
import { readDeclaration } from "./setting-rules.ts";

/** The fields that a setting declares, and that an annotation may override. */
interface Entry {
  readonly feature?: string;
  readonly type?: string;
  readonly values?: readonly string[] | JsonMap;
  /** An invalid value closes the route. */
  readonly security?: boolean;
  /** The setting turns a guard on. */
  readonly guard?: boolean;
  /** False for a security setting of a guard that admits no more clients if it is ignored. */
  readonly restricts?: boolean;
  /** The kinds of route that take the annotation. */
  readonly kinds?: readonly string[];
  /** False if no `haproxy-haptic.org/` annotation has the setting's name. */
  readonly native?: boolean;
  /** The path below `spec` of an HAProxyRoutePolicy. */
  readonly field?: string;
  /** The field is an object, whose presence gives the setting this value. */
  readonly fieldValue?: Json;
  /** Precedes each item of the field in the setting's value. */
  readonly fieldPrefix?: string;
  /** A more specific policy replaces this part of `spec` as a whole. */
  readonly section?: string;
  readonly defaults?: JsonMap;
  readonly doc?: string;
  /** Describes what applies without a value. It changes nothing. */
  readonly defaultDoc?: string;
}

export interface Setting extends Entry {
  readonly name: string;
  /** Describes the valid values of its type. */
  readonly expected: string | undefined;
  readonly isList: boolean;
}

export interface Annotation extends Setting {
  readonly setting: string;
  readonly status: "supported" | "different" | "unsupported";
  readonly note?: string;
  /** Values of an unsupported annotation that describe what HAPTIC does anyway. */
  readonly accepts?: readonly string[];
  /** It is also read from Services. */
  readonly service?: boolean;
}

interface RouteFeature {
  readonly name: string;
  readonly title: string;
  readonly doc: string;
  readonly kinds: readonly string[];
  readonly isGuard: boolean;
  /** The snippets that enforce its guard, with the code that they use. Without it, any snippet may. */
  readonly enforcedBy?: readonly string[];
  readonly settings: readonly Setting[];
}

/** The annotations of one prefix, such as those of another controller. */
export interface Dialect {
  readonly library: string;
  readonly source: string;
  readonly detect: { readonly ingressClasses: readonly string[]; readonly annotationPrefixes: readonly string[] };
  /** The `extraContext` that reproduces the other controller's defaults. */
  readonly controllerDefaults?: object;
  readonly annotations: readonly Annotation[];
}

export interface RouteCatalog {
  /** Sorted by title. */
  readonly features: readonly RouteFeature[];
  readonly dialects: readonly Dialect[];
}

type DeclaredFeature = Omit<RouteFeature, "name" | "isGuard" | "settings">;
type DeclaredDialect = Omit<Dialect, "library" | "annotations"> & {
  readonly annotations?: Readonly<Record<string, Partial<Annotation> | null>>;
};

/** Reads the catalog from the `extraContext` of an assembled configuration, so it includes the user's entries. */
export function readRouteCatalog(extraContext: JsonMap): RouteCatalog {
  const types = new Map(readDeclaration<{ expected: string; separator?: string }>(extraContext, "annotationTypes"));
  const entries = new Map(readDeclaration<Entry>(extraContext, "annotationSettings"));
  const declared = new Map(readDeclaration<DeclaredFeature>(extraContext, "routeFeatures"));

  function resolve<T extends Entry>(name: string, entry: T): T & Setting {
    const type = types.get(entry.type ?? "");
    const kinds = declared.get(entry.feature ?? "")?.kinds;
    return { ...(kinds && { kinds }), ...entry, name, expected: type?.expected, isList: type?.separator !== undefined };
  }

  function resolveAnnotation([name, own]: [string, Partial<Annotation> | null]): Annotation {
    const setting = own?.setting ?? name;
    const inherited = entries.get(setting);
    const defaults = { ...inherited?.defaults, ...own?.defaults };
    return resolve(name, { status: "supported" as const, ...inherited, ...own, setting, defaults });
  }

  const allSettings = [...entries].map(([name, entry]) => resolve(name, entry));
  const features = [...declared].map(([name, feature]) => {
    const settings = allSettings.filter((each) => each.feature === name);
    return { ...feature, title: feature.title ?? name, name, settings, isGuard: settings.some(({ guard }) => guard) };
  });
  return {
    features: features.toSorted((a, b) => a.title.localeCompare(b.title, "en")),
    dialects: readDeclaration<DeclaredDialect>(extraContext, "annotationDialects").map(([library, dialect]) => ({
      ...dialect,
      library,
      annotations: Object.entries(dialect.annotations ?? {}).map(resolveAnnotation),
    })),
  };
}
