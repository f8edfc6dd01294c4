/** The annotations, Helm values and defaults in which Go HAPTIC differs. */
import { readFileSync } from "node:fs";
import { packagePath } from "../../../../common/package-path.ts";
import { parseYaml } from "../../../../engine/manifest/index.ts";
import type { Finding } from "../types.ts";

export interface Difference {
  readonly note: string;
  readonly status?: Finding["status"];
  readonly security?: boolean;
}

/** The content of charts/haptic/files/migrate-go.yaml. */
interface Catalog {
  readonly controller: string;
  readonly annotations: Record<string, (Difference & { value?: string; use?: string; unless?: string[] })[]>;
  readonly renamed: Record<string, string>;
  readonly omitted: Record<string, Difference>;
  readonly protective: string;
  readonly defaults: Record<string, Difference & { value?: unknown }>;
  readonly beside: object;
}

export const loadGoCatalog = (): Catalog =>
  parseYaml(readFileSync(packagePath("charts/haptic/files/migrate-go.yaml"), "utf8"))[0] as Catalog;

export function findingOf(
  object: string,
  key: string,
  { note, status = "different", security = false }: Difference,
): Finding {
  return { object, key, status, message: note, security, ...(security && { status: "lost", impact: "exposed" }) };
}
