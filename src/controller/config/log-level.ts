/** Applies `spec.logging.level` of the active configuration. */
import { logLevelOf } from "../../engine/config/index.ts";
import { isLogLevel } from "../../adapters/observe/index.ts";
import type { Feature } from "../actors/feature.ts";
import type { ControllerPorts } from "../ports.ts";
import type { Bus } from "../actors/bus.ts";
import type { IterationManager } from "./iteration-manager.ts";

interface LogLevelDeps {
  readonly ports: ControllerPorts;
  readonly bus: Bus;
  readonly iterations: IterationManager;
}

export function logLevelFeature({ ports: { logLevel }, iterations, bus }: LogLevelDeps): Feature {
  if (logLevel === undefined) return {};
  const initial = logLevel.get();
  let configured = initial;
  bus.subscribe("logLevel", ["ITERATION.ACCEPTED"], () => {
    const level = logLevelOf(iterations.serving?.config.assembled.spec ?? {}, { LOG_LEVEL: initial });
    // A level set through /debug/log-level lasts until the field itself changes.
    if (level !== configured && isLogLevel(level)) logLevel.set(level);
    configured = level;
  });
  return {};
}
