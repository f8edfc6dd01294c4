import type { Assembled, HAProxyTemplateConfig } from "../../config/index.ts";

/** A self-contained configuration: its libraries are inlined, and status and server-set metadata are left out. */
export function toMergedConfig(
  { apiVersion, kind, metadata: { name, namespace } }: HAProxyTemplateConfig,
  { spec }: Assembled,
): unknown {
  return { apiVersion, kind, metadata: { name, namespace }, spec };
}
