/** The comparisons of one cluster's figures. A comparison whose figures were not measured has the value NaN or undefined. */
import { options } from "./options.ts";

const CHANGES = ["new Ingress", "new TLS Ingress", "new HTTPRoute", "endpoint change", "certificate renewal"];

export interface Comparison {
  readonly name: string;
  readonly value?: number;
  readonly baseline?: number;
  /** The target for `value / baseline`; without a baseline, for the value. */
  readonly atMost?: number;
}

export const isMet = ({ value, baseline = 1, atMost = Infinity }: Comparison) => value / baseline <= atMost;

/** `smallest` is the result of the smallest cluster of the same kind. */
export function comparisons({ size, haptic, traefik }, smallest): Comparison[] {
  const ratio = (name, baseline, label = baseline) => ({
    name: `${name} / ${label}`,
    value: haptic[name],
    baseline: haptic[baseline] ?? Number.NaN,
  });
  const toTraefik = (name) => ({ ...ratio(name, "Traefik"), baseline: traefik[name] ?? Number.NaN, atMost: 1 });
  const none = (name) => ({ name, value: haptic[name], atMost: 0 });
  const growth = (name, read) => ({
    name: `${name} / with ${smallest.size} routes`,
    value: read(haptic, size),
    baseline: size > smallest.size ? read(smallest.haptic, smallest.size) : Number.NaN,
  });
  const perRoute = (from, to) => (figures, routes) =>
    (figures[`cold start: ${to}`] - figures[`cold start: ${from}`]) / routes;
  return [
    ...[
      "cold start",
      "new Ingress",
      "new TLS Ingress",
      "endpoint change after a new route",
      "certificate renewal",
      "memory: total PSS, MiB",
    ].map(toTraefik),
    growth("per route: listed to first response", perRoute("listed", "first response")),
    growth("per route: first response to all statuses", perRoute("first response", "all statuses")),
    ...[...CHANGES, "starting: endpoint change"].map((name) => growth(name, (figures) => figures[name])),
    ratio("starting: new Ingress", "new Ingress", "at rest"),
    ratio("new Ingress", "new Ingress, no webhook", "no webhook"),
    ratio("new TLS Ingress", "new TLS Ingress, no webhook", "no webhook"),
    ratio("new HTTPRoute", "new Ingress"),
    ratio("new pod", "new pod: HAProxy's own load", "HAProxy's own load"),
    ...["SIGTERM", "SIGKILL"].map((signal) =>
      ratio(`${signal}: change served`, `${signal}: Lease handover`, "Lease handover"),
    ),
    ratio("crash: change served", "SIGKILL: change served", "without a restart"),
    ...["ready", "CPU time", "peak, MiB"].map((figure) =>
      ratio(`start with a record: ${figure}`, `start without a record: ${figure}`, "without"),
    ),
    ratio("after an edit: leader container, MiB", "at rest: leader container, MiB", "after the start"),
    ratio("endpoint change", "API write to watch", "write to watch"),
    ratio("starting: endpoint change", "starting: API write to watch", "write to watch"),
    ratio("busy: endpoint change", "busy: API write to watch", "write to watch"),
    ratio("endpoint burst: lag", "endpoint burst: API write to watch", "write to watch"),
    { ...ratio("endpoint burst: events per second", "intended"), baseline: options.burst },
    ratio("Ingress burst: time per Ingress", "Ingress burst: time per Ingress at a tenth", "in a tenth of the burst"),
    ...["leader", "standby", "agent", "HAProxy"].map((name) => ({
      ...ratio(`memory: ${name} container peak, MiB`, `memory: ${name} container limit, MiB`, "limit"),
      atMost: 1,
    })),
    ...["SIGTERM", "SIGKILL", "crash", "Ingress burst", "endpoint burst", "data plane", "changes", "churn", "sets"].map(
      (row) => none(`${row}: reloads`),
    ),
    ...["Ingress burst: not admitted", "admission: writes not admitted", "data plane: failed requests"].map(none),
  ];
}
