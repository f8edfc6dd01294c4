/** Describes a resource: one `ResourceDefinition`, and one `View` for each API version that serves it. */
import type {
  ApiObject,
  Fields,
  KindName,
  KindRules,
  PrinterColumn,
  ResourceName,
  StructNode,
  StructuralSchema,
} from "../../../../engine/schema/index.ts";
import type { FieldReaders } from "../selectors/fields.ts";

/** A column of a Table response. `cell` computes its value; the server formats ages as text. */
export interface Column extends Omit<PrinterColumn, "jsonPath"> {
  cell(object: ApiObject, now: number): unknown;
}

export interface ScalePaths {
  readonly spec: readonly string[];
  readonly status: readonly string[];
  readonly selector: readonly string[] | undefined;
}

export interface ResourceDefinition extends ResourceName, KindName {
  readonly singular: string;
  readonly listKind: string;
  readonly namespaced: boolean;
  readonly shortNames: readonly string[];
  readonly categories: readonly string[];
  /** False for a custom resource. */
  readonly builtIn: boolean;
  readonly storageVersion: string;
  /** Whether the server maintains metadata.generation. */
  readonly generation: boolean;
  readonly status: boolean;
  /** Whether the /status endpoint also writes labels and annotations. */
  readonly statusTakesMetadata: boolean;
  readonly scale: ScalePaths | undefined;
  /** A PUT must include the current resourceVersion. */
  readonly conditionalUpdate: boolean;
  /** PUT to a missing name creates it. */
  readonly createOnUpdate: boolean;
  /** DELETE returns the object instead of a Status. */
  readonly deleteReturnsObject: boolean;
  /** DELETE without a propagationPolicy orphans the dependents. */
  readonly orphansByDefault: boolean;
  readonly rules: KindRules;
  /** Set while the CRD is being deleted. New objects are then rejected. */
  terminating?: boolean;
}

/** One served API version of a resource. */
export interface View {
  readonly definition: ResourceDefinition;
  readonly version: string;
  /** For example `v1` or `apps/v1`. */
  readonly apiVersion: string;
  /** This version's API group. It differs from the definition's only for events.k8s.io. */
  readonly group: string;
  readonly type: StructNode;
  /** Set for custom resources. */
  readonly schema?: StructuralSchema;
  readonly columns: readonly Column[];
  readonly fieldReaders: FieldReaders;
  readonly verbs: readonly string[];
  /** The warning to send with every response of a deprecated version. */
  readonly deprecation?: string | undefined;
  /** Converts a stored object to this version. Undefined if no conversion is needed. */
  readonly fromStored?: (object: ApiObject) => ApiObject;
  readonly toStored?: (object: ApiObject) => ApiObject;
  /** The OpenAPI schema shown to `kubectl explain`. */
  readonly openApi: Fields;
}

export const allVerbs: readonly string[] = [
  "create",
  "delete",
  "deletecollection",
  "get",
  "list",
  "patch",
  "update",
  "watch",
];

/** The key an object is stored under. */
export const storageKey = (definition: ResourceDefinition, namespace: string, name: string): string =>
  definition.namespaced ? `${namespace}/${name}` : name;
