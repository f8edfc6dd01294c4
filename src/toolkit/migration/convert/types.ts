import type { Json } from "../../../engine/config/index.ts";
import type { StepEntry } from "../../../diagnosis/explain/index.ts";
import type { KubeObject } from "../../../engine/stores/index.ts";

export interface Reference {
  readonly namespace: string;
  readonly name: string;
}

export interface IngressBackend {
  readonly service?: { readonly name: string; readonly port?: { readonly number?: number; readonly name?: string } };
}

export interface IngressSpec {
  readonly ingressClassName?: string;
  readonly defaultBackend?: IngressBackend;
  readonly tls?: readonly { readonly hosts?: readonly string[]; readonly secretName?: string }[];
  readonly rules?: readonly {
    readonly host?: string;
    readonly http?: {
      readonly paths?: readonly {
        readonly path?: string;
        readonly pathType?: string;
        readonly backend?: IngressBackend;
      }[];
    };
  }[];
}

/** A setting of the catalog with its parsed value. */
export interface SettingValue {
  readonly value: Json;
  /** The annotation that it comes from. */
  readonly key: string;
  /** The annotation's text, unless the value was derived from another setting. */
  readonly text?: string;
  readonly isClusterDefault: boolean;
  /** Its dialect does not verify the certificate behind a URL. */
  readonly skipsVerification?: boolean;
}

/** One path of an Ingress, as the libraries serve it. charts/haptic/files/migrate-convert.yaml reports it. */
export interface IngressRoute {
  /** `NAMESPACE/NAME`. */
  readonly ingress: string;
  /** As in HAProxy's log. */
  readonly id: string;
  /** The lowest rank wins a path that several Ingresses have. */
  readonly rank: string;
  readonly host: string;
  readonly match: "exact" | "prefix" | "string-prefix" | "regex" | "default";
  readonly path: string;
  /** The path as the Ingress has it. */
  readonly written: string;
  /** It also matches as a prefix. */
  readonly claimsPrefix: boolean;
  /** An expression competes with prefixes as if it had this length. */
  readonly length: number;
  readonly backend: IngressBackend | null;
  readonly flags: readonly string[];
  /** The encoded chain of steps. */
  readonly steps: string;
  readonly isClosed: boolean;
  readonly isNginx: boolean;
  /** It stands for a `location` or a `rewrite` of an NGINX server snippet. */
  readonly isLocation?: boolean;
  readonly settings: Readonly<Record<string, SettingValue>>;
  /** The headers that a snippet adds to the auth request. */
  readonly authHeaders: Readonly<Record<string, string>> | null;
  /** The `gzip_min_length` of a snippet, or 0. */
  readonly gzipMinLength: number;
  readonly canary: {
    readonly name: string;
    readonly path: { readonly backend: IngressBackend };
    readonly settings: Readonly<Record<string, Json>>;
  } | null;
}

export interface HostCertificate {
  readonly host: string;
  readonly secrets: readonly Reference[];
  /** The DNS names in the certificates. */
  readonly names: readonly string[];
  /** The name of a converted Ingress in the Secrets' namespace that uses them. */
  readonly owner?: string | undefined;
}

export interface Inventory {
  readonly routes: readonly IngressRoute[];
  readonly certificates: readonly HostCertificate[];
  /** The ids of the routes for a path `/docs/` that also redirect `/docs` to it. */
  readonly slashRedirects: readonly string[];
  /** For each Ingress, the annotations that no library reads. */
  readonly unread: Readonly<Record<string, readonly UnreadAnnotation[]>>;
}

export interface UnreadAnnotation {
  readonly key: string;
  /** The disabled library that would read it, or several joined by " or ". */
  readonly library?: string;
}

/** The parts of `extraContext` that the converter reads. */
export interface ConversionContext {
  readonly conversion: {
    readonly impliedSettings: readonly string[];
    readonly advice: Readonly<Record<string, string>>;
  };
  readonly routeDefaults?: Readonly<Record<string, unknown>>;
  readonly routeSteps: Readonly<Record<string, StepEntry>>;
  readonly annotationTypes: Readonly<Record<string, { readonly separator?: string }>>;
  readonly defaultCertificate: Reference;
  readonly gatewayClass: { readonly name: string; readonly controllerName: string };
  readonly sharedAddress?: { readonly className: string; readonly namespaces: readonly string[] };
  readonly ingressController: string;
  readonly sslRedirect: { readonly code: number };
  readonly publicPorts: { readonly http: number; readonly https: number };
  readonly nginxIngress?: {
    readonly strictClasses?: readonly string[];
    readonly serverSnippet?: string;
    readonly locationSnippet?: string;
  };
  readonly trustedProxies: readonly string[];
}

/**
 * `standard` prefers Gateway API's filters and policies. `annotations` keeps every setting that a route can take as an
 * annotation, and with it the order in which an Ingress applies them.
 */
export type Style = "standard" | "annotations";

export type Filter = Readonly<Record<string, Json>>;

/** A request that the two forms answer differently. */
export interface Difference {
  readonly request: string;
  /** What differs, such as `status` or `request header host`. */
  readonly field: string;
  readonly ingress: string | undefined;
  readonly gateway: string | undefined;
  /** The request reaches a pod without a guard that the Ingress has. */
  readonly isExposed: boolean;
}

export interface IngressResult extends Reference {
  readonly converted: boolean;
  /** Why it was not converted. */
  readonly reasons: readonly string[];
  readonly differences: readonly Difference[];
  /** Its paths that no request has reached. */
  readonly unverified: readonly string[];
  readonly notes: readonly string[];
}

/** One thing to do when the hosts move. */
export interface MoveStep {
  readonly name: string;
  readonly text: string;
  /** For a POSIX shell. */
  readonly commands: readonly string[];
}

export interface Conversion {
  readonly objects: readonly KubeObject[];
  readonly steps: readonly MoveStep[];
  readonly ingresses: readonly IngressResult[];
  /** How many requests were compared for the converted Ingresses. */
  readonly requests: number;
  readonly notes: readonly string[];
}

/** An Ingress has something that routes cannot express. The message states the problem and the fix. */
export class Unconvertible extends Error {}
