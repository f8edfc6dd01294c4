/** Sends the same requests to both forms, and lists the differences. */
import { type Answer, isExposed } from "../exposure.ts";
import { describeProbe, type Probe } from "./probes.ts";
import type { Outcome, Proxy } from "./proxy.ts";
import type { Difference } from "./types.ts";

const isServed = ({ status }: Outcome): boolean => status === "200";

const answerOf = (outcome: Outcome): Answer => ({
  status: outcome["status"]!.replace("no response", "closed"),
  location: outcome["response header location"],
  isFromProxy: !Object.keys(outcome).some((field) => field.startsWith("upstream ")),
});

const opens = ({ scheme, host, target }: Probe, before: Outcome, after: Outcome): boolean =>
  isExposed(answerOf(before), answerOf(after), `${scheme}://${host}${target}`);

function lacksGuard(field: string, before: Outcome, after: Outcome): boolean {
  const present = new Set(after[field]?.split("; "));
  return (
    field.endsWith("guards") && (before[field] ?? "").split("; ").some((guard) => guard !== "" && !present.has(guard))
  );
}

function differingFields(probe: Probe, before: Outcome, after: Outcome): string[] {
  // An Ingress with a snippet refuses some spellings of a path even if it guards nothing.
  if (probe.guardOnly && probe.mayBeAmbiguous && before["status"] === "400") return [];
  if (probe.guardOnly) return opens(probe, before, after) ? ["status"] : [];
  if (before["status"] !== after["status"]) return ["status"];
  const isWeighted = (outcome: Outcome, field: string): boolean =>
    field.endsWith(" Service") && (probe.weighted ?? []).some((name) => outcome[field]?.includes(`/${name}:`));
  return Object.keys({ ...before, ...after }).filter((field) => {
    // A rejected request has met only some of the guards, and in either order.
    if (field === "guards" && !isServed(before)) return false;
    return before[field] !== after[field] && !(isWeighted(before, field) && isWeighted(after, field));
  });
}

export class Comparison {
  /** The hosts whose routes, unlike their Ingress, need a TLS connection for that very host. */
  readonly needingOwnSNI = new Set<string>();
  readonly #ingresses: Proxy;
  readonly #outcomes = new Map<string, Outcome>();

  constructor(ingresses: Proxy) {
    this.#ingresses = ingresses;
  }

  /** Returns the first difference of each field, the worst first. */
  async compare(gateway: Proxy, probes: readonly Probe[]): Promise<Difference[]> {
    const found = new Map<string, Difference>();
    for (const probe of probes) {
      const key = JSON.stringify(probe);
      const [before, after] = await Promise.all([
        this.#outcomes.get(key) ?? this.#ingresses.observe(probe),
        gateway.observe(probe),
      ]);
      this.#outcomes.set(key, before);
      if (probe.serverName !== undefined && isServed(before) && !isServed(after)) this.needingOwnSNI.add(probe.host);
      for (const field of differingFields(probe, before, after)) {
        const exposes =
          field === "status" ? opens(probe, before, after) : isServed(after) && lacksGuard(field, before, after);
        const difference = {
          request: describeProbe(probe),
          field,
          ingress: before[field],
          gateway: after[field],
          isExposed: exposes,
        };
        if (!found.has(`${field} ${exposes}`)) found.set(`${field} ${exposes}`, difference);
      }
    }
    return [...found.values()].sort((a, b) => Number(b.isExposed) - Number(a.isExposed));
  }
}
