/** The results of a check. */
import type { KubeObject } from "../../stores/index.ts";

export interface Finding {
  readonly severity: "error" | "warning";
  /** A stable identifier for scripts. */
  readonly code: string;
  readonly object: string;
  readonly message: string;
  readonly fix: string;
}

const withSeverity =
  (severity: Finding["severity"]) =>
  (code: string, object: string, message: string, fix: string): Finding => ({ severity, code, object, message, fix });

export const error = withSeverity("error");
export const warning = withSeverity("warning");

/** For example `Pod haptic/haptic-haproxy-x2f`. Items of a list have no `kind` of their own. */
export function nameOf(kind: string, { metadata: { namespace, name } }: Pick<KubeObject, "metadata">): string {
  return namespace === undefined ? `${kind} ${name}` : `${kind} ${namespace}/${name}`;
}
