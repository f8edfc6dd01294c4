export { startLane, sumOf } from "./generator.ts";
export type { Answer, LoadGenerator, LanePlan, LaneReport, Target } from "./types.ts";
