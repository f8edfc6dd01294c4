/**
 * The console output of `haptic dev`: startup steps, each deployed change with its latency, and the controller's
 * problems (faults) as they are raised and resolved. Its inputs are the controller's JSON log and the edits of the
 * configuration.
 */
import { AccessLines } from "./access-lines.ts";
import type { DevListener } from "../session.ts";

/** Receives each output line, as text and as fields for JSON output. */
export interface OutputSink {
  line(text: string, fields: Readonly<Record<string, unknown>>): void;
}

export interface ConsoleReporterOptions {
  readonly controllers: number;
  readonly sink: OutputSink;
  /** A monotonic clock in milliseconds. */
  readonly now: () => number;
  /** Also prints the output of every container. */
  readonly verbose: boolean;
  /** Also prints HAProxy's access log. */
  readonly accessLog?: boolean;
  /** Adds manifest file positions to a message. */
  readonly addLocations?: (message: string) => string;
  /** The agent of the Pod with this UID has applied or rejected a plan. */
  readonly onPodConfigured?: (uid: string) => void;
  readonly onConfigChecked?: (hasFault: boolean) => void;
}

const KEPT_LINES = 20;

const BIND_HINT =
  '\n  hint: all pods share this machine; give each its own address with bind "${HAPTIC_BIND_ADDRESS-*}:PORT"';

