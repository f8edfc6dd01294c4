/** Read-back: verifies that runtime operations had the intended effect, reading only the objects that they touched. */
import { isIP } from "node:net";
import { UNRESOLVED } from "../../common/address-servers.ts";
import { parseCertificates } from "../../common/pem.ts";
import { parseMapText } from "../../common/map-file.ts";
import { RuntimeError } from "../../common/errors.ts";
import { getEntry, readServers, type RuntimeSession, type ServerRow } from "../../adapters/haproxy/index.ts";
import type { Op } from "../../engine/plan/ops.ts";
import type { Difference } from "../observe/events.ts";
import type { StateStore } from "../state/state-store.ts";
import { ServerReader } from "./server-reader.ts";
import { weighsServers } from "./weights.ts";

/** What is expected of one server after all operations. Absent fields were not touched. */
interface ExpectedServer {
  present: boolean;
  address?: string;
  port?: number;
  weight?: number;
  maint?: boolean;
}

/** The worker state expected after the operations. Later operations override earlier ones. */
interface Expected {
  readonly servers: Map<string, ExpectedServer>;
  readonly entries: Map<string, { path: string; key: string; value: string | undefined }>;
  readonly backends: Map<string, boolean>;
  /** Maps that were replaced, and files that were loaded or unloaded, by path. */
  readonly maps: Set<string>;
  readonly files: Map<string, { readonly noun: "cert" | "ca-file"; readonly present: boolean }>;
  readonly crtListEntries: Map<string, { path: string; cert: string; present: boolean }>;
}

/** The first difference between the worker and the expected result of `ops`; undefined if there is none. */
export async function differsFrom(store: StateStore, ops: readonly Op[]): Promise<Difference | undefined> {
  const session = store.session;
  if (session === undefined) throw new RuntimeError("HAProxy is not running");
  const expected: Expected = {
    servers: new Map(),
    entries: new Map(),
    backends: new Map(),
    maps: new Set(),
    files: new Map(),
    crtListEntries: new Map(),
  };
  for (const op of ops) recordExpectation(op, expected);
  return (
    (await backendDifference(session, store, expected)) ??
    (await serverDifference(session, store, expected)) ??
    (await mapDifference(session, store, expected)) ??
    (await fileDifference(session, store, expected.files)) ??
    (await crtListDifference(session, store, expected.crtListEntries))
  );
}

/** Only this many of the latest operations are verified, to limit the load on HAProxy. */
const MAX_VERIFIED_OPS = 1_000;

/**
 * Verifies the operations since the last read-back. On a difference, marks a reload as pending and returns true. If
 * another update from the controller runs meanwhile, the result is discarded and the next read-back covers these
 * operations too.
 */
export async function readBack(store: StateStore): Promise<boolean> {
  const { operated, model } = store;
  if (operated.length === 0) return false;
  const { generation } = model;
  const isWorkerChanging = (): boolean =>
    store.isOperating ||
    store.model.generation !== generation ||
    store.model !== model ||
    // A new worker was loaded meanwhile.
    store.operated !== operated;
  if (model.pendingReload !== null || !store.sameWorker) {
    // A reload replaces the runtime state anyway.
    store.operated = [];
    return false;
  }
  if (isWorkerChanging()) return false;
  const difference = await differsFrom(store, operated.slice(-MAX_VERIFIED_OPS));
  if (isWorkerChanging()) return false;
  store.operated = [];
  if (difference === undefined) return false;
  store.note({ what: "divergence", ...difference });
  store.requireReload(`the worker was read back: ${difference.text}`);
  return true;
}

async function backendDifference(
  session: RuntimeSession,
  store: StateStore,
  { backends }: Expected,
): Promise<Difference | undefined> {
  for (const [name, isWanted] of backends) {
    // A deleted backend may still be draining.
    if (!isWanted && store.model.pendingBackends.has(name)) continue;
    // Query by name, because `show backend` lists every backend.
    const exists = (await readServers(session, name)) !== undefined;
    if (exists !== isWanted) return { object: "backend", text: `backend ${name} is ${exists ? "there" : "not there"}` };
  }
  return undefined;
}

const readers = new WeakMap<StateStore, ServerReader>();

