/** Reduces a downloaded list of addresses, or CrowdSec's decisions, to sorted networks. */
import { hash } from "node:crypto";
import { promisify } from "node:util";
import { zstdCompress } from "node:zlib";
import { isRecord } from "../../common/json.ts";
import type { HttpBody } from "../../engine/render/index.ts";
import { AddressList, hasCutPrefix, LINES_PER_TURN, splitLines } from "../../engine/templating/index.ts";

const MAX_ENTRIES = 200_000;
/** A Secret holds 1 MB. One stores the list, and another the map, which is a little larger. */
const MAX_PACKED_BYTES = 900_000;

/** Differs only if the list may. CrowdSec's answer has each decision's remaining time, so it never repeats. */
export const fingerprintOf = (document: string): string => hash("sha1", document.replaceAll(/"duration":"[^"]*"/g, ""));

function parseDecisions(document: string): unknown {
  try {
    // CrowdSec answers `null` while it has none.
    return JSON.parse(document) ?? [];
  } catch {
    return undefined;
  }
}

/** HAProxy cannot show a captcha, so that decision counts as a ban. Scopes such as a country have no address. */
function listBans(document: string): string[] {
  const decisions = parseDecisions(document);
  if (!Array.isArray(decisions) || !decisions.every((each) => isRecord(each) && typeof each["value"] === "string")) {
    throw new Error("the response is not a list of CrowdSec's decisions");
  }
  return (decisions as Record<string, string>[])
    .filter(({ simulated }) => !simulated)
    .filter(({ type = "", scope = "" }) => /^(ban|captcha)$/i.test(type) && /^(ip|range)$/i.test(scope))
    .map(({ value }) => value!);
}

/** Throws for any other document, such as an error page with status 200, so that it cannot replace a good list. */
export async function toAddressList(document: string, isCrowdSec: boolean): Promise<HttpBody> {
  if (document.includes("\0")) throw new Error("the response is not UTF-8 text");
  const list = new AddressList();
  const lines = isCrowdSec ? listBans(document) : splitLines(document);
  if (!isCrowdSec && hasCutPrefix(lines.at(-1)!)) {
    throw new Error(
      `line ${lines.length} looks cut off: it has no line end, and its address has bits beyond the prefix`,
    );
  }
  for (const [index, line] of lines.entries()) {
    // One odd decision must not hold back CrowdSec's others.
    if (!list.addLine(line) && !isCrowdSec) throw new Error(`line ${index + 1} is not one address or CIDR range`);
    if (list.size > MAX_ENTRIES) throw new Error(`the list has more than ${MAX_ENTRIES} entries`);
    if (index % LINES_PER_TURN === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  const data = list.toString();
  const { length } = await promisify(zstdCompress)(data);
  if (length > MAX_PACKED_BYTES) throw new Error(`the compressed list exceeds ${MAX_PACKED_BYTES} bytes`);
  return { digest: hash("sha256", data), data };
}
