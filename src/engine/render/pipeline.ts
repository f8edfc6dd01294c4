/** The compile, render and check steps that the controller and the commands share. */
import { type Assembled, dataplaneOf } from "../config/index.ts";
import type { RenderPlan } from "../plan/types.ts";
import type { CompileOptions } from "./compile/spec.ts";
import { compileProgram, type CreatedRenderService, type RenderServiceOptions } from "./service.ts";
import type { RenderContext, RenderTransaction, TransactionSource } from "./types.ts";

/** Validates the rendered files, usually with `haproxy -c`. Rejects when the check could not run. */
export type CheckPlan = (
  plan: RenderPlan,
  signal: AbortSignal,
) => Promise<{
  readonly passed: boolean;
  readonly message: string;
  /** `message` with the input that HAProxy quotes, to find its author. It must not be reported. */
  readonly unmasked?: (() => string) | undefined;
  /** Set when a validator sidecar, not HAProxy, rejected the output. */
  readonly reason?: "OutputValidationFailed";
  readonly warnings?: readonly string[];
}>;

export interface DryRun {
  /** The finished render. It is not committed, so later renders do not build on it. */
  readonly transaction: RenderTransaction;
  /** A snippet that fails for a single object does not count as a failure; see `transaction.outcome.isolated`. */
  readonly failure?: {
    readonly reason: "RenderFailed" | "HAProxyValidationFailed" | "OutputValidationFailed";
    readonly message: string;
    readonly unmasked?: (() => string) | undefined;
  };
}

/** Compiles a merged and resolved configuration. `sources` comes from `toTemplateSources`. */
export function compileConfiguration(
  { spec, strippedSnippets, sources, schemas }: Pick<Assembled, "spec"> & Omit<CompileOptions, "spec" | "dataplane">,
  options: Partial<RenderServiceOptions> = {},
): Promise<CreatedRenderService> {
  return compileProgram({ spec, strippedSnippets, sources, schemas, dataplane: dataplaneOf(spec), ...options });
}

/** Renders without committing the result and, if `check` is given, validates the output. */
export async function dryRun(
  base: TransactionSource,
  context: RenderContext,
  check: CheckPlan | undefined,
  signal: AbortSignal,
): Promise<DryRun> {
  const transaction = await base.begin(context, signal);
  const { result, problems } = transaction.outcome;
  if (result === undefined) {
    return { transaction, failure: { reason: "RenderFailed", message: problems.map(({ text }) => text).join("\n") } };
  }
  const verdict = await check?.(result.plan, signal);
  signal.throwIfAborted();
  if (verdict?.passed !== false) return { transaction };
  const { reason = "HAProxyValidationFailed", message, unmasked } = verdict;
  return { transaction, failure: { reason, message, unmasked } };
}
