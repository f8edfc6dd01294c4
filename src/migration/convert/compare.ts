/** Sends the same requests to both forms, and lists the differences. */
import { describeProbe, type Probe } from "./probes.ts";
import type { Outcome, Proxy } from "./proxy.ts";
import type { Difference } from "./types.ts";

const isServed = ({ status }: Outcome): boolean => status === "200";

function lacksGuard(field: string, before: Outcome, after: Outcome): boolean {
  const present = new Set(after[field]?.split("; "));
  return (
    field.endsWith("guards") && (before[field] ?? "").split("; ").some((guard) => guard !== "" && !present.has(guard))
  );
}

function differingFields(probe: Probe, before: Outcome, after: Outcome): string[] {
  if (probe.guardOnly) return isServed(after) && !isServed(before) ? ["status"] : [];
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
      for (const field of differingFields(probe, before, after)) {
        const isExposed = isServed(after) && (field === "status" || lacksGuard(field, before, after));
        const difference = {
          request: describeProbe(probe),
          field,
          ingress: before[field],
          gateway: after[field],
          isExposed,
        };
        if (!found.has(`${field} ${isExposed}`)) found.set(`${field} ${isExposed}`, difference);
      }
    }
    return [...found.values()].sort((a, b) => Number(b.isExposed) - Number(a.isExposed));
  }
}
