import type { LoadedFiles, LoadedObject } from "../../../engine/config/index.ts";

export interface Resource {
  readonly apiVersion: string;
  readonly kind: string;
  readonly resource: string;
  readonly fieldSelector?: string;
  readonly clusterScoped?: boolean;
}

/** The content of charts/haptic/files/migrate-check.yaml. */
export interface Rules {
  readonly dialects: readonly string[];
  readonly subject: Resource;
  readonly references: readonly Resource[];
  /** How to read the libraries' Events. The strings are regular expressions over the message. */
  readonly events: {
    readonly missingReference: string;
    readonly optIn: string;
    readonly blockingReasons: readonly string[];
    readonly ignoredReasons: readonly string[];
    readonly sharedReasons: readonly string[];
    readonly reroutingReasons: readonly string[];
  };
  /** Regular expressions for the names of what has no finding. */
  readonly notChecked: {
    readonly knownAnnotations: readonly string[];
    readonly ofLoadBalancers: string;
    readonly guardNames: string;
  };
  /** Files whose content is merged into `spec`. */
  readonly include: readonly string[];
  readonly spec: object;
}

export interface Input extends LoadedFiles {
  /** Objects of other kinds than those of `Rules`, such as Gateways, routes and policies. */
  readonly others: readonly LoadedObject[];
  /** The kinds of policies that could not be listed. */
  readonly unreadable: readonly string[];
  readonly isFromFiles?: true;
  /** Whether the input proves that the object exists, or that it does not. */
  knows(kind: string, namespace: string | undefined, name: string): boolean;
}

export interface Finding {
  /** `KIND NAMESPACE/NAME` of the checked object, or of an object that it refers to. */
  readonly object: string;
  /** An annotation, a field or an Event reason. */
  readonly key: string;
  readonly status: "same" | "different" | "unverified" | "lost";
  readonly message: string;
  readonly security: boolean;
  readonly library?: string;
  /** `exposed`: served without a protection. `blocked`: not served. */
  readonly impact?: "exposed" | "blocked";
  /** The paths of the suggested Helm values that carry a controller setting over. */
  readonly helmValues?: readonly string[];
  /** Set if neither the old controller nor HAPTIC reads the annotation. */
  readonly ignored?: true;
  /** Set for a setting of the old controller that the check has not read. */
  readonly unread?: true;
  /** Set if routes fail without those values. */
  readonly isEssential?: true;
  /** The `FILE:LINE` of a lost annotation. */
  readonly source?: string;
  /** Set if `--accept` names this finding. */
  readonly accepted?: true;
}

export interface Subject {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly class?: string;
  readonly findings: readonly Finding[];
}

/** An annotation or field that the check neither understands nor knows to be harmless. */
export interface Unchecked {
  readonly object: string;
  readonly key: string;
}

export interface Pods {
  readonly namespace: string;
  readonly labels: Readonly<Record<string, unknown>>;
}

/** The old controller's own settings, as Helm values. */
export interface Translation {
  /** By dotted path. */
  readonly values: Readonly<Record<string, unknown>>;
  readonly subjects: readonly Subject[];
  readonly notes: readonly string[];
  /** The old controller's, if the input has its workload. */
  readonly pods: readonly Pods[];
  /** Libraries that would claim annotations of the old controller under a shared prefix. */
  readonly unusedDialects: readonly string[];
}

export type Verdict = Finding["status"] | NonNullable<Finding["impact"]>;

export interface Report {
  readonly objects: readonly (Subject & { readonly verdict: Verdict })[];
  /** The number of objects with each verdict. */
  readonly summary: Readonly<Record<string, number>>;
  readonly helmValues: object;
  /** Values that would resolve findings but give tenants more power. The verdicts do not assume them. */
  readonly optInValues: object;
  /** No verdict covers these. */
  readonly notChecked: readonly Unchecked[];
  readonly notes: readonly string[];
}

/**
 * The parts of a library's `annotationDialects` declaration, which describes another controller's annotations, that
 * decide the suggested Helm values.
 */
export interface Dialect {
  readonly detect?: { readonly ingressClasses: readonly string[] };
  readonly controllerDefaults?: object;
}
