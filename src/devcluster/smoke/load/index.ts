export { startLane, sumOf } from "./generator.ts";
export type { Answer, Lane, LanePlan, LaneReport, Target } from "./generator.ts";
