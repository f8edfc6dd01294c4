/** A sandboxed HAProxy that runs rendered files with stub backends, and reports what it does with a request. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import type { IncomingMessage, RequestListener } from "node:http";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { acceptAnyMethod } from "../../common/any-method.ts";
import { createServer } from "../../common/node-http.ts";
import { ConfigError } from "../../common/errors.ts";
import { claimScratch, haproxyEnvironment, parseCheckResult } from "../../adapters/haproxy/index.ts";
import { joinBlocks, type RenderPlan } from "../../engine/plan/index.ts";
import { Connection, type Probe, type Response } from "./connection.ts";
import { type Bind, isolateConfig, type IsolatedConfig, PROBE_FILE, STUB_HEADERS, STUB_SOCKET } from "./isolate.ts";
import { internalAddress, STUB_ADDRESS, type VARIABLES, withoutNativeRules } from "./isolate.ts";
import { type Certificate, replaceKeys } from "./keys.ts";
import { findForeignScripts, PROBE } from "./lua.ts";
import { RELAY_PREFIX } from "../route-table/maps/route-data.ts";

type ConnectionField = "frontend" | "client" | "backend" | "server" | "server_timeout" | "termination" | "error";
type LogField = (typeof VARIABLES)[number] | ConnectionField | "other_routes";

export interface Observation {
  /** Undefined if the connection ended without a response. */
  readonly status: number | undefined;
  readonly location: string | undefined;
  readonly headers?: IncomingMessage["headersDistinct"];
  /** The start of the response's body. */
  readonly body?: string;
  /** What else happened in Lua, such as `isolated` for a refused connection. */
  readonly notes?: ReadonlySet<string>;
  readonly luaErrors?: readonly string[];
  /** The request that reached the stub backend. */
  readonly forwarded: { readonly host: string; readonly target: string } | undefined;
  readonly certificate: Certificate | undefined;
  readonly log: Readonly<Partial<Record<LogField, string>>>;
  /**
   * The route actions (steps) that ran in Lua, in their encoded form. Each maps to the status of the response that it
   * sent, or to 0 if it sent none.
   */
  readonly steps: ReadonlyMap<string, number>;
  /** The candidate rules that were evaluated, by ID, each with the encoded condition that failed, if any. */
  readonly candidates: ReadonlyMap<string, string | undefined>;
  /** A reused connection ended without a response. It may have been idle for too long, so only a new one can tell. */
  readonly needsRetry?: boolean;
}

export interface Sandbox {
  readonly config: IsolatedConfig;
  /** Sends a request. Calls must not overlap. */
  send(bind: Bind, probe: Probe): Promise<Observation>;
  /** Runs a command of the runtime API. Only a sandbox with instruments has one. */
  command(text: string): Promise<void>;
  close(): Promise<void>;
}

export interface Instruments {
  /** Runs before the configuration's own scripts. */
  readonly lua: string;
  /** Answers in place of the stub backend. */
  readonly pods: RequestListener;
  /** Further files, by name. */
  readonly files?: Readonly<Record<string, string>>;
  /** With `deployed`, native rules stay, and an observation lists only the steps that Lua ran. Default: `traced`. */
  readonly rules?: "deployed" | "traced";
  /** Edits the isolated haproxy.cfg. */
  readonly rewrite?: (config: string) => string;
  /** Replaces the variables that HAProxy would inherit. */
  readonly environment?: NodeJS.ProcessEnv | undefined;
}

/** Tells `Instruments.pods` the backend's name, its server and tunnel timeouts, and the route's flags. */
export const BACKEND_HEADER = "haptic-explain-backend";
const PODS_SOCKET = "worker.pods";
const ADMIN_SOCKET = "admin.sock";

function withPods(config: string): string {
  const rule = `http-request set-header ${BACKEND_HEADER} "%[be_name] %[cur_server_timeout] %[cur_tunnel_timeout] %[var(txn.route_flags)]"`;
  const admin = `global\n  stats socket unix@${ADMIN_SOCKET} level admin\n`;
  const redirect = (line: string, server: string, address: string): string =>
    address === STUB_ADDRESS ? `${rule}\n${server} ${internalAddress("pods")}` : line;
  return admin + config.replaceAll(/^(server \S+) (\S+)/gm, redirect);
}

