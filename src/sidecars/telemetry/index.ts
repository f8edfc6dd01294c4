export { runTelemetry } from "./run.ts";
