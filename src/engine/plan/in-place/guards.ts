/**
 * Compares the guards of a loaded backend with those of one that needs a reload. A guard is a rule that can reject a
 * request, such as an allow list, or the verification of a server's certificate. Every rule counts as one unless a
 * template has marked it, or its action is known not to be one.
 */
import { valuesOf } from "../files/maps.ts";
import { pemBlocks } from "../files/pem.ts";
import { isServerLine } from "../plan.ts";
import { parseSettingLookup, settingsMapsIn } from "../settings.ts";
import { isMarkedNoGuard } from "../structure.ts";
import type { BackendRecord, PlanFile, RenderPlan, ServerRecord } from "../types.ts";
import type { WorkerView } from "./worker-view.ts";

/** A backend, preceded by its relays: the backends that only forward requests to it. */
export type Chain = readonly BackendRecord[];

/** `server` lines count as rules, because a server can point to an internal frontend that holds the actual guard. */
const RULE = /^(acl|filter|server|use-server|redirect|(http|tcp)-(request|response|after-response))\s/;
const HARMLESS_ACTION = /^\S+ (set-timeout|disable-l7-retry|wait-for-body|inspect-delay|content accept)/;

/** The name of a revocation list is left out, because the previous list applies until the reload. */
const TLS_KEYWORD = /(?<=^|\s)(ssl|verify required|crl-file|(ca-file|verifyhost|sni) \S+)(?=\s|$)/g;
/** The other keywords that decide how a connection to a server is made. */
const PROTOCOL_KEYWORD = /(?<=^|\s)(send-proxy\S*|(crt|crl-file|proto|alpn) \S+)(?=\s|$)/g;

const linesOf = (text: string): string[] => text.split("\n").map((line) => line.trim().replaceAll(/\s+/g, " "));

const isGuard = (line: string): boolean =>
  RULE.test(line) && !isMarkedNoGuard(line) && !HARMLESS_ACTION.test(line) && parseSettingLookup(line) === undefined;

const includesAll = (present: readonly string[], needed: readonly string[]): boolean =>
  needed.every((each) => present.includes(each));

/** Reads the rules and settings of one set of backends: those that the worker has loaded, or the planned ones. */
class BackendReader {
  readonly #plan: RenderPlan;
  readonly #settingOf: (path: string, backend: string) => string | undefined;
  readonly #profileLines = new Map<string, readonly string[]>();
  readonly #rules = new WeakMap<BackendRecord, readonly string[]>();
  readonly #sharedRules = new Map<string, readonly string[]>();

  constructor(plan: RenderPlan, settingOf: (path: string, backend: string) => string | undefined) {
    this.#plan = plan;
    this.#settingOf = settingOf;
  }

