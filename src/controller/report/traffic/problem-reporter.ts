/** Exports the live page's failing routes and expiring certificates as metrics, and decides which routes get an Event. */
import { Gauge, type Registry } from "@prometheus-io/client";
import type { Pause } from "../../../engine/plan/index.ts";
import type { RenderEffects } from "../../../engine/render/types.ts";
import type { DeployedRender } from "./deployed-render.ts";
import { isHarmless, type RenderOutput } from "./harmless-changes.ts";

export interface Problem {
  /** `Kind namespace/name`. */
  readonly object: string;
  readonly reason: string;
  /** The number of the object's routes or certificates that have a problem. */
  readonly count: number;
  /** For its Event. Absent if it needs none. */
  readonly message?: string | undefined;
}

export interface Problems {
  readonly routes: readonly Problem[];
  /** The objects without a failing route, but with one that waits for its policies. */
  readonly waiting: readonly Problem[];
  readonly certificates: readonly Problem[];
  /** The CAs, revocation lists, intermediates and client certificates that have expired or soon will. */
  readonly tlsInputs: readonly Problem[];
  /** The number of routes that were looked at. */
  readonly assessed: number;
}

export type FindProblems = (
  render: DeployedRender,
  effects: RenderEffects | undefined,
  now: number,
  pause: Pause,
) => Promise<Problems>;

export interface ProblemReporterDeps {
  readonly findProblems: FindProblems | undefined;
  readonly registry: Registry;
  readonly now: () => number;
  readonly wallClock: () => number;
  /** Awaited between the slices of an assessment. */
  readonly pause: Pause;
}

const EFFECTS_LIMIT_MS = 30_000;
/** An assessment costs time for each route, so many routes are assessed less often. */
const PAUSE_MS_PER_ROUTE = 5;
const MAX_PAUSE_MS = 120_000;
/** A route that has waited this long for its policies counts as failing. */
const LONG_WAIT_MS = 60_000;
const HOUR_MS = 3_600_000;
const EVENT_INTERVAL_MS = 900_000;
const MAX_SERIES = 200;
/** One tenant's outage must leave series for the others. */
const MAX_SERIES_PER_NAMESPACE = 20;
const LABELS = ["resource_kind", "resource_namespace", "resource_name", "reason"] as const;
const NO_PROBLEMS: Omit<Problems, "waiting" | "assessed"> = { routes: [], certificates: [], tlsInputs: [] };
const OVERFLOW = { resource_kind: "", resource_namespace: "", resource_name: "" };

/** The longest-standing come first, so that a new problem never takes the series of an alert that is pending. */
function inOrderOfAge(known: readonly Problem[], found: readonly Problem[]): Problem[] {
  const ranks = new Map(known.map(({ object }, index) => [object, index]));
  const rankOf = ({ object }: Problem): number => ranks.get(object) ?? known.length;
  return found.toSorted((a, b) => rankOf(a) - rankOf(b));
}

function exportProblems(registry: Registry, name: string, help: string, list: () => readonly Problem[]): void {
  const gauge = new Gauge({
    name,
    help,
    labelNames: LABELS,
    registers: [],
    collect() {
      this.reset();
      const byNamespace = new Map<string, number>();
      let series = 0;
      for (const { object, reason, count } of list()) {
        const [, kind = "", namespace = "", objectName = ""] = /^(\S+) (?:([^/]+)\/)?(.*)/.exec(object) ?? [];
        const own = byNamespace.get(namespace) ?? 0;
        const isNamed = series < MAX_SERIES && own < MAX_SERIES_PER_NAMESPACE;
        const labels = { resource_kind: kind, resource_namespace: namespace, resource_name: objectName };
        this.inc({ ...(isNamed ? labels : OVERFLOW), reason }, count);
        byNamespace.set(namespace, own + 1);
        series += Number(isNamed);
      }
    },
  });
  registry.registerMetric(gauge);
}