const LOG_TIMEOUT_MS = 5_000;
/** How long a connection stays open while its request has no log record. */
const OPEN_LOG_TIMEOUT_MS = 20;
const POLL_MS = 2;
const BODY_LIMIT_BACKEND = "body_limit";
/**
 * Matches a log record's client port. A request that passes through an internal relay frontend is logged there too, with
 * the same port but without its route, so that record does not match.
 */
const RECORD = new RegExp(`^\\{"port": ?"?(\\d+)\\b(?!"?, ?"frontend": ?"${RELAY_PREFIX})`);
const LUA_ERROR = /^Lua (function|sample-fetch|converter|applet)\b/;

const NO_RESPONSE = { status: undefined, location: undefined, headers: {} };

function readForwarded({ headers }: Response): Observation["forwarded"] {
  const [host = "", target] = [STUB_HEADERS.host, STUB_HEADERS.target].map((name) => headers[name]?.join(", "));
  return target === undefined ? undefined : { host, target };
}

function readLog(lines: readonly string[], clientPort: number): Observation["log"] | undefined {
  const records = lines.filter((each) => Number(RECORD.exec(each)?.[1]) === clientPort).map(parseRecord);
  const outer = records.find(({ frontend }) => frontend !== "body-limit");
  if (outer?.backend !== BODY_LIMIT_BACKEND || outer.reason !== undefined) return outer;
  // The hop that counts a body has passed it on. Its inner end knows what the route's backend did.
  const inner = records.find(({ frontend }) => frontend === "body-limit");
  return inner && { ...outer, ...inner, frontend: outer.frontend! };
}

function parseRecord(line: string): Observation["log"] {
  const fields = Object.entries(JSON.parse(line) as Record<string, string | number | null>);
  return Object.fromEntries(fields.flatMap(([name, value]) => (value ? [[name, String(value)]] : [])));
}

function readProbe(lines: readonly string[]): Pick<Observation, "steps" | "candidates" | "notes" | "luaErrors"> {
  const notes = new Set<string>();
  const steps = new Map<string, number>();
  const candidates = new Map<string, string | undefined>();
  for (const [kind, text = "", value = "", holds] of lines.map((line) => line.split(" "))) {
    if (kind === "note") notes.add(text);
    if (kind === "step") steps.set(text, Number(value));
    if (kind === "condition") candidates.set(value, holds === "true" ? candidates.get(value) : text);
  }
  return { steps, candidates, notes, luaErrors: lines.filter((line) => LUA_ERROR.test(line)) };
}

/**
 * `runLua` allows scripts that are not bundled. If they are `confined`, they cannot use files, programs or modules.
 * Throws ConfigError.
 */
