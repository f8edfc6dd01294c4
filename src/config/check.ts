/** All checks of a configuration that need neither compiled templates nor a cluster. */
import { type Assembled, assemble, hasIsolatedTests, type Held } from "./assemble.ts";
import { checkOverrides } from "./overrides.ts";
import { type ConfigProblem, objectName } from "./problems.ts";
import { checkSettingReads } from "./setting-reads.ts";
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
  const all = [
    ...assembled.problems,
    ...checkStructure(config, assembled),
    ...checkOverrides(config, libraries),
    // Like their tests, the templates of these libraries do not depend on which settings the user adds.
    ...checkSettingReads(assembled, new Set(libraries.filter(hasIsolatedTests).map(objectName))),
  ];
  return {
    assembled,
    problems: all.filter((problem) => problem.kind !== "ignored"),
    warnings: all.filter((problem) => problem.kind === "ignored"),
  };
}
