/** Keeps a crt-list current while the revocation lists that it names wait for a reload, which alone can load them. */
import { affectedEntries } from "../files/crt-list-changes.ts";
import type { CrtListEntry } from "../files/crt-list.ts";
import { textOf } from "../files/maps.ts";
import { cutBlocks, rootDigest, totalSize } from "../tree/chunks.ts";
import type { PlanFile } from "../types.ts";

const CLIENT_VERIFICATION = new Set(["verify", "ca-file", "crl-file"]);

const optionOf = ({ options }: CrtListEntry, name: string): string | undefined =>
  options.find((option) => option.name === name)?.args[0];

const requiresCertificate = (entry: CrtListEntry): boolean => optionOf(entry, "verify") === "required";

function lineOf({ cert, filters }: CrtListEntry, options: CrtListEntry["options"]): string {
  const words = options.flatMap(({ name, args }) => [name, ...args]);
  return [cert, ...(words.length > 0 ? [`[${words.join(" ")}]`] : []), ...filters].join(" ");
}

/**
 * The line that replaces an entry whose revocation list is not loaded. With the same CA, its names keep their previous
 * list. Otherwise they ask for no client certificate, which fails every route that needs one. An entry that requires a
 * certificate itself stays as it is, so the whole crt-list waits.
 */
function loadableLine(entry: CrtListEntry, old: readonly CrtListEntry[]): string {
  const namesOf = ({ cert, filters }: CrtListEntry): string => filters.join(" ") || cert;
  const previous = old.find(
    (each) => namesOf(each) === namesOf(entry) && optionOf(each, "ca-file") === optionOf(entry, "ca-file"),
  );
  if (previous === undefined) {
    const others = entry.options.filter(({ name }) => !CLIENT_VERIFICATION.has(name));
    return requiresCertificate(entry) ? entry.line : lineOf(entry, others);
  }
  const crl = previous.options.filter(({ name }) => name === "crl-file");
  return lineOf(
    entry,
    entry.options.flatMap((option) => (option.name === "crl-file" ? crl : option)),
  );
}

/** The version of `after` that a worker with `before` can load, or undefined if there is none. */
export function withLoadedCrls(
  before: PlanFile,
  after: PlanFile,
  isLoaded: (path: string) => boolean,
): PlanFile | undefined {
  const [old = [], now = []] = affectedEntries(before.blocks, after.blocks) ?? [];
  const waiting = now.filter((entry) => {
    const crl = optionOf(entry, "crl-file");
    return crl !== undefined && !isLoaded(crl);
  });
  if (waiting.length === 0) return after;
  const lines = new Map(waiting.map((entry) => [entry.line, loadableLine(entry, old)]));
  if ([...lines].some(([planned, loadable]) => planned === loadable)) return undefined;
  const blocks = after.blocks.flatMap((block) => {
    const text = textOf(block);
    if (!text.includes("crl-file")) return block;
    return cutBlocks(text.replaceAll(/^.+$/gm, (line) => lines.get(line.trim().replaceAll(/\s+/g, " ")) ?? line));
  });
  return { ...after, blocks, digest: rootDigest(blocks), size: totalSize(blocks) };
}

/** Whether the change touches an entry that rejects clients by itself. */
export function changesClientVerification(before: PlanFile, after: PlanFile): boolean {
  const affected = affectedEntries(before.blocks, after.blocks);
  if (affected === undefined) return true;
  const [old, now] = affected;
  return now.some((entry) => requiresCertificate(entry) && !old.some(({ line }) => line === entry.line));
}
