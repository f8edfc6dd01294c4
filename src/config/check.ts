/** All checks of a configuration that need neither compiled templates nor a cluster. */
import { type Assembled, assemble, type Held } from "./assemble.ts";
import { checkOverrides } from "./overrides.ts";
import type { ConfigProblem } from "./problems.ts";
import { checkStructure } from "./structure.ts";
import type { HAProxyTemplateConfig, HAProxyTemplateLibrary } from "./types.ts";

export interface CheckedConfig {
  readonly assembled: Assembled;
  readonly problems: readonly ConfigProblem[];
  readonly warnings: readonly ConfigProblem[];
}

export function assembleAndCheck(
  config: HAProxyTemplateConfig,
  libraries: readonly HAProxyTemplateLibrary[] = [],
): CheckedConfig | Held {
  const assembled = assemble(config, libraries);
  if (assembled.state === "hold") return assembled;
  const all = [...assembled.problems, ...checkStructure(config, assembled), ...checkOverrides(config, libraries)];
  return {
    assembled,
    problems: all.filter((problem) => problem.kind !== "ignored"),
    warnings: all.filter((problem) => problem.kind === "ignored"),
  };
}
