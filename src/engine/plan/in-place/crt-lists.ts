/** Keeps a crt-list current while the revocation lists and client CAs that it names wait for a reload. */
import { affectedEntries } from "../files/crt-list-changes.ts";
import { type CrtListEntry, selectingNames } from "../files/crt-list.ts";
import { textOf } from "../files/maps.ts";
import { baseName } from "../files/paths.ts";
import { cutBlocks, rootDigest, totalSize } from "../tree/chunks.ts";
import type { PlanFile } from "../types.ts";

const FILES = new Set(["ca-file", "crl-file"]);
const CLIENT_VERIFICATION = new Set(["verify", ...FILES]);

const optionOf = ({ options }: CrtListEntry, name: string): string | undefined =>
  options.find((option) => option.name === name)?.args[0];

/**
 * A CA file with this prefix takes effect only with a reload, so that templates know which CAs verified a connection.
 * They enforce the removal of a CA themselves.
 */
const CLIENT_CA_PREFIX = "haptic-client-ca-";

function clientCaOf(entry: CrtListEntry): string | undefined {
  const path = optionOf(entry, "ca-file") ?? "";
  return baseName(path).startsWith(CLIENT_CA_PREFIX) ? path : undefined;
}

const requiresCertificate = (entry: CrtListEntry): boolean => optionOf(entry, "verify") === "required";

function lineOf({ cert, filters }: CrtListEntry, options: CrtListEntry["options"]): string {
  const words = options.flatMap(({ name, args }) => [name, ...args]);
  return [cert, ...(words.length > 0 ? [`[${words.join(" ")}]`] : []), ...filters].join(" ");
}

/**
 * The line that replaces an entry whose files are not loaded. With the same CA or a client CA, its names keep their
 * previous files. Otherwise they ask for no client certificate, which fails every route that needs one. An entry that
 * requires a certificate itself stays as it is, so the whole crt-list waits.
 */
function loadableLine(entry: CrtListEntry, old: readonly CrtListEntry[]): string {
  const namesOf = (each: CrtListEntry): string => selectingNames(each).join(" ") || each.cert;
  const hasUsableCa = (each: CrtListEntry): boolean =>
    optionOf(each, "ca-file") === optionOf(entry, "ca-file") ||
    (clientCaOf(entry) !== undefined && optionOf(each, "ca-file") !== undefined);
  const previous = old.find((each) => namesOf(each) === namesOf(entry) && hasUsableCa(each));
  if (previous === undefined) {
    const others = entry.options.filter(({ name }) => !CLIENT_VERIFICATION.has(name));
    return requiresCertificate(entry) ? entry.line : lineOf(entry, others);
  }
  const files = previous.options.filter(({ name }) => FILES.has(name));
  return lineOf(entry, [...entry.options.filter(({ name }) => !FILES.has(name)), ...files]);
}

interface LoadedVerification {
  hasCrl(path: string): boolean;
  hasClientCa(path: string): boolean;
}

/** The version of `after` that a worker with `before` can load, or undefined if there is none. */
export function withLoadedFiles(before: PlanFile, after: PlanFile, worker: LoadedVerification): PlanFile | undefined {
  const [old = [], now = []] = affectedEntries(before.blocks, after.blocks) ?? [];
  const waiting = now.filter((entry) => {
    const crl = optionOf(entry, "crl-file");
    const ca = clientCaOf(entry);
    return (crl !== undefined && !worker.hasCrl(crl)) || (ca !== undefined && !worker.hasClientCa(ca));
  });
  if (waiting.length === 0) return after;
  const lines = new Map(waiting.map((entry) => [entry.line, loadableLine(entry, old)]));
  if ([...lines].some(([planned, loadable]) => planned === loadable)) return undefined;
  const blocks = after.blocks.flatMap((block) => {
    const text = textOf(block);
    if (!text.includes("crl-file") && !text.includes(CLIENT_CA_PREFIX)) return block;
    return cutBlocks(text.replaceAll(/^.+$/gm, (line) => lines.get(line.trim().replaceAll(/\s+/g, " ")) ?? line));
  });
  return { ...after, blocks, digest: rootDigest(blocks), size: totalSize(blocks) };
}

/** The names of the client CA files in the entries of `planned` that `loaded` lacks. */
export function waitingClientCas(loaded: PlanFile, planned: PlanFile): string[] {
  const [old = [], now = []] = affectedEntries(loaded.blocks, planned.blocks) ?? [];
  const lines = new Set(old.map(({ line }) => line));
  return now.flatMap((entry) => (lines.has(entry.line) ? [] : (clientCaOf(entry) ?? []))).map(baseName);
}

/** Whether the change touches an entry that rejects clients by itself. */
export function changesClientVerification(before: PlanFile, after: PlanFile): boolean {
  const affected = affectedEntries(before.blocks, after.blocks);
  if (affected === undefined) return true;
  const [old, now] = affected;
  return now.some((entry) => requiresCertificate(entry) && !old.some(({ line }) => line === entry.line));
}
