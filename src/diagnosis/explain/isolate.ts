/** Rewrites haproxy.cfg so that it routes as before, but listens and connects only on Unix sockets in its directory. */
import { isFurtherAddress } from "../../common/address-servers.ts";
import { ConfigError } from "../../common/errors.ts";
import { blockOf, joinBlocks, type PlanFile, sectionKeyword } from "../../engine/plan/index.ts";
import { isLoader, PROBE } from "./lua.ts";

export interface Bind {
  readonly frontend: string;
  readonly port: number;
  readonly tls: boolean;
  /** A load balancer ends TLS, and sends plain HTTP to this bind. */
  readonly isOffloaded?: boolean;
  /** Relative to the sandbox directory. */
  readonly socket: string;
}

export interface Endpoint {
  readonly name: string;
  readonly address: string;
  readonly state: "ready" | "draining" | "disabled";
  /** The time in which the server ramps up after it becomes ready, with its unit. */
  readonly slowStart?: string;
}

/** What HAProxy speaks to a backend's servers. */
export interface Protocol {
  readonly name: "HTTP/1.1" | "HTTP/2" | "FastCGI";
  readonly isTls: boolean;
}

export interface BackendSection {
  /** The section's line in the original haproxy.cfg. */
  readonly line: number;
  readonly endpoints: Endpoint[];
  /** Undefined without servers. */
  protocol?: Protocol;
  /** HAProxy verifies the servers' certificates, which the sandbox does not. */
  verifiesServers?: boolean;
}

export interface IsolatedConfig {
  readonly text: string;
  readonly binds: readonly Bind[];
  readonly backends: ReadonlyMap<string, BackendSection>;
  /** The Lua files that the configuration loads. */
  readonly scripts: ReadonlySet<string>;
}

export const PROBE_FILE = "explain-probe.lua";
export const STUB_SOCKET = "worker.stub";
/** The address of the socket `worker.NAME`. It is absolute, because HAProxy 3.5 leaves its directory after the start. */
export const internalAddress = (name: string): string => `"unix@\${HAPTIC_WORKER_SOCKET}.${name}"`;
export const STUB_ADDRESS: string = internalAddress("stub");
/** The stub backend's response headers, which echo the request. They avoid the `x-` prefix, which routes may remove. */
export const STUB_HEADERS = { target: "haptic-explain-target", host: "haptic-explain-host" } as const;

/** Transaction variables of the bundled libraries, which each log record carries. */
export const VARIABLES = [
  "host",
  "host_match",
  "host_server",
  "path",
  "path_match",
  "route_id",
  "backend_name",
  "reason",
  "detail",
  "policy",
  "filters",
  "gateway_listener",
  "gateway_listener_id",
  "gateway_scope",
  "explain_agent",
  "route_flags",
  "scheme",
  "proxy_address",
  "policy_client",
  "client_lists",
  "haptic_draw",
] as const;

const FIELDS = VARIABLES.map((name) => `%(${name})[var(txn.${name})]`).join(" ");
/** In base64, because HAProxy 3.0 does not escape line breaks in JSON logs. */
const OTHER_ROUTES = "%(other_routes)[var(txn.other_routes),base64]";
const CONNECTION = "%{+json}o %(port)cp %(frontend)f";
const TIMEOUT = "%(server_timeout)[cur_server_timeout]";
const LOGGING = [
  "log stdout len 65535 format raw local0",
  `log-format "${CONNECTION} %(client)ci %(backend)b %(server)s %(termination)ts ${TIMEOUT} ${FIELDS} ${OTHER_ROUTES}"`,
  `error-log-format "${CONNECTION} %(error)[fc_err_str]"`,
];

/**
 * The sign-in sidecar's stub redirects to a provider that it does not know, and cannot renew or start a session. The
 * sandbox's worker socket is `worker`, so internal sockets are `worker.NAME`.
 */
const STUB = `
defaults
frontend haptic-explain-sign-in
  mode http
  timeout client 10s
  bind unix@worker.sign-in
  http-request return status 302 if { path /start }
  http-request return status 401 if { path /refresh }
  http-request return status 503 hdr x-haptic-reason sign_in_unavailable
frontend haptic-explain-stub
  mode http
  timeout client 10s
  bind unix@${STUB_SOCKET}
  http-request return status 200 hdr ${STUB_HEADERS.target} %[pathq] hdr ${STUB_HEADERS.host} %[req.fhdr(host)]
`;
const GLOBAL = `global
  nbthread 1
  maxconn 256
  ocsp-update.disable on
  .if version_atleast(3.5)
  chroot /
  .endif
`;

