/**
 * Keeps what the agents report about each route's requests, and merges the routes' findings with those of the backends,
 * so that an outage has one. If two routes fail because their backend refuses connections, only the backend's finding
 * remains. If one of them fails completely and the backend has only a warning, the route's error replaces that.
 */
import { objectOfRoute } from "../../../common/route-format.ts";
import type { RouteEnding, RouteOutcome } from "../../../agent/api.ts";
import type { BackendFinding } from "../../../engine/config/index.ts";
import type { PlanBackend } from "../../../engine/plan/types.ts";
import type { KubeObject } from "../../../engine/stores/types.ts";
import { isReady } from "./failing-backends.ts";
import { isBackendCause, isPartlyWorking, isPodCause, type Verdict } from "./request-findings.ts";
import { WINDOW_MS } from "./request-history.ts";
import { classifyEnding } from "./route-endings.ts";
import { RouteHistory } from "./route-history.ts";

/** Finds a watched object by `Kind namespace/name`. */
export type FindObject = (name: string) => KubeObject | undefined;

/** A route's recent failures on one server, with the time of the last. */
type Failures = Readonly<{ route: string; server: string; count: number; at: number }>;

/** `backends` are those of the route's failures, if their pods are the cause. */
type RouteVerdict = Readonly<{ id: string; verdict: Verdict; backends: readonly string[] }>;

/** Undefined for a backend that is gone or has a more exact finding, such as one about its endpoints. */
type FindUsable = (backend: string) => PlanBackend | undefined;

const MAX_NAMED_PODS = 3;
/** Backends and routes are not read at the same instant. */
const MIN_EXPLAINED_SHARE = 0.9;
const NO_SERVER = "";
const SERVER_FAILURES: ReadonlySet<string> = new Set(["connection", "response", "pod", "grpc"]);

export class RouteOutcomes {
  readonly histories = new Map<string, RouteHistory>();
  /** By backend, and then by route and server. */
  readonly #serverFailures = new Map<string, Map<string, Failures>>();

  add(outcomes: readonly RouteOutcome[], at: number, findObject?: FindObject): void {
    for (const [id, own] of Map.groupBy(outcomes, ({ route }) => route)) {
      if (!this.histories.has(id)) this.histories.set(id, new RouteHistory());
      this.histories.get(id)!.add(own, at, findObject?.(objectOfRoute(id))?.metadata);
      for (const { endings = [] } of own) for (const ending of endings) this.#noteFailure(id, ending, at);
    }
  }

  /** The servers whose requests have failed recently. */
  failedServers(backend: string): ReadonlySet<string> {
    return new Set(Array.from(this.#serverFailures.get(backend)?.values() ?? [], ({ server }) => server));
  }

  /** The routes that had a backend's failures. Undefined if their own counts do not explain that many. */
  findFailedRoutes(backend: string, failures: number): ReadonlySet<string> | undefined {
    const own = [...(this.#serverFailures.get(backend)?.values() ?? [])];
    const counted = own.reduce((total, { count }) => total + count, 0);
    return counted >= failures * MIN_EXPLAINED_SHARE ? new Set(own.map(({ route }) => route)) : undefined;
  }

  /** Adds the cause to a verdict: a Service's name that does not resolve, or the few pods that had all the failures. */
  refine(verdict: Verdict, { record }: PlanBackend, hasSuccesses: boolean): Verdict {
    const failed = this.failedServers(record.name);
    const ready = record.servers.filter(isReady);
    const hasOnlyDnsServers = ready.every(({ extra = "" }) => extra.includes("init-addr"));
    const hasReachedNoServer = failed.size === 1 && failed.has(NO_SERVER);
    if (verdict.reason === "ConnectionFailed" && hasOnlyDnsServers && hasReachedNoServer) {
      const message = `${verdict.message.split(":")[0]}: DNS gives no usable address for the Service's name.`;
      return { ...verdict, reason: "NameNotResolved", message };
    }
    // Only the last attempt of a retried request is counted, so a pod without failures need not work.
    if (!hasSuccesses) return verdict;
    const pods = ready.filter(({ name }) => failed.has(name)).map(({ name }) => name);
    if (pods.length === 0 || pods.length < failed.size) return verdict;
    if (pods.length === ready.length || pods.length > MAX_NAMED_PODS) return verdict;
    return { ...verdict, message: `${verdict.message} Of ${ready.length} pods, only ${pods.join(" and ")} failed.` };
  }

  /** Returns one finding for each outage. `warnedRoutes` has the result of `findFailedRoutes` for each warning. */
  judge(
    now: number,
    ofBackends: ReadonlyMap<string, BackendFinding>,
    findUsable: FindUsable,
    isDown: (backend: string) => boolean,
    warnedRoutes: ReadonlyMap<string, ReadonlySet<string> | undefined>,
  ): BackendFinding[] {
    const ofRoutes = this.#judgeRoutes(now, findUsable, isDown);
    this.#forgetOldFailures(now);
    // A route's error replaces its backend's warning. Otherwise the backend's finding stands for the routes that show it.
    const errors = ofRoutes.filter(({ verdict }) => verdict.severity === "error");
    const replaced = new Set(errors.flatMap(({ backends }) => backends));
    const kept = new Map([...ofBackends].filter(([name, { severity }]) => severity === "error" || !replaced.has(name)));
    const findings = [...kept.values()];
    for (const { id, verdict, backends } of ofRoutes) {
      const isCovered = backends.some((name) => kept.has(name) && warnedRoutes.get(name)?.has(id) !== false);
      if (!isCovered) findings.push({ name: id, object: objectOfRoute(id), ...verdict });
    }
    return findings;
  }

  #judgeRoutes(now: number, findUsable: FindUsable, isDown: (backend: string) => boolean): RouteVerdict[] {
    const verdicts: RouteVerdict[] = [];
    for (const [id, history] of this.histories) {
      if (history.requests.isEmpty(now)) this.histories.delete(id);
      const verdict = history.judge(now);
      if (verdict === undefined) continue;
      const { reason } = verdict;
      const backends = isPodCause(reason) ? history.backends : [];
      const usable = backends.flatMap((name) => findUsable(name) ?? []);
      const hasMoreExactFinding = usable.length === 0 && (isBackendCause(reason) || backends.some(isDown));
      if (hasMoreExactFinding) {
        history.requests.forgetFailures();
        continue;
      }
      const canRefine = usable.length === 1 && (isBackendCause(reason) || reason === "GRPCErrors");
      const refined = canRefine ? this.refine(verdict, usable[0]!, isPartlyWorking(history.requests, now)) : verdict;
      verdicts.push({ id, verdict: refined, backends });
    }
    return verdicts;
  }

  #forgetOldFailures(now: number): void {
    for (const [backend, failures] of this.#serverFailures) {
      for (const [key, { at }] of failures) if (now - at > WINDOW_MS) failures.delete(key);
      if (failures.size === 0) this.#serverFailures.delete(backend);
    }
  }

  #noteFailure(route: string, ending: RouteEnding, at: number): void {
    if (!SERVER_FAILURES.has(classifyEnding(ending))) return;
    const { backend, server = NO_SERVER } = ending;
    const failures = this.#serverFailures.get(backend) ?? new Map<string, Failures>();
    const count = ending.count + (failures.get(`${route} ${server}`)?.count ?? 0);
    this.#serverFailures.set(backend, failures.set(`${route} ${server}`, { route, server, count, at }));
  }
}
