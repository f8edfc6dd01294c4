/** Keeps what the agents report about each route's requests. It adds the findings that a backend's counters lack. */
import { parseRouteId } from "../../../common/route-format.ts";
import type { RouteEnding, RouteOutcome } from "../../../agent/api.ts";
import type { BackendFinding } from "../../../engine/config/index.ts";
import type { PlanBackend } from "../../../engine/plan/types.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";
import { isReady } from "./failing-backends.ts";
import { isBackendCause, isPodCause, type Verdict } from "./request-findings.ts";
import { WINDOW_MS } from "./request-history.ts";
import { classifyEnding } from "./route-endings.ts";
import { RouteHistory } from "./route-history.ts";

/** Finds a watched object by `Kind namespace/name`. */
export type FindObject = (name: string) => KubeObject | undefined;

const MAX_NAMED_PODS = 3;
const NO_SERVER = "";
const SERVER_FAILURES: ReadonlySet<string> = new Set(["connection", "response", "pod", "grpc"]);

/** `Kind namespace/name` for a route id, which has the kind in lower case. */
function objectOfRoute(id: string): string {
  const { kind, namespace, name } = parseRouteId(id);
  const known = kind
    .replace(/^ingress$/, "Ingress")
    .replace(/^ingressroute$/, "IngressRoute")
    .replace(/^(http|grpc)route$/, (_, protocol: string) => `${protocol.toUpperCase()}Route`);
  return name === undefined ? `Route ${id}` : `${known} ${namespace}/${name}`;
}

export class RouteOutcomes {
  readonly histories = new Map<string, RouteHistory>();
  /** When each server last failed a request, by backend. */
  readonly #failedAt = new Map<string, Map<string, number>>();

  add(outcomes: readonly RouteOutcome[], at: number, findObject?: FindObject): void {
    for (const [id, own] of Map.groupBy(outcomes, ({ route }) => route)) {
      if (!this.histories.has(id)) this.histories.set(id, new RouteHistory());
      this.histories.get(id)!.add(own, at, findObject?.(objectOfRoute(id))?.metadata);
      for (const { endings = [] } of own) for (const ending of endings) this.#noteServer(ending, at);
    }
  }

  /** The servers whose requests have failed recently. */
  failedServers(backend: string): ReadonlySet<string> {
    return new Set(this.#failedAt.get(backend)?.keys());
  }

  /** Names DNS or the pods, if the failures come from them alone. */
  refine(verdict: Verdict, { record }: PlanBackend): Verdict {
    const failed = this.failedServers(record.name);
    const ready = record.servers.filter(isReady);
    const isOnlyNames = ready.every(({ extra = "" }) => extra.includes("init-addr"));
    if (verdict.reason === "ConnectionFailed" && isOnlyNames && failed.size === 1 && failed.has(NO_SERVER)) {
      const message = `${verdict.message.split(":")[0]}: DNS gives no usable address for the Service's name.`;
      return { ...verdict, reason: "NameNotResolved", message };
    }
    const pods = ready.filter(({ name }) => failed.has(name)).map(({ name }) => name);
    if (pods.length === 0 || pods.length < failed.size) return verdict;
    if (pods.length === ready.length || pods.length > MAX_NAMED_PODS) return verdict;
    return { ...verdict, message: `${verdict.message} Of ${ready.length} pods, only ${pods.join(" and ")} failed.` };
  }

  /**
   * Returns the findings of backends and routes, one for each outage. `usable` returns a backend unless it has a more
   * exact finding, such as one about its endpoints.
   */
  judge(
    now: number,
    ofBackends: ReadonlyMap<string, BackendFinding>,
    usable: (backend: string) => PlanBackend | undefined,
    isDown: (backend: string) => boolean,
  ): BackendFinding[] {
    const verdicts: { id: string; verdict: Verdict; backends: readonly string[] }[] = [];
    for (const [id, history] of this.histories) {
      if (history.requests.isEmpty(now)) this.histories.delete(id);
      let verdict = history.judge(now);
      if (verdict === undefined) continue;
      const { reason } = verdict;
      const backends = isPodCause(reason) ? history.backends : [];
      const [backend, ...others] = backends.flatMap((name) => usable(name) ?? []);
      if (backend === undefined && (isBackendCause(reason) || backends.some(isDown))) {
        history.requests.forgetFailures();
        continue;
      }
      if (backend !== undefined && others.length === 0 && (isBackendCause(reason) || reason === "GRPCErrors")) {
        verdict = this.refine(verdict, backend);
      }
      verdicts.push({ id, verdict, backends });
    }
    // A route's error replaces its backend's warning. Otherwise the backend's finding stands for all of its routes.
    const replaced = new Set(
      verdicts.flatMap(({ verdict, backends }) => (verdict.severity === "error" ? backends : [])),
    );
    const kept = new Map([...ofBackends].filter(([name, { severity }]) => severity === "error" || !replaced.has(name)));
    const found = [...kept.values()];
    for (const { id, verdict, backends } of verdicts) {
      if (!backends.some((name) => kept.has(name))) found.push({ name: id, object: objectOfRoute(id), ...verdict });
    }
    for (const [backend, servers] of this.#failedAt) {
      for (const [server, at] of servers) if (now - at > WINDOW_MS) servers.delete(server);
      if (servers.size === 0) this.#failedAt.delete(backend);
    }
    return found;
  }

  #noteServer(ending: RouteEnding, at: number): void {
    if (!SERVER_FAILURES.has(classifyEnding(ending))) return;
    const servers = this.#failedAt.get(ending.backend) ?? new Map<string, number>();
    this.#failedAt.set(ending.backend, servers.set(ending.server ?? NO_SERVER, at));
  }
}
