/**
 * The console output of `haptic dev`: startup steps, each deployed change with its latency, and the controller's
 * problems (faults) as they are raised and resolved. Its inputs are the controller's JSON log and the API's object
 * changes.
 */
import { RolloutTracker, type CompletedRollout } from "./rollout-tracker.ts";
import type { DevListener } from "../session.ts";

/** Receives each output line, as text and as fields for JSON output. */
export interface Outlet {
  line(text: string, fields: Readonly<Record<string, unknown>>): void;
}

export interface ConsoleReporterOptions {
  readonly pods: number;
  readonly controllers: number;
  readonly outlet: Outlet;
  /** A monotonic clock in milliseconds. */
  readonly now: () => number;
  /** Also prints the output of every container. */
  readonly verbose: boolean;
  /** Adds manifest file positions to a message. */
  readonly placed?: (message: string) => string;
}

const KEPT_LINES = 20;

const BIND_HINT =
  '\n  hint: all pods share this machine; give each its own address with bind "${HAPTIC_BIND_ADDRESS-*}:PORT"';

/** The summary lines that HAProxy prints after the actual errors of a rejected configuration. */
const CLOSING_REMARK = /Error\(s\) found in configuration file|Fatal errors found in configuration\./;

/**
 * The prefix that an HAProxy pod's agent uses when it repeats HAProxy's earlier error instead of trying the same files
 * again.
 */
const REPEATED = /^known_bad: /;

interface LogLine {
  readonly level?: number;
  readonly msg?: string;
  readonly event?: string;
  readonly pod?: string;
  readonly plan?: string;
  readonly mode?: string;
  readonly relay?: string;
  readonly epoch?: number;
  readonly object?: string;
  readonly field?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly reasons?: readonly string[];
}

function parse(line: string): LogLine | undefined {
  if (!line.startsWith("{")) return undefined;
  try {
    return JSON.parse(line) as LogLine;
  } catch {
    return undefined;
  }
}

export class ConsoleReporter implements DevListener {
  /** The reasons for HAProxy's reloads that the controllers have logged. The reader may clear it. */
  readonly reloadReasons = new Set<string>();
  readonly #options: ConsoleReporterOptions;
  readonly #tracker: RolloutTracker;
  readonly #tails = new Map<string, string[]>();
  #hushed = false;
  #serves = false;
  /** The controllers that currently report each fault or warning. */
  readonly #faults = new Map<string, Set<string>>();
  /** The faults that were printed and are not yet resolved, by object and reason. */
  readonly #standing = new Set<string>();
  readonly #followers = new Set<(reached: CompletedRollout) => void>();

  constructor(options: ConsoleReporterOptions) {
    this.#options = options;
    this.#tracker = new RolloutTracker(options.pods);
  }

  say(line: string): void {
    this.#options.outlet.line(line, { type: "note" });
  }

  /** Calls `follower` for each completed rollout. Returns a function that unsubscribes. */
  onInForce(follower: (reached: CompletedRollout) => void): () => void {
    this.#followers.add(follower);
    return () => this.#followers.delete(follower);
  }

  changed(object: string): void {
    const now = this.#options.now();
    if (isConfiguration(object)) this.#tracker.configurationChanged(object, now);
    else this.#tracker.changed(object, now);
  }

