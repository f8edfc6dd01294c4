/** Finds the Ingresses that break an enforced governance rule on their hosts or TLS. */
import { getPath, isRecord } from "../../common/json.ts";
import type { KubeObject } from "../../engine/stores/index.ts";
import type { Loaded } from "../../toolkit/input/loading.ts";
import { settingsOf } from "../../toolkit/input/settings.ts";
import { listObjects, renderEvents } from "./render-events.ts";

function isOnHostsOrTls(rule: unknown): boolean {
  if (!isRecord(rule) || rule["enabled"] !== true || rule["enforcement"] === "audit") return false;
  const { resource, satisfiedBy, path } = rule;
  return resource === "ingresses" && (satisfiedBy === "tls" || (typeof path === "string" && /\bhost\W*$/.test(path)));
}

/** As `Kind namespace/name`. Undefined if the objects cannot be rendered. */
export async function findRuleBreakers(loaded: Loaded, objects: readonly KubeObject[]): Promise<string[] | undefined> {
  const rules = getPath(settingsOf(loaded.spec), "governance", "rules");
  const names = isRecord(rules) ? Object.keys(rules).filter((name) => isOnHostsOrTls(rules[name])) : [];
  if (names.length === 0) return [];
  const events = await renderEvents(loaded, objects);
  const broken = events?.filter(
    ({ reason, message }) =>
      reason === "GovernanceViolation" && names.some((name) => message.startsWith(`Rule ${name}: `)),
  );
  return broken && listObjects(broken);
}
