/** Chooses edits, and the delays under which they are played. */
import { generator, sampleOf } from "../../../support/random.ts";
import { EDITS } from "./edits.ts";
import { Release } from "./release.ts";
import { SERIES } from "./series.ts";

export interface Choice {
  /** A key of `EDITS` or `SERIES`. */
  readonly edit: string;
  readonly path?: string;
  /** Helm writes by kind, and `kubectl apply --prune` in the order of the files. Both delete last. */
  readonly tool?: "helm" | "kubectl";
  /** For the order of the files. */
  readonly seed?: number;
}

export interface Scenario extends Choice {
  readonly latencyMs: number;
  /** What has just happened to another tenant's edit. */
  readonly after?: "a slow read" | "a refused read";
  /** Only a series goes without it by default. */
  readonly usesWebhook?: boolean;
}

export const OVERDUE_MS = 5_000;

export const describeChoice = ({ edit, path, tool }: Choice): string =>
  edit in SERIES ? edit : `${edit} ${path} with ${tool}`;

export function describeScenario(scenario: Scenario): string {
  const { latencyMs, after, usesWebhook } = scenario;
  const circumstances = `${after === undefined ? "" : ` after ${after}`}${usesWebhook ? " through the webhook" : ""}`;
  return `at ${latencyMs} ms, ${describeChoice(scenario)}${circumstances}`;
}

const newRoute = { edit: "addRouteWithBodyLimit", path: "/upload", tool: "helm", latencyMs: 400 } as const;

/** The short form of `whole-edits.test.ts` runs only the first. */
export const FIXED_SCENARIOS: readonly Scenario[] = [
  ...Object.keys(SERIES).map((edit) => ({ edit, latencyMs: 400 })),
  { edit: "syncRoutesWithPolicies", latencyMs: 400, usesWebhook: true },
  // All their writes arrive during one hold.
  { edit: "guardIngressBeforeItsService", latencyMs: 1_200 },
  { edit: "guardPathBeforeThePolicyOfItsRoute", latencyMs: 1_200 },
  { edit: "syncRoutesWithKeys", latencyMs: OVERDUE_MS },
  { edit: "switchServiceAndRelabel", latencyMs: OVERDUE_MS },
  { ...newRoute, after: "a slow read" },
  { ...newRoute, after: "a refused read" },
];

export function randomScenarios(seed: number, count: number): Scenario[] {
  const random = generator(seed);
  const pick = (items) => sampleOf(random, items, 1)[0];
  return sampleOf(random, Object.keys(EDITS), count).map((edit) => ({
    edit,
    path: pick(Object.keys(new Release("any").rules)),
    tool: pick(["helm", "kubectl"]),
    seed,
    latencyMs: pick([0, 400, 400, OVERDUE_MS]),
    after: pick([undefined, undefined, "a slow read", "a refused read"]),
  }));
}