/** Has the Gateways' ports that lack a valid listener. */
const CLOSED_FRONTEND = "gateway-closed";
const OPTIONAL_PROXY_FRONTEND = "haptic-optional-proxy-";
/** Ends an address, or the internal socket that replaces one if its PROXY header is optional. */
const CLIENT_PORT = /(?::|\}\.pp)(\d+)$/;
const OFFLOADED = /\bname (offload|haptic-offload-\d+)( |$)/;
const PROXIES = new Set(["defaults", "frontend", "backend", "listen"]);
const PASSIVE_SECTIONS = new Set(["userlist", "http-errors", "cache", "crt-store", "fcgi-app"]);
const KEPT_GLOBALS = /^(tune\.|ssl-default-|h[12]-|expose-|set-var|(crt|ca|key)-base$|(pre)?setenv$)/;
/** Directives that reach other hosts, run programs or change what is logged. */
const DROPPED = new RegExp(
  "^(no )?(log|log-[a-z-]+|error-log-format|default-server|dispatch|transparent|source|email-alert|external-check" +
    "|load-server-state-from-file|filter (?!comp|decomp|cache|bwlim|fcgi-app|lua.body_limit$)\\S+" +
    "|option (\\S*log\\S*|transparent|external-check)|tcp-request \\S+ (expect-\\S+|attach-srv)" +
    "|http-\\S+ (set-log-level|do-log)|(http-request|tcp-request content) do-resolve\\S*" +
    // Also drop the shared cache's lookup, so that a request goes directly to its backend.
    "|http-request lua.route_cache)( |$)",
);
const INTERNAL_SOCKET = /^unix@\$\{HAPTIC_WORKER_SOCKET-[^}]*\}\.[\w-]+$/;
const WORD = /(?:\\.|"(?:\\.|[^"\\])*"|'[^']*'|[^\s"'\\#])+|#.*/g;
/** This script is not loaded, because it disables servers until DNS responds. */
const DNS_SCRIPT = /(^|\/)dns-servers\.lua$/;

