/** Rules for `spec.validators` that the CRD schema cannot express. */
import { globMatcher, hasReversedRange } from "../templating/index.ts";
import type { HAProxyTemplateConfigSpec } from "./types.ts";

export function checkValidators(
  { validators = [] }: HAProxyTemplateConfigSpec,
  reject: (message: string, path: readonly (string | number)[], hint: string) => void,
): void {
  for (const [index, validator] of validators.entries()) {
    if (validators.findIndex(({ name }) => name === validator.name) < index) {
      reject("is used twice", ["validators", index, "name"], "give each validator its own name");
    }
    for (const field of ["files", "dataFiles"] as const) {
      for (const [position, pattern] of (validator[field] ?? []).entries()) {
        const report = (problem: string, hint: string): void =>
          reject(`${JSON.stringify(pattern)} ${problem}`, ["validators", index, field, position], hint);
        // A pattern that silently matches nothing would turn the validator off.
        if (globMatcher(pattern) === undefined) {
          report("is not a valid pattern", "close each [, and escape literal characters with \\");
        } else if (hasReversedRange(pattern)) {
          report("has a range that matches nothing", "write the lower character first, as in [a-z]");
        } else if (pattern.includes("**")) {
          report("uses **, which is not supported", "give one pattern per directory level");
        } else if (/^\.{0,2}\//.test(pattern)) {
          report("matches no rendered file", "use the path that pathResolver.GetPath returns, such as general/*.json");
        }
      }
    }
  }
}
