/** A sandboxed HAProxy that runs rendered files with stub backends, and reports what it does with a request. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { createServer, type IncomingMessage, request, type RequestListener } from "node:http";
import { connect, isIPv6, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { finished } from "node:stream/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { connect as connectTls, createSecureContext, type TLSSocket } from "node:tls";
import { ConfigError } from "../../common/errors.ts";
import { claimScratch, haproxyEnvironment, parseCheckResult } from "../../adapters/haproxy/index.ts";
import { joinBlocks, type RenderPlan } from "../../engine/plan/index.ts";
import { CUSTOM_METHOD_RULES, restoreMethod } from "./custom-methods.ts";
import { type Bind, isolateConfig, type IsolatedConfig, PROBE_FILE, STUB_HEADERS, STUB_SOCKET } from "./isolate.ts";
import { type VARIABLES, withoutNativeRules } from "./isolate.ts";
import { type Certificate, replaceKeys } from "./keys.ts";
import { findForeignScripts, PROBE } from "./lua.ts";
import { RELAY_PREFIX } from "../route-table/maps/route-data.ts";

export interface Probe {
  readonly tls: boolean;
  /** The server name of the TLS handshake. */
  readonly hostname: string;
  readonly method: string;
  /** The request target, sent without normalization. */
  readonly target: string;
  /** Includes Host. */
  readonly headers: Readonly<Record<string, string | string[]>>;
  readonly client: string;
  readonly body?: string | undefined;
  /** Sends only the body, without HTTP. */
  readonly isRaw?: boolean;
}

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
const PODS_SOCKET = "pods.sock";
const ADMIN_SOCKET = "admin.sock";

function withPods(config: string): string {
  const rule = `http-request set-header ${BACKEND_HEADER} "%[be_name] %[cur_server_timeout] %[cur_tunnel_timeout] %[var(txn.route_flags)]"`;
  const admin = `global\n  stats socket unix@${ADMIN_SOCKET} level admin\n`;
  return (
    admin +
    config.replaceAll(
      new RegExp(`^(server \\S+ unix@)${STUB_SOCKET}`, "gm"),
      `${rule}\n${CUSTOM_METHOD_RULES}\n$1${PODS_SOCKET}`,
    )
  );
}

const RESPONSE_TIMEOUT_MS = 20_000;
const LOG_TIMEOUT_MS = 5_000;
const POLL_MS = 2;
const MAX_BODY_BYTES = 1 << 20;
const LUA_ERROR = /^Lua (function|sample-fetch|converter|applet)\b/;

/** A post-quantum key share would take most of a request's time, so a server that needs one must ask for it. */
const secureContext = createSecureContext({ ecdhCurve: "X25519:P-256:P-384:P-521:X448:X25519MLKEM768" });

type Exchange = Pick<Observation, "status" | "location" | "forwarded" | "body"> & {
  readonly headers: IncomingMessage["headersDistinct"];
  readonly fingerprint: string | undefined;
};

const NO_RESPONSE = { status: undefined, location: undefined, headers: {}, forwarded: undefined };

async function readBody(response: IncomingMessage, signal: AbortSignal): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  response.on("data", (chunk: Buffer) => {
    if ((size += chunk.length) > MAX_BODY_BYTES) response.destroy();
    chunks.push(chunk);
  });
  await finished(response, { signal }).catch(() => {});
  return Buffer.concat(chunks).toString();
}

