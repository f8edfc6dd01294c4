/** Keeps the content of secret files out of messages and reports. */
import { joinBlocks } from "./tree/chunks.ts";
import type { Op } from "./ops.ts";
import type { PlanFile } from "./types.ts";

const MASK = "***";

/**
 * HAProxy quotes the line, key or value that it cannot parse. Only whole ones are masked, so a secret cannot be guessed
 * piece by piece.
 */
export function redactSecrets(message: string, files: Iterable<PlanFile>): string {
  if (!/['<]/.test(message)) return message;
  let text = message;
  for (const { secret, kind, blocks } of files) {
    if (!secret || (kind !== "map" && kind !== "general")) continue;
    const content = Buffer.from(joinBlocks(blocks)).toString();
    for (const [line] of content.matchAll(/\S.*/g)) {
      for (const part of [line, line.replace(/^\S+/, "").trim(), ...line.split(/\s+/)]) {
        if (part !== "" && text.includes(part))
          text = text.replaceAll(`'${part}'`, `'${MASK}'`).replaceAll(`<${part}>`, `<${MASK}>`);
      }
    }
  }
  return text;
}

/** Masks the keys and values of operations on secret maps. */
export function redactOperations(ops: readonly Op[], files: readonly PlanFile[]): Op[] {
  const paths = new Set(files.filter(({ secret }) => secret).map(({ path }) => path));
  return ops.map((op) => {
    if (!paths.has(op.path ?? "")) return op;
    return {
      ...op,
      ...(op.key !== undefined && { key: MASK }),
      ...(op.value !== undefined && { value: MASK }),
      ...(op.overrides !== undefined && { overrides: op.overrides.map(() => ({ key: MASK, value: MASK })) }),
    };
  });
}
