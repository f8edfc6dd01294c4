export { startLane, sumOf } from "./generator.ts";
export type { Answer, LoadGenerator, LanePlan, LaneReport, Target } from "./generator.ts";
