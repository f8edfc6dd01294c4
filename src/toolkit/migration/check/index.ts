/** Reports what changes when HAPTIC takes over from another controller. */
export { checkMigration, deriveProbes, suggestSettings } from "./check.ts";
export { compareProxies } from "./compare.ts";
export { VERDICTS } from "./findings.ts";
export { formatComparison, formatHelmValues, formatReport } from "./format.ts";
export { classOf, foreignPattern, fromCluster, fromFiles, loadRules, noteUnusedClasses } from "./input.ts";
export { parseAddress } from "./replay.ts";
export { readSettings } from "./values.ts";
export { withGatewayApi } from "./gateway/cluster.ts";
