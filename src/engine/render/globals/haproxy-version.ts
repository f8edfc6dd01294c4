/**
 * Provides `extraContext.haproxyVersion`: the major and minor version of the oldest HAProxy among the pods, unless the
 * configuration sets that key itself.
 */
import type { Program } from "../compile/program.ts";
import type { RenderContext } from "../types.ts";

type Settings = Readonly<Record<string, unknown>>;

/** For each HAProxy version, newest first, a capability that first appeared in it. */
const SERIES = [
  ["supports_http_hardening", "3.5"],
  ["supports_dynamic_backends", "3.4"],
  ["supports_automatic_sni", "3.3"],
  ["supports_crt_list", "3.2"],
] as const;

/**
 * Returns a function that adds `haproxyVersion` to the settings, if any template mentions it. Its result is cached per
 * version.
 */
export function withHaproxyVersion(
  { options }: Program,
  settings: Settings,
): (capabilities: RenderContext["capabilities"]) => Settings {
  if (
    Object.hasOwn(settings, "haproxyVersion") ||
    !options.sources.some(({ text }) => text.includes("haproxyVersion"))
  ) {
    return () => settings;
  }
  const forVersion = (haproxyVersion: string): Settings => Object.freeze({ ...settings, haproxyVersion });
  const variants = SERIES.map(([capability, version]) => [capability, forVersion(version)] as const);
  const oldest = forVersion("3.0");
  return (capabilities) => variants.find(([capability]) => capabilities[capability])?.[1] ?? oldest;
}
