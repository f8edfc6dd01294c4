/** Finds the Services without a ready endpoint, for the HAProxyCfg's status. */
import type { BackendFinding } from "../../../engine/config/index.ts";
import type { RenderPlan } from "../../../engine/plan/types.ts";
import { isReady, objectOf } from "./failing-backends.ts";

const cache = new WeakMap<object, readonly BackendFinding[]>();

/** Only Services count, because other backends can have servers that the plan does not declare. */
export function listMissingEndpoints(plan: Pick<RenderPlan, "backends">): readonly BackendFinding[] {
  const known = cache.get(plan);
  if (known !== undefined) return known;
  const found: BackendFinding[] = [];
  for (const backend of plan.backends.values()) {
    const { name, servers, upstream, body = "" } = backend.record;
    if (upstream === undefined || servers.some(isReady) || /^\s*server/m.test(body)) continue;
    const object = objectOf(backend);
    const port = /:(\d+)$/.exec(upstream)?.[1];
    const message = `Port ${port} has no ready endpoint, so its requests fail.`;
    if (object.startsWith("Service ")) found.push({ name, object, reason: "NoEndpoints", severity: "error", message });
  }
  found.sort((a, b) => (a.name < b.name ? -1 : 1));
  cache.set(plan, found);
  return found;
}
