/** The tests of this folder, in two sizes: "whole" for `npm run stress rollout`, and the shorter "bounded" for CI. */
import { differentBaselines } from "./baselines.ts";
import { forcedReloads } from "./forced.ts";
import { rollingUpdate } from "./rolling.ts";
import { slowReload } from "./slow.ts";
import { memoryOfOldWorkers } from "./memory.ts";
import { BUSY, type Stage, type StageOptions } from "./stage.ts";

export type Extent = "whole" | "bounded";

interface Part {
  readonly name: string;
  readonly title: string;
  readonly stage: (extent: Extent) => StageOptions;
  /** Resolves with lines that report the measurements, or rejects with the violation. */
  readonly prove: (stage: Stage, extent: Extent) => Promise<string[]>;
}

const ROLLING = {
  whole: { pods: 100, paceMs: 500, rate: 1_700, seconds: 62, leastRequests: 100_000 },
  bounded: { pods: 20, paceMs: 200, rate: 1_000, seconds: 4, leastRequests: 3_000 },
} as const;
const FORCED = {
  whole: { reloads: 34, rate: 2_000, seconds: 60, leastRequests: 100_000 },
  bounded: { reloads: 4, rate: 800, seconds: 6, leastRequests: 3_000 },
} as const;
/** The pod's memory limit, for the agent and all HAProxy processes. */
const GIB = 1 << 30;
const MEMORY = {
  whole: { backends: 10_000, sockets: 50, seconds: 120, editMs: 5_000, renewed: 5, limit: GIB, mostWorkers: 5 },
  bounded: { backends: 200, sockets: 20, seconds: 8, editMs: 700, renewed: 4, limit: 0.375 * GIB, mostWorkers: 6 },
} as const;
/** With few backends, a worker is small, so the memory budget for old workers is small too. */
const FEW: StageOptions = { pods: 1, agentFlags: ["--reload-interval-min=1s", "--old-workers-memory=64Mi"] };
const HOLD_MS = { whole: 10_000, bounded: 2_000 } as const;

export const PARTS: readonly Part[] = [
  {
    name: "rolling",
    title: "a rolling update of backend pods under load causes no reload and no failed request",
    stage: () => BUSY,
    prove: (stage, extent) => rollingUpdate(stage, ROLLING[extent]),
  },
  {
    name: "forced",
    title: "reloads under load fail no HTTP/1.1 request, and refused HTTP/2 and HTTP/3 requests succeed on retry",
    stage: () => BUSY,
    prove: (stage, extent) => forcedReloads(stage, FORCED[extent]),
  },
  {
    name: "slow",
    title: "endpoint and host changes made during a slow HAProxy reload take effect once it finishes",
    stage: () => BUSY,
    prove: (stage, extent) => slowReload(stage, HOLD_MS[extent]),
  },
  {
    name: "baselines",
    title: "an HAProxy pod that missed several changes catches up in one update, and reloads only if needed",
    stage: () => BUSY,
    prove: (stage) => differentBaselines(stage),
  },
  {
    name: "memory",
    title: "repeated reloads with long-lived connections keep the pod within its memory limit",
    stage: (extent) => (extent === "whole" ? { pods: 1, agentFlags: [] } : FEW),
    prove: (stage, extent) => memoryOfOldWorkers(stage, MEMORY[extent]),
  },
];
