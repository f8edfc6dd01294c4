/**
 * Error classes. Each has a stable `code`, listed in docs/reference/errors.md. Messages state the problem and its
 * location.
 */

import type { TemplateProblem } from "./template-source.ts";

export const toError = (thrown: unknown): Error => (thrown instanceof Error ? thrown : new Error(String(thrown)));
export const messageOf = (thrown: unknown): string => toError(thrown).message;

/** Base class of expected errors. `hint` is a one-line fix. */
export class HapticError extends Error {
  readonly code: `HAPTIC_E_${string}`;
  readonly hint: string | undefined;

  constructor(code: `HAPTIC_E_${string}`, message: string, options: { cause?: unknown; hint?: string } = {}) {
    super(message, options.cause === undefined ? undefined : { cause: options.cause });
    this.name = new.target.name;
    this.code = code;
    this.hint = options.hint;
  }
}

/** `haptic container` has no running engine, or could not build its image. */
export class ContainerError extends HapticError {
  constructor(message: string, hint: string) {
    super("HAPTIC_E_CONTAINER", message, { hint });
  }
}

/** The watchdog killed a slice that got little CPU time. The cause is CPU starvation, not the template. */
export class StarvedError extends HapticError {
  constructor(cause: unknown) {
    super("HAPTIC_E_STARVED", "the render is starved of CPU; check the CPU limit and the node's load", { cause });
  }
}

/** A render was stopped because the process's heap is nearly full. No template or object is to blame. */
export class OutOfMemoryError extends HapticError {
  static readonly PROBLEM = "the render ran out of memory";

  constructor(limitBytes: number) {
    const mib = Math.round(limitBytes / 2 ** 20);
    super(
      "HAPTIC_E_MEMORY",
      `${OutOfMemoryError.PROBLEM}, with a heap of ${mib} MiB. For a controller, raise the Helm value ` +
        `controller.resources.limits.memory. For a command, set NODE_OPTIONS=--max-old-space-size=${2 * mib}`,
    );
  }
}

/** An unknown command. */
export class UnknownCommandError extends HapticError {
  constructor(message: string, hint?: string) {
    super("HAPTIC_E_UNKNOWN_COMMAND", message, hint === undefined ? {} : { hint });
  }
}

/** A flag or its value is wrong; the message names the flag. */
export class UsageError extends HapticError {
  constructor(message: string, hint?: string) {
    super("HAPTIC_E_USAGE", message, hint === undefined ? {} : { hint });
  }
}

/**
 * A HAProxyTemplateConfig, alone or with its libraries, that cannot be used. Each of `problems` is one line that starts
 * with the object and field.
 */
export class ConfigError extends HapticError {
  readonly problems: readonly string[];

  constructor(message: string, problems: readonly string[], hint?: string) {
    super("HAPTIC_E_CONFIG_INVALID", message, hint === undefined ? {} : { hint });
    this.problems = problems;
  }
}

/** A JSONPath expression of `indexBy`, `ignoreFields` or `fieldSelector` is not in the supported subset. */
export class JsonPathError extends HapticError {
  constructor(expression: string, column: number, what: string) {
    super("HAPTIC_E_JSON_PATH", `JSONPath "${expression}", column ${column}: ${what}`, {
      hint: "write metadata.name, metadata.labels.kubernetes\\.io/service-name, spec.rules[0].host, endpoints[*].zone",
    });
  }
}

/** An argument that would inject a runtime API command. Nothing was sent. */
export class RuntimeTokenError extends HapticError {
  constructor(message: string) {
    super("HAPTIC_E_RUNTIME_TOKEN", message);
  }
}

/** HAProxy's worker socket cannot be reached, or its response cannot be read. */
export class RuntimeError extends HapticError {
  constructor(message: string, options: { cause?: unknown; hint?: string } = {}) {
    super("HAPTIC_E_RUNTIME", message, options);
  }
}

/**
 * HAProxy's master socket cannot be reached (`retriable`: it is re-executing itself or busy), or its response cannot be
 * read.
 */
export class MasterError extends HapticError {
  readonly retriable: boolean;

  constructor(message: string, options: { cause?: unknown; retriable?: boolean } = {}) {
    super("HAPTIC_E_MASTER", message, options.cause === undefined ? {} : { cause: options.cause });
    this.retriable = options.retriable ?? false;
  }
}

/**
 * A request to the agent breaks the contract: limits, paths, sizes, digests, or the multipart form. Nothing was
 * changed.
 */
export class AgentRequestError extends HapticError {
  readonly status: number;

  constructor(message: string, status = 400) {
    super("HAPTIC_E_AGENT_REQUEST", message);
    this.status = status;
  }
}

/** The agent's files or its journal cannot be read or written. */
export class AgentTreeError extends HapticError {
  constructor(message: string, options: { cause?: unknown; hint?: string } = {}) {
    super("HAPTIC_E_AGENT_TREE", message, options);
  }
}

/** A request to an agent failed. `status` is 0 if there was no response. */
export class AgentClientError extends HapticError {
  readonly status: number;

  constructor(message: string, status: number, options: { cause?: unknown; hint?: string } = {}) {
    super("HAPTIC_E_AGENT_CLIENT", message, options);
    this.status = status;
  }
}