export class ProblemReporter {
  readonly #deps: ProblemReporterDeps;
  #problems = NO_PROBLEMS;
  /** What the last assessment read. */
  #basis: (RenderOutput & { readonly inputs: unknown; readonly observations: readonly unknown[] }) | undefined;
  #dueAt = -Infinity;
  /** When an assessment first found each waiting object. */
  #waitingSince = new Map<string, number>();
  /** The objects whose current failure has its Event. */
  #announced = new Set<string>();
  readonly #announcedAt = new Map<string, number>();

  constructor(deps: ProblemReporterDeps) {
    this.#deps = deps;
    const { registry } = deps;
    exportProblems(registry, "haptic_failing_routes", "Failing routes, by object", () => this.#problems.routes);
    const help = "Served certificates that have expired or soon will";
    exportProblems(registry, "haptic_expiring_certificates", help, () => this.#problems.certificates);
    const inputsHelp = "CAs, revocation lists, intermediates and client certificates that have expired or soon will";
    exportProblems(registry, "haptic_expiring_tls_inputs", inputsHelp, () => this.#problems.tlsInputs);
  }

  /** Returns the objects that get an Event now. */
  async update(render: DeployedRender | undefined, signal: AbortSignal): Promise<Problem[]> {
    if (render !== undefined) await this.#assess(render, signal);
    const now = this.#deps.now();
    for (const [object, at] of this.#announcedAt) if (now - at >= EVENT_INTERVAL_MS) this.#announcedAt.delete(object);
    const { routes } = this.#problems;
    this.#announced = this.#announced.intersection(new Set(routes.map(({ object }) => object)));
    const due = routes.filter(
      ({ object, message }) => message !== undefined && !this.#announced.has(object) && !this.#announcedAt.has(object),
    );
    for (const { object } of due) {
      this.#announced.add(object);
      this.#announcedAt.set(object, now);
    }
    return due;
  }

  /** Only the leader reports problems. */
  reset(): void {
    this.#problems = NO_PROBLEMS;
    this.#basis = undefined;
    this.#waitingSince.clear();
    this.#dueAt = -Infinity;
  }

  async #assess(render: DeployedRender, signal: AbortSignal): Promise<void> {
    const { findProblems, now, wallClock, pause } = this.#deps;
    const { plan, inputs, faults, failing, requestFindings, traffic } = render;
    // Certificates age while nothing else changes.
    const hour = Math.floor(wallClock() / HOUR_MS);
    const observations = [faults.length, failing, requestFindings, traffic?.undelivered, hour];
    const startedAt = now();
    if (findProblems === undefined || startedAt < this.#dueAt) return;
    const hasSameObservations = observations.every((part, index) => part === this.#basis?.observations[index]);
    const basis = hasSameObservations && this.#waitingSince.size === 0 ? this.#basis : undefined;
    if (basis?.plan.id === plan.id && basis.inputs === inputs) return;
    const effects = await render.loadEffects(AbortSignal.timeout(EFFECTS_LIMIT_MS)).catch(() => undefined);
    signal.throwIfAborted();
    // Whether a route without endpoints counts as failing also depends on its pods' conditions, which no plan has.
    const lacksEndpoints = this.#problems.routes.some(({ reason }) => reason === "NoEndpoints");
    if (basis !== undefined && !lacksEndpoints && isHarmless(basis, { plan, effects }, failing)) {
      this.#basis = { plan, effects, inputs, observations };
      return;
    }
    const found = await findProblems(render, effects, wallClock(), pause);
    signal.throwIfAborted();
    const since = (object: string): number => this.#waitingSince.get(object) ?? startedAt;
    const overdue = found.waiting.filter(({ object }) => startedAt - since(object) >= LONG_WAIT_MS);
    this.#waitingSince = new Map(found.waiting.map(({ object }) => [object, since(object)]));
    this.#problems = {
      routes: inOrderOfAge(this.#problems.routes, [...found.routes, ...overdue]),
      certificates: inOrderOfAge(this.#problems.certificates, found.certificates),
      tlsInputs: inOrderOfAge(this.#problems.tlsInputs, found.tlsInputs),
    };
    this.#basis = { plan, effects, inputs, observations };
    this.#dueAt = startedAt + Math.min(MAX_PAUSE_MS, found.assessed * PAUSE_MS_PER_ROUTE);
  }
}
