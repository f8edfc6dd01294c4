/** Reads a rule's conditions on headers and query parameters. */
import { type Setting, valueOf } from "./setting.ts";

const CREDENTIAL_NAME = /auth|token|key|secret|pass|cookie|session|sig|credential|verif|jwt|access|code/i;
const RANDOM_TEXT = /[\w+=]{20}|[\da-f]{12}/i;

export const isHostCondition = (condition: Setting): boolean =>
  condition.kind === "if_header" && valueOf(condition, "name").toLowerCase() === "host";

export const hostOfHeader = (value: string): string => value.toLowerCase().replace(/\.?(:\d*)?$/, "");

/** The hosts that exact matches on the Host header require. */
export const listRequiredHosts = (conditions: readonly Setting[]): string[] =>
  conditions
    .filter((each) => isHostCondition(each) && valueOf(each, "is_pattern") !== "true")
    .map((each) => hostOfHeader(valueOf(each, "value")));

/** Such as ` = beta` or ` ~ v[12]`. Empty for other conditions, whose description has their value. */
export function describeValue(condition: Setting): string {
  if (!/^if_(any_)?(header|query)$/.test(condition.kind)) return "";
  const value = valueOf(condition, "value");
  const mayBeCredential = CREDENTIAL_NAME.test(valueOf(condition, "name")) || RANDOM_TEXT.test(value);
  if (mayBeCredential && !isHostCondition(condition)) return " = ***";
  if (valueOf(condition, "is_pattern") !== "true") return ` = ${value}`;
  // The library adds these anchors.
  return ` ~ ${value.replace(/^(?:\^|\\A)?\(\?:(.*)\\E\)\\z$/, "$1")}`;
}
