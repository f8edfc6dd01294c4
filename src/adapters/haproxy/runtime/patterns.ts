/** Pattern files (`acl … -f FILE`) on the runtime API. `add acl` takes no payload, so patterns are escaped. */
import { safePayloadText, type OpOutcome } from "./protocol.ts";
import type { RuntimeSession } from "./runtime.ts";

/** HAProxy 3.4 deletes one duplicate per command. */
const MAX_DUPLICATES = 10_000;

/** @throws RuntimeTokenError for control characters. */
export const escapePattern = (pattern: string | undefined): string =>
  safePayloadText("pattern", pattern).replaceAll(/[ \t;\\<]/g, String.raw`\$&`);

/** Deletes every entry with this escaped pattern. */
export async function deletePattern(session: RuntimeSession, file: string, pattern: string): Promise<OpOutcome> {
  for (let turn = 0; turn <= MAX_DUPLICATES; turn++) {
    const { text } = await session.command(`del acl ${file} ${pattern}`);
    if (text.includes("Key not found")) return { ok: true, output: "" };
    if (text !== "") return { ok: false, output: text };
  }
  return { ok: false, output: `${file}: a pattern has more than ${MAX_DUPLICATES} duplicates` };
}
