/**
 * `haptic dev` runs pods as local processes, each in a directory of its own instead of the configured base directory.
 */
import { posix } from "node:path";
import { dataplaneOf, toTemplateSources } from "../../engine/config/index.ts";
import type { Assembled } from "../../engine/config/index.ts";

const DIRECTIVE = String.raw`default-path\s+origin|stats\s+socket`;

/**
 * Points `default-path origin` and `stats socket` at HAProxy's working directory, where they name the base directory.
 */
export function withRelativeBaseDir(assembled: Assembled): Assembled {
  const { spec } = assembled;
  // Skip paths that start with an environment variable, because they relocate themselves.
  const needed = new RegExp(String.raw`(?:${DIRECTIVE})\s+"?[/{]`);
  if (spec.haproxyConfig === undefined || !toTemplateSources(assembled).some(({ text }) => needed.test(text))) {
    return assembled;
  }
  const baseDir = posix.dirname(dataplaneOf(spec).mapsDir);
  const params = {
    pattern: String.raw`^(\s*(?:${DIRECTIVE})\s+"?)\Q${baseDir}\E([/"\s]|$)`,
    replace: "${1}/proc/self/cwd${2}",
  };
  const postProcessing = [...(spec.haproxyConfig.postProcessing ?? []), { type: "regex_replace" as const, params }];
  return { ...assembled, spec: { ...spec, haproxyConfig: { ...spec.haproxyConfig, postProcessing } } };
}
