/**
 * Reads HAProxy's runtime state from its stats socket into plain records that can be compared. It shares no code with
 * HAPTIC's runtime API client. It omits the IDs that HAProxy assigns, counters, ages and the order of listings, except
 * in maps whose order matters.
 */
import { connect } from "node:net";

/** Object (such as `server web/a`) → field → value. */
export type WorkerState = ReadonlyMap<string, Readonly<Record<string, string>>>;

/** Sends one command on a new connection and returns the complete response. */
export function ask(socket: string, line: string): Promise<string> {
  return new Promise((resolve, reject) => {
    const connection = connect(socket, () => connection.write(`${line}\n`));
    let text = "";
    connection.setEncoding("utf8");
    connection.on("data", (chunk: string) => {
      // HAProxy prints a NUL byte after an ALPN list.
      text += chunk.replaceAll("\0", "");
    });
    connection.on("error", reject);
    connection.on("close", () => resolve(text.replace(/\n+$/, "")));
  });
}

const words = (text: string): ReadonlySet<string> => new Set(text.split(" "));

const linesOf = (text: string): string[] =>
  text.split("\n").filter((line) => line.trim() !== "" && !line.startsWith("#"));

/** Parses a table whose header line names the columns. */
function rows(text: string, header: string, separator: string): Record<string, string>[] {
  const lines = text.split("\n").map((line) => line.replace(/^# /, ""));
  const at = lines.findIndex((line) => line.startsWith(header));
  if (at < 0) throw new Error(`no header ${header} in ${text.slice(0, 200)}`);
  const names = lines[at]!.split(separator);
  return lines
    .slice(at + 1)
    .filter((line) => line.trim() !== "")
    .map((line) => Object.fromEntries(line.split(separator).map((value, i) => [names[i] ?? `column ${i}`, value])));
}

function pick(row: Readonly<Record<string, string>>, leftOut: ReadonlySet<string>): Record<string, string> {
  return Object.fromEntries(Object.entries(row).filter(([name]) => !leftOut.has(name)));
}

/**
 * Ignored fields: IDs, names, ages and the initial weight, which no command changes. The initial weight affects the
 * current one (`srv_uweight`) only through relative weights, which are never set.
 */
const STATE_LEFT_OUT = words("be_id srv_id srv_time_since_last_change be_name srv_name srv_iweight");
/** The ignored fields of `show servers conn`, which mostly count current connections. */
const CONN_COUNTERS = words(
  "bkname/svname bkid/svid used_cur used_max need_est unsafe_nb safe_nb idle_cur - served idle_sess",
);
/**
 * The fields of `show stat` that the configuration or an operation sets. The others are counters, ages or measurements.
 */
const STAT_KEPT = words(
  "status weight uweight act bck slim qlimit type check_rise check_fall check_health agent_rise agent_fall agent_health " +
    "addr cookie mode algo proto",
);

/**
 * Flags of `srv_admin_state`: in maintenance, and disabled by the configuration, which matters only for state files.
 */
const MAINTENANCE = 0x23;
const BY_CONFIGURATION = 0x04;
/** Flags of `srv_check_state`: a check is running, and checks are configured. The others mean enabled or paused. */
const CHECKING = 0x01;
const CHECKABLE = 0x02;

/** A server's comparable state. It omits the last check result of a server that is unchecked or in maintenance. */
function serverState(row: Readonly<Record<string, string>>): Record<string, string> {
  const fields = pick(row, STATE_LEFT_OUT);
  const admin = Number(fields["srv_admin_state"]);
  const check = Number(fields["srv_check_state"]);
  fields["srv_admin_state"] = String(admin & ~BY_CONFIGURATION);
  fields["srv_check_state"] = String(check & ~CHECKING);
  // HAProxy clears it while a check runs. srv_check_status keeps the last result.
  delete fields["srv_check_result"];
  const checked = (check & CHECKABLE) !== 0;
  const maintained = (admin & MAINTENANCE) !== 0;
  if (checked && !maintained) return fields;
  // An unchecked server may still have the paused flag and a health value, neither of which has an effect.
  fields["srv_check_state"] = checked ? "in maintenance" : "none";
  for (const name of ["srv_check_status", "srv_check_health"]) delete fields[name];
  return fields;
}

export interface StateQuestion {
  readonly socket: string;
  /** Whether a map's order matters, given the name that HAProxy lists it under. */
  readonly ordered: (map: string) => boolean;
}

/** Reads all compared state. Keys name the object (`server web/a`, `map maps/host.map`), and values hold its fields. */
export async function readWorker({ socket, ordered }: StateQuestion): Promise<WorkerState> {
  const state = new Map<string, Record<string, string>>();
  const put = (key: string, fields: Record<string, string>): void => {
    state.set(key, Object.assign(state.get(key) ?? {}, fields));
  };
  for (const row of rows(await ask(socket, "show servers state"), "be_id", " ")) {
    put(`server ${row["be_name"]}/${row["srv_name"]}`, serverState(row));
  }
  for (const row of rows(await ask(socket, "show servers conn"), "bkname/svname", " ")) {
    const fields = pick(row, CONN_COUNTERS);
    for (const [name, value] of Object.entries(fields)) {
      if (!name.startsWith("idle_per_thr") && !name.startsWith("column")) {
        put(`server ${row["bkname/svname"]}`, { [name]: value });
      }
    }
  }
  for (const row of rows(await ask(socket, "show stat"), "pxname", ",")) {
    const kind = row["svname"] === "FRONTEND" || row["svname"] === "BACKEND" ? "proxy" : "server";
    const key =
      kind === "proxy"
        ? `${row["svname"]!.toLowerCase()} ${row["pxname"]}`
        : `server ${row["pxname"]}/${row["svname"]}`;
    const fields = Object.fromEntries([...STAT_KEPT].map((name) => [`stat ${name}`, row[name] ?? ""]));
    // This is `fullconn`, which HAProxy computes at startup for backends that do not set it.
    if (row["svname"] === "BACKEND") delete fields["stat slim"];
    // HAProxy recomputes these when the server leaves maintenance.
    if (row["status"]?.startsWith("MAINT") === true) {
      for (const name of ["check_health", "weight"]) delete fields[`stat ${name}`];
    }
    put(key, fields);
  }
  for (const name of linesOf(await ask(socket, "show backend"))) put(`backend ${name}`, { "show backend": "listed" });
  for (const guid of guids(await ask(socket, "dump stats-file"))) put(`guid ${guid}`, { "dump stats-file": "listed" });
  await readMaps(socket, ordered, put);
  await readCertificates(socket, put);
  return state;
}

function guids(dump: string): string[] {
  return linesOf(dump)
    .map((line) => line.split(",", 1)[0]!)
    .filter((guid) => guid !== "");
}

type Put = (key: string, fields: Record<string, string>) => void;

async function readMaps(socket: string, ordered: (map: string) => boolean, put: Put): Promise<void> {
  for (const line of linesOf(await ask(socket, "show map"))) {
    const [, id, name] = /^(-?\d+) \(([^)]*)\)/.exec(line) ?? [];
    if (id === undefined || name === undefined || name === "") continue;
    const entries = linesOf(await ask(socket, `show map #${id}`)).map((entry) => entry.replace(/^\S+ /, ""));
    put(`map ${name}`, { entries: (ordered(name) ? entries : byKey(entries)).join("\n") });
  }
}

/** Sorts by key. Entries with the same key keep their order, because HAProxy uses the first one. */
function byKey(entries: readonly string[]): string[] {
  const key = (entry: string): string => entry.split(" ", 1)[0]!;
  return entries.toSorted((a, b) => {
    if (key(a) < key(b)) return -1;
    return key(a) > key(b) ? 1 : 0;
  });
}

/** Parses `Name: value` lines. */
function details(text: string): Record<string, string> {
  return Object.fromEntries(
    linesOf(text).map((line) => {
      const at = line.indexOf(":");
      return [line.slice(0, at).trim(), line.slice(at + 1).trim()];
    }),
  );
}

/** These fields name a certificate's source files, and are empty if it was loaded through the runtime API. */
const CERT_LEFT_OUT = new Set(["Crt filename", "Key filename"]);

async function readCertificates(socket: string, put: Put): Promise<void> {
  for (const name of linesOf(await ask(socket, "show ssl cert"))) {
    put(`cert ${name}`, pick(details(await ask(socket, `show ssl cert ${name}`)), CERT_LEFT_OUT));
  }
  for (const list of linesOf(await ask(socket, "show ssl crt-list"))) {
    put(`crt-list ${list}`, { entries: crtListEntries(await ask(socket, `show ssl crt-list -n ${list}`)).join("\n") });
  }
  for (const line of linesOf(await ask(socket, "show ssl ca-file"))) {
    const name = line.replace(/ - \d+ certificate\(s\)$/, "");
    const shown = await ask(socket, `show ssl ca-file ${name}`);
    const { Status = "" } = details(shown.split(/\n\s*\n/)[0] ?? "");
    put(`ca-file ${name}`, { listed: line, Status, certificates: caCertificates(shown) });
  }
}

/**
 * Returns the sorted crt-list entries without line numbers. Entries with the same certificate and options are merged,
 * because they are equivalent to one entry with all their names.
 */
function crtListEntries(text: string): string[] {
  const names = new Map<string, Set<string>>();
  for (const line of linesOf(text)) {
    const [, cert, options = "", filters = ""] = /^(\S+?):\d+(?: \[([^\]]*)\])?(.*)$/.exec(line) ?? [];
    if (cert === undefined) throw new Error(`not an entry of a crt-list: ${line}`);
    const key = `${cert} [${options.trim()}]`;
    const known = names.get(key) ?? new Set();
    for (const filter of filters.split(" ")) if (filter !== "") known.add(filter);
    names.set(key, known);
  }
  return [...names].map(([key, filters]) => [key, ...[...filters].toSorted()].join(" ")).toSorted();
}

