/** Fields of the CRD that this version does not carry out yet. They are refused by name: nothing is ignored silently. */
import { type ConfigProblem, fieldPath } from "./problems.ts";
import type { HAProxyTemplateConfigSpec } from "./types.ts";

/**
 * One problem for each field that asks for something this version does not do (`notBuilt`).
 * A field that holds its default asks for nothing. `object` names whose specification it is.
 */
export function notBuiltYet(spec: HAProxyTemplateConfigSpec, object: string): readonly ConfigProblem[] {
  const problems: ConfigProblem[] = [];
  const refuse = (message: string, hint: string | undefined, ...path: (string | number)[]): void => {
    problems.push({
      kind: "notBuilt",
      object,
      field: fieldPath("spec", ...path),
      message,
      ...(hint === undefined ? {} : { hint }),
    });
  };
  const NOT_BUILT = "not built yet in this version";

  spec.validators?.forEach((_, index) => refuse(NOT_BUILT, undefined, "validators", index));
  return problems;
}
