export { bySeverity, distinctFindings, error, type Finding, formatObject, nameOf, warning } from "./finding.ts";
export { adviceFor, REASONS } from "./reasons.ts";
export { mergeRepeats } from "./repeats.ts";
export { fromConditions, fromWarning } from "./warnings.ts";
