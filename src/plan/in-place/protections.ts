/** Decides whether a loaded backend may serve in place of one that only a reload brings. Unknown rules count as guards. */
import type { BackendRecord, RenderPlan, ServerRecord } from "../types.ts";

/** A `server` line in the body can lead to a frontend that holds the actual guard. */
const RULE = /^(acl|filter|server|use-server|redirect|(http|tcp)-(request|response|after-response))\s/;
const HARMLESS_ACTIONS = ["set-timeout", "disable-l7-retry", "wait-for-body", "inspect-delay", "content accept"];
const isHarmless = (rule: string): boolean => {
  const action = rule.slice(rule.indexOf(" ") + 1);
  return HARMLESS_ACTIONS.some((harmless) => action.startsWith(harmless));
};

const TLS_KEYWORD = /(?<=^|\s)(ssl|verify required|(ca-file|crl-file|verifyhost|sni) \S+)(?=\s|$)/g;

function rulesOf({ profile = "", body = "" }: BackendRecord, plan: RenderPlan): string[] {
  return `${plan.profiles.get(profile)?.text ?? ""}\n${body}`
    .split("\n")
    .map((line) => line.trim().replaceAll(/\s+/g, " "))
    .filter((line) => RULE.test(line) && !isHarmless(line));
}

function tlsKeywordsOf(record: BackendRecord, server: ServerRecord, plan: RenderPlan): string[] {
  const defaults = plan.profiles.get(record.profile ?? "")?.text.match(/^\s*default-server\s.*/gm) ?? [];
  const keywords = [...defaults, record.defaultServer, server.extra].join(" ").replaceAll(/\s+/g, " ");
  return keywords.match(TLS_KEYWORD) ?? [];
}

const includesAll = (held: readonly string[], needed: readonly string[]): boolean =>
  needed.every((each) => held.includes(each));

/** Compares backends that the worker has loaded from `running` with those of `next`. */
export class Protections {
  readonly #running: RenderPlan;
  readonly #next: RenderPlan;

  constructor(running: RenderPlan, next: RenderPlan) {
    this.#running = running;
    this.#next = next;
  }

  hasRules(loaded: BackendRecord, planned: BackendRecord): boolean {
    return includesAll(rulesOf(loaded, this.#running), rulesOf(planned, this.#next));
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