async function serverDifference(
  session: RuntimeSession,
  store: StateStore,
  { servers }: Expected,
): Promise<Difference | undefined> {
  const reader = readers.get(store) ?? new ServerReader();
  readers.set(store, reader);
  for (const [backend, group] of Map.groupBy(servers, ([name]) => name.split("/")[0]!)) {
    const serverOf = (name: string): string => name.slice(backend.length + 1);
    const findDifference = (rows: ReadonlyMap<string, ServerRow> | undefined): string | undefined =>
      group
        .map(([name, expected]) => {
          const row = rows?.get(serverOf(name));
          // The worker may raise the default weight of its local servers by itself, which is no difference.
          const isRaised =
            expected.weight === 1 && row !== undefined && row.weight > 1 && weighsServers(store.inventory);
          return compareServer(name, expected, isRaised ? { ...row, weight: 1 } : row);
        })
        .find((text) => text !== undefined);
    const touchedRows = await reader.readSome(
      session,
      backend,
      group.map(([name]) => serverOf(name)),
    );
    // A difference causes a reload, so only the full table, which is more exact, can establish one.
    const isConfirmed = touchedRows !== undefined && findDifference(touchedRows) === undefined;
    const text = isConfirmed ? undefined : findDifference(await reader.readAll(session, backend));
    if (text !== undefined) return { object: "server", text };
    for (const [name, { present }] of group) if (!present) reader.forget(backend, serverOf(name));
  }
  return undefined;
}

function describeMismatch(actual: string | undefined, wanted: string | undefined): string {
  if (actual === undefined) return "is absent";
  return wanted === undefined ? "is still there" : "has another value";
}

async function mapDifference(
  session: RuntimeSession,
  store: StateStore,
  { entries, maps }: Expected,
): Promise<Difference | undefined> {
  for (const { path, key, value } of entries.values()) {
    const actual = await getEntry(session, store.nameOf(path), key);
    if (actual === value) continue;
    const how = describeMismatch(actual, value);
    // The key is left out: this text is logged, and the keys of a sensitive map are secrets.
    return { object: "map", text: `map ${path}: an entry ${how}` };
  }
  if (maps.size === 0) return undefined;
  const lines = (await session.command("show map")).text.split("\n");
  for (const path of maps) {
    const content = await store.contentOf(path);
    if (content === undefined) continue;
    const wanted = parseMapText(content.toString("utf8")).length;
    const name = store.nameOf(path);
    const line = lines.find((each) => each.includes(`(${name})`));
    if (Number(/entry_cnt=(\d+)/.exec(line ?? "")?.[1]) === wanted) continue;
    // entry_cnt is too high for a map that is used with several match types, such as map_beg and map_str.
    const count = (await session.command(`show map ${name}`, undefined, 30_000)).text.match(/^0x/gm)?.length ?? 0;
    if (count !== wanted) return { object: "map", text: `map ${path} has ${count} entries, not ${wanted}` };
  }
  return undefined;
}

async function fileDifference(
  session: RuntimeSession,
  store: StateStore,
  files: Expected["files"],
): Promise<Difference | undefined> {
  for (const [path, { noun, present }] of files) {
    // A deleted file stays loaded while it is in use. The agent may then unload it without an operation.
    if (!present || !store.model.files.has(path)) continue;
    const object = noun === "cert" ? ("certificate" as const) : ("ca" as const);
    const shown = (await session.command(`show ssl ${noun} ${store.nameOf(path)}`)).text;
    if (!/^Filename: /m.test(shown)) return { object, text: `${path} is not loaded` };
    const content = await store.contentOf(path);
    const wanted = content === undefined ? [] : fingerprints(content);
    const missing = (noun === "cert" ? wanted.slice(0, 1) : wanted).find((print) => !shown.includes(print));
    if (missing !== undefined) return { object, text: `${path} has other certificates than its file` };
  }
  return undefined;
}