const unquote = (word: string): string => word.replaceAll(/["']/g, "");

/** Options by name, with their number of arguments. */
type Options = Readonly<Record<string, number>>;
const SERVER_OPTIONS: Options = { weight: 1, cookie: 1, id: 1, backup: 0, disabled: 0 };
const INTERNAL_SERVER_OPTIONS: Options = { "send-proxy-v2": 0, proto: 1 };
const SOCKET_OPTIONS: Options = {
  v4v6: 0,
  v6only: 0,
  transparent: 0,
  tfo: 0,
  "defer-accept": 0,
  "accept-proxy": 0,
  interface: 1,
  namespace: 1,
  mss: 1,
  thread: 1,
  shards: 1,
  // Its section is dropped, so that an older HAProxy can explain what was rendered for 3.5.
  "http-hardening": 1,
};

function partition(words: readonly string[], options: Options): { listed: string[]; others: string[] } {
  const listed: string[] = [];
  const others: string[] = [];
  for (let i = 0; i < words.length; i++) {
    const word = words[i]!;
    if (!Object.hasOwn(options, word)) others.push(word);
    else listed.push(...words.slice(i, (i += options[word]!) + 1));
  }
  return { listed, others };
}

function protocolName(options: string): Protocol["name"] {
  if (/\bproto fcgi\b/.test(options)) return "FastCGI";
  return /\b(proto|alpn) h2\b/.test(options) ? "HTTP/2" : "HTTP/1.1";
}

function protocolOf(options: readonly string[]): Protocol {
  const name = protocolName(options.join(" "));
  return { name, isTls: options.includes("ssl") };
}

function endpointState(options: readonly string[]): Endpoint["state"] {
  if (options.includes("disabled")) return "disabled";
  return /\bweight 0\b/.test(options.join(" ")) ? "draining" : "ready";
}

class Rewriter {
  readonly binds: Bind[] = [];
  readonly backends = new Map<string, BackendSection>();
  readonly scripts = new Set<string>();
  #keyword = "";
  #name = "";
  #defaultServer: string[] = [];

  /** Returns the lines that replace one line. */
  rewrite(text: string, line: number): string[] {
    const words = (text.match(WORD) ?? []).filter((word) => !word.startsWith("#"));
    if (words.length === 0) return [];
    const keyword = unquote(words[0]!);
    if (/[$\\]/.test(keyword)) {
      throw new ConfigError(
        `haproxy.cfg:${line}: the keyword has a variable or an escape, so the line cannot be isolated`,
        [],
        "Write the keyword literally.",
      );
    }
    if (keyword.startsWith(".")) return [text];
    if (sectionKeyword(keyword) !== undefined) return this.#startSection(keyword, words, line);
    if (this.#keyword === "global") return this.#global(keyword, words);
    if (PROXIES.has(this.#keyword)) return this.#proxy(keyword, words);
    if (keyword === "log-stderr") return [];
    const isKept = PASSIVE_SECTIONS.has(this.#keyword) || (this.#keyword === "peers" && keyword === "table");
    return isKept ? [words.join(" ")] : [];
  }

  #startSection(keyword: string, words: readonly string[], line: number): string[] {
    [this.#keyword, this.#name] = [keyword, unquote(words[1] ?? "")];
    this.#defaultServer = [];
    const header = words.join(" ");
    if (keyword === "backend" || keyword === "listen") this.backends.set(this.#name, { line, endpoints: [] });
    if (keyword === "frontend" || keyword === "listen") return [header, ...LOGGING];
    if (keyword === "peers") return [header, `bind unix@peers-${line}.sock`, 'server "${HAPROXY_LOCALPEER}"'];
    return keyword === "global" || PROXIES.has(keyword) || PASSIVE_SECTIONS.has(keyword) ? [header] : [];
  }

  #global(keyword: string, words: readonly string[]): string[] {
    const first = unquote(words[1] ?? "");
    if (keyword === "lua-load" || keyword === "lua-load-per-thread") {
      if (DNS_SCRIPT.test(first)) return [];
      this.scripts.add(first);
      if (isLoader(first)) {
        // Confined scripts cannot read files, so HAProxy loads each one.
        const folder = first.slice(0, first.lastIndexOf("/") + 1);
        for (const name of words.slice(2)) this.scripts.add(folder + unquote(name));
        return [`lua-load ${PROBE_FILE}`, ...words.slice(2).map((name) => `lua-load ${folder}${name}`)];
      }
      // Load the Lua script that reports routing decisions before every other script, because `.if` conditions decide
      // which of those is loaded first.
      return [`lua-load ${PROBE_FILE}`, `lua-load ${words.slice(1).join(" ")}`];
    }
    const movesSockets = keyword.endsWith("setenv") && !/^(?!HAPTIC_WORKER_SOCKET$)\w+$/.test(first);
    return KEPT_GLOBALS.test(keyword) && !movesSockets ? [words.join(" ")] : [];
  }

  #proxy(keyword: string, words: readonly string[]): string[] {
    if (keyword === "bind") return this.#bind(words);
    if (keyword === "server" && isFurtherAddress(words[1] ?? "")) return [];
    if (keyword === "server" || keyword === "server-template") return [this.#server(keyword, words)];
    if (keyword === "default-server") this.#defaultServer.push(...words.slice(1));
    if (DROPPED.test(words.slice(0, 4).map(unquote).join(" "))) return [];
    // These rules would reject the request, because no name is resolved here.
    if (keyword === "http-request" && words.some((word) => word.includes("(txn.haptic_dns_"))) return [];
    // Skip upstream certificate checks, because the stub backend has no certificate.
    if (keyword === "tcp-response" && /gateway_verif(y_san|ied)/.test(words.join(" "))) return [];
    return [
      words
        .join(" ")
        // The client's address arrives in a PROXY header, which only session rules see.
        .replace(/^tcp-request connection /, "tcp-request session ")
        .replace(/ send-spoe-group rate-limiter \S+/, " set-var(txn.limiter.verdict) str(allow)")
        .replace(/^(\S+(?: content)?) send-spoe-group (\S+) \S+/, "$1 set-var(txn.explain_agent) str($2)"),
    ];
  }

  #bind([, address = "", ...options]: readonly string[]): string[] {
    // The socket behind this frontend stands for the port.
    if (this.#name.startsWith(OPTIONAL_PROXY_FRONTEND)) return [`bind unix@${this.#name}.sock`];
    const isInternal = INTERNAL_SOCKET.test(unquote(address)) && !CLIENT_PORT.test(unquote(address));
    if (isInternal) return [`bind ${address} ${options.join(" ")}`];
    return unquote(address)
      .split(",")
      .flatMap((each) => {
        const port = CLIENT_PORT.exec(each)?.[1];
        if (port === undefined || each.startsWith("quic")) return [];
        const socket = `bind-${this.binds.length}.sock`;
        const bind = { frontend: this.#name, port: Number(port), tls: options.includes("ssl"), socket };
        this.binds.push(OFFLOADED.test(options.join(" ")) ? { ...bind, isOffloaded: true } : bind);
        return `bind unix@${socket} accept-proxy ${partition(options, SOCKET_OPTIONS).others.join(" ")}`;
      });
  }

  #server(keyword: string, words: readonly string[]): string {
    const name = words[1] ?? "";
    const [address = "", ...options] = words.slice(keyword === "server" ? 2 : 3);
    if (INTERNAL_SOCKET.test(unquote(address))) {
      return `server ${name} ${address} ${partition(options, INTERNAL_SERVER_OPTIONS).listed.join(" ")}`;
    }
    const kept = partition(options, SERVER_OPTIONS).listed;
    const state = endpointState(kept);
    const time = partition(options, { slowstart: 1 }).listed.at(-1);
    const slowStart = time?.replace(/^\d+$/, (ms) => `${Number(ms) / 1000}s`);
    const section = this.backends.get(this.#name);
    section?.endpoints.push({ name, address: unquote(address), state, ...(slowStart !== undefined && { slowStart }) });
    if (section !== undefined) {
      const allOptions = [...this.#defaultServer, ...options];
      section.protocol ??= protocolOf(allOptions);
      section.verifiesServers ??= allOptions.join(" ").includes("verify required");
    }
    return `server ${name} ${STUB_ADDRESS} ${kept.join(" ")}`;
  }
}

/** Makes Lua run all steps and match all expression paths and headers, because only Lua reports what it evaluates. */
export function withoutNativeRules(isolated: string): string {
  return isolated
    .replaceAll(/^http-request set-var\S+ \S*set-var\(txn\.native\).*\n/gm, "")
    .replaceAll(/^http-request set-var\S+ \S*\/path-shortcuts\.map\).*\n/gm, "")
    .replaceAll(" var(txn.native_route) if ", " var(txn.path_match) if ");
}

const RANDOM_FETCH = /(?<=\{ |^acl \S+ |\[|set-var\(\S+\) )rand(\(\d*\))?(?=[,\] ]|$)/gm;

/** Gives each random number of the rules its lowest value. */
export const fixRandomFetches = (isolated: string): string => isolated.replaceAll(RANDOM_FETCH, "int(0)");

export function isolateConfig(config: string): IsolatedConfig {
  const rewriter = new Rewriter();
  const lines = config.split("\n").flatMap((text, index) => rewriter.rewrite(text, index + 1));
  const { binds, backends, scripts } = rewriter;
  const served = binds.filter(({ frontend }) => frontend !== CLOSED_FRONTEND);
  return { text: GLOBAL + lines.join("\n") + STUB, binds: served, backends, scripts };
}

/** The files as the sandbox would load them, for `haproxy -c`. */
export function isolateFiles(files: Iterable<PlanFile>): PlanFile[] {
  return [...files].flatMap((file) => {
    if (file.path !== "haproxy.cfg") return file;
    const replace = (path: string, text: string): PlanFile => {
      const block = blockOf(Buffer.from(text));
      return { ...file, path, digest: block.digest, size: block.size, blocks: [block] };
    };
    const { text } = isolateConfig(Buffer.from(joinBlocks(file.blocks)).toString());
    return [replace(file.path, text), replace(PROBE_FILE, PROBE)];
  });
}