export async function startSandbox(
  plan: RenderPlan,
  binary: string,
  runLua: boolean | "confined",
  instruments?: Instruments,
): Promise<Sandbox> {
  const rendered = new Map([...plan.files.values()].map(({ path, blocks }) => [path, Buffer.from(joinBlocks(blocks))]));
  const { files, certificates } = await replaceKeys(rendered, new Date());
  const config = isolateConfig(files.get("haproxy.cfg")!.toString());
  const foreign = runLua ? [] : findForeignScripts(config.scripts, rendered);
  if (foreign.length > 0) {
    throw new ConfigError(
      `the configuration loads Lua that is not bundled with this version: ${foreign.join(", ")}`,
      [],
      "It would run on this machine with your permissions. If you trust it, pass --run-lua.",
    );
  }
  const rules = instruments?.rules === "deployed" ? config.text : withoutNativeRules(config.text);
  const text = instruments?.rewrite?.(rules) ?? rules;
  files.set("haproxy.cfg", instruments === undefined ? text : withPods(text));
  for (const [name, content] of Object.entries(instruments?.files ?? {})) files.set(name, content);
  files.set(PROBE_FILE, PROBE + (instruments?.lua ?? ""));

  const scratch = await claimScratch(tmpdir(), "haptic-explain-");
  const { directory } = scratch;
  for (const [path, content] of files) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), content, { mode: 0o600 });
  }
  const pods = instruments && createServer({ maxHeaderSize: 1 << 17 }, instruments.pods);
  if (pods !== undefined) acceptAnyMethod(pods.listen(join(directory, PODS_SOCKET)));
  const child = spawn(binary, ["-db", "-f", "haproxy.cfg"], {
    cwd: directory,
    stdio: ["ignore", "pipe", "pipe"],
    env: {
      ...(instruments?.environment ?? haproxyEnvironment(process.env)),
      HAPTIC_WORKER_SOCKET: join(directory, "worker"),
      HAPTIC_EXPLAIN_RUN_LUA: runLua === true ? "1" : undefined,
    },
  });
  let messages = "";
  let hasExited = false;
  const lines: string[] = [];
  /** Wakes the request that waits for its log record. */
  let onOutput: (value: unknown) => void = () => {};
  const lastConnections = new Map<Bind, Connection>();
  createInterface(child.stdout).on("line", (line) => onOutput(lines.push(line)));
  child.stderr.on("data", (chunk: Buffer) => (messages += chunk.toString()));
  child.on("error", (error) => (messages += error.message));
  const exited = new Promise((done) => child.on("close", () => done((hasExited = true))));
  void exited.then((value) => onOutput(value));
  const kill = (): void => void child.kill("SIGKILL");
  process.on("exit", kill);
  const close = async (): Promise<void> => {
    process.off("exit", kill);
    kill();
    await exited;
    for (const connection of lastConnections.values()) connection.close();
    pods?.close();
    await scratch.close();
  };
  const assertRunning = async (): Promise<void> => {
    if (!hasExited) return;
    await close();
    const { message } = parseCheckResult(1, messages, binary, [...plan.files.values()]);
    throw new ConfigError(
      `the private HAProxy stopped:\n${message}`,
      [],
      "Check the configuration with `haptic render --check`.",
    );
  };
  // HAProxy binds the stub's socket last, so it is ready once that exists.
  while (!existsSync(join(directory, STUB_SOCKET))) await sleep(POLL_MS).then(assertRunning);

  const waitForLog = async (clientPort: number, timeoutMs: number): Promise<Observation["log"] | undefined> => {
    let log = readLog(lines, clientPort);
    if (log !== undefined) return log;
    let isLate = false;
    const timer = setTimeout(() => onOutput((isLate = true)), timeoutMs);
    while (log === undefined && !isLate && !hasExited) {
      await new Promise((done) => (onOutput = done));
      log = readLog(lines, clientPort);
    }
    clearTimeout(timer);
    await assertRunning();
    return log;
  };
  let connections = 0;
  const connectionFor = (bind: Bind, probe: Probe): Connection => {
    const last = lastConnections.get(bind);
    if (last?.canReuse(probe)) return last;
    last?.close();
    return new Connection(join(directory, bind.socket), bind, 10_000 + (connections++ % 50_000));
  };
  const send = async (bind: Bind, probe: Probe): Promise<Observation> => {
    const connection = connectionFor(bind, probe);
    const isReused = connection === lastConnections.get(bind);
    lastConnections.set(bind, connection);
    lines.length = 0;
    const response = await connection.exchange(probe);
    const certificate = certificates.get(connection.fingerprint ?? "");
    const seen = { ...NO_RESPONSE, ...response, forwarded: response && readForwarded(response), certificate };
    if (isReused && response === undefined) return { ...seen, log: {}, ...readProbe([]), needsRetry: true };
    const early = await waitForLog(connection.clientPort, OPEN_LOG_TIMEOUT_MS);
    // A TCP frontend logs only when the connection ends. A late record of the body's hop must not count for the next request.
    if (early === undefined || early.backend === BODY_LIMIT_BACKEND) connection.close();
    const log = early ?? (await waitForLog(connection.clientPort, LOG_TIMEOUT_MS)) ?? {};
    return { ...seen, log, ...readProbe(lines) };
  };
  const command = async (text: string): Promise<void> => {
    const socket = connect(join(directory, ADMIN_SOCKET));
    socket.resume().write(`${text}\n`);
    await once(socket, "close");
  };
  return { config, send, command, close };
}
