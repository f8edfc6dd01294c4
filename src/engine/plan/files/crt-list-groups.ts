/**
 * Joins the lines of a crt-list that differ only in their server name. HAProxy builds a TLS context for each line, and
 * builds all of a certificate's again when it is renewed. Lines are joined within a block, so a change stays local.
 *
 * A renewal holds the lock of the certificate store meanwhile, which each JWT verification needs too. Templates publish
 * one line for each host, because hosts are claimed one by one.
 *
 * - The renderer joins eight or more lines of one block if they have the same certificate and options, and one name
 *   each. A block has about 40 hosts, so a change stays local.
 * - Lines stay apart if they verify clients or if a name has several lines. Nothing is joined in a list whose order can
 *   matter: one with a negative filter, or with a later line for any name.
 * - A Gateway's listener claims its names together, so its template publishes one line for each certificate. A name
 *   stays apart if it has several certificates or excludes hosts.
 * - A changed line is added first. `crtlist_del_former` then deletes its former version, so each name always has an
 *   entry.
 * - A token's check waits up to 8 s for the lock, and the agent repeats a command that finds it taken.
 *
 * - The deployed crt-list has fewer lines than the template printed. An error in a joined line is traced to all its
 *   objects.
 * - Hosts with both an RSA and an ECDSA certificate keep a context each.
 * - An agent without `crtlist_del_former` reloads when a joined line changes.
 */
import { cached } from "../cache.ts";
import { blockOf } from "../tree/chunks.ts";
import { type CrtListLine, selectingNames, splitCrtList } from "./crt-list.ts";
import { textOf } from "./maps.ts";
import type { Block } from "../types.ts";

/** Fewer lines are not worth rewriting. */
const MIN_LINES = 8;
/** A joined line must fit into one runtime command. */
const MAX_NAMES_LENGTH = 4096;
/** While a reload is pending, the lines that verify clients are replaced name by name. */
const VERIFIES_CLIENTS = /(?:^| )(?:verify|ca-file|crl-file) /;

/** Whether the order of this line and others matters even if they have different filters. */
const matchesAnyName = (line: CrtListLine): boolean => selectingNames(line).length === 0 || line.filters.includes("*");

/** Undefined if the order of lines must stay. The first line of a list is the default certificate, and stays as it is. */
function groupBlock(block: Block, isFirst: boolean): Block | undefined {
  const lines = textOf(block).split("\n");
  const entries = new Map<number, CrtListLine>();
  const countsByName = new Map<string, number>();
  let isDefault = isFirst;
  for (const [index, text] of lines.entries()) {
    for (const entry of splitCrtList(text)) {
      if (entry === undefined || (!isDefault && matchesAnyName(entry))) return undefined;
      if (!isDefault) entries.set(index, entry);
      isDefault = false;
      for (const name of entry.filters) {
        countsByName.set(name.toLowerCase(), (countsByName.get(name.toLowerCase()) ?? 0) + 1);
      }
    }
  }
  // Joining moves a name to an earlier line, which is safe only if no other line has that name.
  const joinable = [...entries].filter(
    ([, { filters, options }]) =>
      filters.length === 1 && countsByName.get(filters[0]!.toLowerCase()) === 1 && !VERIFIES_CLIENTS.test(options),
  );
  const groups = Map.groupBy(joinable, ([, { cert, options }]) => `${cert} ${options}`);
  const absorbedLines = new Set<number>();
  for (const members of groups.values().filter(({ length }) => length >= MIN_LINES)) {
    // Names are appended to the target line until it is full. Infinity makes the first member the first target.
    let targetIndex = 0;
    let length = Infinity;
    for (const [index, { filters, line }] of members) {
      length += filters[0]!.length + 1;
      if (length > MAX_NAMES_LENGTH) {
        targetIndex = index;
        length = filters[0]!.length;
        lines[index] = line;
      } else {
        lines[targetIndex] += ` ${filters[0]}`;
        absorbedLines.add(index);
      }
    }
  }
  return absorbedLines.size === 0
    ? block
    : blockOf(Buffer.from(lines.filter((_, index) => !absorbedLines.has(index)).join("\n")));
}

const groupLaterBlock = cached((block: Block) => groupBlock(block, false));

/** Returns a list that offers the same certificates and options for each name. Blocks must end at line ends. */
export function groupCrtList(blocks: readonly Block[]): readonly Block[] {
  const first = blocks.findIndex((block) => splitCrtList(textOf(block)).next().done !== true);
  const result = blocks.map((block, index) => (index === first ? groupBlock(block, true) : groupLaterBlock(block)));
  return result.every((block) => block !== undefined) ? result : blocks;
}
