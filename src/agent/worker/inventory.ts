/** The files that the worker has loaded, and their names there, which may be relative or absolute. */
import { join } from "node:path";
import type { OpOutcome, RuntimeSession } from "../../adapters/haproxy/index.ts";
import type { Op, OpKind } from "../../engine/plan/ops.ts";
import type { ApplyResult, InventoryChange, RuntimeInventory } from "../api.ts";
import { CURRENT_LINK } from "../wire/validate-paths.ts";

export interface Inventory {
  generation: number;
  readonly maps: readonly string[];
  /** Pattern files of ACLs that are not also maps. */
  readonly acls: readonly string[];
  readonly certs: Set<string>;
  readonly caFiles: Set<string>;
  readonly crlFiles: readonly string[];
  readonly crtLists: readonly string[];
  /** The version of this inventory that a response last reported to the controller, and the changes since. */
  reported?: { readonly generation: number; readonly changes: InventoryChange[] };
}

export const emptyInventory = (): Inventory => ({
  generation: 0,
  maps: [],
  acls: [],
  certs: new Set(),
  caFiles: new Set(),
  crlFiles: [],
  crtLists: [],
  reported: { generation: 0, changes: [] },
});

export async function readInventory(session: RuntimeSession, generation: number): Promise<Inventory> {
  const [maps, acls, certs, caFiles, crlFiles, lists] = await Promise.all(
    ["show map", "show acl", "show ssl cert", "show ssl ca-file", "show ssl crl-file", "show ssl crt-list"].map(
      (command) => session.command(command),
    ),
  );
  const mapFiles = new Set(patternFiles(maps?.text));
  return {
    generation,
    maps: [...mapFiles],
    acls: patternFiles(acls?.text).filter((name) => !mapFiles.has(name)),
    certs: new Set(linesOf(certs?.text)),
    caFiles: new Set(linesOf(caFiles?.text).map(withoutCount)),
    crlFiles: linesOf(crlFiles?.text).map(withoutCount),
    crtLists: linesOf(lists?.text),
  };
}

/** The entries of a `show` reply, without headings and open transactions. Empty if HAProxy was built without TLS. */
function linesOf(text = ""): string[] {
  if (text.startsWith("Unknown command")) return [];
  return text.split("\n").filter((line) => line !== "" && !/^[#*]/.test(line));
}

/** The files in `show map` or `show acl`. Inline patterns have no name, and virtual files no content to deploy. */
function patternFiles(text: string | undefined): string[] {
  return linesOf(text).flatMap((line) => /^-?\d+ \((?!virt@)([^)]+)\)/.exec(line)?.[1] ?? []);
}

/** `ca.pem - 2 certificate(s)` → `ca.pem` */
const withoutCount = (line: string): string => line.replace(/ - \d+ .*$/, "");

/** Converts the worker's file names to the relative paths that the controller uses in its manifests. */
function manifestPaths(baseDir: string, names: Iterable<string>): string[] {
  const prefixes = [`${join(baseDir, CURRENT_LINK)}/`, `${baseDir}/`, `${CURRENT_LINK}/`];
  return Array.from(names, (name) => {
    const plain = name.replace(/^opt@/, "");
    const prefix = prefixes.find((candidate) => plain.startsWith(candidate));
    return prefix === undefined ? plain : plain.slice(prefix.length);
  });
}

const MOVES: Partial<Record<OpKind, Omit<InventoryChange, "path">>> = {
  cert_new: { list: "certs", loaded: true },
  cert_del: { list: "certs", loaded: false },
  ca_new: { list: "ca_files", loaded: true },
  ca_del: { list: "ca_files", loaded: false },
};

/** Whether the worker has the certificate or CA file of this operation. */
export const isLoaded = (inventory: Inventory, { kind, path = "" }: Op, nameOf: (path: string) => string): boolean =>
  (kind.startsWith("cert_") ? inventory.certs : inventory.caFiles).has(nameOf(path));

/** The controller may not know yet that the agent has unloaded a file. An update of such a file has to create it. */
export function withCreations(inventory: Inventory, ops: readonly Op[], nameOf: (path: string) => string): Op[] {
  return ops.map((op) => {
    const isUpdate = op.kind === "cert_set" || op.kind === "ca_set";
    if (!isUpdate || isLoaded(inventory, op, nameOf)) return op;
    return { ...op, kind: op.kind === "cert_set" ? "cert_new" : "ca_new" };
  });
}

/** Records the files that these operations loaded and unloaded. */
export function recordOps(
  inventory: Inventory,
  ops: readonly Op[],
  outcomes: readonly OpOutcome[],
  nameOf: (path: string) => string,
): void {
  const { generation } = inventory;
  for (const [i, { kind, path = "" }] of ops.entries()) {
    const move = MOVES[kind];
    const outcome = outcomes[i];
    if (move === undefined || outcome?.ok !== true) continue;
    // A file that is in use stays loaded; its outcome then has a message.
    if (!move.loaded && outcome.output !== "") continue;
    const names = move.list === "certs" ? inventory.certs : inventory.caFiles;
    if (names.has(nameOf(path)) === move.loaded) continue;
    if (move.loaded) names.add(nameOf(path));
    else names.delete(nameOf(path));
    inventory.generation = generation + 1;
    inventory.reported?.changes.push({ ...move, path });
  }
}

/**
 * The inventory fields of a response to the controller. If the controller has the version that was reported last, only
 * the changes since then are included.
 */
export function reportInventory(
  baseDir: string,
  inventory: Inventory,
  knownGeneration: number | undefined,
): Pick<ApplyResult, "runtime_inventory" | "runtime_inventory_delta"> {
  const { generation, reported } = inventory;
  if (reported?.generation === generation) return {};
  inventory.reported = { generation, changes: [] };
  return reported !== undefined && reported.generation === knownGeneration
    ? { runtime_inventory_delta: { generation, changes: reported.changes } }
    : { runtime_inventory: inventoryView(baseDir, inventory) };
}

/** Converts the inventory to its API form. */
export function inventoryView(baseDir: string, inventory: Inventory): RuntimeInventory {
  const paths = (names: Iterable<string>): string[] => manifestPaths(baseDir, names);
  return {
    generation: inventory.generation,
    maps: paths(inventory.maps),
    acls: paths(inventory.acls),
    certs: paths(inventory.certs),
    ca_files: paths(inventory.caFiles),
    crl_files: paths(inventory.crlFiles),
    crt_lists: paths(inventory.crtLists),
  };
}

/**
 * Resolves manifest paths to the worker's names. A path that the worker does not know (a new certificate) gets the
 * prefix by which it knows the others.
 */
export function nameResolver(baseDir: string, inventory: Inventory): (path: string) => string {
  const { maps, acls, certs, caFiles, crlFiles, crtLists } = inventory;
  const known = new Set([...maps, ...acls, ...certs, ...caFiles, ...crlFiles, ...crtLists]);
  const prefixes = ["", `${join(baseDir, CURRENT_LINK)}/`, `${baseDir}/`, `${CURRENT_LINK}/`];
  const usual = prefixes.find((prefix) => prefix !== "" && [...known].some((name) => name.startsWith(prefix))) ?? "";
  return (path) => {
    const isKnown = (prefix: string): boolean => known.has(`${prefix}${path}`) || known.has(`opt@${prefix}${path}`);
    return `${prefixes.find(isKnown) ?? usual}${path}`;
  };
}
