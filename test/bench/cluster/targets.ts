/** The comparisons of one cluster's figures. A comparison whose figures were not measured has the value NaN or undefined. */
import { options } from "./options.ts";

const CHANGES = ["new Ingress", "new TLS Ingress", "new HTTPRoute", "endpoint change", "certificate renewal"];

export interface Comparison {
  readonly name: string;
  readonly value?: number;
  /** The limits apply to `value / baseline`; without a baseline, to the value. */
  readonly baseline?: number;
  readonly atMost?: number;
  readonly atLeast?: number;
  /** Limits `value - baseline`. */
  readonly within?: number;
}

export function isMet({ value, baseline = 1, atMost = Infinity, atLeast = -Infinity, within = Infinity }: Comparison) {
  return value / baseline <= atMost && value / baseline >= atLeast && value - baseline <= within;
}

/** `smallest` is the result of the smallest cluster of the same kind. */
export function comparisons({ kind, size, haptic, traefik }, smallest): Comparison[] {
  const ratio = (name, baseline, atMost, label = baseline) => ({
    name: `${name} / ${label}`,
    value: haptic[name],
    baseline: haptic[baseline] ?? Number.NaN,
    atMost,
  });
  const toTraefik = (name, atMost) => ({ ...ratio(name, "Traefik", atMost), baseline: traefik[name] ?? Number.NaN });
  const count = (name, atMost) => ({ name, value: haptic[name], atMost });
  const bySize = (limits) => (kind === "ingress" ? limits[size] : undefined);
  const growth = (name, read, atMost) => ({
    name: `${name} / with ${smallest.size} routes`,
    value: read(haptic, size),
    baseline: size > smallest.size ? read(smallest.haptic, smallest.size) : Number.NaN,
    atMost,
  });
  const perRoute = (from, to) => (figures, routes) =>
    (figures[`cold start: ${to}`] - figures[`cold start: ${from}`]) / routes;
  return [
    toTraefik("cold start", bySize({ 1000: 3, 10_000: 0.7 })),
    growth("per route: listed to first response", perRoute("listed", "first response"), 1),
    growth("per route: first response to all statuses", perRoute("first response", "all statuses"), 1),
    ratio("new pod", "new pod: HAProxy's own load", 1.3, "HAProxy's own load"),
    ...["SIGTERM", "SIGKILL"].flatMap((signal) => [
      ratio(`${signal}: change served`, `${signal}: Lease handover`, 1.3, "Lease handover"),
      count(`${signal}: reloads`, 0),
    ]),
    { ...ratio("endpoint change", "API write to watch", undefined, "write to watch"), within: 12 },
    ratio("starting: endpoint change", "starting: API write to watch", 2.5, "write to watch"),
    ratio("busy: endpoint change", "busy: API write to watch", 2.5, "write to watch"),
    ...["leader", "standby"].map((role) => count(`memory: ${role} RSS, MiB`, bySize({ 1000: 140, 10_000: 330 }))),
    toTraefik("memory: total PSS, MiB"),
    ...["leader", "standby", "agent", "HAProxy"].map((name) =>
      ratio(`memory: ${name} container peak, MiB`, `memory: ${name} container limit, MiB`, 1, "limit"),
    ),
    ratio(
      "Ingress burst: time per Ingress",
      "Ingress burst: time per Ingress at a tenth",
      1,
      "in a tenth of the burst",
    ),
    count("Ingress burst: not admitted", 0),
    count("Ingress burst: reloads", 0),
    { ...ratio("endpoint burst: events per second", "intended"), baseline: options.burst, atLeast: 0.95 },
    ratio("endpoint burst: lag", "endpoint burst: API write to watch", 2.5, "write to watch"),
    count("endpoint burst: reloads", 0),
    ratio("request: plain, µs", "request: plain, hand-written, µs", 1.2, "hand-written"),
    ratio("request: guarded, µs", "request: guarded, hand-written, µs", 1.35, "hand-written"),
    ratio("request: signed in, µs", "request: plain, µs", 2, "plain"),
    ratio("request: plain, µs", "request: plain, NGINX, µs", undefined, "NGINX"),
    { ...ratio("requests/s: plain", "requests/s: minimal HAProxy", undefined, "minimal HAProxy"), atLeast: 0.8 },
    count("data plane: failed requests", 0),
    count("data plane: reloads", 0),
    ratio("new Ingress", "new Ingress, no webhook", 1.5, "no webhook"),
    ratio("new TLS Ingress", "new TLS Ingress, no webhook", 2.5, "no webhook"),
    ...["new Ingress", "endpoint change after a new route", "certificate renewal"].map((name) => toTraefik(name)),
    ratio("new HTTPRoute", "new Ingress", 2),
    count("changes: reloads", 0),
    count("admission: writes not admitted", 0),
    ...CHANGES.map((name) => growth(name, (figures) => figures[name], 1.5)),
  ];
}
