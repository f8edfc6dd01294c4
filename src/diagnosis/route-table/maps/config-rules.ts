/**
 * Reads what haproxy.cfg decides besides the maps: the options of TLS binds, and the rules that can end or divert a
 * request. A rule that is not recognized as a bundled one counts as a user's, and makes the table's answer unknown.
 */
import { getOrInsert, type RenderPlan } from "../../../engine/plan/index.ts";

export interface OwnRule {
  /** Such as `http-request deny`. The rest of the rule may hold credentials. */
  readonly action: string;
  /** It can change the route or the backend. Other rules can only end the request. */
  readonly diverts: boolean;
  /** The route flag that its condition requires. */
  readonly flag: string | undefined;
}

interface Frontend {
  /** With those that it inherits. */
  readonly lines: readonly string[];
  readonly own: readonly OwnRule[];
  /** The few lines that let it answer by itself, for any route. */
  readonly replies: readonly string[];
}

const REQUEST_RULE = String.raw`(?:http-request|tcp-request \w+)`;
const ENDS = new RegExp(
  String.raw`^(?:redirect|${REQUEST_RULE} (?:deny|reject|tarpit|silent-drop|auth|return|redirect|use-service|allow|` +
    String.raw`lua\.\w+|set-var(?:-fmt)?\(txn\.filters\b))`,
);
const DIVERTS = new RegExp(
  String.raw`^(?:use_backend|${REQUEST_RULE} (?:un)?set-var(?:-fmt)?\(txn\.(?:path_match|host_match|backend_name|host|path)\b)`,
);
const REWRITES = /^http-request (?:(?:set|replace)-(?:pathq?|uri|query|method)|normalize-uri)\b/;

/** The bundled rules that reject a request give the access log one of these reasons. */
const REASONS =
  "ambiguous_path|backend_share|body_size|ciphers_unsupported|client_certificate|dot_segment|health_check|" +
  "https_redirect|invalid_host|invalid_path|misdirected|no_route|reload_pending|waf_\\w+|worker_replaced";

const BUNDLED_RULES = [
  new RegExp(String.raw`\{ str\((?:${REASONS})\),set-var\(txn\.reason\)`),
  // Internal names. Only users' rules get the variables haptic_fact_*, from base/route/hop-values.yaml.
  /\b(?:haptic_(?!fact_)|native_|waf_|nginx_blocked|on_shared_gateway)/,
  /\bvar\((?:txn\.(?:gateway_|error_|postgresql|body_limit|cache_key|client_list)|sess\.(?:clients|resumed))/,
  /\blua\.(?:(?:route|gateway|nginx|cache|session|postgresql)_|\w+_client_(?:list|cas)|join_cookies|count_degraded)/,
  // Overload, and steps that have not passed.
  /\{ var\(txn\.reason\) -m str overload \}| if \{ (?:be_conn gt \d+|var\(txn\.route_state\) -m found) \}(?: #|$)/,
  /reject (?:if is_closed|unless \{ req\.ssl_hello_type 1 \})$/,
  // Finding the route.
  /^use_backend %\[var\(txn\.backend_name\)\]$/,
  /\(txn\.host\) (?:req\.fhdr\(host,1\),host_only|req\.ssl_sni,lower$|ssl_fc_sni,lower$)/,
  /\(txn\.path\) .*(?:txn\.ambiguous_path|path_is_unusual)/,
  /\(txn\.(?:host_match|backend_name|path_match)[\w,]*\) var\(txn\.host[,)].*\/(?:host|ssl-passthrough|gateway-\w+)(?:-regex|-alias-regex)?\.map\)/,
  /\(txn\.backend_name[\w,]*\) var\(txn\.path_match\),field\(2,:\)$/,
  /\(txn\.path_match\) str\(BACKEND:internal_error:/,
  /unset-var\(txn\.backend_name\) if foreign_root\b/,
  /\/tcp-ports\.map\)$|^tcp-request content reject unless \{ var\(txn\.backend_name\) -m found \}$/,
];

export const linesOf = (text = ""): string[] => (text.match(/^\s*[^#\s].*/gm) ?? []).map((line) => line.trim());

function findRequiredFlag(rule: string): string | undefined {
  if (/ (?:unless|or|\|\|) /.test(rule)) return undefined;
  return /(?<!! ?)\{ var\(txn\.route_flags\) -m sub ,([^\s,]+), \}/.exec(rule)?.[1];
}

export function findOwnRules(lines: readonly string[]): OwnRule[] {
  const routingStart = lines.findIndex((line) => line.startsWith("http-request set-var(txn.path) "));
  return lines.flatMap((line, index) => {
    const rule = line.replaceAll(/\s+/g, " ");
    const diversion = DIVERTS.exec(rule) ?? (index < routingStart ? REWRITES.exec(rule) : null);
    const [action] = diversion ?? ENDS.exec(rule) ?? [];
    if (action === undefined || BUNDLED_RULES.some((pattern) => pattern.test(rule))) return [];
    return { action: action.replace(/\(.*/, ""), diverts: diversion !== null, flag: findRequiredFlag(rule) };
  });
}

export class ConfigRules {
  readonly #plan: RenderPlan;
  readonly #text: string;
  readonly #frontends = new Map<string, Frontend>();
  #binds: readonly string[] | undefined;

  constructor(plan: RenderPlan, text: string) {
    this.#plan = plan;
    this.#text = text;
  }

  #readSection(header: string): string[] {
    const start = this.#text.search(new RegExp(String.raw`^${header}(?!\S)`, "m"));
    if (start < 0) return [];
    const next = /^(?:frontend|backend|listen|defaults)\b/gm;
    next.lastIndex = start + 1;
    return linesOf(this.#text.slice(start, next.exec(this.#text)?.index)).slice(1);
  }

  ofFrontend(name: string): Frontend {
    return getOrInsert(this.#frontends, name, () => {
      const lines = [...this.#readSection("defaults haptic-base"), ...this.#readSection(`frontend ${name}`)];
      return {
        lines,
        own: findOwnRules(lines),
        replies: lines.filter((line) => /^(acl health_check|http-request redirect) /.test(line)),
      };
    });
  }

  /** The lines of a backend, after those of its profile. */
  ofBackend(name: string): string[] {
    const record = this.#plan.backends.get(name)?.record;
    if (record === undefined) return name.startsWith("haptic-tcp-closed-") ? ["tcp-request content reject"] : [];
    return [...linesOf(this.#plan.profiles.get(record.profile ?? "")?.text), ...linesOf(record.body)];
  }

  #listBinds(): readonly string[] {
    return (this.#binds ??= this.#text.match(/^\s*bind .*/gm) ?? []);
  }

  /** Whether the pod port's requests count as HTTPS without a handshake. ssl/offload.yaml has the names of such binds. */
  isOffloaded(podPort: number): boolean {
    return this.#listBinds().some((line) => line.includes(`:${podPort}"`) && / name (haptic-)?offload/.test(line));
  }

  /** The options that follow a crt-list in its `bind`. Each line of the list inherits them. */
  findBindOptions(crtList: string): string {
    return (
      this.#listBinds()
        .find((line) => line.includes(crtList))
        ?.split(crtList)[1]!
        .split("#")[0] ?? ""
    );
  }

  findDefaultBindOptions(): string {
    return this.#readSection("global")
      .filter((line) => line.startsWith("ssl-default-bind-options "))
      .join(" ");
  }
}