/** The sorted details, such as the serial number, of each certificate in a CA file. */
function caCertificates(text: string): string {
  return text
    .split(/\n\s*\n/)
    .filter((part) => part.includes("Serial:"))
    .map((part) =>
      linesOf(part)
        .filter((line) => !/^(Filename|Status|Certificate #\d+):?/.test(line.trim()))
        .join("\n"),
    )
    .toSorted()
    .join("\n\n");
}

/** Describes each difference between two workers, calling them by `names`. The list is empty if they match. */
export function compareWorkers(
  left: WorkerState,
  right: WorkerState,
  names: { readonly left: string; readonly right: string },
): string[] {
  const differences: string[] = [];
  for (const key of new Set([...left.keys(), ...right.keys()])) {
    const a = left.get(key);
    const b = right.get(key);
    if (a === undefined || b === undefined) {
      differences.push(`${key} is in ${a === undefined ? names.right : names.left} only`);
      continue;
    }
    for (const field of new Set([...Object.keys(a), ...Object.keys(b)])) {
      if (a[field] !== b[field]) {
        differences.push(
          `${key}, ${field}: ${told(a[field], b[field])} in ${names.left}, ${told(b[field], a[field])} in ${names.right}`,
        );
      }
    }
  }
  return differences;
}

/** Formats a value for a message. For a listing, shows only lines that `other` lacks. */
function told(value: string | undefined, other: string | undefined): string {
  if (value === undefined) return "nothing";
  if (!value.includes("\n") && other?.includes("\n") !== true) return JSON.stringify(value);
  const known = new Set(other?.split("\n"));
  const own = value.split("\n").filter((line) => !known.has(line));
  return own.length > 0
    ? JSON.stringify(own.slice(0, 5))
    : `${value.split("\n").length} lines in another order or number`;
}