/** The summary lines that HAProxy prints after the actual errors of a rejected configuration. */
const SUMMARY_LINE = /Error\(s\) found in configuration file|Fatal errors found in configuration\./;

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
  readonly relay?: string;
  readonly epoch?: number;
  readonly object?: string;
  readonly field?: string;
  readonly reason?: string;
  readonly message?: string;
  readonly reasons?: readonly string[];
  readonly correlation_id?: string;
  readonly objects?: readonly string[];
  readonly more_objects?: number;
  readonly modes?: readonly string[];
  readonly batch?: boolean;
  readonly pods?: number;
  readonly total_ms?: number;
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
  /** The reasons for HAProxy's reloads that the controllers have logged. Callers may clear the set. */
  readonly reloadReasons = new Set<string>();
  readonly #options: ConsoleReporterOptions;
  readonly #accessLines = new AccessLines();
  readonly #tails = new Map<string, string[]>();
  #muted = false;
  #isLive = false;
  /** The correlation ids of the changes that the "live traffic" message stands for. */
  readonly #startupChanges = new Set<string | undefined>();
  /** The time of each object's last edit, until its outcome. The controller's record starts only after its tests. */
  readonly #configEdits = new Map<string, number>();
  /** The controllers that currently report each fault or warning. */
  readonly #faults = new Map<string, Set<string>>();
  /** The faults that were printed and are not yet resolved, by object and reason. */
  readonly #activeFaults = new Set<string>();

  constructor(options: ConsoleReporterOptions) {
    this.#options = options;
  }

  say(line: string): void {
    this.#options.sink.line(line, { type: "note" });
  }

  warn(object: string, message: string): void {
    this.#options.sink.line(`warning: ${object}: ${message}`, { type: "warning", object, field: "", message });
  }

  configChanged(object: string): void {
    if (this.#isLive) this.#configEdits.set(object, this.#options.now());
  }

  /** Starts to report changes. */
  markLive(): void {
    this.#isLive = true;
  }

  output(source: string, line: string): void {
    const tail = this.#tails.get(source) ?? [];
    this.#tails.set(source, [...tail, line].slice(-KEPT_LINES));
    if (this.#options.verbose) {
      this.#options.sink.line(`${source}: ${line}`, { type: "output", source });
    } else if (
      this.#options.accessLog === true &&
      source.endsWith("/haproxy") &&
      this.#accessLines.accepts(source, line)
    ) {
      this.#options.sink.line(`${source}: ${line}`, { type: "access", source, request: parse(line) });
    }
    if (this.#muted) return;
    const entry = parse(line);
    if (entry !== undefined && source.startsWith("controller")) {
      this.#handleControllerLog(source, entry);
    } else if (!this.#options.verbose && /\[ALERT\]/.test(line) && !SUMMARY_LINE.test(line)) {
      this.say(`${source}: ${line}${line.includes("Address already in use") ? BIND_HINT : ""}`);
    }
  }

  /** Stops reporting container output and exits, because shutdown has begun. */
  mute(): void {
    this.#muted = true;
  }

  /** The last lines of a source's output, for error reports. */
  tail(source: string): readonly string[] {
    return this.#tails.get(source) ?? [];
  }

  get sources(): readonly string[] {
    return [...this.#tails.keys()];
  }

  controllerEnded(controller: string, exitReason: string): void {
    if (this.#muted) return;
    for (const sources of this.#faults.values()) sources.delete(controller);
    this.#options.sink.line(`${controller} exited (${exitReason}); restarting`, {
      type: "controllerEnded",
      controller,
      how: exitReason,
    });
  }

  /**
   * Deduplicates faults across controllers: a fault is reported when the first raises it and when the last resolves it.
   */
  #shouldReport(source: string, key: string, isRaised: boolean): boolean {
    const sources = this.#faults.get(key) ?? new Set();
    this.#faults.set(key, sources);
    if (!isRaised) return sources.delete(source) && sources.size === 0;
    const isNew = sources.size === 0 || sources.has(source);
    sources.add(source);
    return isNew;
  }

  #reportConfigFaults(): void {
    this.#options.onConfigChecked?.([...this.#activeFaults].some(isConfiguration));
  }

  /** Prints a change when the pods serve it, and also before that if it waits for a reload. */
  #reportChange(entry: LogLine): void {
    const { sink, now } = this.#options;
    const { correlation_id: id, more_objects: more = 0, modes = [], pods = 0 } = entry;
    if (!this.#isLive) this.#startupChanges.add(id);
    if (this.#startupChanges.has(id)) return;
    const edits = entry.reasons?.includes("configuration") === true ? [...this.#configEdits] : [];
    const objects = [...edits.map(([object]) => object), ...(entry.objects ?? [])];
    if (objects.length === 0) return;
    const subject = objects.join(", ") + (more > 0 ? ` and ${more} more` : "");
    const tookMs = Math.max(entry.total_ms ?? 0, ...edits.map(([, at]) => now() - at));
    if (entry.event === "change.deployed") {
      for (const [object] of edits) this.#configEdits.delete(object);
      const mode = modes.includes("reload") ? "reload" : (modes[0] ?? "noop");
      const where = `on ${pods} ${pods === 1 ? "pod" : "pods"} after ${tookMs.toFixed(tookMs < 10 ? 1 : 0)} ms`;
      const reload = entry.batch === true ? "with a reload for this or another change in its batch" : "with a reload";
      const text = `${subject}: deployed ${where}, ${mode === "reload" ? reload : "no reload"}`;
      sink.line(text, { type: "inForce", objects, tookMs, mode, pods });
    } else if (modes.includes("scheduled")) {
      sink.line(`${subject}: deploying, reload pending`, { type: "deploying", objects });
    }
  }

  #handleControllerLog(source: string, entry: LogLine): void {
    const { sink, controllers } = this.#options;
    const { event, msg, object = "", field = "", message = "", pod = "" } = entry;
    if (event?.startsWith("pod.") === true) for (const each of entry.reasons ?? []) this.reloadReasons.add(each);
    if (event === "pod.applied" || event === "pod.apply_rejected") this.#options.onPodConfigured?.(pod.split("@")[0]!);
    if (event === "reconcile.completed" || event === "change.deployed") {
      this.#reportChange(entry);
    } else if (event === "leader.elected" && controllers > 1) {
      sink.line(`${source} leads, epoch ${entry.epoch}`, { type: "leads", controller: source, epoch: entry.epoch });
    } else if (event === "fault.raised") {
      this.#reportFault(source, entry);
    } else if (event === "fault.resolved") {
      this.#reportResolvedFault(source, entry);
    } else if (event === "config.warning") {
      if (!this.#shouldReport(source, `warning ${object} ${field} ${message}`, true)) return;
      sink.line(`warning: ${object} ${field}: ${message}`, { type: "warning", object, field, message });
    } else if (entry.event === "inspector.connected" || entry.event === "inspector.unreachable") {
      this.say(`${entry.msg} (${entry.relay})`);
    } else if ((entry.level ?? 0) >= 50 && !this.#options.verbose) {
      sink.line(`${source}: ${msg ?? ""} ${message}`.trimEnd(), { type: "error", message: msg });
    }
  }

  #reportFault(source: string, { object = "", reason = "", message = "" }: LogLine): void {
    if (isConfiguration(object)) this.#configEdits.clear();
    const fault = `${object} ${reason}`;
    if (!this.#shouldReport(source, `${fault} ${message}`, true)) return;
    const isRepetition = this.#activeFaults.has(fault) && REPEATED.test(message);
    if (isRepetition) return;
    this.#activeFaults.add(fault);
    this.#reportConfigFaults();
    const located = this.#options.addLocations?.(message) ?? message;
    this.#options.sink.line(`fault: ${object}: ${reason}: ${located}`, {
      type: "fault",
      object,
      reason,
      message: located,
    });
  }

  #reportResolvedFault(source: string, { object = "", reason = "" }: LogLine): void {
    const fault = `${object} ${reason}`;
    // A fault has one key for each message that it was raised with.
    const keys = [...this.#faults.keys()].filter((key) => key.startsWith(`${fault} `));
    if (!keys.some((key) => this.#shouldReport(source, key, false))) return;
    this.#activeFaults.delete(fault);
    this.#reportConfigFaults();
    this.#options.sink.line(`resolved: ${object}: ${reason}`, { type: "mended", object, reason });
  }
}

/**
 * Whether the object is a configuration or library, whose changes take effect only after the controller accepts them.
 */
const isConfiguration = (object: string): boolean => /^HAProxyTemplate(Config|Library) /.test(object);
