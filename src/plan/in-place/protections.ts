/**
 * Decides whether a loaded backend may stand in for one that needs a reload. It must have the same guards: rules that
 * can reject a request, such as authentication. Unknown rules are assumed to be guards. A profile is a named `defaults`
 * section that backends share.
 */
import type { BackendRecord, RenderPlan, ServerRecord } from "../types.ts";

/**
 * The lines that count as rules. They include `server` lines, because a server can point to an internal frontend that
 * holds the actual guard.
 */
const RULE = /^(acl|filter|server|use-server|redirect|(http|tcp)-(request|response|after-response))\s/;
const HARMLESS_ACTIONS = ["set-timeout", "disable-l7-retry", "wait-for-body", "inspect-delay", "content accept"];
const isHarmless = (rule: string): boolean => {
  const action = rule.slice(rule.indexOf(" ") + 1);
  return HARMLESS_ACTIONS.some((harmless) => action.startsWith(harmless));
};

const TLS_KEYWORD = /(?<=^|\s)(ssl|verify required|(ca-file|crl-file|verifyhost|sni) \S+)(?=\s|$)/g;

function rulesIn(text: string): string[] {
  return text
    .split("\n")
    .map((line) => line.trim().replaceAll(/\s+/g, " "))
    .filter((line) => RULE.test(line) && !isHarmless(line));
}

const profileOf = ({ profile = "" }: BackendRecord, plan: RenderPlan): string => plan.profiles.get(profile)?.text ?? "";
const modeOf = (profile: string): string => /^\s*mode (\S+)/m.exec(profile)?.[1] ?? "";

/** The rules that all profiles of a mode have, by mode. */
function sharedRules(plan: RenderPlan): Map<string, string[]> {
  const shared = new Map<string, string[]>();
  for (const { text } of plan.profiles.values()) {
    const rules = rulesIn(text);
    shared.set(modeOf(text), shared.get(modeOf(text))?.filter((rule) => rules.includes(rule)) ?? rules);
  }
  return shared;
}

function tlsKeywordsOf(record: BackendRecord, server: ServerRecord, plan: RenderPlan): string[] {
  const defaults = profileOf(record, plan).match(/^\s*default-server\s.*/gm) ?? [];
  const keywords = [...defaults, record.defaultServer, server.extra].join(" ").replaceAll(/\s+/g, " ");
  return keywords.match(TLS_KEYWORD) ?? [];
}

const includesAll = (held: readonly string[], needed: readonly string[]): boolean =>
  needed.every((each) => held.includes(each));

/** Compares backends that the worker has loaded from `running` with those of `next`. */
export class Protections {
  readonly #running: RenderPlan;
  readonly #next: RenderPlan;
  #shared: Map<string, string[]> | undefined;

  constructor(running: RenderPlan, next: RenderPlan) {
    this.#running = running;
    this.#next = next;
  }

  /**
   * Whether `loaded` has the rules of `planned`. Rules common to all profiles are exempt, because a change to them
   * would otherwise take every route out of service until the reload.
   */
  hasRules(loaded: BackendRecord, planned: BackendRecord): boolean {
    const profile = profileOf(planned, this.#next);
    const held = rulesIn(`${profileOf(loaded, this.#running)}\n${loaded.body ?? ""}`);
    const missing = rulesIn(`${profile}\n${planned.body ?? ""}`).filter((rule) => !held.includes(rule));
    return (
      missing.length === 0 ||
      includesAll((this.#shared ??= sharedRules(this.#next)).get(modeOf(profile)) ?? [], missing)
    );
  }

  hasTls(loaded: BackendRecord, server: ServerRecord, planned: BackendRecord, plannedServer: ServerRecord): boolean {
    return includesAll(tlsKeywordsOf(loaded, server, this.#running), tlsKeywordsOf(planned, plannedServer, this.#next));
  }

  /** Whether `loaded` enforces everything that `planned` does. */
  covers(loaded: BackendRecord, planned: BackendRecord): boolean {
    const needed = [...new Set(planned.servers.flatMap((server) => tlsKeywordsOf(planned, server, this.#next)))];
    return (
      this.hasRules(loaded, planned) &&
      loaded.servers.every((server) => includesAll(tlsKeywordsOf(loaded, server, this.#running), needed))
    );
  }
}
