export { startLane, sumOf } from "./generator.ts";
export type { LoadResponse, LoadGenerator, LanePlan, LaneReport, Target } from "./types.ts";