  output(source: string, line: string): void {
    const tail = this.#tails.get(source) ?? [];
    this.#tails.set(source, [...tail, line].slice(-KEPT_LINES));
    if (this.#options.verbose) this.#options.outlet.line(`${source}: ${line}`, { type: "output", source });
    if (this.#hushed) return;
    const entry = parse(line);
    if (entry !== undefined && source.startsWith("controller")) this.#controllerSaid(source, entry);
    else if (!this.#options.verbose && /\[ALERT\]/.test(line) && !CLOSING_REMARK.test(line))
      this.say(`${source}: ${line}${line.includes("Address already in use") ? BIND_HINT : ""}`);
  }

  /** Stops reporting container output and exits, because shutdown has begun. */
  hush(): void {
    this.#hushed = true;
  }

  /** The last lines of a source's output, for error reports. */
  tail(source: string): readonly string[] {
    return this.#tails.get(source) ?? [];
  }

  get sources(): readonly string[] {
    return [...this.#tails.keys()];
  }

  controllerEnded(controller: string, how: string): void {
    if (this.#hushed) return;
    for (const sources of this.#faults.values()) sources.delete(controller);
    this.#options.outlet.line(`${controller} exited (${how}); restarting`, {
      type: "controllerEnded",
      controller,
      how,
    });
  }

  /**
   * Deduplicates faults across controllers: a fault is reported when the first raises it and when the last resolves it.
   */
  #isNews(source: string, key: string, begins: boolean): boolean {
    const sources = this.#faults.get(key) ?? new Set();
    this.#faults.set(key, sources);
    if (!begins) return sources.delete(source) && sources.size === 0;
    const news = sources.size === 0 || sources.has(source);
    sources.add(source);
    return news;
  }

  #tell(reached: CompletedRollout | undefined): void {
    if (reached === undefined) return;
    // Skip the first rollout, which the "live traffic" message already reports.
    if (this.#serves) this.#options.outlet.line(sentence(reached), { type: "inForce", ...reached });
    this.#serves = true;
    for (const follower of this.#followers) follower(reached);
  }

  #controllerSaid(source: string, entry: LogLine): void {
    const { outlet, now, controllers } = this.#options;
    const { event, msg, object = "", field = "", reason = "", message = "", pod = "", plan = "", mode = "" } = entry;
    if (event?.startsWith("pod.") === true) for (const each of entry.reasons ?? []) this.reloadReasons.add(each);
    if (event === "pod.applied") {
      this.#tell(this.#tracker.applied({ pod, plan, mode }, now()));
    } else if (event === "config.accepted") {
      this.#tell(this.#tracker.configurationAccepted(plan, now()));
    } else if (event === "leader.elected" && controllers > 1) {
      outlet.line(`${source} leads, epoch ${entry.epoch}`, { type: "leads", controller: source, epoch: entry.epoch });
    } else if (event === "fault.raised") {
      if (isConfiguration(object)) this.#tracker.configurationRefused();
      const isTold = this.#standing.has(`${object} ${reason}`);
      if (!this.#isNews(source, `${object} ${reason} ${message}`, true) || (isTold && REPEATED.test(message))) return;
      this.#standing.add(`${object} ${reason}`);
      const told = this.#options.placed?.(message) ?? message;
      outlet.line(`fault: ${object}: ${reason}: ${told}`, { type: "fault", object, reason, message: told });
    } else if (event === "fault.resolved") {
      if (
        ![...this.#faults.keys()]
          .filter((key) => key.startsWith(`${object} ${reason} `))
          .some((key) => this.#isNews(source, key, false))
      )
        return;
      this.#standing.delete(`${object} ${reason}`);
      outlet.line(`resolved: ${object}: ${reason}`, { type: "mended", object, reason });
    } else if (event === "config.warning") {
      if (!this.#isNews(source, `warning ${object} ${field} ${message}`, true)) return;
      outlet.line(`warning: ${object} ${field}: ${message}`, { type: "warning", object, field, message });
    } else if (entry.event === "inspector.connected" || entry.event === "inspector.unreachable") {
      this.say(`${entry.msg} (${entry.relay})`);
    } else if ((entry.level ?? 0) >= 50 && !this.#options.verbose) {
      outlet.line(`${source}: ${msg ?? ""} ${message}`.trimEnd(), { type: "error", message: msg });
    }
  }
}

/**
 * Whether the object is a configuration or library, whose changes take effect only after the controller accepts them.
 */
const isConfiguration = (object: string): boolean => /^HAProxyTemplate(Config|Library) /.test(object);

/** Formats a rollout: `EndpointSlice default/web-dev: deployed on 2 pods after 8 ms, no reload`. */
export function sentence({ objects, pods, tookMs, mode }: CompletedRollout): string {
  const [first = "", second, ...more] = objects;
  const what =
    more.length > 0
      ? `${first}, ${second} and ${more.length} more`
      : second === undefined
        ? first
        : `${first} and ${second}`;
  const where = `on ${pods} ${pods === 1 ? "pod" : "pods"} after ${tookMs < 10 ? tookMs.toFixed(1) : Math.round(tookMs)} ms`;
  return mode === "scheduled"
    ? `${what}: ready ${where}, active after the next reload`
    : `${what}: deployed ${where}, ${mode === "reload" ? "with a reload" : "no reload"}`;
}
