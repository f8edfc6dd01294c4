/** Prints the results. Each has a cluster's `kind` and `size`, the figures of each proxy, and the `failed` rows. */
import { comparisons, isMet } from "./targets.ts";

export const PROXY_KEYS = ["haptic", "awsLc", "traefik", "equal", "haproxy", "nginx"];

export const round = (value: number): number => (value >= 100 ? Math.round(value) : Number(value.toPrecision(3)));
const TITLES = {
  httproute: "HTTPRoutes",
  "listener-sets": "ListenerSets",
  fleet: "Ingresses on many pods",
  small: "Ingresses with values-small.yaml",
};
const titleOf = ({ kind, size }): string => `${size} ${TITLES[kind] ?? "Ingresses"}`;

export function printFigures(result): void {
  const rows = {};
  for (const proxy of PROXY_KEYS) {
    for (const [name, value] of Object.entries(result[proxy] ?? {})) {
      (rows[name] ??= {})[proxy] = round(value ?? Number.NaN);
    }
  }
  const phases = "cold start" in rows ? ", and the phases of a cold start count from its beginning" : "";
  console.log(`\n${titleOf(result)}; times are in ms${phases}`);
  console.table(rows);
}

export function printTargets(results): void {
  for (const result of results) {
    const [smallest] = results.filter(({ kind }) => kind === result.kind).sort((a, b) => a.size - b.size);
    const rows = {};
    for (const comparison of comparisons(result, smallest)) {
      const { name, value, baseline, atMost } = comparison;
      const compared = value / (baseline ?? 1);
      if (Number.isNaN(compared)) continue;
      rows[name] = {
        value: round(value),
        ...(baseline !== undefined && { baseline: round(baseline), ratio: round(compared) }),
        ...(atMost !== undefined && { target: `<= ${atMost}`, met: isMet(comparison) }),
      };
    }
    if (Object.keys(rows).length > 0) {
      console.log(`\nComparisons at ${titleOf(result)}; times are in ms`);
      console.table(rows, ["value", "baseline", "ratio", "target", "met"]);
    }
    if (result.failed.length > 0) console.log(`Failed at ${titleOf(result)}: ${result.failed.join(", ")}`);
  }
}

export function printRequests({ instructions, cpu }): void {
  if (instructions) {
    console.log("\nInstructions per request");
    const rowOf = ({ value, against, baseline, atMost, equalBaseline }) => ({
      value: round(value),
      against,
      ratio: round(value / baseline),
      ...(equalBaseline && { "to equal behavior": round(value / equalBaseline) }),
      ...(atMost && { target: `<= ${atMost}`, met: isMet({ value, baseline, atMost }) }),
    });
    console.table(Object.fromEntries(instructions.map((row) => [row.name, rowOf(row)])));
  }
  if (cpu) {
    console.log("\nCPU time per request in µs; the target is less than Traefik");
    const rounded = (figures) => Object.fromEntries(Object.entries(figures).map(([name, us]) => [name, round(us)]));
    console.table(Object.fromEntries(Object.entries(cpu).map(([route, figures]) => [route, rounded(figures)])));
  }
}
