/**
 * The Prometheus series of each route. They are not in a Registry, because that blocks the event loop while
 * it formats a whole scrape. The UDP socket that receives HAProxy's request records would overflow meanwhile.
 */
import { parseRouteId } from "../../common/route-format.ts";
import { readTermination } from "../../common/request-ending.ts";
import type { RequestRecord } from "./record.ts";
import { type Scraper, Scrapers } from "./scrapers.ts";

const CODES = ["other", "1xx", "2xx", "3xx", "4xx", "5xx"] as const;
const SIDES = ["server", "client"] as const;
const INCOMPLETE = "haptic_route_incomplete_responses_total";
const SIZES = [1e3, 1e4, 1e5, 1e6, 1e7];
const HISTOGRAMS = [
  {
    key: "duration",
    name: "haptic_route_request_duration_seconds",
    help: "Time from the first byte of a request to the last byte of its response",
    divisor: 1000,
  },
  {
    key: "latency",
    name: "haptic_route_latency_seconds",
    help: "Request duration, without the body of a WebSocket, an event stream or a gRPC call",
    divisor: 1000,
  },
  { key: "requestSize", name: "haptic_route_request_size_bytes", help: "Request size with headers", divisor: 1 },
  { key: "responseSize", name: "haptic_route_response_size_bytes", help: "Response size with headers", divisor: 1 },
] as const;
const DURATIONS_MS = [5, 10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 60_000];

const OVERFLOW = "overflow//";
const MAX_REASONS = 32;
/** No guard or limit rejected these requests. */
const NOT_REJECTED = new Set(["", "no_route", "invalid_backend"]);
/**
 * How many calls of `sweep`, one a minute, a series may go without a request before it is removed. The wait lets
 * Prometheus scrape its last values.
 */
const DELETED_ROUTE_SWEEPS = 2;
const IDLE_SWEEPS = 24 * 60;

class Histogram {
  readonly #bounds: readonly number[];
  readonly #counts: number[];
  #sum = 0;

  constructor(bounds: readonly number[]) {
    this.#bounds = bounds;
    this.#counts = Array.from({ length: bounds.length + 1 }, () => 0);
  }

  observe(value: number): void {
    let index = 0;
    while (index < this.#bounds.length && value > this.#bounds[index]!) index++;
    this.#counts[index]!++;
    this.#sum += value;
  }

  format(name: string, labels: string, divisor: number): string {
    let text = "";
    let total = 0;
    for (const [index, count] of this.#counts.entries()) {
      const bound = this.#bounds[index];
      total += count;
      text += `${name}_bucket{${labels},le="${bound === undefined ? "+Inf" : bound / divisor}"} ${total}\n`;
    }
    return `${text}${name}_sum{${labels}} ${this.#sum / divisor}\n${name}_count{${labels}} ${total}\n`;
  }
}

class RouteSeries {
  /** Its position in the order of creation. */
  readonly serial: number;
  readonly route: string;
  readonly labels: string;
  readonly requests = CODES.map(() => 0);
  readonly incomplete = { server: 0, client: 0 };
  readonly rejections = new Map<string, { readonly serial: number; count: number }>();
  readonly duration = new Histogram(DURATIONS_MS);
  readonly latency = new Histogram(DURATIONS_MS);
  readonly requestSize = new Histogram(SIZES);
  readonly responseSize = new Histogram(SIZES);
  idleSweeps = 0;

  /** parseRecord admits no character that a label would have to escape. */
  constructor(route: string, service: string, serial: number) {
    this.serial = serial;
    const { kind, namespace = "", name = "" } = parseRouteId(route);
    this.route = route;
    this.labels = `route_kind="${kind}",route_namespace="${namespace}",route_name="${name}",backend_service="${service}"`;
  }
}

const ZEROS = new RouteSeries("", "", 0);

const header = (name: string, type: string, help: string): string => `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n`;

export class RouteMetrics {
  readonly #series = new Map<string, RouteSeries>();
  readonly #scrapers = new Scrapers();
  readonly #maxRoutes: number;
  #newestSerial = 0;