/**
 * The record of a pod's deployed configuration, which its agent stores, is corrupt or has the wrong ID. The controller
 * then cannot compute a difference from it.
 */
export class PlanBlobError extends HapticError {
  constructor(message: string, cause?: unknown) {
    super("HAPTIC_E_PLAN_BLOB", `stored plan: ${message}`, {
      cause,
      hint: "no action needed: the next deployment sends all files and reloads",
    });
  }
}

/** The HAProxy binary failed to run or printed unexpected output. */
export class HaproxyBinaryError extends HapticError {
  constructor(message: string, options: { cause?: unknown; hint?: string } = {}) {
    super("HAPTIC_E_HAPROXY_BINARY", message, {
      hint: "pass HAProxy 3.0 or newer with --haproxy",
      ...options,
    });
  }
}

/** HAProxy was not found and could not be installed. */
export class HaproxyNotFoundError extends HapticError {
  constructor(message: string, hint?: string) {
    super("HAPTIC_E_HAPROXY_NOT_FOUND", message, hint === undefined ? {} : { hint });
  }
}

/** No Kubernetes API server is configured, or the kubeconfig cannot be used. */
export class KubeConfigError extends HapticError {
  constructor(message: string, options: { cause?: unknown; hint?: string } = {}) {
    super("HAPTIC_E_KUBE_CONFIG", message, options);
  }
}

export type KubeErrorCode =
  | "HAPTIC_E_KUBE_UNREACHABLE"
  | "HAPTIC_E_KUBE_TIMEOUT"
  | "HAPTIC_E_KUBE_UNAUTHORIZED"
  | "HAPTIC_E_KUBE_FORBIDDEN"
  | "HAPTIC_E_KUBE_NOT_FOUND"
  | "HAPTIC_E_KUBE_CONFLICT"
  | "HAPTIC_E_KUBE_EXPIRED"
  | "HAPTIC_E_KUBE_INVALID"
  | "HAPTIC_E_KUBE_UNAVAILABLE"
  | "HAPTIC_E_KUBE_PROTOCOL";

/**
 * A Kubernetes API request failed. The message names the verb and object, never the content. `status` is the HTTP
 * status (0 if there was no response), and `reason` is the Status reason (`Conflict`, `Expired`, …) or "".
 */
export class KubeError extends HapticError {
  readonly status: number;
  readonly reason: string;
  /** The delay from the server's Retry-After. */
  readonly retryAfterMs: number | undefined;

  constructor(
    code: KubeErrorCode,
    message: string,
    options: {
      status?: number;
      reason?: string;
      retryAfterMs?: number | undefined;
      cause?: unknown;
      hint?: string;
    } = {},
  ) {
    super(code, message, options);
    this.status = options.status ?? 0;
    this.reason = options.reason ?? "";
    this.retryAfterMs = options.retryAfterMs;
  }
}

/** The cluster of `haptic dev` failed. */
export class DevClusterError extends HapticError {
  constructor(message: string, hint?: string) {
    super("HAPTIC_E_DEV_CLUSTER", message, hint === undefined ? {} : { hint });
  }
}

/** A template failed to compile, failed to run or exceeded a limit. `problem` has the source location. */
export class TemplateError extends HapticError {
  readonly problem: TemplateProblem;

  constructor(
    code: "HAPTIC_E_TEMPLATE_COMPILE" | "HAPTIC_E_TEMPLATE_RUN" | "HAPTIC_E_TEMPLATE_LIMIT",
    problem: TemplateProblem,
    cause?: unknown,
  ) {
    super(code, `${problem.template}:${problem.line}:${problem.column}: ${problem.message}`, {
      ...(cause === undefined ? {} : { cause }),
      ...(problem.hint === undefined ? {} : { hint: problem.hint }),
    });
    this.problem = problem;
  }
}

/** Why publishing failed; used in metrics, conditions and alerts. */
export type PublishFailure =
  | "TooLarge"
  | "Forbidden"
  | "QuotaExceeded"
  | "NotServed"
  | "Invalid"
  | "Conflict"
  | "Outdated"
  | "Unavailable"
  | "Unreachable"
  | "Failed";

/** Publishing the rendered configuration as Kubernetes objects failed. Traffic is unaffected. */
export class PublishError extends HapticError {
  readonly reason: PublishFailure;

  constructor(reason: PublishFailure, message: string, hint?: string, cause?: unknown) {
    super("HAPTIC_E_PUBLISH", message, { ...(hint !== undefined && { hint }), ...(cause !== undefined && { cause }) });
    this.reason = reason;
  }
}

/** A validator sidecar returned no result. */
export class ValidatorError extends HapticError {
  readonly validator: string;

  constructor(validator: string, problem: string) {
    super("HAPTIC_E_VALIDATOR", `validator ${validator}: ${problem}`);
    this.validator = validator;
  }
}

/** A pod, plan or resource that the controller needs is unavailable. */
export class ControllerError extends HapticError {
  constructor(message: string, options: { cause?: unknown; hint?: string } = {}) {
    super("HAPTIC_E_CONTROLLER", message, options);
  }
}
