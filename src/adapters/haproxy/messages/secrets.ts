/** Removes the values that are known to be secret from a message. Even the author of the configuration sees none. */
import { joinBlocks } from "../../../engine/plan/index.ts";
import type { PlanFile } from "../../../engine/plan/types.ts";
import { forwardedVariables } from "../binary/environment.ts";

export const MASK = "***";

/** Shorter values are ports and counts; masking them would garble line numbers. */
const MIN_VARIABLE_LENGTH = 6;
const PASSWORD = /\b((?:insecure-)?password|stats\s+auth|Basic|Bearer)([ \t]+)[^\s'"]+/gi;

/** HAProxy quotes its arguments after it has expanded their variables. */
function hideVariables(message: string): string {
  return forwardedVariables(process.env)
    .filter(([, value]) => value.length >= MIN_VARIABLE_LENGTH)
    .sort(([, a], [, b]) => b.length - a.length)
    .reduce((text, [name, value]) => text.replaceAll(value, () => `\${${name}}`), message);
}

/** Only whole lines, keys and values are masked, so a secret cannot be guessed piece by piece. */
function hideSecretFiles(message: string, files: Iterable<PlanFile>): string {
  if (!/['<]/.test(message)) return message;
  let text = message;
  for (const { secret, kind, blocks } of files) {
    if (!secret || (kind !== "map" && kind !== "general")) continue;
    const content = Buffer.from(joinBlocks(blocks)).toString();
    for (const [line] of content.matchAll(/\S.*/g)) {
      for (const part of [line, line.replace(/^\S+/, "").trim(), ...line.split(/\s+/)]) {
        if (part !== "" && text.includes(part)) {
          text = text.replaceAll(`'${part}'`, `'${MASK}'`).replaceAll(`<${part}>`, `<${MASK}>`);
        }
      }
    }
  }
  return text;
}

export function hideSecrets(message: string, files: Iterable<PlanFile>): string {
  return hideSecretFiles(hideVariables(message), files).replaceAll(PASSWORD, `$1$2${MASK}`);
}
