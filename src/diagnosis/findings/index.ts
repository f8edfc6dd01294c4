export {
  bySeverity,
  distinctFindings,
  error,
  type Finding,
  formatObject,
  nameOf,
  type ObjectName,
  type Severity,
  warning,
} from "./finding.ts";
export { type Advice, adviceFor, REASONS } from "./reasons.ts";
export { mergeRepeats } from "./repeats.ts";
export { fromConditions, fromWarning, type RaisedWarning, toWarningJson, type WarningJson } from "./warnings.ts";
