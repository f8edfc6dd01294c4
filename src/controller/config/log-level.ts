/** Applies `spec.logging.level` of the active configuration. */
import { logLevelOf } from "../../engine/config/index.ts";
import { isLogLevel } from "../../adapters/observe/index.ts";
import type { Feature } from "../actors/feature.ts";
import type { ControllerServices } from "../services.ts";

export function logLevelFeature({ ports: { logLevel }, iterations, bus }: ControllerServices): Feature {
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
