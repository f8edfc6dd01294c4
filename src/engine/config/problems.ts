/** Configuration problems, with their object, field and source location. */
import { ConfigError } from "../../common/errors.ts";
import { intern } from "../../common/intern.ts";

/** A location in a file. Lines are 1-based. */
export interface SourcePosition {
  readonly file: string;
  readonly line: number;
}

export interface ConfigProblem {
  /**
   * `structure`: a field breaks a rule.
   * `conflict`: merged objects contradict each other.
   * `file`: the file is not valid YAML or not a Kubernetes object.
   * `ignored`: only a warning; the configuration is usable.
   */
  readonly kind: "structure" | "conflict" | "file" | "ignored";
  /** `HAProxyTemplateConfig default/haproxy-config`; the file's name while there is no object. */
  readonly object: string;
  /** `spec.maps["host.map"].template`; "" for the whole object. */
  readonly field: string;
  readonly message: string;
  /** One line that says what to do. */
  readonly hint?: string;
  readonly position?: SourcePosition;
  /** The 1-based line, when the field is a template. */
  readonly templateLine?: number;
}

/** `HAProxyTemplateConfig default/haproxy-config`. */
export function objectName(object: {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}): string {
  const { namespace, name } = object.metadata;
  return `${object.kind} ${namespace === undefined ? name : `${namespace}/${name}`}`;
}

/** Joins a field path; a key that is not a plain word is quoted in brackets: `spec.maps["host.map"].template`. */
export function fieldPath(...parts: readonly (string | number)[]): string {
  let path = "";
  for (const part of parts) {
    if (typeof part === "number") path += `[${part}]`;
    else if (/^[A-Za-z_][A-Za-z0-9_-]*$/.test(part)) path += path === "" ? part : `.${part}`;
    else path += `[${JSON.stringify(part)}]`;
  }
  // A configuration keeps the path of each template in several places.
  return intern(path);
}

/** One line for logs, conditions and terminals. */
export function formatProblem(problem: ConfigProblem): string {
  const { object, field, message, hint, position } = problem;
  const where = position === undefined ? "" : `${position.file}:${position.line}`;
  const parts = [where, object === position?.file ? "" : object, field, message].filter((part) => part !== "");
  return `${parts.join(": ")}${hint === undefined ? "" : ` (${hint})`}`;
}

/** Throws a ConfigError when a problem is more than a warning. */
export function assertUsable(problems: readonly ConfigProblem[]): void {
  const fatal = problems.filter((problem) => problem.kind !== "ignored");
  const first = fatal[0];
  if (first === undefined) return;
  const more = fatal.length === 1 ? "" : ` (and ${fatal.length - 1} more)`;
  throw new ConfigError(`${formatProblem(first)}${more}`, fatal.map(formatProblem), first.hint);
}