  /** The directives of the backend's profile, then its own. */
  lines({ profile = "", body = "", forwardsTo }: BackendRecord): string[] {
    const bodyLines = linesOf(body).filter((line) => forwardsTo === undefined || !isServerLine(line));
    return [...this.#linesOfProfile(profile), ...bodyLines];
  }

  mode(record: BackendRecord): string {
    return record.mode ?? modeIn(this.#linesOfProfile(record.profile ?? ""));
  }

  /** The backend's guard rules, and its values for the settings that they read. */
  rules(record: BackendRecord): readonly string[] {
    const cached = this.#rules.get(record);
    if (cached !== undefined) return cached;
    const lines = this.lines(record);
    const rules = lines.filter(isGuard);
    const mapsReadThroughVariables = lines
      .flatMap((line) => parseSettingLookup(line) ?? [])
      .filter(({ variable }) => rules.some((rule) => rule.includes(`(${variable})`)))
      .map(({ path }) => path);
    const settings = [...mapsReadThroughVariables, ...rules.flatMap(settingsMapsIn)]
      .map((path) => [path, this.#settingOf(path, record.name)])
      .flatMap(([path, value]) => (value === undefined ? [] : `${path} ${value}`));
    this.#rules.set(record, [...rules, ...settings]);
    return this.rules(record);
  }

  /** The guard rules that all profiles of the backend's mode have. */
  sharedRules(record: BackendRecord): readonly string[] {
    const mode = this.mode(record);
    let shared = this.#sharedRules.get(mode);
    if (shared === undefined) {
      const [first = [], ...others] = [...this.#plan.profiles.values()]
        .map(({ name }) => this.#linesOfProfile(name))
        .filter((lines) => modeIn(lines) === mode);
      shared = first.filter((line) => isGuard(line) && others.every((lines) => lines.includes(line)));
      this.#sharedRules.set(mode, shared);
    }
    return shared;
  }

  /** The matching keywords that apply to these servers, including those of `default-server` lines. */
  keywords(pattern: RegExp, record: BackendRecord, servers: readonly ServerRecord[]): string[] {
    const defaults = this.#linesOfProfile(record.profile ?? "").filter((line) => line.startsWith("default-server "));
    const texts = servers.map(({ extra }) => [...defaults, record.defaultServer, extra].join(" "));
    return [...new Set(texts.flatMap((text) => text.replaceAll(/\s+/g, " ").match(pattern) ?? []))];
  }

  #linesOfProfile(name: string): readonly string[] {
    let lines = this.#profileLines.get(name);
    if (lines === undefined) this.#profileLines.set(name, (lines = linesOf(this.#plan.profiles.get(name)?.text ?? "")));
    return lines;
  }
}

const modeIn = (lines: readonly string[]): string => lines.find((line) => line.startsWith("mode "))?.slice(5) ?? "";

const mapValue = (plan: RenderPlan, path: string, key: string): string | undefined =>
  valuesOf(plan.files.get(path)?.blocks ?? [], key)[0];

/** Empty for a file whose content a new leader does not have. */
const certificatesOf = (file: PlanFile | undefined): string[] =>
  pemBlocks(Buffer.concat((file?.blocks ?? []).map(({ bytes }) => bytes))).map(({ text }) => text);

export class BackendGuards {
  readonly #loaded: BackendReader;
  readonly #planned: BackendReader;
  readonly #fileAt: (path: string) => PlanFile | undefined;

  constructor(next: RenderPlan, { running, base, files, entries }: WorkerView) {
    this.#fileAt = (path) => files.get(path) ?? next.files.get(path) ?? base.files.get(path);
    this.#planned = new BackendReader(next, (path, name) => mapValue(next, path, name));
    // A removed backend keeps its settings until the reload.
    this.#loaded = new BackendReader(running, (path, name) => {
      if (next.backends.get(name) !== undefined) return mapValue(next, path, name);
      const override = entries.get(path)?.get(name);
      return override === undefined ? mapValue(base, path, name) : override.actual;
    });
  }

  /**
   * Whether `loaded` has the rules of `planned`. Rules common to all profiles are exempt, because a change to them
   * would otherwise take every route out of service until the reload.
   */
  hasRules(loaded: Chain, planned: Chain): boolean {
    return hasRulesOf(this.#loaded, loaded, this.#planned, planned);
  }

  /** Whether `server` in the loaded backend verifies TLS at least as strictly as the planned server. */
  hasTls(loaded: BackendRecord, server: ServerRecord, planned: BackendRecord, plannedServer: ServerRecord): boolean {
    const needed = this.#planned.keywords(TLS_KEYWORD, planned, [plannedServer]);
    return this.#isAsStrict(this.#loaded.keywords(TLS_KEYWORD, loaded, [server]), needed);
  }

  /** Whether `loaded` enforces everything that `planned` does. */
  covers(loaded: Chain, planned: Chain): boolean {
    const loadedLast = loaded.at(-1)!;
    const plannedLast = planned.at(-1)!;
    const needed = this.#planned.keywords(TLS_KEYWORD, plannedLast, plannedLast.servers);
    return (
      this.hasRules(loaded, planned) &&
      loadedLast.servers.every((server) =>
        this.#isAsStrict(this.#loaded.keywords(TLS_KEYWORD, loadedLast, [server]), needed),
      )
    );
  }

  /**
   * Whether `loaded` can take requests that were never its own: it has exactly the guards of `planned`, and connects to
   * servers in the same way. It may differ in timeouts, retries, balancing and the like.
   */
  isEquivalent(loaded: Chain, planned: Chain): boolean {
    const loadedLast = loaded.at(-1)!;
    const plannedLast = planned.at(-1)!;
    const connectsAlike = [TLS_KEYWORD, PROTOCOL_KEYWORD].every((pattern) => {
      const present = this.#loaded.keywords(pattern, loadedLast, loadedLast.servers);
      const needed = this.#planned.keywords(pattern, plannedLast, plannedLast.servers);
      return present.length === needed.length && includesAll(present, needed);
    });
    return (
      (connectsAlike || loadedLast.servers.length === 0 || plannedLast.servers.length === 0) &&
      this.#loaded.mode(loaded[0]!) === this.#planned.mode(planned[0]!) &&
      this.hasRules(loaded, planned) &&
      hasRulesOf(this.#planned, planned, this.#loaded, loaded)
    );
  }

  /** The number of directives that only one of the two has. */
  distance(loaded: Chain, planned: Chain): number {
    const present = new Set(loaded.flatMap((record) => this.#loaded.lines(record)));
    return present.symmetricDifference(new Set(planned.flatMap((record) => this.#planned.lines(record)))).size;
  }

  /** Whether the TLS keywords `present` are as strict as `needed`. A CA file is, if the needed one only adds CAs to it. */
  #isAsStrict(present: readonly string[], needed: readonly string[]): boolean {
    const casOf = (keyword: string): string[] =>
      keyword.startsWith("ca-file ") ? certificatesOf(this.#fileAt(keyword.slice("ca-file ".length))) : [];
    return needed.every((keyword) => {
      if (present.includes(keyword)) return true;
      const trusted = present.flatMap(casOf);
      return trusted.length > 0 && includesAll(casOf(keyword), trusted);
    });
  }
}

/** Whether `chain` has every guard rule of `required`, apart from the rules that all profiles share. */
function hasRulesOf(reader: BackendReader, chain: Chain, requiredReader: BackendReader, required: Chain): boolean {
  const present = new Set(chain.flatMap((record) => reader.rules(record)));
  return required.every((record) =>
    requiredReader
      .rules(record)
      .every((rule) => present.has(rule) || requiredReader.sharedRules(record).includes(rule)),
  );
}