async function exchange(path: string, bind: Bind, probe: Probe, clientPort: number): Promise<Exchange> {
  const signal = AbortSignal.timeout(RESPONSE_TIMEOUT_MS);
  const plain = connect(path).on("error", () => {});
  let socket: Socket = plain;
  let fingerprint: string | undefined;
  try {
    const [family, own] = isIPv6(probe.client) ? ["TCP6", "::1"] : ["TCP4", "127.0.0.1"];
    const header = `PROXY ${family} ${probe.client} ${own} ${clientPort} ${bind.port}\r\n`;
    await new Promise((done) => plain.write(header, done));
    if (probe.isRaw === true) {
      // HAProxy does not connect to a server for a client that closes without any data.
      await once(plain.resume().end(probe.body || "\n"), "close", { signal });
      return { ...NO_RESPONSE, fingerprint };
    }
    if (probe.tls && bind.isOffloaded !== true) {
      const servername = /^[\d.]+$|:/.test(probe.hostname) ? "" : probe.hostname;
      socket = connectTls({ socket, servername, secureContext, rejectUnauthorized: false }).on("error", () => {});
      await once(socket, "secureConnect", { signal });
      fingerprint = (socket as TLSSocket).getPeerCertificate().fingerprint256;
    }
    const { method, target, headers } = probe;
    const sent = request({ createConnection: () => socket, method, path: target, headers, maxHeaderSize: 1 << 17 });
    sent.on("error", () => {}).end(probe.body === undefined ? undefined : Buffer.from(probe.body));
    const [response] = (await once(sent, "response", { signal })) as [IncomingMessage];
    const received = response.headers[STUB_HEADERS.target];
    const host = response.headers[STUB_HEADERS.host] ?? "";
    const forwarded = received === undefined ? undefined : { host: String(host), target: String(received) };
    const { statusCode: status, headersDistinct } = response;
    const body = await readBody(response, signal);
    return { status, location: response.headers.location, headers: headersDistinct, body, forwarded, fingerprint };
  } catch {
    // There was no response. HAProxy's log record has the reason.
    return { ...NO_RESPONSE, fingerprint };
  } finally {
    socket.destroy();
    plain.destroy();
  }
}

function readLog(lines: readonly string[], clientPort: number): Observation["log"] | undefined {
  // A request that passes through an internal relay frontend is logged there too, with the same client port but without
  // its route. Skip that record.
  const record = new RegExp(`^\\{"port": ?"?${clientPort}\\b(?!"?, ?"frontend": ?"${RELAY_PREFIX})`);
  const records = lines.filter((each) => record.test(each)).map(parseRecord);
  const outer = records.find(({ frontend }) => frontend !== "body-limit");
  if (outer?.backend !== "body_limit" || outer.reason !== undefined) return outer;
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
  const config = isolateConfig(rendered.get("haproxy.cfg")!.toString());
  const foreign = runLua ? [] : findForeignScripts(config.scripts, rendered);
  if (foreign.length > 0) {
    throw new ConfigError(
      `the configuration loads Lua that is not bundled with this version: ${foreign.join(", ")}`,
      [],
      "It would run on this machine with your permissions. If you trust it, pass --run-lua.",
    );
  }
  const { files, certificates } = await replaceKeys(rendered, new Date());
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
  const pods =
    instruments &&
    createServer({ maxHeaderSize: 1 << 17 }, instruments.pods)
      .prependListener("request", restoreMethod)
      .listen(join(directory, PODS_SOCKET));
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
  createInterface(child.stdout).on("line", (line) => lines.push(line));
  child.stderr.on("data", (chunk: Buffer) => (messages += chunk.toString()));
  child.on("error", (error) => (messages += error.message));
  const exited = new Promise((done) => child.on("close", () => done((hasExited = true))));
  const kill = (): void => void child.kill("SIGKILL");
  process.on("exit", kill);
  const close = async (): Promise<void> => {
    process.off("exit", kill);
    kill();
    await exited;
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

  let requests = 0;
  const send = async (bind: Bind, probe: Probe): Promise<Observation> => {
    // The port identifies the request's log record.
    const clientPort = 10_000 + (requests++ % 50_000);
    lines.length = 0;
    const { fingerprint, ...response } = await exchange(join(directory, bind.socket), bind, probe, clientPort);
    for (let waited = 0; waited < LOG_TIMEOUT_MS && readLog(lines, clientPort) === undefined; waited += POLL_MS) {
      await sleep(POLL_MS).then(assertRunning);
    }
    const certificate = certificates.get(fingerprint ?? "");
    return { ...response, certificate, log: readLog(lines, clientPort) ?? {}, ...readProbe(lines) };
  };
  const command = async (text: string): Promise<void> => {
    const socket = connect(join(directory, ADMIN_SOCKET));
    socket.resume().write(`${text}\n`);
    await once(socket, "close");
  };
  return { config, send, command, close };
}
