/** The one description of a problem, shared by `explain`, the Routes view, `doctor` and Events. */
import type { KubeObject } from "../../engine/stores/index.ts";

/** An `error` makes requests or changes fail. With a `warning` they succeed, though maybe not as intended. */
export type Severity = "error" | "warning";

export interface Finding {
  /** `Kind namespace/name`, or the name of a component. */
  readonly object: string;
  /** A stable CamelCase identifier. For an Event or a condition, it is the reason. */
  readonly code: string;
  readonly severity: Severity;
  /** What is wrong, and its effect. */
  readonly cause: string;
  readonly fix: string;
}

const withSeverity =
  (severity: Severity) =>
  (code: string, object: string, cause: string, fix: string): Finding => ({ object, code, severity, cause, fix });

export const error = withSeverity("error");
export const warning = withSeverity("warning");

export interface ObjectName {
  readonly kind: string;
  readonly namespace?: string | undefined;
  readonly name: string;
}

/** For example `Ingress shop/web`, or `IngressClass haptic`. */
export const formatObject = ({ kind, namespace, name }: ObjectName): string =>
  `${kind} ${namespace ? `${namespace}/` : ""}${name}`;

/** Takes the kind separately, because the items of a list have none. */
export const nameOf = (kind: string, { metadata: { namespace, name } }: Pick<KubeObject, "metadata">): string =>
  formatObject({ kind, namespace, name });

/** Sorts errors before warnings. */
export const bySeverity = (a: Pick<Finding, "severity">, b: Pick<Finding, "severity">): number =>
  Number(b.severity === "error") - Number(a.severity === "error");

/** Drops repeats. A route reports one problem as an Event and again in the conditions of each parent. */
export function distinctFindings(findings: Iterable<Finding>): Finding[] {
  const byKey = new Map<string, Finding>();
  for (const finding of findings) {
    const key = `${finding.object}\0${finding.code}\0${finding.cause}`;
    if (!byKey.has(key)) byKey.set(key, finding);
  }
  return [...byKey.values()];
}