  constructor(maxRoutes: number) {
    this.#maxRoutes = maxRoutes;
  }

  observe(record: RequestRecord): void {
    const { reason, delivery } = record;
    const status = delivery === "none" ? -1 : record.status;
    const series = this.#findSeries(record.route, record.service);
    series.idleSweeps = 0;
    series.requests[status >= 100 && status < 600 ? Math.floor(status / 100) : 0]!++;
    // A 5xx is an error already, so a query can add the two series.
    if (delivery === "cut" && status < 500) {
      series.incomplete[readTermination(record.state).side === "client" ? "client" : "server"]++;
    }
    series.latency.observe(record.latencyMs);
    // An upgraded connection is logged when it closes, so its duration is not a latency.
    if (status !== 101) series.duration.observe(record.durationMs);
    series.requestSize.observe(record.requestBytes);
    series.responseSize.observe(record.responseBytes);
    if (NOT_REJECTED.has(reason) || status < 400) return;
    const { rejections } = series;
    const key = rejections.has(reason) || rejections.size < MAX_REASONS ? reason : "other";
    if (!rejections.has(key)) rejections.set(key, { serial: ++this.#newestSerial, count: 0 });
    rejections.get(key)!.count++;
  }

  #findSeries(route: string, service: string): RouteSeries {
    const key = `${route} ${service}`;
    let series = this.#series.get(key);
    if (series !== undefined) return series;
    if (this.#series.size >= this.#maxRoutes && route !== OVERFLOW) return this.#findSeries(OVERFLOW, "");
    series = new RouteSeries(route, service, ++this.#newestSerial);
    this.#series.set(key, series);
    return series;
  }

  /** Removes the series of deleted routes, and those that have long been idle, such as of a route's former Service. */
  sweep(routes: ReadonlySet<string>): void {
    this.#scrapers.sweep(this.#newestSerial);
    for (const [key, series] of this.#series) {
      const exists = series.route === "" || series.route === OVERFLOW || routes.has(series.route);
      if (series.idleSweeps++ >= (exists ? IDLE_SWEEPS : DELETED_ROUTE_SWEEPS)) this.#series.delete(key);
    }
  }

  /** Prometheus's text format, in small pieces. Series that are new to `scraper` have the value 0. */
  *format(scraper?: Scraper): Generator<string> {
    const all = [...this.#series.values()];
    const newest = this.#newestSerial;
    const countedUpTo = scraper === undefined ? Infinity : this.#scrapers.countedUpTo(scraper);
    const valuesOf = (series: RouteSeries): RouteSeries => (series.serial <= countedUpTo ? series : ZEROS);
    yield header("haptic_route_requests_total", "counter", "Requests by status class");
    for (const series of all) {
      const { labels } = series;
      const { requests } = valuesOf(series);
      yield CODES.map((code, i) => `haptic_route_requests_total{${labels},code="${code}"} ${requests[i]}\n`).join("");
    }
    yield header(INCOMPLETE, "counter", "Responses below 500 whose body did not arrive whole, by who ended them");
    for (const series of all) {
      const { labels } = series;
      const { incomplete } = valuesOf(series);
      yield SIDES.map((side) => `${INCOMPLETE}{${labels},side="${side}"} ${incomplete[side]}\n`).join("");
    }
    yield header("haptic_route_rejections_total", "counter", "Requests that HAProxy rejected, by reason");
    for (const { labels, rejections } of all) {
      for (const [reason, { serial, count }] of rejections) {
        yield `haptic_route_rejections_total{${labels},reason="${reason}"} ${serial <= countedUpTo ? count : 0}\n`;
      }
    }
    for (const { key, name, help, divisor } of HISTOGRAMS) {
      yield header(name, "histogram", help);
      for (const series of all) yield valuesOf(series)[key].format(name, series.labels, divisor);
    }
    if (scraper !== undefined) this.#scrapers.record(scraper, newest);
  }
}
