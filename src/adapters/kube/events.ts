/** Writes core/v1 Events. A repeated Event increases the count of the existing object. */
import { hash } from "node:crypto";
import { KubeError, toError } from "../../common/errors.ts";
import type { KubeObject } from "../../engine/stores/types.ts";
import type { KubeClient, ResourceTarget } from "./types.ts";

/** The object an Event is about. */
export interface EventSubject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  /** "" for a cluster-scoped object. */
  readonly namespace: string;
  readonly uid: string;
}

export interface EventRecord {
  readonly subject: EventSubject;
  readonly type: "Normal" | "Warning";
  /** A short, constant CamelCase word that users can filter by. */
  readonly reason: string;
  readonly message: string;
}

export type EventOutcome =
  | {
      readonly written: "created" | "counted";
      readonly namespace: string;
      readonly name: string;
      readonly count: number;
    }
  | { readonly written: "failed"; readonly error: Error };

export interface EventWriterDeps {
  readonly client: KubeClient;
  /** The reporting component, such as `haptic`, and its instance (the pod name). */
  readonly component: string;
  readonly instance: string;
  /** Milliseconds since 1970. */
  readonly now: () => number;
  /** 0 ≤ value < 1 */
  readonly random: () => number;
}

/** The API server rejects longer messages. */
const LONGEST_MESSAGE = 1024;
const LONGEST_NAME = 253;
/**
 * How many Events are remembered, so that their repeats increase a count. The least recently written is forgotten
 * first, and its next repeat is a new Event.
 */
const REMEMBERED = 20_000;

interface EventSeries {
  readonly name: string;
  count: number;
}

/** Writes Events and remembers them, so that repeats are counted. Rate limiting is left to the caller. */
export class EventWriter {
  readonly #deps: EventWriterDeps;
  readonly #series = new Map<string, EventSeries>();

  constructor(deps: EventWriterDeps) {
    this.#deps = deps;
  }

  /** Creates the Event, or increases the count of an identical earlier one. Never throws. */
  async write(record: EventRecord, signal?: AbortSignal): Promise<EventOutcome> {
    const { subject } = record;
    // An Event lives in its object's namespace; those of cluster-scoped objects live in `default`.
    const target: ResourceTarget = {
      apiVersion: "v1",
      resource: "events",
      namespace: subject.namespace === "" ? "default" : subject.namespace,
    };
    const message =
      record.message.length > LONGEST_MESSAGE ? `${record.message.slice(0, LONGEST_MESSAGE - 1)}…` : record.message;
    const identity = JSON.stringify([
      subject.apiVersion,
      subject.kind,
      subject.namespace,
      subject.name,
      subject.uid,
      record.type,
      record.reason,
      message,
    ]);
    const key = hash("sha256", identity, "base64url");
    try {
      return (
        (await this.#count(target, key, signal)) ?? (await this.#create(target, key, { ...record, message }, signal))
      );
    } catch (error) {
      return { written: "failed", error: toError(error) };
    }
  }

  async #count(target: ResourceTarget, key: string, signal?: AbortSignal): Promise<EventOutcome | undefined> {
    const series = this.#series.get(key);
    if (series === undefined) return undefined;
    const count = series.count + 1;
    try {
      await this.#deps.client.mergePatch(
        target,
        series.name,
        { count, lastTimestamp: seconds(this.#deps.now()) },
        signal === undefined ? {} : { signal },
      );
    } catch (error) {
      // A 404 means that the Event has expired (after an hour), so create a new one.
      if (!(error instanceof KubeError && error.status === 404)) throw error;
      this.#series.delete(key);
      return undefined;
    }
    series.count = count;
    this.#remember(key, series);
    return { written: "counted", namespace: target.namespace!, name: series.name, count };
  }

  async #create(target: ResourceTarget, key: string, record: EventRecord, signal?: AbortSignal): Promise<EventOutcome> {
    const { component, instance, client } = this.#deps;
    const { subject } = record;
    const now = this.#deps.now();
    const suffix = `.${now.toString(16)}${Math.floor(this.#deps.random() * 2 ** 32)
      .toString(16)
      .padStart(8, "0")}`;
    const name = subject.name.slice(0, LONGEST_NAME - suffix.length).replace(/[-.]+$/, "") + suffix;
    const event: KubeObject = {
      apiVersion: "v1",
      kind: "Event",
      metadata: { name, namespace: target.namespace! },
      involvedObject: {
        apiVersion: subject.apiVersion,
        kind: subject.kind,
        name: subject.name,
        ...(subject.namespace !== "" && { namespace: subject.namespace }),
        ...(subject.uid !== "" && { uid: subject.uid }),
      },
      type: record.type,
      reason: record.reason,
      message: record.message,
      source: { component },
      reportingComponent: component,
      reportingInstance: instance,
      firstTimestamp: seconds(now),
      lastTimestamp: seconds(now),
      count: 1,
    };
    await client.create(target, event, signal === undefined ? {} : { signal });
    this.#remember(key, { name, count: 1 });
    return { written: "created", namespace: target.namespace!, name, count: 1 };
  }

  #remember(key: string, series: EventSeries): void {
    this.#series.delete(key);
    this.#series.set(key, series);
    if (this.#series.size > REMEMBERED) this.#series.delete(this.#series.keys().next().value!);
  }
}

/** A time as `metav1.Time`: RFC 3339 in whole seconds. */
function seconds(ms: number): string {
  return new Date(ms).toISOString().replace(/\.\d+Z$/, "Z");
}
