/** All checks of a configuration that need neither compiled templates nor a cluster. */
import { checkAclCollisions } from "./acl-collisions.ts";
import { checkAnnotationReads } from "./annotation-reads.ts";
import { checkArguments } from "./argument-checks.ts";
import { type Assembled, assemble, hasIsolatedTests, type Held } from "./assemble.ts";
import { checkDeclarations } from "./declarations.ts";
import { checkInternalNames, checkOutdatedCopies } from "./interface/warnings.ts";
import { checkOverrides } from "./overrides.ts";
import { type ConfigProblem, objectName } from "./problems.ts";
import { checkRemovedSnippets } from "./removed-snippets.ts";
import { checkSettingReads } from "./setting-reads.ts";
import { locateSharedRequires } from "./shared-requires.ts";
import { checkSkippedDefaults } from "./skipped-defaults.ts";
import { checkStructure } from "./structure.ts";
import { checkTemplateWarnings } from "./template-warnings.ts";
import type { HAProxyTemplateConfig, HAProxyTemplateLibrary } from "./types.ts";
import { checkUnreadGroups } from "./unread-groups.ts";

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
  // These libraries are tested on their own, so their templates get no warnings.
  const bundled = new Set(libraries.filter(hasIsolatedTests).map(objectName));
  const all = [
    ...assembled.problems,
    ...locateSharedRequires(checkStructure(config, assembled), libraries),
    ...checkRemovedSnippets(assembled),
    ...checkOverrides(config, libraries),
    ...checkSettingReads(assembled, bundled),
    ...checkAnnotationReads(assembled, bundled),
    ...checkTemplateWarnings(assembled, bundled),
    ...checkSkippedDefaults(assembled, bundled),
    ...checkDeclarations(assembled, bundled),
    ...checkArguments(assembled, bundled),
    ...checkAclCollisions(assembled, libraries),
    ...checkUnreadGroups(assembled, bundled),
    ...checkInternalNames(assembled, libraries),
    ...checkOutdatedCopies(assembled),
  ];
  return {
    assembled,
    problems: all.filter((problem) => problem.kind !== "ignored"),
    warnings: all.filter((problem) => problem.kind === "ignored"),
  };
}