async function crtListDifference(
  session: RuntimeSession,
  store: StateStore,
  crtListEntries: Expected["crtListEntries"],
): Promise<Difference | undefined> {
  const lists = new Map<string, Set<string>>();
  for (const { path, cert, present } of crtListEntries.values()) {
    if (!lists.has(path)) {
      const { text } = await session.command(`show ssl crt-list ${store.nameOf(path)}`);
      lists.set(path, new Set(text.split("\n").map((line) => line.split(" ", 1)[0] ?? "")));
    }
    if (lists.get(path)!.has(store.nameOf(cert)) !== present) {
      return { object: "crt-list", text: `crt-list ${path} ${present ? "lacks" : "still has"} ${cert}` };
    }
  }
  return undefined;
}

/** The SHA-1 fingerprint of each certificate, in HAProxy's format. */
function fingerprints(pem: Buffer): string[] {
  return parseCertificates(pem).map(({ fingerprint }) => fingerprint.replaceAll(":", ""));
}

function recordExpectation(op: Op, { servers, entries, backends, maps, files, crtListEntries }: Expected): void {
  const name = `${op.backend}/${op.server}`;
  const server = servers.get(name) ?? { present: true };
  switch (op.kind) {
    case "server_add":
      servers.set(name, { present: true, address: op.address!, port: op.port!, weight: op.weight ?? 1 });
      break;
    case "server_set_addr":
      servers.set(name, { ...server, address: op.address!, port: op.port! });
      break;
    case "server_set_weight":
      servers.set(name, { ...server, weight: op.weight ?? 1 });
      break;
    case "server_enable":
    case "server_disable":
      servers.set(name, { ...server, maint: op.kind === "server_disable" });
      break;
    case "server_set_state":
      servers.set(name, { ...server, maint: op.state === "maint" });
      break;
    case "server_del":
      // The deletion is queued: the server may still exist, but must take no traffic.
      servers.set(name, { present: false });
      break;
    case "backend_add":
      backends.set(String(op.backend), true);
      break;
    case "backend_del":
      backends.set(String(op.backend), false);
      for (const id of servers.keys()) if (id.startsWith(`${op.backend}/`)) servers.delete(id);
      break;
    case "map_add":
    case "map_set":
      entries.set(`${op.path}\n${op.key}`, { path: op.path!, key: op.key!, value: op.value });
      break;
    case "map_del":
      entries.set(`${op.path}\n${op.key}`, { path: op.path!, key: op.key!, value: undefined });
      break;
    case "map_replace":
      for (const id of entries.keys()) if (id.startsWith(`${op.path}\n`)) entries.delete(id);
      maps.add(op.path!);
      break;
    case "cert_set":
    case "cert_new":
    case "cert_del":
      files.set(op.path!, { noun: "cert", present: op.kind !== "cert_del" });
      break;
    case "ca_set":
    case "ca_new":
    case "ca_del":
      files.set(op.path!, { noun: "ca-file", present: op.kind !== "ca_del" });
      break;
    case "crtlist_add":
    case "crtlist_set":
    case "crtlist_del":
      crtListEntries.set(`${op.path}\n${op.cert}`, {
        path: op.path!,
        cert: op.cert!,
        present: op.kind !== "crtlist_del",
      });
      break;
    default:
  }
}

function compareServer(name: string, expected: ExpectedServer, row: ServerRow | undefined): string | undefined {
  if (!expected.present) return row === undefined || row.maint ? undefined : `server ${name} still takes traffic`;
  if (row === undefined) return `server ${name} is not there`;
  const { address = UNRESOLVED } = expected;
  if (address !== UNRESOLVED && canonical(row.address) !== canonical(address)) {
    return `server ${name} has the address ${row.address}, not ${address}`;
  }
  if (expected.port !== undefined && row.port !== expected.port) {
    return `server ${name} has the port ${row.port}, not ${expected.port}`;
  }
  // An `agent-check` may change the weight and the state, so they are not compared.
  if (row.hasAgent) return undefined;
  if (expected.weight !== undefined && row.weight !== expected.weight) {
    return `server ${name} has the weight ${row.weight}, not ${expected.weight}`;
  }
  if (expected.maint !== undefined && row.maint !== expected.maint) {
    return `server ${name} is ${row.maint ? "" : "not "}in maintenance`;
  }
  return undefined;
}

/** Normalizes an IPv6 address for comparison. */
function canonical(address: string): string {
  return isIP(address) === 6 ? (URL.parse(`http://[${address}]`)?.hostname ?? address) : address;
}
